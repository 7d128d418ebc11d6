package shards

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// The limits of searches and probes.
const (
	BackgroundPages = backgroundPages
	MaxPassedRows   = maxPendingRemoval
)

// NewRescanningProbe returns to the beginning each time, as a probe does that is called every ten seconds.
func (s *Store) NewRescanningProbe() event.Probe {
	p := s.newProbe()
	return func(ctx context.Context) (event.QueueSnapshot, error) {
		p.prober = sqlstore.Prober{Table: p.prober.Table, ShardKey: p.prober.ShardKey}
		return p.look(ctx)
	}
}
