package schema

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
)

func (byShard) withExistingRows(ctx context.Context, r *checkRun, fixes []string) ([]string, error) {
	switch {
	case r.relation.OID == 0 && r.changes.ExistingRows == "":
		return fixes, nil
	case r.relation.OID == 0: // The same command must not skip rows when it runs again.
		return append(fixes, r.recordStatement(r.changes.ExistingRows)), nil
	}
	first, err := r.planExistingRows(ctx, len(fixes) > 0)
	return append(first, fixes...), err
}

// planExistingRows says what becomes of the rows of a table that relays have not served by shard, and returns the
// statements that carry out and record the user's choice. They precede the fixes, which can take long: a row that
// is inserted meanwhile is not skipped.
func (r *checkRun) planExistingRows(ctx context.Context, hasFixes bool) ([]string, error) {
	choice := r.changes.ExistingRows
	if r.adoption.isChosen() || len(r.markers) == 0 && r.isServed() {
		if choice != "" { // A flag that stays in a script must not skip a backlog.
			r.note("--existing-rows has no effect: relays already serve the table, or the choice has been made")
		}
		return nil, r.noteChangedRows(ctx)
	}
	if choice == "" && r.isOfEarlierVersion() {
		return nil, nil
	}
	rows, err := r.describeRows(ctx, choice)
	if rows != "" {
		r.note(rows)
	}
	if choice == "" && (!hasFixes || r.adoption.State != "" || len(r.unmappedColumns()) == 0) {
		return nil, err
	}
	statements, record := r.createOwnTable(r.crashes()), r.recordStatement(cmp.Or(choice, adoptionChecked))
	if choice == SkipRows { // One transaction, so that a second run skips no further rows.
		return slices.Concat(statements, r.addColumnStatements(r.mapping.SentAt), []string{r.markStatement("") + "\n" + record}), err
	}
	return append(statements, record), err
}

// noteChangedRows says again what relays will publish if the indexes were made for other rows, as after a change of the filter.
func (r *checkRun) noteChangedRows(ctx context.Context) error {
	if !slices.ContainsFunc(r.findings, func(f Finding) bool { return f.Code == report.IndexDifferent }) {
		return nil
	}
	rows, err := r.describeRows(ctx, "")
	if rows != "" {
		r.note(rows)
	}
	return err
}

// rowCounts is a row of apply_count.sql.
type rowCounts struct {
	Unpublished, Published int64
	Oldest, Newest         string
}

// describeRows reads the whole table. It returns "" if the table has no rows for relays.
func (r *checkRun) describeRows(ctx context.Context, choice string) (string, error) {
	m, created := r.mapping, "NULL::timestamptz"
	if r.hasColumn(m.CreatedAt) && r.usable(m.CreatedAt) {
		created = quoted(m.CreatedAt)
	}
	counts, err := queryRow[rowCounts](ctx, r, r.render("apply_count", fragments{
		"Unpublished": r.unmarkedCondition(), "Published": and(r.layout.Shape.IsSet(m.SentAt), r.filter()), "Created": created,
	}))
	if err != nil || counts.Unpublished+counts.Published == 0 {
		return "", err
	}
	text := "Relays will publish " + counts.unpublished() + " and then " + r.afterPublishing()
	switch {
	case counts.Unpublished == 0:
		text = "No existing row will be published"
	case choice == SkipRows:
		text = "Relays will not publish " + counts.unpublished() + ": schema apply marks them in " + quoted(m.SentAt) + ", and " + r.fateOfMarkedRows()
	}
	if counts.Published > 0 {
		text += fmt.Sprintf(". Marked in %s already: %s; %s", quoted(m.SentAt), countRows(counts.Published, ""), r.fateOfMarkedRows())
	}
	return text, nil
}

func (c rowCounts) unpublished() string {
	rows := countRows(c.Unpublished, "existing ")
	if c.Oldest == "" {
		return rows + " (of unknown age)"
	}
	return fmt.Sprintf("%s (inserted from %s to %s UTC)", rows, c.Oldest, c.Newest)
}

func countRows(n int64, adjective string) string {
	if n == 1 {
		return "1 " + adjective + "row"
	}
	return fmt.Sprintf("%d %srows", n, adjective)
}

func (r *checkRun) afterPublishing() string {
	switch {
	case r.use.Retention == nil:
		return "keep them"
	case r.deletesAtOnce():
		return "delete them"
	}
	return "delete them " + r.retentionTime(*r.use.Retention)
}

// fateOfMarkedRows: only a retention window makes relays search for marked rows.
func (r *checkRun) fateOfMarkedRows() string {
	if r.use.Retention == nil || r.deletesAtOnce() {
		return "they stay in the table"
	}
	return "relays will DELETE them " + r.retentionTime(*r.use.Retention) + " unless retention.policy is Keep"
}

func (r *checkRun) retentionTime(retention sqlstore.Retention) string {
	since := r.mapping.SentAt
	if r.layout.Shape.IsFlag(since) {
		since = r.mapping.CreatedAt
	}
	return fmt.Sprintf("%s after their %s", retention.Window, quoted(since))
}
