package shards

import (
	"embed"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = sqlstore.ParseTemplates(sqlFiles, owner.SQLFiles)

func (c Config) dialect() sqlstore.Dialect {
	return sqlstore.Dialect{Templates: templates, Values: c.sqlValues}
}

func (c Config) keepsRows() bool { return c.Retention == nil || c.Retention.Window > 0 }

// hasReusableEventIDs says whether two events can get the same event id. That is so for integer
// ids, which are given out again after a TRUNCATE or a restore.
func (c Config) hasReusableEventIDs(l sqlstore.Layout) bool {
	return slices.Contains([]string{"bigint", "integer"}, l.Columns[c.Mapping.EventID].Type)
}

func (c Config) sqlValues(l sqlstore.Layout) sqlstore.Values {
	m := c.Mapping
	qualified := func(column string) string { return "o." + sqlstore.Quoted(column) }
	return sqlstore.Config(c).Values(l).With(c.shardValues(l, qualified)).With(sqlstore.Values{
		"LastShard":           Count - 1,
		"KeyColumns":          postgres.Literal(m.ID + "," + m.PartitionKey),
		"Halt":                c.Order.Halt,
		"KeepsRows":           c.keepsRows(),
		"JournalTableName":    postgres.Literal(l.OwnSchemas.Table(c.Table, sqlstore.JournalTableName).SQL()),
		"AuditSchemas":        postgres.Literal(c.Table.Schema) + ", " + postgres.Literal(c.Table.SharedSchema()),
		"SequenceHasPosition": l.Sequence.HasPosition(),
		"EventIDIsReusable":   c.hasReusableEventIDs(l),
		"OrderIsUnique":       m.Order() == m.ID && m.PartitionKey == "",
		"WithoutListing":      false,
	})
}

// shardValues returns the SQL expressions for a row's key hash and its shard. A row without a key
// uses its number as the hash, and so counts as a key of its own. Two keys with the same 64-bit
// hash are ordered as if they were one key, so one hash for all rows orders the whole table. That
// hash is computed from a column, because the planner uses no index for a constant.
func (c Config) shardValues(l sqlstore.Layout, column func(name string) string) sqlstore.Values {
	hash := "(" + column(c.Mapping.Order()) + "::int8)"
	switch {
	case c.Order.OrdersTable:
		hash = "(" + hash + " & 0)"
	case c.Mapping.Key != "":
		key := l.Columns.KeyText(c.Mapping.Key, column(c.Mapping.Key))
		hash = fmt.Sprintf("COALESCE(hashtextextended(%s, 0), %s)", key, column(c.Mapping.Order()))
	}
	return sqlstore.Values{"KeyHash": hash, "Shard": fmt.Sprintf("(%s & %d)", hash, Count-1)}
}

// Indexes returns the indexes that the store's statements need. The zero Layout stands for the
// table of a preset.
func (c Config) Indexes(l sqlstore.Layout) []sqlstore.Index {
	values := c.sqlValues(l).With(c.shardValues(l, func(column string) string { return sqlstore.Indexable(l.Columns, column) }))
	index := func(suffix, serves string) sqlstore.Index {
		name := sqlstore.IndexName(c.Table, suffix)
		create := templates.Render("index_"+suffix, sqlstore.Config(c).IndexValues(values, l, name))
		return sqlstore.Index{Name: name, Create: create, Serves: serves}
	}
	indexes := []sqlstore.Index{
		index("shards", "claims and the backlog"), index("due", "retries"), index("delayed", "keys that a retry blocks"),
		index("halted", "keys that a FAILED event halts"), index("failed", "FAILED rows"),
	}
	if c.Retention != nil && c.keepsRows() {
		indexes = append(indexes, index("sent", "the deletion of published rows"))
	}
	return indexes
}

// SequenceQueries are sequence_position.sql and sequence_behind.sql for a table. They take no
// arguments.
func (c Config) SequenceQueries(l sqlstore.Layout) (sequencePosition, behind string) {
	stmts := c.dialect().Statements(sqlstore.Config(c), l)
	return stmts.Get("sequence_position").SQL, stmts.Get("sequence_behind", "WithoutListing").SQL
}

// PlanChecks returns the statements whose plans the schema check examines, because their work must
// not grow with the table.
func (c Config) PlanChecks(l sqlstore.Layout) []sqlstore.PlanCheck {
	one := []int64{0}
	args := pgx.NamedArgs{
		"shards":          one,
		"firsts":          one,
		"lasts":           one,
		"keys":            one,
		"pending_removal": []int64{},
		"limit":           500,
		"max_bytes":       sqlstore.ChunkBytes,
		"key_firsts":      one,
		"unlisted_from":   0,
		"due_from":        dueFrom(beginning),
		"skipped_keys":    one,
		"skipped_numbers": one,
		"audit_records":   beginning.AuditRecords(),
	}
	check := func(name string, indexes ...string) sqlstore.PlanCheck {
		for i, suffix := range indexes {
			indexes[i] = sqlstore.IndexName(c.Table, suffix)
		}
		stmt := c.dialect().Render(name, l)
		return sqlstore.PlanCheck{Name: name, SQL: stmt.SQL, Args: stmt.Args(args), Indexes: indexes, Ordered: true}
	}
	return []sqlstore.PlanCheck{check("claim", "shards"), check("due_shards", "due"), check("blocked_keys", "delayed", "halted")}
}

// Statements returns every statement that a store sends for this table.
func (c Config) Statements(l sqlstore.Layout, batchSize int) []sqlstore.Statement {
	const key = sqlstore.PrimaryKey
	use, purges, hasPosition := sqlstore.Use, c.Retention != nil && c.keepsRows(), l.Sequence.HasPosition()
	maySkip := sqlstore.Config(c).MaySkipPartitions(l.Columns)
	return c.dialect().List(sqlstore.Config(c), l, batchSize, append([]sqlstore.Usage{
		use("shards_session", true), use("shards_heartbeat", true), use("shards_owners", true),
		use("shards_lock", true), use("shards_unlock", true),
		use("guard", true), use("version", true), use("partitions", maySkip), use("partitions_empty", maySkip),
		use("claim", true, "shards"), use("claim_ids", true, "shards"), use("claim_retries", true, "due", "shards", "delayed", "halted"),
		use("claim_state", true, "delayed", "failed"), use("read", true, key), use("read_key", true, key), use("writers", true),
		use("settle_sent", true), use("same_file", true), use("settle_delete", !c.keepsRows(), key), use("settle_mark", true, key),
		use("settle_remaining", true, key), use("settle_in_order", c.Order.ByKey, key), use("settle_unchanged", true, key),
		use("settle_lock", true, key), use("settle_unsent", true, key), use("settle_refused", true, key),
		use("blocked_keys", c.Order.ByKey, "delayed", "halted"), use("block", c.Order.ByKey, key),
		use("block_retries", c.Order.ByKey, "due", "delayed", "halted", key), use("unblock", true, "delayed", "halted", key),
		use("delayed_keys", true, "delayed"), use("due_shards", true, "due"),
		use("crashes_read", true), use("crashes_write", true), use("crashes_take_back", true),
		use("fail_poison", true, key), use("unfail_poison", true, key),
		use("journal_rewound", c.ExactlyOnce), use("journal_create", c.ExactlyOnce), use("journal_take", c.ExactlyOnce),
		use("journal_read", c.ExactlyOnce), use("journal_rows", c.ExactlyOnce, key), use("journal_write", c.ExactlyOnce),
		use("journal_in_doubt", c.ExactlyOnce),
		use("unreadable_find", true, "shards", "due"), use("unreadable_convert", true), use("unreadable_fail", true),
		use("survey_state", true), use("search_begin", true), use("search", true, "shards"), use("search_head", true, "shards"),
		use("search_retries", true, "due"),
		use("delayed_heads", true, "delayed", "halted"), use("delayed_dead", true, "delayed", "halted"),
		use("backlog_begin", true), use("backlog", true, "shards", "due", "failed", "delayed", "halted"), use("backlog_capacity", true),
		use("backlog_blockers", c.Order.ByKey && c.Order.Halt, "due", "halted", "failed", "delayed"),
		use("backlog_failures", true, "failed", "halted"),
		use("backlog_estimate", true), use("backlog_recount", true, "shards", "due", "delayed"),
		use("audit_heads", true, "shards", "due"), use("audit_pending", true, "shards", "delayed"), use("audit_access", true),
		use("peek", hasPosition),
		use("sequence_source", c.Order.ByKey), use("sequence_position", hasPosition),
		use("sequence_behind", hasPosition, "shards", "delayed", "halted"),
		use("retention_start", purges, "sent"), use("retention", purges, "sent", key), use("foreign_keys", purges),
	}, sqlstore.ReplayUsages(true)...), c.Indexes(l))
}
