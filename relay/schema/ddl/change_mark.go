package ddl

import (
	"cmp"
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
	additions := AddColumns(f, slices.Sorted(maps.Keys(f.Planned))...)
	statements := slices.Concat([]string{"SET lock_timeout = '3s';"}, additions, []string{"BEGIN;"})
	for _, m := range earlier {
		if f.Mapping.ByShard() {
			statements = append(statements, carryToShards(f, m)...)
		} else {
			statements = append(statements, carryToRows(f, m)...)
		}
	}
	var names, drops []string
	f.Indexes = slices.Clone(f.Indexes)
	for n, i := range f.Indexes {
		if slices.ContainsFunc(earlier, func(m facts.Mark) bool { return f.IsBuiltFor(i, m) }) {
			f.Indexes[n].Valid = false // This frees its name.
			names, drops = append(names, outbox.Table{Schema: f.Table.Schema, Name: i.Name}.SQL()), append(drops, DropIndex(f, i.Name))
		}
	}
	statements = append(statements,
		"-- The relays' indexes of the earlier mark.\nDROP INDEX "+strings.Join(names, ", ")+";", "COMMIT;", "RESET lock_timeout;")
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

const unlessMistaken = "-- Rows with either mark count as published. Leave this out if the earlier one covers rows that were never sent.\n"

func update(f facts.Facts, column, value string, conditions ...string) string {
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s;", f.Target(), quoted(column), value, facts.And(conditions...))
}

// carryToShards returns the UPDATEs that set sentAt and failedAt by the earlier mark. They cover
// the rows outside the filter too, in case it is widened.
func carryToShards(f facts.Facts, earlier facts.Mark) (updates []string) {
	columns := f.Layout.Columns
	stamp := func(comment, column, from, condition string) {
		value := columns.Stamp(column)
		if columns[from].Type == columns[column].Type { // Retention and replays go by that time.
			value = quoted(from)
		}
		if column != from {
			updates = append(updates, comment+update(f, column, value, condition, columns.IsUnset(column)))
		}
	}
	_, wasFailed, wasPublished := earlier.States(columns)
	stamp(unlessMistaken, f.Mapping.SentAt, earlier.SentAt, wasPublished)
	stamp("", f.Mapping.FailedAt, earlier.FailedAt, wasFailed)
	return updates
}

// carryToRows returns the UPDATEs that set the status by the earlier mark.
func carryToRows(f facts.Facts, earlier facts.Mark) []string {
	m := f.Mapping
	wasWaiting, wasFailed, wasPublished := earlier.States(f.Layout.Columns)
	isWaiting, isFailed, _ := f.Mark().States(f.Layout.Columns)
	publish := update(f, m.Status, literal(m.Sent), wasPublished, "("+isWaiting+" OR "+isFailed+")")
	failed := literal(cmp.Or(m.Failed, m.Ready))
	if earlier.Status != m.Status {
		return []string{
			unlessMistaken + publish,
			update(f, m.Status, failed, wasFailed, isWaiting+" IS NOT FALSE"),
			update(f, m.Status, literal(m.Ready), wasWaiting, quoted(m.Status)+" IS NULL"),
		}
	}
	// One statement sets all statuses, because one may take the value of another. It keeps to the
	// filter, because another program may rely on the statuses of the other rows.
	status := fmt.Sprintf("CASE WHEN %s THEN %s", wasWaiting, literal(m.Ready))
	if m.Failed != "" {
		status += fmt.Sprintf(" WHEN %s THEN %s", wasFailed, failed)
	}
	if earlier.HasUnpublished(m.Sent) {
		status += fmt.Sprintf(" WHEN %s THEN %s", facts.And(wasPublished, "("+isWaiting+" OR "+isFailed+")"), literal(m.Sent))
		return []string{update(f, m.Status, status+" ELSE "+f.Status()+" END", f.Filter())}
	}
	// Only the user knows whether rows with a new status are waiting, and a guess could lose them.
	question := "-- Rows that already have a new status keep it. If those have been published, first run: " +
		strings.NewReplacer("\n", " ", "\r", " ").Replace(publish) + "\n"
	return []string{question + update(f, m.Status, status+" ELSE "+f.Status()+" END", "NOT ("+wasPublished+")", f.Filter())}
}
