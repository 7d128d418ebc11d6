package schema

import (
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// statusColumns are the columns by which the presets and common pollers show a row as published.
var statusColumns = []struct {
	names       []string
	isPublished string
}{
	{[]string{"status", "state", "send_status"}, "upper(%s::text) IN ('SENT', 'PUBLISHED', 'PROCESSED')"},
	{[]string{"send_status"}, "%s::text IN ('2', '4', '5')"},
	{[]string{"sent", "published", "processed"}, "%s::text IN ('true', '1')"},
	{[]string{"sent_at", "published_at", "processed_at"}, "%s IS NOT NULL"},
}

// checkUnmappedStatus keeps claims by shard from publishing a table's history again. It runs before the check of the
// columns, so that Apply adds none to such a table.
func (r *checkRun) checkUnmappedStatus(ctx context.Context) (err error) {
	r.layout.Shape, err = outbox.ReadShape(ctx, r.conn, r.table)
	if err != nil || !r.layout.Shape[r.mapping.ID].Readable { // The check of the columns reports that.
		return err
	}
	for _, kind := range statusColumns {
		for _, name := range kind.names {
			isMapped := slices.ContainsFunc(r.mapping.MappedColumns(), func(c settings.MappedColumn) bool { return c.Column == name })
			if isMapped || !r.hasColumn(name) {
				continue
			}
			if err := r.checkPublishedRows(ctx, name, fmt.Sprintf(kind.isPublished, quoted(name))); err != nil || r.blocked() {
				return err
			}
		}
	}
	return nil
}

func (r *checkRun) hasColumn(name string) bool {
	_, exists := r.layout.Shape[name]
	return exists
}

// checkPublishedRows reads no mere sample, and blocks after a timeout too: a missed row would be published again.
func (r *checkRun) checkPublishedRows(ctx context.Context, column, isPublished string) error {
	f := Finding{Code: StatusUnmapped, Severity: Blocking, Details: []string{"status"}}
	found, err := r.hasUnmarkedRow(ctx, isPublished)
	switch sentAt := quoted(r.mapping.SentAt); {
	case err != nil && outbox.Classify(err).Overload:
		f.Message = "the search for rows that column " + quoted(column) + " shows as published has timed out; relays would publish such rows again"
		f.Advice = "delete such rows or set their " + sentAt + ", then drop or rename the column"
	case err != nil || !found:
		return err
	default:
		f.Message = "column " + quoted(column) + " shows rows as published. Claims by shard ignore it, so relays would publish them again"
		f.Advice = "use a mapping with a status column, or stop the previous publisher and mark or delete all published rows (schema apply does not); " +
			"if the column means something else, rename it or map it as a header"
		f.Statements, _ = r.addColumnStatements([]string{"sent_at"})
		f.Statements = append(f.Statements, fmt.Sprintf("UPDATE %s SET %s = statement_timestamp() WHERE %[2]s IS NULL AND %s;", r.target(), sentAt, isPublished))
	}
	r.addFinding(f)
	return nil
}

// hasUnmarkedRow searches queued and delayed rows separately, because each state has its own index.
func (r *checkRun) hasUnmarkedRow(ctx context.Context, condition string) (bool, error) {
	m := r.mapping
	for _, name := range []string{m.FailedAt, m.SentAt} {
		if r.hasColumn(name) {
			condition += " AND " + quoted(name) + " IS NULL"
		}
	}
	if !r.hasColumn(m.NextAttemptAt) {
		return r.hasRow(ctx, condition)
	}
	condition += " AND " + quoted(m.NextAttemptAt)
	if found, err := r.hasRow(ctx, condition+" IS NOT NULL"); found || err != nil {
		return found, err
	}
	return r.hasRow(ctx, condition+" IS NULL")
}

func (r *checkRun) hasRow(ctx context.Context, condition string) (bool, error) {
	return queryBool(ctx, r, r.render("check_rows_exist", fragments{"Condition": condition}))
}
