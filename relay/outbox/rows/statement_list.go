package rows

import (
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func (c Config) usages(l sqlstore.Layout) []sqlstore.Usage {
	m, byKey := c.Mapping, c.Order.ByKey
	counts, hasToken, hasFailed := m.Counter() != "", m.ClaimToken != "", m.Failed != ""
	use := sqlstore.Use
	return append([]sqlstore.Usage{
		use("lock_ordered", byKey),
		use("claim_begin", true, "suspects"),
		use("claim", !byKey, "queue", sqlstore.PrimaryKey),
		use("claim_ordered", byKey, "queue", "ordered", "halted", sqlstore.PrimaryKey),
		use("claim_priority", c.Order.ByPriority, "queue", "priority", sqlstore.PrimaryKey),
		use("claim_poison", counts, "suspects", "ordered", "halted", sqlstore.PrimaryKey),
		use("fail_poison", canFailPoison(m), "suspects", sqlstore.PrimaryKey),
		use("take_back", canFailPoison(m), "suspects"),
		use("unfail_poison", canFailPoison(m), "failed"),
		use("read", true, sqlstore.PrimaryKey),
		use("read_key", true, sqlstore.PrimaryKey),
		use("refusing_suspects", counts, "suspects", sqlstore.PrimaryKey),
		use("refusing_constraints", true),
		use("refusing_trial", true, sqlstore.PrimaryKey),
		use("refusing_fail", hasFailed, sqlstore.PrimaryKey),
		use("renew", true, sqlstore.PrimaryKey),
		use("settle_sent", true, sqlstore.PrimaryKey),
		use("settle_retry", true, sqlstore.PrimaryKey),
		use("settle_failed", hasFailed, sqlstore.PrimaryKey),
		use("release", true, sqlstore.PrimaryKey),
		use("refund_attempt", m.Attempts != "", sqlstore.PrimaryKey),
		use("row_states", true, sqlstore.PrimaryKey),
		use("release_lost_claim", hasToken, "queue"),
		use("release_lost_poison_claim", hasToken && counts, "suspects"),
		use("version", true),
		use("claimed_until", true, "queue", "suspects"),
		use("unclaimable", true, "queue", "suspects"),
		use("backlog", true, "queue", "suspects", "failed"),
		use("backlog_capacity", true),
		use("backlog_ordered", byKey, "queue", "suspects", "ordered", "halted"),
		use("backlog_blockers", byKey && c.Order.Halt && hasFailed, "queue", "halted", "failed", "ordered"),
		use("backlog_estimate", true),
		use("backlog_recount", true, "queue"),
		use("audit_head", true, "queue", "ordered", "halted"),
		use("audit_access", true),
		use("key_indexes", byKey),
		use("sequence_source", byKey),
		use("sequence_position", l.Sequence.HasPosition()),
		use("sequence_behind", l.Sequence.HasPosition(), "ordered", "halted", sqlstore.PrimaryKey),
		use("retention", c.Retention != nil, "retention", sqlstore.PrimaryKey),
		use("foreign_keys", c.Retention != nil),
	}, sqlstore.ReplayUsages(hasFailed)...)
}

// Statements returns every statement that a store sends for this table.
func (c Config) Statements(l sqlstore.Layout, batchSize int) []sqlstore.Statement {
	return c.dialect().List(sqlstore.Config(c), l, batchSize, c.usages(l), c.Indexes(l))
}
