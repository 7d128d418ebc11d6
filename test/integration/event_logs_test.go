package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestLogNamesRetriedAndFailedEvents(t *testing.T) {
	t.Parallel()
	for _, preset := range []settings.Preset{settings.PresetRelayfleet, settings.PresetQueue} {
		t.Run(string(preset), func(t *testing.T) {
			t.Parallel()
			const eventID = "00000000-0000-4000-8000-000000004711"
			f := newFleetOf(t, sharedDatabase(t), preset)
			f.Settings.Retry = settings.Retry{MaxAttempts: 2, BackoffSeconds: 1, MaxAgeSeconds: new(0)}
			f.exec(`INSERT INTO outbox (event_id, topic, key, payload) VALUES ('` + eventID + `', 'missing', 'private-key', 'private-payload')`)
			r := f.start()
			for attempt, message := range []string{"event will be retried", "event marked FAILED"} {
				r.awaitLog(message)
				require.Regexp(t, fmt.Sprintf(`"%s".*"id":"1","eventID":"%s","topic":"missing","attempt":%d,"cause":"the event's own topic does not exist"`,
					message, eventID, attempt+1), r.log())
			}
			require.NotContains(t, r.log(), "private-")
		})
	}
}

// The application interferes at varying times after its insert, until it meets an event in flight.
func TestLogWarnsOfRowsThatChangeOrVanishInFlight(t *testing.T) {
	t.Parallel()
	for _, preset := range []settings.Preset{settings.PresetRelayfleet, settings.PresetQueue} {
		t.Run(string(preset), func(t *testing.T) {
			t.Parallel()
			f := newFleetOf(t, sharedDatabase(t), preset)
			r := f.start()
			for message, sql := range map[string]string{
				"rows were changed while their events were in flight": "UPDATE outbox SET payload = 'private-change' WHERE sent_at IS NULL",
				"rows vanished while their events were in flight":     "DELETE FROM outbox WHERE sent_at IS NULL",
			} {
				for nth, end := 0, time.Now().Add(time.Minute); !strings.Contains(r.log(), message); nth++ {
					require.True(t, time.Now().Before(end), "the log lacks %q", message)
					f.exec("INSERT INTO outbox (event_id, key, payload) VALUES (gen_random_uuid(), 'private-key', 'private-payload')")
					time.Sleep(time.Duration(nth%40) * time.Millisecond / 2)
					f.exec(sql)
				}
			}
			require.NotContains(t, r.log(), "private-")
		})
	}
}
