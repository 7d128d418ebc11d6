package rules

import (
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// ChangedMark finds settings that tell published rows by another mark than the table's indexes do
// (guarantee I16). Commands refuse such settings. Relays stop only if they would publish a row
// again, because a fleet that changed its mark long ago looks the same. For that reason, a table
// that has indexes for both marks passes too, unless it has such a row.
func ChangedMark(ctx context.Context, db *facts.Session, f facts.Facts) (_ []Finding, err error) {
	earlier := earlierMarks(f)
	if len(earlier) == 0 {
		return nil, nil
	}
	if !f.Mapping.ByShard() {
		f, err = facts.ReadStatuses(ctx, db, f)
		if err != nil {
			return nil, err
		}
	}
	isConfirmed, err := hasIndexOfOwnMark(ctx, db, f)
	if err != nil {
		return nil, err
	}
	previous, resends, err := findResentRow(ctx, db, f, earlier, isConfirmed)
	if err != nil || (isConfirmed && !resends) {
		return nil, err
	}
	details := slices.Concat(markDetails(problem.DetailOldMarkPrefix, previous), markDetails(problem.DetailNewMarkPrefix, f.Mark()))
	found := Finding{
		Code: problem.MarkChanged, Severity: Blocking, Details: details,
		Message: "the settings change what marks a row as published" + problem.MarkChange(details),
		Advice:  "correct the mapping. To change the mark on purpose, fix the other findings first, and schema check prints the SQL",
	}
	if resends {
		found.Message += ", so relays would publish rows again"
	} else if f.Caller.IsRelay {
		found.Severity = Warning
	}
	if f.Caller.IsRelay {
		found.Advice = "correct the mapping, or confirm the change with the SQL that schema check prints"
	} else if canWriteMark(f) {
		found.Advice = "correct the mapping. To change the mark on purpose, suspend the fleet, run the SQL below as the table's owner " +
			"with psql -v ON_ERROR_STOP=1, and then run schema apply. Rows that have either mark will count as published, " +
			"so leave the first UPDATE out if the earlier mark was a mistake and covers rows that were never sent"
		found.Statements, err = ddl.ChangeMark(ctx, db, f, earlier)
	}
	return []Finding{found}, err
}

// earlierMarks returns the marks other than that of the settings for which the table has indexes.
func earlierMarks(f facts.Facts) (marks []facts.Mark) {
	for _, i := range f.Indexes {
		if m, isFound := f.IndexedMark(i); isFound && i.Valid && !m.Allows(f.Mark()) && !slices.ContainsFunc(marks, m.Allows) {
			marks = append(marks, m)
		}
	}
	return marks
}

func canReadMark(f facts.Facts) bool { return f.AllUsable() && len(f.InvalidStatuses) == 0 }

// canWriteMark says whether relays could use the new mark. Otherwise the user would confirm a mark
// such as created_at, and the way back would carry it over to every waiting row.
func canWriteMark(f facts.Facts) bool {
	if f.Mapping.ByShard() {
		return canReadMark(f) && len(StateColumns(f)) == 0
	}
	return canReadMark(f) && len(ClaimColumns(f)) == 0
}

// hasIndexOfOwnMark also counts an index that the user has made under another name.
func hasIndexOfOwnMark(ctx context.Context, db *facts.Session, f facts.Facts) (bool, error) {
	others := f
	others.Indexes = nil
	for _, i := range f.Indexes {
		if m, isFound := f.IndexedMark(i); !isFound {
			others.Indexes = append(others.Indexes, i)
		} else if i.Valid && m.Allows(f.Mark()) {
			return true, nil
		}
	}
	if !canReadMark(f) {
		return false, nil
	}
	name, err := facts.FindEquivalentIndex(ctx, db, others, f.StoreSQL().Indexes(f.Layout)[0])
	return name != "", err
}

// findResentRow searches for a row that the settings call waiting and an earlier mark calls
// published. It returns that mark, or else the first one. It fills in Sent where it learns that.
func findResentRow(
	ctx context.Context, db *facts.Session, f facts.Facts, earlier []facts.Mark, isConfirmed bool,
) (_ facts.Mark, isFound bool, _ error) {
	columns, sent := f.Layout.Columns, f.Mapping.Sent
	waiting, _, _ := f.Mark().States(columns)
	for n, m := range earlier {
		if !canReadMark(f) || !f.Usable(m.SentAt, m.Status) {
			continue
		}
		_, _, published := m.States(columns)
		resent := facts.And(waiting, f.Filter(), published, isNotRepublished(f, m, isConfirmed))
		// With other values in the same column, the earlier mark calls the application's new rows
		// published. They are not, if the oldest row that it calls so has the status sent.
		mayShareSent := m.Status != "" && m.Status == f.Mapping.Status && !slices.Contains(slices.Concat(m.Waiting, m.Failed), sent)
		if mayShareSent {
			resent += fmt.Sprintf(" AND (SELECT %s <> %s FROM %s WHERE %s ORDER BY %s LIMIT 1)",
				f.Status(), literal(sent), f.Target(), facts.And(published, f.Filter()), quoted(f.Mapping.ID))
		}
		found, err := facts.HasRow(ctx, db, f, resent)
		if isTimeout(err) && isConfirmed { // The search reads the backlog, and a long one must not stop a fleet.
			continue
		}
		if found || err != nil {
			return m, found, err
		}
		if mayShareSent {
			earlier[n].Sent = sent
		}
	}
	return earlier[0], false, nil
}

// isNotRepublished leaves out the rows that a replay has asked for again, which clears only the
// mark of the settings. If the earlier mark has no time, a replay may also be older than it, which
// is worth the risk only for a fleet that has the indexes of its own mark.
func isNotRepublished(f facts.Facts, earlier facts.Mark, isConfirmed bool) string {
	since := "'-infinity'"
	if earlier.SentAt != "" && !f.Layout.Columns.IsFlag(earlier.SentAt) {
		since = f.Layout.Columns.Time(earlier.SentAt)
	} else if !isConfirmed {
		return ""
	}
	if !f.Audit().IsUsable() {
		return ""
	}
	// The new names keep the audit table's columns from hiding those of the outbox.
	return fmt.Sprintf("NOT EXISTS (SELECT FROM (SELECT id, replayed_at FROM %s WHERE outbox = %d::oid) AS r (relayfleet_id, relayfleet_time) "+
		"WHERE relayfleet_id = %s::text AND relayfleet_time > %s)", f.Audit().SQL(), f.Relation.OID, quoted(f.Mapping.ID), since)
}

func markDetails(prefix string, m facts.Mark) (details []string) {
	add := func(setting string, values ...string) {
		for _, value := range values {
			details = append(details, prefix+setting+"_"+value)
		}
	}
	if m.Status == "" {
		add("sentAt", m.SentAt)
		add("failedAt", m.FailedAt)
		return details
	}
	add("status", m.Status)
	add("ready", m.Waiting[0])
	add("inProgress", m.Waiting[1:]...)
	add("failed", m.Failed...)
	return details
}
