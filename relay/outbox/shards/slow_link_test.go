package shards_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
)

func TestRelayWithATooSlowLinkResignsUnlessTheLinkIsShared(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		other  event.Link
		shares []int
	}{
		"its own link":  {event.LinkFast, []int{0, shards.Count}},
		"a shared link": {event.LinkTooSlow, []int{shards.Count / 2, shards.Count / 2}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := newQueue(t)
			var resignations atomic.Int64
			withLink := func(link event.Link) relay {
				q.StoreConfig.Link, q.StoreConfig.Outpaced = func() event.Link { return link }, func() { resignations.Add(1) }
				return q.idleRelay()
			}
			relays := []relay{withLink(c.other), withLink(event.LinkTooSlow)}
			rebalance(t, relays, shards.Count/2, shards.Count/2)
			// A resignation takes ten seconds.
			for end := time.Now().Add(14 * time.Second); time.Now().Before(end) && resignations.Load() == 0; time.Sleep(time.Second / 4) {
				for _, r := range relays {
					require.Empty(t, r.Claim().Events)
					require.NoError(t, r.store.Balance(t.Context()))
				}
			}
			rebalance(t, relays, c.shares...)
			require.Len(t, relays[1].store.Owned(), c.shares[0])
			require.Equal(t, c.other == event.LinkFast, resignations.Load() > 0)
		})
	}
}
