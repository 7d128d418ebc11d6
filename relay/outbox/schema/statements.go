package schema

import (
	"context"
	"embed"
	"errors"
	"maps"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = outbox.ParseTemplates(sqlFiles)

// fragments are the pieces of SQL that a template inserts, already quoted.
type fragments map[string]any

// expressionPair is a key or the predicate of two indexes that are compared.
type expressionPair struct{ Existing, Wanted string }

// Statements returns every statement of this package, with <placeholders> for the parts known only during a check.
// The check also runs or explains statements that packages outbox and rows list.
func Statements(store rows.Config, layout rows.Layout) []outbox.Statement {
	e := &examination{Doctor: New(nil, store.Table, store.Mapping, Use{}), layout: layout}
	return templates.All(e.withTable(fragments{
		"Column": "<column>", "Value": "<status value>", "Type": "<status type>", "Constraint": "<CHECK expression>",
		"Position": "<sequence_position>", "Statement": "<statement>", "Milliseconds": "<milliseconds>",
		"SyntheticRows": "<SELECT from VALUES lists>",
		"Predicate":     expressionPair{"<existing predicate>", "<wanted predicate>"},
		"Keys":          []expressionPair{{"<existing key>", "<wanted key>"}},
	}))
}

func (e *examination) render(name string, extra fragments) string {
	return templates.Render(name, e.withTable(extra))
}

func (e *examination) withTable(extra fragments) fragments {
	m := e.mapping
	all := fragments{
		"Table": e.target(), "UniqueKey": e.uniqueKey(), "Sequence": quoted(m.Order()),
		"Status": e.status(), "Ready": typed(m.Ready), "LeaseUntil": quoted(m.LeaseUntil), "FailedAt": "",
	}
	if m.FailedAt != "" {
		all["FailedAt"] = quoted(m.FailedAt)
	}
	maps.Copy(all, extra)
	return all
}

func (e *examination) tableOID() pgx.StrictNamedArgs {
	return pgx.StrictNamedArgs{"table_oid": e.relation.OID}
}

// query runs sql in a read-only transaction.
func query[T any](ctx context.Context, e *examination, scan pgx.RowToFunc[T], sql string, args ...any) (found []T, err error) {
	batch := &pgx.Batch{}
	batch.Queue(templates.Render("check_read_only", nil))
	batch.Queue(sql, args...).Query(func(result pgx.Rows) (err error) {
		found, err = pgx.CollectRows(result, scan)
		return err
	})
	err = e.db.Flush(ctx, e.conn, batch)
	return found, err
}

func queryRows[T any](ctx context.Context, e *examination, sql string, args ...any) ([]T, error) {
	return query(ctx, e, pgx.RowToStructByName[T], sql, args...)
}

func queryRow[T any](ctx context.Context, e *examination, sql string, args ...any) (row T, err error) {
	found, err := queryRows[T](ctx, e, sql, args...)
	if err != nil {
		return row, err
	}
	if len(found) != 1 {
		return row, errors.New("the table was dropped or recreated during the check")
	}
	return found[0], nil
}

func queryNames(ctx context.Context, e *examination, sql string, args ...any) ([]string, error) {
	return query(ctx, e, pgx.RowTo[string], sql, args...)
}

func queryBool(ctx context.Context, e *examination, sql string) (bool, error) {
	found, err := query(ctx, e, pgx.RowTo[bool], sql)
	return len(found) == 1 && found[0], err
}
