package schema

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// storeSQL is what the checks need to know of either store.
type storeSQL interface {
	Indexes(sqlstore.Layout) []sqlstore.Index
	Probes(sqlstore.Layout) []sqlstore.Probe
	Statements(l sqlstore.Layout, batchSize int) []sqlstore.Statement
	SequenceQueries(sqlstore.Layout) (position, behind string)
}

func (c *Checker) storeSQL() storeSQL {
	if c.mapping.ByShard() {
		return shards.Config(c.store())
	}
	return c.store()
}

// rowsOnly skips a check for a table that is claimed by shard.
func (r *checkRun) rowsOnly(check func(context.Context) error) func(context.Context) error {
	if r.mapping.ByShard() {
		return func(context.Context) error { return nil }
	}
	return check
}
