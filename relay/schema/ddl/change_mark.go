package ddl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// ChangeMark returns the SQL by which a user confirms the mark of the settings. It carries the
// earlier marks over, and replaces their indexes. One transaction does the first and drops the
// indexes, because they alone make commands refuse the new mark.
func ChangeMark(ctx context.Context, db *facts.Session, f facts.Facts, earlier []facts.Mark) ([]string, error) {
	statements := slices.Concat([]string{"SET lock_timeout = '3s';"}, AddColumns(f, slices.Sorted(maps.Keys(f.Planned))...), []string{"BEGIN;"})
	for _, m := range earlier {
		statements = append(statements, carryOver(f, m)...)
	}
	var names, drops []string
	f.Indexes = slices.Clone(f.Indexes)
	for n, i := range f.Indexes {
		if slices.ContainsFunc(earlier, func(m facts.Mark) bool { return f.IsBuiltFor(i, m) }) {
			f.Indexes[n].Valid = false // This frees its name.
			names, drops = append(names, outbox.Table{Schema: f.Table.Schema, Name: i.Name}.SQL()), append(drops, DropIndex(f, i.Name))
		}
	}
	statements = append(statements, "DROP INDEX "+strings.Join(names, ", ")+";", "COMMIT;", "RESET lock_timeout;")
	if f.IsPlanned(f.Mapping.Sequence) { // Apply has to number the rows before it can build the indexes.
		return statements, nil
	}
	f, err := facts.CompareIndexes(ctx, db, f)
	if err != nil {
		return nil, err
	}
	builds, err := CreateIndexes(ctx, db, f, f.MissingIndexes)
	isDone := func(statement string) bool { return slices.Contains(drops, statement) }
	return append(statements, slices.DeleteFunc(slices.Concat(builds...), isDone)...), err
}

// carryOver returns the UPDATEs that give each row its state under the mark of the settings. A row
// that this mark already calls published stays so, unless both marks use one status column.
func carryOver(f facts.Facts, earlier facts.Mark) (updates []string) {
	m, columns := f.Mapping, f.Layout.Columns
	wasWaiting, wasFailed, wasPublished := earlier.States(columns)
	update := func(column, value, condition string) {
		updates = append(updates, fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s;", f.Target(), quoted(column), value, condition))
	}
	if m.ByShard() {
		stamp := func(column, from, condition string) {
			value := columns.Stamp(column)
			if columns[from].Type == columns[column].Type { // Retention and replays go by that time.
				value = quoted(from)
			}
			if column != from {
				update(column, value, facts.And(condition, columns.IsUnset(column)))
			}
		}
		stamp(m.SentAt, earlier.SentAt, wasPublished)
		stamp(m.FailedAt, earlier.FailedAt, wasFailed)
		return updates
	}
	// A single statement sets all statuses, because one may take the value of another.
	isWaiting, isFailed, isPublished := f.Mark().States(columns)
	status := "CASE WHEN " + wasPublished + " THEN " + literal(m.Sent)
	changes := []string{facts.And(wasPublished, "("+isWaiting+" OR "+isFailed+")")}
	filter := "" // Rows outside the filter need their marks too, in case it is widened.
	if m.Failed != "" {
		status += " WHEN " + wasFailed + " THEN " + literal(m.Failed)
		changes = append(changes, facts.And(wasFailed, isWaiting))
	}
	if earlier.Status == m.Status {
		filter = f.Filter() // Another program may rely on the statuses of the other rows.
		status += " WHEN " + wasWaiting + " THEN " + literal(m.Ready)
		changes = append(changes, facts.And("("+wasWaiting+" OR "+wasFailed+")", isPublished), facts.And(wasWaiting, isFailed))
	}
	update(m.Status, status+" ELSE "+f.Status()+" END", facts.And("(("+strings.Join(changes, ") OR (")+"))", filter))
	return updates
}
