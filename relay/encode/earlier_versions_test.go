package encode

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func recordWith(names ...string) string {
	var fields []string
	for _, name := range names {
		fields = append(fields, fmt.Sprintf(`{"name":%q,"type":"int"}`, name))
	}
	return `{"type":"record","name":"Order","fields":[` + strings.Join(fields, ",") + `]}`
}

// seedVersions gives each version its number as id.
func (f *fixture) seedVersions(texts ...string) {
	for i, text := range texts {
		f.seed("orders-value", i+1, i+1, sr.TypeAvro, text)
	}
}

// answer replaces the registry's answers for the paths that contain part.
func (f *fixture) answer(part string, status int, body string) {
	f.fake.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path+"$", part) {
			http.Error(w, body, status)
			return true
		}
		return false
	})
}

func TestOldAndNewPodsWriteSideBySide(t *testing.T) {
	f := newFixture(t)
	f.seedVersions(recordWith("client"), recordWith("customer"))
	require.NoError(t, f.start())
	before := f.requests.Load()
	for range 100 {
		f.requireValue(payload(`{"client":1}`), prefix+"\x01\x02")
		f.requireValue(payload(`{"customer":1}`), prefix+"\x02\x02")
	}
	require.Less(t, f.requests.Load()-before, int64(20), "requests for 100 batches of an earlier version")
	require.Equal(t, 100, f.earlierVersions)
	f.requireFailed(payload(`{"buyer":77}`), `does not fit schema 2 of subject "orders-value": field "buyer"`)

	f.seed("orders-value", 3, 3, sr.TypeAvro, recordWith("buyer"))
	f.requireValue(payload(`{"buyer":1}`), prefix+"\x03\x02")
	f.requireValue(payload(`{"customer":1}`), prefix+"\x02\x02")
	require.Equal(t, []string{"orders-value 1", "orders-value 2"}, f.firstUses)
}

func TestLatestVersionIsReadBeforeAnEarlierOneIsUsed(t *testing.T) {
	f := newFixture(t)
	f.seedVersions(recordWith("a"), recordWith("b"))
	require.NoError(t, f.start())
	f.seed("orders-value", 3, 3, sr.TypeAvro, strings.Replace(recordWith("a"), "int", "long", 1))
	f.requireValue(payload(`{"a":1}`), prefix+"\x03\x02")
	require.Zero(t, f.earlierVersions)
}

func TestFiveEarlierVersionsAreTriedNewestFirst(t *testing.T) {
	f := newFixture(t)
	f.seedVersions(recordWith("first"), recordWith("a"), `"Unknown"`, recordWith("b"), strings.Replace(recordWith("b"), "int", "long", 1),
		recordWith("deleted"), recordWith("c"), recordWith("d"))
	f.answer("/versions$", http.StatusOK, "[1,2,3,4,5,7,8]")
	require.NoError(t, f.start())
	f.requireValue(payload(`{"b":1}`), prefix+"\x05\x02")
	f.requireValue(payload(`{"a":1}`), prefix+"\x02\x02")
	f.requireFailed(payload(`{"deleted":1}`), "does not fit schema 8")
	f.requireFailed(payload(`{"first":1}`), "does not fit schema 8")
	require.Equal(t, problem.OK, f.health, "an unusable earlier version keeps no event back")
}

func TestEarlierVersionsOfJSONSchemaAndProtobuf(t *testing.T) {
	f := newFixture(t)
	f.seed("orders-value", 1, 1, sr.TypeJSON, `{"required":["a"]}`)
	f.seed("orders-value", 2, 2, sr.TypeJSON, `{"required":["b"]}`)
	f.seed("other-value", 1, 3, sr.TypeProtobuf, `syntax = "proto3"; message M { int64 a = 1; }`)
	f.seed("other-value", 2, 4, sr.TypeProtobuf, `syntax = "proto3"; message M { int64 b = 2; }`)
	require.NoError(t, f.start())
	f.requireValue(payload(`{"a":1}`), prefix+"\x01"+`{"a":1}`)
	f.requireValue(event.Event{Topic: "other", Payload: []byte("\x08\x01")}, prefix+"\x03\x00\x08\x01")
}

// requireFallback checks each payload twice: in a relay that has just read the versions, which
// takes a shorter way, and in a new one. An empty reason stands for the id of version 1.
func requireFallback(t *testing.T, kind sr.SchemaType, earlier, latest, text, reason string) {
	t.Helper()
	f := newFixture(t)
	f.seed("orders-value", 1, 1, kind, earlier)
	require.NoError(t, f.start())
	require.Equal(t, event.Published, f.publish(payload(text))[0].Kind, "version 1 alone takes %q", text)
	f.seed("orders-value", 2, 2, kind, latest)
	require.NoError(t, f.start())
	_, failure := f.registry.Read(t.Context(), registry.Key{Subject: "orders-value", ListsVersions: true}, time.Time{})
	require.Nil(t, failure)
	_, failure = f.registry.Read(t.Context(), registry.Key{Subject: "orders-value", Version: 1}, time.Time{})
	require.Nil(t, failure)
	for range 2 {
		outcome := f.publish(payload(text))[0]
		if reason == "" {
			require.Equal(t, event.Published, outcome.Kind, "%s %q: %s", latest, text, outcome.Reason)
			require.Equal(t, prefix+"\x01", string(f.sent[0].Payload[:registry.FrameBytes]), "%s %q", latest, text)
		} else {
			require.Equal(t, event.PermanentError, outcome.Kind, "%s %q", latest, text)
			require.Contains(t, outcome.Reason, reason, latest)
			require.Empty(t, f.firstUses)
		}
		require.NoError(t, f.start())
	}
}

func TestJSONSchemaFallsBackOnlyForUnknownAndMissingMembers(t *testing.T) {
	const (
		amount = `"properties":{"amount":{"type":"number","minimum":0}}`
		strict = amount + `,"required":["id"],"additionalProperties":false`
		recent = `"$schema":"https://json-schema.org/draft/2020-12/schema",`
	)
	for _, c := range []struct{ latest, text, reason string }{
		{amount, `{"amount":"twelve"}`, `"amount" violates the keyword "type"`},
		{amount, `{"amount":-5}`, `"minimum"`},
		{strict, `{"amount":5}`, ""},
		{strict, `{"old":1,"amount":5}`, ""},
		{strict, `{"old":1,"amount":-5}`, `"minimum"`},
		{strict, `{"old":1,"amount":[]}`, `"type"`},
		{`"type":"object"`, `[]`, `"type"`},
		{`"items":{` + strict + `}`, `[{},{"old":1}]`, ""},
		{`"items":{` + strict + `}`, `[{},{"old":1},{"amount":null}]`, `"2.amount"`},
		{`"allOf":[{"required":["id"]},{"$ref":"#/definitions/a"}],"definitions":{"a":{` + strict + `}}`, `{"old":1}`, ""},
		{`"allOf":[{"required":["id"]},{` + amount + `}]`, `{"amount":-5}`, `"minimum"`},
		{`"anyOf":[{"required":["id"]},{"type":"null"}]`, `{}`, "is missing"},
		{`"oneOf":[{"additionalProperties":false},{"type":"null"}]`, `{"old":1}`, "is not in the schema"},
		{`"required":["id"],"oneOf":[{"required":["a"]},{"required":["b"]}]`, `{"a":1}`, ""},
		{`"required":["id"],"oneOf":[{"required":["a"]},{"required":["b"]}]`, `{"a":1,"b":1}`, `"oneOf"`},
		{`"required":["id"],"not":{"required":["a"]}`, `{}`, ""},
		{`"required":["id"],"not":{"required":["a"]}`, `{"a":1}`, `"not"`},
		{`"if":{"required":["a"]},"then":{"required":["id"]},"else":{` + strict + `}`, `{"a":1}`, ""},
		{`"if":{"required":["a"]},"then":{"required":["id"]},"else":{` + strict + `}`, `{"amount":-5}`, `"minimum"`},
		{`"contains":{"required":["id"]}`, `[{}]`, `"contains"`},
		{`"required":["id"],"properties":{"old":false}`, `{"old":1}`, `"old" violates the schema`},
		{`"required":["id"],"additionalProperties":{"type":"string"}`, `{"old":1}`, `"type"`},
		{`"dependencies":{"a":["id"]}`, `{"a":1}`, ""},
		{recent + `"dependentRequired":{"a":["id"]}`, `{"a":1}`, ""},
		{recent + amount + `,"unevaluatedProperties":false`, `{"old":1,"amount":5}`, ""},
		{recent + `"anyOf":[{` + amount + `},true],"unevaluatedProperties":false`, `{"old":1,"amount":-5}`, `"amount" violates the schema`},
		{recent + `"unevaluatedItems":false`, `[1]`, "violates the schema"},
	} {
		requireFallback(t, sr.TypeJSON, `{}`, "{"+c.latest+"}", c.text, c.reason)
	}
}

func TestAvroFallsBackOnlyForUnknownAndMissingMembers(t *testing.T) {
	record := func(first, second string) string {
		return `{"type":"record","name":"Outer","fields":[{"name":"` + first + `","type":"int"},{"name":"value","type":` + second + `}]}`
	}
	list := func(item string) string { return `{"type":"array","items":` + item + `}` }
	cents := func(scale string) string {
		return `{"type":"bytes","logicalType":"decimal","precision":9,"scale":` + scale + `}`
	}
	// The first field is renamed in each case, so the first pass never reaches the value.
	for _, c := range []struct{ earlier, latest, value, reason string }{
		{`"int"`, `"long"`, `1`, ""},
		{`"string"`, `"int"`, `"twelve"`, `field "value"`},
		{cents("3"), cents("2"), `1.25`, ""},
		{cents("3"), cents("2"), `1.255`, `field "value"`},
		{`"string"`, `{"type":"enum","name":"E","symbols":["A"]}`, `"B"`, `field "value"`},
		{list(recordWith("a")), list(recordWith("b")), `[{"a":1}]`, ""},
		{list(`{"type":"map","values":"double"}`), list(recordWith("b")), `[{"a":1},{"b":1.5}]`, `field "value[1].b"`},
		{recordWith("a"), `["null",` + recordWith("a") + `]`, `{"a":1}`, ""},
		{recordWith("a"), `["null",` + recordWith("a", "b") + `]`, `{"a":1}`, `field "value.b" is missing`},
		{`"string"`, `["null","boolean"]`, `"yes"`, `field "value"`},
	} {
		requireFallback(t, sr.TypeAvro, record("old", c.earlier), record("new", c.latest), `{"old":1,"value":`+c.value+`}`, c.reason)
	}
	requireFallback(t, sr.TypeAvro, `"string"`, `"int"`, `"1"`, "does not fit schema 2")
}

func TestProtobufFallsBackOnlyForUnknownFields(t *testing.T) {
	const earlier, text = `message M { int64 old = 1; string amount = 2; }`, "\x08\x01\x12\x01a"
	requireFallback(t, sr.TypeProtobuf, earlier, `message M { string amount = 2; }`, text, "")
	requireFallback(t, sr.TypeProtobuf, earlier, `message M { int64 amount = 2; }`, text, `field "amount" has a different type`)
}

func TestPinnedAndBinaryPayloadsGetNoEarlierVersion(t *testing.T) {
	f := newFixture(t)
	f.seedVersions(recordWith("a"), recordWith("a", "b"))
	f.settings.SchemaRegistry.AvroInput = settings.AvroFromBinary
	require.NoError(t, f.start())
	requireWaits(t, f.publish(payload("\x02"))[0], false)
	f.settings.SchemaRegistry.Versions = map[string]int{"orders-value": 2}
	require.NoError(t, f.start())
	f.requireFailed(payload("\x02"), "does not fit schema 2")

	f.settings.SchemaRegistry.AvroInput = settings.AvroFromJSON
	require.NoError(t, f.start())
	f.requireFailed(payload(`{"a":1}`), "does not fit schema 2")
}

func TestEventWaitsForAnEarlierVersionThatCannotBeRead(t *testing.T) {
	for _, path := range []string{"/versions$", "/versions/2"} {
		for status, body := range map[int]string{http.StatusServiceUnavailable: "", http.StatusForbidden: "", http.StatusNotFound: `{"error_code":40401}`} {
			f := newFixture(t)
			f.seedVersions(recordWith("a"), recordWith("b"), recordWith("c"))
			f.answer(path, status, body)
			require.NoError(t, f.start())
			outcomes := f.publish(payload(`{"a":1}`), payload(`{"c":1}`))
			requireWaits(t, outcomes[0], false)
			require.Equal(t, event.Published, outcomes[1].Kind)
			require.Equal(t, problem.SubjectUnavailable, f.health)
		}
	}
}
