package rows

import (
	"cmp"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Statement is a statement for review, with the indexes of the outbox table that it uses.
type Statement struct {
	outbox.Statement
	Indexes []string
}

// primaryKey stands for the unique index on the id, whose name is the user's.
const primaryKey = "primary key"

// usage says whether a store sends a statement, and by their suffixes which indexes the statement uses.
type usage struct {
	name    string
	sent    bool
	indexes []string
}

func (c Config) usages(l Layout) []usage {
	m, byKey := c.Mapping, c.Order.ByKey
	counts, hasToken, hasFailed := m.Counter() != "", m.ClaimToken != "", m.Failed != ""
	use := func(name string, sent bool, indexes ...string) usage { return usage{name, sent, indexes} }
	return []usage{
		use("lock_ordered", byKey),
		use("claim_begin", true, "suspects"),
		use("claim", !byKey, "queue", primaryKey),
		use("claim_ordered", byKey, "queue", "ordered", "halted", primaryKey),
		use("claim_priority", c.Order.ByPriority, "queue", "priority", primaryKey),
		use("claim_poison", counts, "suspects", "ordered", "halted", primaryKey),
		use("fail_poison", canFailPoison(m), "suspects", primaryKey),
		use("read", true, primaryKey),
		use("renew", true, primaryKey),
		use("settle_sent", true, primaryKey),
		use("settle_retry", true, primaryKey),
		use("settle_failed", hasFailed, primaryKey),
		use("release", true, primaryKey),
		use("refund_attempt", m.Attempts != "", primaryKey),
		use("row_states", true, primaryKey),
		use("release_lost_claim", hasToken, "queue"),
		use("release_lost_poison_claim", hasToken && counts, "suspects"),
		use("version", true),
		use("claimed_until", true, "queue", "suspects"),
		use("unclaimable", true, "queue", "suspects"),
		use("backlog", true, "queue", "suspects", "failed"),
		use("backlog_capacity", true),
		use("backlog_ordered", byKey, "queue", "suspects", "ordered", "halted"),
		use("key_indexes", byKey),
		use("sequence_source", byKey),
		use("sequence_position", l.Sequence.IsWatched()),
		use("sequence_behind", l.Sequence.IsWatched(), "ordered", "halted", primaryKey),
		use("retention", c.Retention != nil, "retention", primaryKey),
		use("foreign_keys", c.Retention != nil),
		use("replay_begin", hasFailed),
		use("replay_recorded", hasFailed),
		use("replay_scan", hasFailed),
		use("replay_count", hasFailed, "failed"),
		use("replay_find", hasFailed, "failed"),
		use("replay_list", hasFailed, "failed"),
		use("replay", hasFailed, primaryKey),
	}
}

// Statements returns every statement that a store sends for this table.
func (c Config) Statements(l Layout, batchSize int) (all []Statement) {
	values, indexes := c.sqlValues(l).forReplay(Selection{IDs: []string{}}), c.Indexes(l)
	for _, u := range c.usages(l) {
		if u.sent {
			limits := c.Order.limits(cmp.Or(fixedLimits[u.name], batchSize))
			all = append(all, Statement{templates.Statement(u.name, values.with(limits)), c.indexNames(u.indexes, indexes)})
		}
	}
	return all
}

func (c Config) indexNames(suffixes []string, indexes []Index) (names []string) {
	for _, suffix := range suffixes {
		name := indexName(c.Table, suffix)
		if suffix == primaryKey {
			names = append(names, primaryKey)
		} else if slices.ContainsFunc(indexes, func(i Index) bool { return i.Name == name }) {
			names = append(names, name)
		}
	}
	return names
}
