//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
)

// These tests measure times, so they do not run in parallel.

func TestSpareGetsItsShareWithinFiveSecondsOfABacklog(t *testing.T) {
	p := newFleet(t).startPair()
	began := time.Now()
	p.spread(p.solo, p.spare)
	t.Log("the shards have spread after", time.Since(began))
	require.Less(t, time.Since(began), 5*time.Second)
	p.stopLoad()
	p.requireOnceInOrder()
}

// The best of three takeovers counts, because a pause of the machine only makes a wait longer.
func TestSpareKeepsTheWaitOfEventsShort(t *testing.T) {
	for name, c := range map[string]struct {
		end   func(*relay)
		limit time.Duration
	}{
		"after SIGKILL": {(*relay).kill, 300 * time.Millisecond},
		"after SIGTERM": {(*relay).stop, 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			p, best := newFleet(t).startPair(), soon
			for range 3 {
				p.awaitReceipts(70) // Two claims of the spare show it that the table is active.
				began := time.Now()
				c.end(p.solo)
				p.spare.awaitShards(shards.Count)
				p.awaitReceipts(30)
				var longest time.Duration
				require.NoError(t, p.Owner.QueryRow(t.Context(),
					"SELECT max(published_at - placed_at) FROM orders JOIN receipts USING (event_id) WHERE published_at > $1", began).Scan(&longest))
				t.Log("the longest wait was", longest)
				best = min(best, longest)
				p.solo, p.spare = p.spare, p.startSpare()
			}
			require.Less(t, best, c.limit)
			p.stopLoad()
			p.requireOnceInOrder()
		})
	}
}
