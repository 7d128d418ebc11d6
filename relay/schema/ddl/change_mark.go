package ddl

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// The comments hold no name or value of the user's, because a line break there would end them.
const (
	beforeChangeOfMark = `-- Run nothing if the NEW mapping is the mistake, and correct it instead. Otherwise suspend the fleet first.
-- A status that the earlier mapping did not name counts as sent, so reset waiting rows of such a status to its ready value.
-- This query shows how the marks sort the rows.
`
	markQuestion = `-- Was the earlier mark right about which rows have been sent? Replace WAS_RIGHT below with your answer.
--   true:  %s
--   false: no row changes. Relays will send every row that the new mark calls waiting, and no other.
-- Then run schema apply at once: it builds the indexes that guard the new mark.
`
	meaningOfTrue            = "rows that either mark calls sent will never be sent, and FAILED rows stay FAILED."
	meaningOfTrueForStatuses = "it was right until the values changed. Its waiting and FAILED rows get their new status."
	newStatusQuestion        = "-- Only if rows already have a new status: " +
		"replace WERE_SENT with true if they have been sent, or else with false."
)

// ChangeMark returns the SQL by which a user confirms the mark of the settings. It fails until the
// user has said whether the earlier marks are to be carried over.
//
// The indexes of those marks and the missing columns make commands and relays refuse the new mark.
// So one statement changes the rows, drops the indexes and completes the columns. The new indexes
// are left to Apply, because psql would go on to build them after an error, and relays trust them.
func ChangeMark(f facts.Facts, earlier []facts.Mark) []string {
	staged, prepare, complete := stageColumns(f)
	steps := []string{setLockTimeout}
	for n, m := range earlier {
		if len(earlier) > 1 {
			steps = append(steps, "-- The answer for "+earlierLabel(n)+".")
		}
		carry := carryToRows
		if f.Mapping.ByShard() {
			carry = carryToShards
		}
		steps = append(steps, onlyIf("WAS_RIGHT", carry(staged, m)...)...)
	}
	steps = slices.Concat(steps, []string{dropIndexesOf(f, earlier)}, complete)
	block := quoteBlock("change_mark", "BEGIN\n"+strings.Join(indented(steps), "\n")+"\nEND ")
	question := fmt.Sprintf(markQuestion, meaningOfTrue)
	if !slices.ContainsFunc(earlier, func(m facts.Mark) bool { return !sharesStatusColumn(f, m) }) {
		question = fmt.Sprintf(markQuestion, meaningOfTrueForStatuses)
	}
	return slices.Concat([]string{beforeChangeOfMark + countByMarks(f, earlier)}, prepare, []string{question + block})
}

func sharesStatusColumn(f facts.Facts, m facts.Mark) bool {
	return m.Status != "" && m.Status == f.Mapping.Status
}

// stageColumns returns the statements that add the missing columns before and after the UPDATEs.
// A column that those fill must be added in a transaction of its own, or its lock would block
// writers meanwhile. Until the end it has another name, which the staged facts map.
func stageColumns(f facts.Facts) (staged facts.Facts, prepare, complete []string) {
	staged, others := f, maps.Clone(f.Planned)
	staged.Layout.Columns = maps.Clone(f.Layout.Columns)
	stage := func(name, temporary string) string {
		if !f.Mapping.ByShard() || !f.IsPlanned(name) {
			return name
		}
		prepare = append(prepare, WithLockTimeout("ALTER TABLE %s ADD IF NOT EXISTS %s %s;",
			f.Relation.Root, temporary, f.Planned[name].Definition()))
		complete = append(complete, fmt.Sprintf("ALTER TABLE %s RENAME %s TO %s;", f.Relation.Root, temporary, quoted(name)))
		staged.Layout.Columns[temporary] = f.Layout.Columns[name]
		delete(others, name)
		return temporary
	}
	staged.Mapping.SentAt = stage(f.Mapping.SentAt, facts.InterimSentAt)
	staged.Mapping.FailedAt = stage(f.Mapping.FailedAt, facts.InterimPrefix+"failed_at")
	return staged, prepare, append(complete, AddColumns(f, slices.Sorted(maps.Keys(others))...)...)
}

func dropIndexesOf(f facts.Facts, earlier []facts.Mark) string {
	var names []string
	for _, i := range f.Indexes {
		if slices.ContainsFunc(earlier, func(m facts.Mark) bool { return f.IsBuiltFor(i, m) }) {
			names = append(names, outbox.Table{Schema: f.Table.Schema, Name: i.Name}.SQL())
		}
	}
	return "DROP INDEX " + strings.Join(names, ", ") + ";"
}

// countByMarks returns a query that counts the rows by status, and by their state under each mark.
func countByMarks(f facts.Facts, earlier []facts.Mark) string {
	var columns, positions []string
	for _, m := range append(slices.Clone(earlier), f.Mark()) {
		if m.Status != "" && !slices.Contains(columns, quoted(m.Status)) {
			columns = append(columns, quoted(m.Status))
		}
	}
	for n, m := range earlier {
		columns = append(columns, stateUnder(f, m)+" AS "+earlierLabel(n))
	}
	columns = append(columns, stateUnder(f, f.Mark())+" AS new_mark")
	for n := range columns {
		positions = append(positions, fmt.Sprint(n+1))
	}
	totals, source := "count(*)", f.Target()
	if f.HasColumn(f.Mapping.CreatedAt) {
		totals += fmt.Sprintf(", min(%[1]s) AS oldest, max(%[1]s) AS newest", quoted(f.Mapping.CreatedAt))
	}
	if f.Filter() != "" {
		source += " WHERE " + f.Filter()
	}
	return fmt.Sprintf("SELECT %s\nFROM %s GROUP BY %[3]s ORDER BY %[3]s;",
		strings.Join(append(columns, totals), ",\n       "), source, strings.Join(positions, ", "))
}

func earlierLabel(n int) string {
	if n == 0 {
		return "earlier_mark"
	}
	return fmt.Sprint("earlier_mark_", n+1)
}

// stateUnder returns an expression for what the mark calls a row. A missing column marks no row.
func stateUnder(f facts.Facts, m facts.Mark) string {
	if m.Status != "" {
		waiting, failed, published := m.States(f.Layout.Columns)
		return fmt.Sprintf("CASE WHEN %s THEN 'waiting' WHEN %s THEN 'FAILED' WHEN %s THEN 'sent or unmapped' END",
			waiting, failed, published)
	}
	isSet := func(column string) string {
		if f.IsPlanned(column) {
			return "false"
		}
		return f.Layout.Columns.IsSet(column)
	}
	return fmt.Sprintf("CASE WHEN %s THEN 'sent' WHEN %s THEN 'FAILED' ELSE 'waiting' END", isSet(m.SentAt), isSet(m.FailedAt))
}

// onlyIf returns the lines of an IF statement. PL/pgSQL resolves the names in a condition when it
// gets there, so a placeholder fails only if its answer is needed.
func onlyIf(condition string, lines ...string) []string {
	return slices.Concat([]string{"IF " + condition + " THEN"}, indented(lines), []string{"END IF;"})
}

func indented(lines []string) (all []string) {
	for _, line := range lines {
		all = append(all, "  "+line)
	}
	return all
}

func update(f facts.Facts, column, value string, conditions ...string) string {
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s;", f.Target(), quoted(column), value, facts.And(conditions...))
}

// carryToShards returns the UPDATEs that set sentAt and failedAt by the earlier mark. They cover
// the rows outside the filter too, in case it is widened.
func carryToShards(f facts.Facts, earlier facts.Mark) (updates []string) {
	columns := f.Layout.Columns
	stamp := func(column, from, condition string) {
		value := columns.Stamp(column)
		if columns[from].Type == columns[column].Type { // Retention and replays go by that time.
			value = quoted(from)
		}
		if column != from {
			updates = append(updates, update(f, column, value, condition, columns.IsUnset(column)))
		}
	}
	_, wasFailed, wasPublished := earlier.States(columns)
	stamp(f.Mapping.SentAt, earlier.SentAt, wasPublished)
	stamp(f.Mapping.FailedAt, earlier.FailedAt, wasFailed)
	return updates
}

// carryToRows returns the lines that set the status by the earlier mark.
func carryToRows(f facts.Facts, earlier facts.Mark) []string {
	m := f.Mapping
	wasWaiting, wasFailed, wasPublished := earlier.States(f.Layout.Columns)
	isWaiting, isFailed, _ := f.Mark().States(f.Layout.Columns)
	isResent := facts.And(wasPublished, "("+isWaiting+" OR "+isFailed+")")
	failed := literal(cmp.Or(m.Failed, m.Ready))
	if !sharesStatusColumn(f, earlier) {
		return []string{
			update(f, m.Status, literal(m.Sent), isResent),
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
		status += fmt.Sprintf(" WHEN %s THEN %s", isResent, literal(m.Sent))
		return []string{update(f, m.Status, status+" ELSE "+f.Status()+" END", f.Filter())}
	}
	// The indexes do not show which status meant sent. Rows with a new status may thus be the table's
	// history, or events of an application that already writes it, however right the mark was.
	hasNewStatus := fmt.Sprintf("EXISTS (SELECT FROM %s WHERE %s)", f.Target(), facts.And(isResent, f.Filter()))
	return slices.Concat(
		[]string{newStatusQuestion},
		onlyIf(hasNewStatus, onlyIf("WERE_SENT", update(f, m.Status, literal(m.Sent), isResent, f.Filter()))...),
		[]string{update(f, m.Status, status+" ELSE "+f.Status()+" END", "NOT ("+wasPublished+")", f.Filter())},
	)
}
