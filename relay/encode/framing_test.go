package encode

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	firstOrder  = `{"type":"record","name":"shop.Order","fields":[{"name":"n","type":"int"}]}`
	secondOrder = `{"type":"record","name":"shop.Order","fields":[{"name":"n","type":"int"},{"name":"m","type":"int","default":0}]}`
	// prefix precedes the last byte of an id.
	prefix = "\x00\x00\x00\x00"
)

func TestPayloadIsFailedAloneAfterTheSchemaWasReadAgain(t *testing.T) {
	f := newFixture(t)
	f.seed("orders-value", 1, 1, sr.TypeAvro, firstOrder)
	require.NoError(t, f.start())
	before := f.requests.Load()
	f.requireValue(payload(`{"n":1}`), prefix+"\x01\x02")
	require.Equal(t, "application/avro", f.sent[0].ContentType)
	require.Equal(t, before, f.requests.Load(), "the cache serves")

	outcomes := f.publish(payload(`{"n":1,"m":77}`), payload(`{"n":2}`), payload(`{"n":77.5}`), event.Event{ID: "tombstone"})
	require.Equal(t, []event.Outcome{
		{Kind: event.PermanentError, Reason: `the payload does not fit schema 1 of subject "orders-value": field "m" is not in the schema`},
		{Kind: event.Published},
		{Kind: event.PermanentError, Reason: `the payload does not fit schema 1 of subject "orders-value": field "n" has a fraction, but the schema has int`},
		{Kind: event.Published},
	}, outcomes)
	require.Nil(t, f.sent[3].Payload)
	require.Equal(t, before+1, f.requests.Load(), "one read per batch")

	f.seed("orders-value", 2, 2, sr.TypeAvro, secondOrder)
	f.requireValue(payload(`{"n":1,"m":2}`), prefix+"\x02\x02\x04")
}

func TestPinnedVersion(t *testing.T) {
	f := newFixture(t)
	f.settings.SchemaRegistry.Versions = map[string]int{"orders-value": 1}
	f.seed("orders-value", 2, 2, sr.TypeAvro, secondOrder)
	require.ErrorContains(t, f.start(), `does not have version 1 of subject "orders-value"`)
	require.Equal(t, problem.SubjectMissing, f.health)
	f.seed("orders-value", 1, 1, sr.TypeAvro, firstOrder)
	require.NoError(t, f.registry.Check(t.Context()))
	f.requireValue(payload(`{"n":1}`), prefix+"\x01\x02")
	f.requireFailed(payload(`{"n":1,"m":77}`), `field "m"`)
}

func TestOutageUsesTheCacheAndNoAttempt(t *testing.T) {
	for status, code := range map[int64]problem.Code{
		http.StatusServiceUnavailable: problem.Unreachable, http.StatusTooManyRequests: problem.Unreachable, http.StatusNotFound: problem.NotARegistry,
		http.StatusOK: problem.NotARegistry, http.StatusUnauthorized: problem.AuthenticationFailed,
	} {
		f := newFixture(t)
		f.seed("orders-value", 1, 1, sr.TypeAvro, firstOrder)
		f.seed("other-value", 1, 2, sr.TypeAvro, secondOrder)
		f.status.Store(status)
		require.Error(t, f.start(), "a relay without a cache does not start")
		f.status.Store(0)
		require.NoError(t, f.registry.Check(t.Context()))
		f.status.Store(status)
		other := event.Event{ID: "1", Topic: "other", Payload: []byte(`{"n":1}`)}
		for _, isKnown := range []bool{false, true} {
			before := f.requests.Load()
			outcomes := f.publish(payload(`{"m":1}`), other, payload(`{"n":1}`))
			requireWaits(t, outcomes[0], false)
			requireWaits(t, outcomes[1], false)
			require.Equal(t, event.Published, outcomes[2].Kind)
			require.NotContains(t, outcomes[0].Reason+outcomes[1].Reason, "proxy", "the response")
			require.Equal(t, isKnown, before == f.requests.Load(), "no batch waits for a registry that is known to be down")
			require.NoError(t, f.registry.Check(t.Context()), "claims go on")
			require.Equal(t, code, f.health)
		}
		f.status.Store(0)
		require.NoError(t, f.registry.Check(t.Context()))
		f.registry.Refresh(t.Context())
		require.Equal(t, problem.OK, f.health)
		f.requireValue(other, prefix+"\x02\x02\x00")
	}
}

func TestSubjectsByRecordName(t *testing.T) {
	for strategy, subject := range map[settings.SubjectStrategy]string{settings.SubjectByRecord: "shop.Order", settings.SubjectByTopicRecord: "orders-shop.Order"} {
		f := newFixture(t)
		f.settings.SchemaRegistry.SubjectStrategy, f.settings.SchemaRegistry.RecordNameFrom = strategy, &settings.ValueSource{Column: "type"}
		require.NoError(t, f.start())
		requireWaits(t, f.publish(named("shop.Order", `{"n":1}`))[0], true)
		require.Equal(t, problem.SubjectUnavailable, f.health)
		require.NoError(t, f.registry.Check(t.Context()), "other events continue")
		f.seed(subject, 1, 1, sr.TypeAvro, firstOrder)
		f.registry.Refresh(t.Context())
		require.Equal(t, problem.OK, f.health)
		f.requireValue(named("shop.Order", `{"n":1}`), prefix+"\x01\x02")
		f.requireFailed(named("", `{"n":1}`), "no record name")
		f.requireFailed(named("../77", `{"n":1}`), "is not valid in a subject")
	}
}

func TestAvroReferences(t *testing.T) {
	f := newFixture(t)
	order := sr.SchemaReference{Name: "shop.Order", Subject: "order", Version: 1}
	f.seed("order", 1, 1, sr.TypeAvro, firstOrder)
	f.seed("order", 2, 2, sr.TypeAvro, secondOrder)
	f.seed("paid", 1, 3, sr.TypeAvro, `{"type":"record","name":"shop.Paid","fields":[{"name":"order","type":"Order"}]}`, order)
	f.seed("orders-value", 1, 4, sr.TypeAvro, `["shop.Order","shop.Paid"]`, sr.SchemaReference{Name: "shop.Paid", Subject: "paid", Version: 1}, order)
	require.NoError(t, f.start())
	f.requireValue(payload(`{"order":{"n":3}}`), prefix+"\x04\x02\x06")

	f.seed("orders-value", 2, 5, sr.TypeAvro, `"shop.Unknown"`)
	require.ErrorContains(t, f.start(), "cannot be used")
	require.Equal(t, problem.SchemaUnusable, f.health)
}

func TestEncodedAndFramedAvro(t *testing.T) {
	f := newFixture(t)
	f.seed("orders-value", 1, 1, sr.TypeAvro, `{"type":"record","name":"R","fields":[{"name":"a","type":["null","int"]},{"name":"b","type":"string"}]}`)
	f.seed("other", 1, 2, sr.TypeAvro, firstOrder)
	const unframed = "\x00\x08text"
	for _, input := range []settings.AvroInput{settings.AvroFromJSON, settings.AvroFromBinary} {
		f.settings.SchemaRegistry.AvroInput = input
		require.NoError(t, f.start())
		f.requireValue(payload(prefix+"\x01"+unframed), prefix+"\x01"+unframed)
		f.requireValue(payload(prefix+"\x02\x02"), prefix+"\x02\x02")
		if input == settings.AvroFromJSON {
			f.requireFailed(payload(unframed), "set schemaRegistry.avroInput to Binary")
		}
	}
	before := f.requests.Load()
	f.requireValue(payload(unframed), prefix+"\x01"+unframed)
	require.Equal(t, before, f.requests.Load(), "a leading zero is no reason to ask for an id")
	f.requireFailed(payload(prefix+"\x02\x02\x02\x02"), "not in Avro's binary encoding")
	f.requireFailed(payload(unframed+"77"), "not in Avro's binary encoding")
	f.requireFailed(payload(`{"b":"77"}`), "not in Avro's binary encoding")
}

func TestJSONSchema(t *testing.T) {
	f := newFixture(t)
	f.seed("line", 1, 1, sr.TypeJSON, `{"type":"object","properties":{"n":{"type":"integer","maximum":9007199254740992}},"required":["n"]}`)
	f.seed("orders-value", 1, 2, sr.TypeJSON, `{"$id":"urn:shop:order","type":"object","additionalProperties":false,
		"properties":{"m":{"additionalProperties":{"type":"integer"}},"lines":{"type":"array","items":{"$ref":"line.json"}},"id":{"type":"string","pattern":"^(?!x)a"}}}`, sr.SchemaReference{Name: "line.json", Subject: "line", Version: 1})
	require.NoError(t, f.start())
	const fitting = `{"lines": [{"n": 9007199254740992}], "id": "a"}`
	f.requireValue(payload(fitting), prefix+"\x02"+fitting)
	for text, reason := range map[string]string{
		`{"lines":[{"n":9007199254740993}]}`: `field "lines.0.n" violates the keyword "maximum"`, `{"lines":[{}]}`: `field "lines.0.n" is missing`,
		`{"m":{"k77":"x"}}`: `field "m.*" violates the keyword "type"`,
		`{"other":77}`:      `field "other" is not in the schema`, `{"id":"77"}`: `field "id" violates the keyword "pattern"`,
		`{"id":"a","id":"77"}`: "same name", `{"lines":[{"n":77e999999999}]}`: "exponent", `77 x`: "not JSON",
	} {
		f.requireFailed(payload(text), reason)
	}

	f.seed("orders-value", 2, 3, sr.TypeJSON, `{"$ref":"file:///dev/null"}`)
	require.ErrorContains(t, f.start(), "no such reference")
}

func TestBinaryAvroWithTwoReadingsIsRefused(t *testing.T) {
	f := newFixture(t)
	f.settings.SchemaRegistry.AvroInput, f.settings.SchemaRegistry.Versions = settings.AvroFromBinary, map[string]int{"orders-value": 2}
	f.seed("orders-value", 1, 1, sr.TypeAvro, `"long"`)
	f.seed("orders-value", 2, 2, sr.TypeAvro, `{"type":"fixed","name":"Six","size":6}`)
	require.NoError(t, f.start())
	f.requireFailed(payload(prefix+"\x01\x54"), "valid both as framed and as unframed")
	f.requireValue(payload(prefix+"\x01\xff"), prefix+"\x02"+prefix+"\x01\xff")
}

func TestSubjectThatGetsNoAnswerIsReportedAlthoughTheProbePasses(t *testing.T) {
	f := newFixture(t)
	f.settings.Topic = ""
	f.abortedPath = "/subjects/other-value/"
	require.NoError(t, f.start())
	requireWaits(t, f.publish(event.Event{Topic: "other", Payload: []byte("1")})[0], false)
	require.NoError(t, f.registry.Check(t.Context()))
	require.Equal(t, problem.SubjectUnavailable, f.health)
}

func TestRecursiveJSONSchemaCannotHangARelay(t *testing.T) {
	f := newFixture(t)
	branch := func(op string) string {
		return `{"properties":{"op":{"const":"` + op + `"},"args":{"items":{"$ref":"#"}}}}`
	}
	nested := func(depth int) string {
		return strings.Repeat(`{"op":"not","args":[`, depth) + strings.Repeat("]}", depth)
	}
	for version, draft := range []string{"", `"$schema":"https://json-schema.org/draft/2020-12/schema",`} {
		f.seed("orders-value", version+1, version+1, sr.TypeJSON, `{`+draft+`"oneOf":[`+branch("and")+","+branch("or")+","+branch("not")+`]}`)
		require.NoError(t, f.start())
		require.Equal(t, event.Published, f.publish(payload(nested(90)))[0].Kind)
		f.requireFailed(payload(strings.ReplaceAll(nested(40), `"op":"not",`, "")), "too many steps")
	}
}

func TestProtobuf(t *testing.T) {
	f := newFixture(t)
	f.settings.SchemaRegistry.RecordNameFrom = &settings.ValueSource{Column: "type"}
	f.seed("orders-value", 1, 1, sr.TypeProtobuf, `syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
		message Placed { int64 n = 1; google.protobuf.Timestamp at = 2; repeated int32 all = 3; }
		enum Kind { NONE = 0; }
		message Paid { oneof by { string card = 1; } map<string, string> notes = 2; }`)
	require.NoError(t, f.start())
	f.requireValue(named("", "\x08\x01\x1a\x01\x05"), prefix+"\x01"+"\x00"+"\x08\x01\x1a\x01\x05")
	f.requireValue(named("shop.Placed", ""), prefix+"\x01"+"\x00")
	f.requireValue(named("shop.Paid", "\x0a\x01a"), prefix+"\x01"+"\x02\x02"+"\x0a\x01a")
	f.requireValue(named("Paid", prefix+"\x01\x00"), prefix+"\x01\x00")
	f.requireFailed(named("Placed", "\x0a\x0277"), `field "n" has a different type`)
	f.requireFailed(named("Placed", "\x20\x01"), "field number 4 is not in message Placed")
	f.requireFailed(named("Placed", `{"n":77}`), "do not convert JSON")
	f.requireFailed(named("shop.Placed.Nested", ""), "no top-level message")
	f.requireFailed(named("Other", ""), `no top-level message "Other"`)
}
