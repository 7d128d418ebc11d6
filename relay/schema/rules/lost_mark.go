package rules

import (
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// hasLostMark says whether the column that marks published rows has vanished from a table that may
// still hold such rows. Nothing else tells them from waiting ones, so only the user can restore it.
func hasLostMark(ctx context.Context, db *facts.Session, f facts.Facts) (bool, error) {
	mayKeepMarkedRows := !f.DeletesAtOnce() || f.Adoption.State == facts.SkipRows || hasLostChoice(f)
	lacksMark := f.Mapping.ByShard() && f.IsPlanned(f.Mapping.SentAt)
	if !lacksMark || !f.WasServed() {
		return false, nil
	}
	searches := []string{"true"}
	if !mayKeepMarkedRows {
		searches = marksInNewerColumns(f)
	}
	hasRows, err := hasAnyRow(ctx, db, f, searches)
	return hasRows, facts.UnlessDenied(err)
}

// marksInNewerColumns returns a condition for each column into which a migration may have copied
// the marks of a previous publisher before it dropped sentAt.
func marksInNewerColumns(f facts.Facts) (conditions []string) {
	if f.IsPlanned(f.Mapping.NextAttemptAt) { // An ORM has dropped all columns that its model lacks.
		return nil
	}
	for _, c := range f.UnmappedColumns() {
		startsUnset := c.Default == "false" || (c.Default == "" && !f.Layout.Columns[c.Name].NotNull)
		if fitsRole(f, c, "sent_at") && startsUnset && slices.Contains(f.Losses.NewerColumns, c.Name) {
			conditions = append(conditions, f.Layout.Columns.IsSet(c.Name))
		}
	}
	return conditions
}

// hasLostChoice says whether a migration has also dropped the record of whether rows were skipped.
// A table that comes from claims in rows never had that record.
func hasLostChoice(f facts.Facts) bool {
	hasRecord := f.Adoption.State != "" || f.IsServed()
	return f.Losses.HasLostColumn() && !hasRecord && facts.FittingPresetInRows(f.HasColumn) == ""
}

// adviseLostMark replaces the fix for missing columns. Its SQL is part of the advice, because it
// cannot run before the user has chosen a point.
//
// The point is the lowest value of the unpublished rows, and not the value of the oldest one. A
// column that was added again is filled in the rows' physical order, whatever their age.
func adviseLostMark(f facts.Facts, found Finding) Finding {
	m := f.Mapping
	isPublished, point := "(POINT)", "a condition that holds for no row that was waiting or FAILED"
	for _, name := range []string{m.CreatedAt, m.Order()} {
		if f.HasColumn(name) {
			isPublished = quoted(name) + " < 'POINT'"
			point = "the lowest " + quoted(name) + " of all rows that were waiting or FAILED. " +
				"If that column was added to existing rows, the oldest row may not have the lowest value"
			// Zero is unsafe in a separate ordering column, where old rows get negative numbers.
			if name == m.ID {
				point += ", and the safe answer is 0, which sends every kept row again"
			}
			break
		}
	}
	siblings := ""
	if f.Relation.IsPartition {
		siblings = "The other partitions of " + f.Relation.Root + " get the column too, and their fleets may be further behind: " +
			"replace SIBLINGS with a condition that holds only for their published rows. "
	}
	found.Details = append([]string{problem.DetailMarkLost}, found.Details...)
	found.Message += ". Relays have served this table, and without " + quoted(m.SentAt) + " they cannot tell which rows are published"
	found.Advice = fmt.Sprintf("if the column has another name, correct mapping.columns.sentAt. Otherwise restore it with the SQL below, "+
		"and then run schema apply for the rest. Replace POINT with %s. %s"+
		"Too early a point only repeats events, but too late a point loses them:\n    %s",
		point, siblings, ddl.RestoreMark(f, isPublished, "(SIBLINGS)"))
	return found
}

// RepeatedSkip refuses to skip the existing rows after a migration has dropped the table that
// records this choice. The flag may be left over in a script, and the rows may be waiting events.
func RepeatedSkip(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	m := f.Mapping
	canFindWaitingRows := f.HasColumn(m.SentAt) && f.Usable(m.SentAt, m.FailedAt, m.Filter.Column)
	if !hasLostChoice(f) || f.Crashes().Exists || !canFindWaitingRows {
		return nil, nil
	}
	if hasRows, err := facts.HasRow(ctx, db, f, f.Unmarked()); !hasRows {
		return nil, err
	}
	return []Finding{{
		Code: problem.StatusUnmapped, Severity: Blocking, Details: []string{"status"},
		Message: "the table has been prepared for relays before, but " + f.Crashes().Name +
			" is missing, so skipping its rows could lose events that are waiting",
		Advice: "set " + quoted(f.Mapping.SentAt) + " in the rows that must not be published, and choose --existing-rows publish",
	}}, nil
}
