//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestRowsOfAMissingTopicAreMarkedAndDiscarded(t *testing.T) {
	runParallelWith(t, byShardOrBoth, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset).keepingRows()
		f.Settings.Ordering = settings.Ordering{Mode: settings.OrderKey, OnFailed: settings.Halt}
		f.exec(`GRANT DELETE ON outbox TO PUBLIC;
			INSERT INTO outbox (event_id, topic, key, payload) SELECT gen_random_uuid(), 'ordres', 'k' || n % 5, 'x' FROM generate_series(1, 20) AS n;
			INSERT INTO outbox (event_id, key, payload) VALUES (gen_random_uuid(), 'k1', 'x')`)
		f.start().await("the topic is named", func(c report.Report) bool { return len(c.RefusingTopics) == 1 })

		require.NoError(t, f.replay(repairOf("ordres", marks))().Wait())
		require.EqualValues(t, 20, f.count("status = 'FAILED'"))
		require.NoError(t, f.replay(repairOf("ordres", func(r *settings.Replay) { r.Discard = true }))().Wait())
		require.Eventually(t, func() bool { return f.count("status = 'SENT'") == 1 && f.count("true") == 1 }, soon, often)
	})
}
