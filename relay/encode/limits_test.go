package encode

import (
	"fmt"
	"net/http"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	anyJSON = `{"type":["array","object","integer"],"items":{"$ref":"#"},"additionalProperties":{"$ref":"#"},"maximum":9}`
	intList = `{"type":"array","items":"int"}`
)

func list(item string, count int) string { return "[" + strings.Repeat(item+",", count-1) + item + "]" }

func nest(depth int, text string) string {
	return strings.Repeat("[", depth) + text + strings.Repeat("]", depth)
}

// startWith has an earlier version too, which a payload past a limit must not cause to be read.
func startWith(t *testing.T, kind sr.SchemaType, input settings.AvroInput, schema string) *fixture {
	t.Helper()
	f := newFixture(t)
	f.settings.SchemaRegistry.AvroInput = input
	if input == settings.AvroFromBinary {
		f.settings.SchemaRegistry.Versions = map[string]int{"orders-value": 2}
	}
	f.seed("orders-value", 1, 1, sr.TypeAvro, firstOrder)
	f.seed("orders-value", 2, 2, kind, schema)
	require.NoError(t, f.start())
	return f
}

func (f *fixture) requirePastLimit(text, reason string) {
	f.t.Helper()
	f.status.Store(http.StatusServiceUnavailable)
	before := f.requests.Load()
	outcome := f.send(event.Batch{Events: []event.Event{payload(text)}})[0]
	require.Equal(f.t, event.PermanentError, outcome.Kind, reason)
	require.Regexp(f.t, "^the payload is past a limit: .*"+reason, outcome.Reason)
	require.Equal(f.t, before, f.requests.Load())
}

func TestJSONPastALimitIsFailedAtOnce(t *testing.T) {
	texts := map[string]string{
		"nested more than 200 levels": nest(10_000, ""), "more than 1000 digits": nest(1, strings.Repeat("7", 3_000_000)),
		"exponent beyond 1000": "[1e-1001]", "more than 2000000 values": list("1", 2_000_000), "larger than 32 MiB": strings.Repeat(" ", 32<<20) + "1",
	}
	for kind, schema := range map[sr.SchemaType]string{sr.TypeAvro: intList, sr.TypeJSON: anyJSON} {
		f := startWith(t, kind, settings.AvroFromJSON, schema)
		for reason, text := range texts {
			f.requirePastLimit(text, reason)
		}
		require.Equal(t, event.Published, f.publish(payload("[1]"))[0].Kind)
	}
}

func TestOtherLimitsFailAPayloadAtOnce(t *testing.T) {
	const linked = `{"type":"record","name":"R","fields":[{"name":"next","type":["R","null"]}]}`
	startWith(t, sr.TypeAvro, settings.AvroFromBinary, `["int",`+linked+`]`).requirePastLimit("\x02"+strings.Repeat("\x00", 1<<20), "nested more than 1000")
	startWith(t, sr.TypeAvro, settings.AvroFromBinary, `{"type":"array","items":"null"}`).requirePastLimit("\xfe\xff\xff\xff\x7f\x00", "take no byte")
	startWith(t, sr.TypeProtobuf, settings.AvroFromJSON, `message M {}`).requirePastLimit(strings.Repeat("\x0b", 1<<20), "nested more than 200")
	padded := `{"type":"array","items":{"type":"record","name":"R","fields":[{"name":"a","type":"string","default":"` + strings.Repeat("x", 1000) + `"}]}}`
	startWith(t, sr.TypeAvro, settings.AvroFromJSON, padded).requirePastLimit(list("{}", 10_000), "its encoding is larger")
	startWith(t, sr.TypeJSON, settings.AvroFromJSON, `{"not":{"pattern":"^(?!x)"}}`).requirePastLimit(`"`+strings.Repeat("x", 1<<20+1)+`"`, "backtracking")
	startWith(t, sr.TypeJSON, settings.AvroFromJSON, `{"items":{"not":{"pattern":"^(?!x)(a+)+$"}}}`).
		requirePastLimit(list(`"`+strings.Repeat("a", 60)+`!"`, 1000), "backtracking")
}

func TestMemoryIsASmallMultipleOfThePayload(t *testing.T) {
	const count = 140_000
	multiple := 7
	if build, _ := debug.ReadBuildInfo(); slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		multiple *= 2 // With the race detector, the compiler lets slices.Grow allocate twice.
	}
	var names []string
	for i := range count {
		names = append(names, fmt.Sprintf(`"%x":1`, i))
	}
	object := "{" + strings.Join(names, ",") + "}"
	for name, c := range map[string]struct {
		kind         sr.SchemaType
		input        settings.AvroInput
		schema, text string
		outcome      event.OutcomeKind
	}{
		"small items":      {sr.TypeAvro, settings.AvroFromJSON, intList, list("1", count), event.Published},
		"many names":       {sr.TypeAvro, settings.AvroFromJSON, `{"type":"map","values":"int"}`, object, event.Published},
		"binary items":     {sr.TypeAvro, settings.AvroFromBinary, intList, strings.Repeat("\x02\x02", count) + "\x00", event.Published},
		"small objects":    {sr.TypeJSON, settings.AvroFromJSON, anyJSON, list(`{"a":{}}`, count), event.Published},
		"many deep errors": {sr.TypeJSON, settings.AvroFromJSON, anyJSON, nest(190, list(`""`, count)), event.PermanentError},
		"failing branches": {sr.TypeJSON, settings.AvroFromJSON, `{"contains":{"anyOf":[{"type":"null"},{"required":["a"]}]}}`, list("{}", count), event.PermanentError},
	} {
		f := startWith(t, c.kind, c.input, c.schema)
		batch := event.Batch{Events: []event.Event{payload(c.text)}}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		outcome := f.send(batch)[0]
		runtime.ReadMemStats(&after)
		require.Equal(t, c.outcome, outcome.Kind, name+": "+outcome.Reason)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(1<<20+multiple*len(c.text)), name)
	}
}

func TestRecordsThatOutgrowTheirPayloadsStayIntact(t *testing.T) {
	f := startWith(t, sr.TypeAvro, settings.AvroFromJSON,
		`{"type":"record","name":"R","fields":[{"name":"n","type":"int"},{"name":"a","type":"string","default":"`+strings.Repeat("x", 63)+`"}]}`)
	var events []event.Event
	for n := range 60 {
		events = append(events, payload(fmt.Sprintf(`{"n":%d}`, n)))
	}
	for range 2 {
		f.publish(events...)
		for n, e := range f.sent {
			require.Equal(t, prefix+"\x02"+string(rune(2*n))+"\x7e"+strings.Repeat("x", 63), string(e.Payload))
		}
	}
}

func TestTraceContextPastALimitIsLeftOut(t *testing.T) {
	var fields strings.Builder
	for i := range maxTraceContextFields + 1 {
		fmt.Fprintf(&fields, "uberctx-%d=a\n", i)
	}
	for _, column := range []string{fields.String(), "baggage=" + strings.Repeat("a", maxTraceContextBytes)} {
		var e event.Event
		addTraceContext(&e, column)
		require.Empty(t, e.Headers)
	}
}

func FuzzTraceContext(f *testing.F) {
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	for _, column := range []string{parent, `"\"` + parent + `\""`, `{"b3":"1","a":1}`, "#a\nbaggage=a\\=b\ntraceparent=" + parent} {
		f.Add(column)
	}
	f.Fuzz(func(t *testing.T, column string) {
		var e event.Event
		addTraceContext(&e, column)
		require.False(t, slices.ContainsFunc(e.Headers, func(h event.Header) bool {
			return !propagationHeader.MatchString(h.Key) || h.Key == traceParentHeader && !traceParent.Match(h.Value)
		}))
	})
}
