package encode

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func headers(pairs ...string) (all []event.Header) {
	for i := 0; i < len(pairs); i += 2 {
		all = append(all, event.Header{Key: pairs[i], Value: []byte(pairs[i+1])})
	}
	return all
}

func TestRelayThatEncodesNothingHasNoEncoder(t *testing.T) {
	require.False(t, IsNeeded(settings.Settings{Tracing: &settings.Tracing{Collector: &settings.Collector{}}}))
	require.True(t, IsNeeded(settings.Settings{Tracing: &settings.Tracing{ContextColumn: "context"}}))
	require.True(t, IsNeeded(settings.Settings{CloudEvents: &settings.CloudEvents{}}))
	require.True(t, IsNeeded(settings.Settings{SchemaRegistry: &settings.SchemaRegistry{}}))
}

func TestCloudEventsHeaders(t *testing.T) {
	f := &fixture{t: t}
	f.encoder = New(settings.Settings{CloudEvents: &settings.CloudEvents{Source: "/shop", TypeFrom: settings.ValueSource{Header: "type"}}}, nil)
	outcomes := f.publish(
		event.Event{ID: "a", Headers: headers("type", "Placed"), ContentType: "application/json", CreatedAt: time.Unix(1, 1000)},
		event.Event{ID: "b", Headers: headers("ce_source", "/own", "ce_type", "Own", "ce_id", "")},
		event.Event{ID: "c", Headers: headers("content-type", "application/cloudevents+json"), ContentType: "application/json"},
		event.Event{ID: "d"},
	)
	require.Equal(t, headers("type", "Placed", "ce_specversion", "1.0", "ce_id", "a", "ce_source", "/shop", "ce_type", "Placed",
		"ce_time", "1970-01-01T00:00:01.000001Z", "content-type", "application/json"), f.sent[0].Headers)
	require.Equal(t, headers("ce_source", "/own", "ce_type", "Own", "ce_specversion", "1.0", "ce_id", "b"), f.sent[1].Headers)
	require.Equal(t, headers("content-type", "application/cloudevents+json"), f.sent[2].Headers)
	require.Equal(t, "application/cloudevents+json", f.sent[2].ContentType)
	require.Equal(t, event.PermanentError, outcomes[3].Kind)
}

func TestTraceContextFromAColumn(t *testing.T) {
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	f := &fixture{t: t}
	f.encoder = New(settings.Settings{Tracing: &settings.Tracing{ContextColumn: "context"}}, nil)
	both := headers("traceparent", parent, "tracestate", "a=b:c")
	for column, wanted := range map[string][]event.Header{
		parent: both[:1], `"` + parent + `"`: both[:1], `{"tracestate": "a=b:c", "n": 1, "traceparent": "` + parent + `"}`: both,
		"#Sun Dec 27 10:00:00 UTC 2026\r\n#a=b\r\ntraceparent=" + parent + "\r\ntracestate=a\\=b\\:c\r\n": both,
		"": nil, "null": nil, "{broken": nil, "00-short-01": nil, "user=bob": nil, `{"traceparent": "junk", "tracestate": "a=b"}`: nil,
		`{"traceparent": "` + parent + `", "ce_id": "1"}`: both[:1],
	} {
		require.Equal(t, event.Published, f.publish(named(column, "{}"))[0].Kind)
		require.Equal(t, wanted, f.sent[0].Headers, column)
	}
	f.publish(event.Event{Headers: headers("traceparent", "own"), EncoderValues: []string{`{"traceparent": "other", "tracestate": "a=b"}`}})
	require.Equal(t, headers("traceparent", "own"), f.sent[0].Headers)
}
