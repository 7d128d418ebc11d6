package schema

import (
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
