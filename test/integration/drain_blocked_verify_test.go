//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// halt leaves key bulk with a FAILED event, and commits more events behind it.
func (o *limitedOutbox) halt(behind string) {
	o.exec(insertEvent + `VALUES (gen_random_uuid(), 'bulk', 'no topic!', '1')`)
	o.run("--drain").requireExit(1, "events are FAILED (1")
	o.exec(o.insertSQL("'bulk'", behind))
}

func TestDrainBesideAWriterAndAnotherRelayReportsFailedEvents(t *testing.T) {
	t.Parallel()
	for _, preset := range []string{"Queue", "Relayfleet"} {
		t.Run(preset, func(t *testing.T) {
			o := newLimitedOutbox(t, preset, "Key", "200")
			o.halt("100")
			o.run().awaitLog("relay ready")
			o.drainBesideWriter("CASE WHEN n = 1 THEN 'bulk' ELSE 'new' || n END").requireExit(1, "events are FAILED (1")
			require.Equal(t, "0", o.unpublishedOf("old%"))
		})
	}
}

func TestRateLimitDoesNotPaceBlockedRows(t *testing.T) {
	t.Parallel()
	for _, preset := range []string{"Queue", "Relayfleet"} {
		t.Run(preset, func(t *testing.T) {
			o := newLimitedOutbox(t, preset, "Key", "50")
			o.halt("30000")
			o.exec(o.insertSQL("'other' || n", "100"))
			o.run()
			require.Eventually(t, func() bool { return o.unpublishedOf("other%") == "0" }, soon, 4*often)

			o.exec("DELETE FROM outbox WHERE failed_at IS NOT NULL")
			require.Eventually(t, func() bool { return o.records() >= 200 }, soon, 4*often, "the blocked events follow")
		})
	}
}
