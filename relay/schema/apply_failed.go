package schema

import (
	"context"
	"fmt"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// failedRowNotes counts the FAILED rows that block their keys, and names the ways out. A previous
// publisher may have passed over them for months. The count is only advice, so it is left out if
// it cannot be read.
func failedRowNotes(ctx context.Context, db *facts.Session, f facts.Facts) []string {
	m := f.Mapping
	column, isFailed := m.Status, f.Status()+" = "+postgres.Literal(m.Failed)
	if m.ByShard() {
		column, isFailed = m.FailedAt, facts.And(f.Layout.Columns.IsSet(m.FailedAt), f.Unpublished())
	}
	canBlock := f.Use.Order.Halt && m.RecordsFailed()
	key := m.Key
	if f.Use.Order.OrdersTable { // A row without a key blocks too.
		key = m.ID
	}
	if !canBlock || !f.HasColumn(column) || !f.HasColumn(key) {
		return nil
	}
	count, err := facts.QueryRow[struct{ Failed, Keys int64 }](ctx, db,
		f.Render("apply_failed", facts.Fragments{"Column": sqlstore.Quoted(key), "Condition": facts.And(isFailed, f.Filter())}))
	if err != nil || count.Keys == 0 {
		return nil
	}
	effect := fmt.Sprintf("the later events of their keys (rows: %d, keys: %d)", count.Failed, count.Keys)
	if f.Use.Order.OrdersTable {
		effect = fmt.Sprintf("all later events (rows: %d)", count.Failed)
	}
	// The command cannot name the present time: rows without a time of failure get one from Apply.
	return []string{"FAILED rows block " + effect + ". " +
		"If the old publisher would have tried them again, make them waiting rows before relays start. " +
		"Otherwise, once the table is prepared, `relayfleet failed discard --config FILE --database-url URL " +
		"--failed-before $(date -u +%FT%TZ) --reason TEXT --execute` " +
		"or `kubectl relayfleet discard` moves them all to the audit table. With replay in place of discard, they are published late. " +
		"With ordering.onFailed: Skip, they stay, and block nothing"}
}
