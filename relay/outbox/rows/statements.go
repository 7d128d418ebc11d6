package rows

import (
	"embed"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = sqlstore.ParseTemplates(sqlFiles)

// These flags vary the claim statements once a row has made one of them fail; see refusing.go.
const (
	// passesOver leaves out the rows of @passed_over.
	passesOver = "PassesOver"
	// listsOnly returns the rows that the claim would take, and changes none.
	listsOnly = "ListsOnly"
)

func (c Config) dialect() sqlstore.Dialect {
	return sqlstore.Dialect{Templates: templates, Values: c.sqlValues}
}

func (c Config) sqlValues(l sqlstore.Layout) sqlstore.Values {
	m, keyType := c.Mapping, "bigint"
	if l.PlainKeys {
		keyType = l.Columns[m.Key].Type
	}
	return sqlstore.Config(c).Values(l).With(c.statuses()).With(sqlstore.Values{
		"Status": l.Columns.Comparable(m.Status), "KeyType": sqlstore.CastName(keyType),
		"OrderKey": c.orderKey(l, "o."+sqlstore.Quoted(m.Key)), "EarlierKey": c.orderKey(l, "e."+sqlstore.Quoted(m.Key)),
		"LeaseTime": l.Columns.Time(m.LeaseUntil), "DueTime": l.Columns.Time(m.NextAttemptAt),
		"HidesVersion": l.Columns[m.ID].HidesVersion, passesOver: false, listsOnly: false,
	})
}

func (c Config) statuses() sqlstore.Values {
	m := c.Mapping
	return sqlstore.QuoteAll(postgres.Literal, map[string]string{
		"Ready": m.Ready, "InProgress": m.InProgress, "Sent": m.Sent, "Failed": m.Failed, "Claimed": m.ClaimedStatus(),
		"ReadyOrInProgress": arrayOf(m.Ready, m.InProgress), "Unpublished": arrayOf(m.Ready, m.InProgress, m.Failed),
		"Deletable": arrayOf(c.DeletableStatuses()...),
	})
}

// DeletableStatuses returns the statuses of the rows that retention deletes.
func (c Config) DeletableStatuses() []string {
	if c.Retention == nil || len(c.Retention.Statuses) == 0 {
		return []string{c.Mapping.Sent}
	}
	return c.Retention.Statuses
}

// arrayOf is the text of an array of the values that are not empty.
func arrayOf(values ...string) string {
	return outbox.ArrayText(slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == "" }))
}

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
		use("backlog_failures", hasFailed && c.Mapping.LastError != "", "failed"),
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

// Indexes are all that the statements rely on. The zero Layout stands for a preset's table.
func (c Config) Indexes(l sqlstore.Layout) []sqlstore.Index {
	if l.Columns == nil && c.Mapping.InProgress == "" { // Token is the only preset with a text id.
		l.Columns = outbox.Columns{c.Mapping.ID: {Type: "text"}}
	}
	indexes := []sqlstore.Index{c.index(l, "queue", "claims and the backlog")}
	if c.Mapping.Counter() != "" {
		indexes = append(indexes, c.index(l, "suspects", "claims of suspected poison events"))
	}
	if c.Mapping.Failed != "" {
		indexes = append(indexes, c.index(l, "failed", "FAILED rows"))
	}
	indexes = append(indexes, c.KeyIndexes(l)...)
	if c.Order.ByPriority {
		indexes = append(indexes, c.index(l, "priority", "claims by priority"))
	}
	if c.Retention != nil {
		indexes = append(indexes, c.index(l, "retention", "the deletion of published rows"))
	}
	return indexes
}

// KeyIndexes are those of Indexes that ordering by key adds.
func (c Config) KeyIndexes(l sqlstore.Layout) (indexes []sqlstore.Index) {
	if c.Order.ByKey {
		indexes = append(indexes, c.index(l, "ordered", "claims in the order of keys"))
	}
	if c.Order.ByKey && c.Order.Halt && c.Mapping.Failed != "" {
		indexes = append(indexes, c.index(l, "halted", "keys that a FAILED event halts"))
	}
	return indexes
}

func (c Config) index(l sqlstore.Layout, suffix, serves string) sqlstore.Index {
	m, name := c.Mapping, sqlstore.IndexName(c.Table, suffix)
	values := sqlstore.Config(c).IndexValues(c.sqlValues(l), l, name).With(sqlstore.Values{
		"OrderKey": c.orderKey(l, sqlstore.Indexable(l.Columns, m.Key)), "Priority": sqlstore.Indexable(l.Columns, m.Priority),
	})
	return sqlstore.Index{Name: name, Create: templates.Render("index_"+suffix, values), Serves: serves}
}

// orderKey is what ordering groups rows by. An index entry holds about 2,700 bytes, so an index on
// the key itself would reject the INSERT of a longer one. Two keys with one 64-bit hash are ordered
// as one.
func (c Config) orderKey(l sqlstore.Layout, key string) string {
	if l.PlainKeys {
		return key
	}
	return "hashtextextended(" + l.Columns.KeyText(c.Mapping.Key, key) + ", 0)"
}

// PlanChecks returns the statements whose plans the schema check examines, because their work must
// not grow with the table.
func (c Config) PlanChecks(l sqlstore.Layout) []sqlstore.PlanCheck {
	m, order, s := c.Mapping, c.Order, c.dialect().Statements(sqlstore.Config(c), l)
	const batch = 500
	token := newToken().String()
	args := pgx.NamedArgs{
		"token": token, "isolated_token": token, "lease": 30 * time.Second, "max_attempts": int64(1), "outages": "{}",
		"due_since": orNegativeInfinity(time.Time{}), "start_key": nil, "scan_keys": true,
		"fence": token, "ids": s.IDs(nil), "generations": []int64{}, "partitions": []string{}, "version": nil,
	}
	if m.ClaimToken == "" {
		args["fence"] = time.Unix(0, 0).UTC().Format(time.RFC3339)
	}
	claim := claimStatement(order, fullScan)
	check := func(name string, stmt sqlstore.Query, indexes []string, ordered bool) sqlstore.PlanCheck {
		for i, suffix := range indexes {
			indexes[i] = sqlstore.IndexName(c.Table, suffix)
		}
		return sqlstore.PlanCheck{Name: name, SQL: stmt.SQL, Args: stmt.Args(args), Indexes: indexes, Ordered: ordered}
	}
	checks := []sqlstore.PlanCheck{
		check(claim, s.Limited(claim, batch), claimIndexes(order), !order.ByKey),
		check("backlog", s.Get("backlog"), []string{"queue", "suspects", "failed"}, false),
		check("settle_sent", s.Get("settle_sent"), nil, true),
	}
	if m.Counter() != "" {
		checks = append(checks, check("claim_poison", s.Limited("claim_poison", batch), append(claimIndexes(order), "suspects"), true))
	}
	if c.Retention != nil {
		args["window"] = c.Retention.Window
		checks = append(checks, check("retention", s.Get("retention"), []string{"retention"}, true))
	}
	return checks
}

func claimIndexes(o sqlstore.Order) []string {
	switch {
	case o.ByKey:
		return []string{"queue", "suspects", "ordered", "halted"}
	case o.ByPriority:
		return []string{"queue", "priority"}
	}
	return []string{"queue"}
}

// UnclaimableSQL is the text of unclaimable.sql for a table.
func (c Config) UnclaimableSQL(l sqlstore.Layout) string {
	return c.dialect().Render("unclaimable", l).SQL
}
