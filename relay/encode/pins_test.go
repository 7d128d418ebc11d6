package encode

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// newBinaryFixture has a pin for the topic "pinned", and none for the fleet's own topic.
func newBinaryFixture(t *testing.T, versions ...string) *fixture {
	t.Helper()
	f := newFixture(t)
	f.settings.SchemaRegistry.AvroInput, f.settings.SchemaRegistry.Versions = settings.AvroFromBinary, map[string]int{"pinned-value": 1}
	f.seed("pinned-value", 1, 8, sr.TypeAvro, recordWith("x"))
	f.seed("pinned-value", 2, 9, sr.TypeAvro, recordWith("y"))
	f.seedVersions(versions...)
	return f
}

// readAgain does what a relay does once a minute.
func (f *fixture) readAgain() {
	_, _ = f.registry.Read(f.t.Context(), registry.Key{Subject: "orders-value"}, time.Time{})
	f.registry.Refresh(f.t.Context())
}

func (f *fixture) requireWaitForPin(events ...event.Event) {
	f.t.Helper()
	for _, outcome := range f.publish(events...) {
		requireWaits(f.t, outcome, false)
		require.Contains(f.t, outcome.Reason, "add {orders-value: N} to schemaRegistry.versions")
	}
	require.Equal(f.t, problem.SubjectUnavailable, f.health)
	require.Equal(f.t, "orders-value", problem.UnpinnedSubject(f.details))
}

func TestBinaryAvroOfSeveralVersionsWaitsForItsPin(t *testing.T) {
	f := newBinaryFixture(t, recordWith("payer", "payee"), recordWith("payee", "payer"))
	require.NoError(t, f.start(), "a relay starts, although the subject is that of the fleet's topic")
	f.requireValue(payload(prefix+"\x01\x02\x04"), prefix+"\x01\x02\x04")
	require.Equal(t, problem.OK, f.health, "no event waits while the application frames its payloads")

	// These fit the latest version, do not fit it, and begin like a frame with an unknown id.
	f.requireWaitForPin(payload("\x02\x04"), payload("\x02"), payload(prefix+"\x70\x02"))
	f.requireValue(event.Event{Topic: "pinned", Payload: []byte{2}}, prefix+"\x08\x02")
	f.readAgain()
	require.NoError(t, f.registry.Check(t.Context()))
	f.requireWaitForPin(payload("\x02\x04"))
	require.Equal(t, []string{"orders-value"}, f.unpinned, "the log names a subject once")

	f.settings.SchemaRegistry.Versions["orders-value"] = 1
	require.NoError(t, f.start())
	f.requireValue(payload("\x02\x04"), prefix+"\x01\x02\x04")
	require.Equal(t, problem.OK, f.health)
}

func TestBinaryAvroThatLooksFramedWaitsForItsPin(t *testing.T) {
	f := newBinaryFixture(t, `"long"`, `{"type":"fixed","name":"Six","size":6}`)
	require.NoError(t, f.start())
	f.requireWaitForPin(payload(prefix+"\x01\x54"), payload(prefix+"\x01\xff"), payload(prefix+"\x70\x54"))
}

func TestSecondVersionStopsBinaryAvroInARunningRelay(t *testing.T) {
	for name, notice := range map[string]func(*fixture){
		"the periodic read":           (*fixture).readAgain,
		"a payload that does not fit": func(f *fixture) { f.requireWaitForPin(payload("\x02\x04"), payload("\x02")) },
		"the versions cannot be listed": func(f *fixture) {
			f.answer("/versions$", http.StatusInternalServerError, "")
			f.readAgain()
			f.requireWaitForPin(payload("\x02"))
			f.readAgain()
			requireWaits(f.t, f.publish(payload("\x02"))[0], false)
			f.fake.ClearInterceptors()
			f.readAgain()
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newBinaryFixture(t, recordWith("a"))
			require.NoError(t, f.start())
			f.requireValue(payload("\x02"), prefix+"\x01\x02")
			f.seed("orders-value", 2, 2, sr.TypeAvro, recordWith("b"))
			notice(f)
			f.requireWaitForPin(payload("\x02"))
		})
	}
}

func TestDeletedVersionsNeedNoPin(t *testing.T) {
	f := newBinaryFixture(t, recordWith("a"), recordWith("b"))
	require.NoError(t, f.start())
	f.requireWaitForPin(payload("\x02"))
	client, err := sr.NewClient(sr.URLs(f.fake.URL()))
	require.NoError(t, err)
	require.NoError(t, client.DeleteSchema(t.Context(), "orders-value", 1, sr.SoftDelete))
	f.readAgain()
	require.Equal(t, problem.OK, f.health)
	f.requireValue(payload("\x02"), prefix+"\x02\x02")

	f.answer("/versions$", http.StatusInternalServerError, "")
	f.readAgain()
	f.requireValue(payload("\x02"), prefix+"\x02\x02")
}

func TestKeysAndOtherFormatsNeedNoPin(t *testing.T) {
	f := newBinaryFixture(t)
	f.settings.Encoding.Key = settings.KeyAvro
	f.seed("orders-key", 1, 1, sr.TypeAvro, `"string"`)
	f.seed("orders-key", 2, 2, sr.TypeAvro, `["null","string"]`)
	f.seed("orders-value", 1, 3, sr.TypeJSON, `{"type":"string"}`)
	f.seed("orders-value", 2, 4, sr.TypeJSON, `{"type":"object"}`)
	require.NoError(t, f.start())
	f.requireRecord(keyed("a", "{}"), prefix+"\x01\x02a", prefix+"\x04{}")
}
