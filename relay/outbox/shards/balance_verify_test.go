//go:build verify

//verify:check publishing/packages

package shards_test

import (
	"slices"
	"testing"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
)

func TestRelaysBeyondTheShardsAreSpares(t *testing.T) {
	q := newQueue(t)
	relays := make([]relay, shards.Count+1)
	for i := range relays {
		relays[i] = q.relay()
	}
	oneEach := slices.Repeat([]int{1}, shards.Count)
	rebalance(t, relays, append([]int{0}, oneEach...)...)
	owner := slices.IndexFunc(relays, func(r relay) bool { return len(r.store.Owned()) > 0 })
	relays[owner].store.End()
	rebalance(t, slices.Delete(relays, owner, owner+1), oneEach...)
}
