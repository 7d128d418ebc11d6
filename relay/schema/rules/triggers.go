package rules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// UpdateTriggers warns of row triggers that run for every event.
func UpdateTriggers(f facts.Facts) []Finding {
	if f.DeletesAtOnce() || len(f.Related.UpdateTriggers) == 0 {
		return nil
	}
	when := "every claim and every settle"
	if f.Mapping.ByShard() {
		when = "every settle"
	}
	return []Finding{{
		Code: problem.UpdateTriggers, Severity: Warning,
		Message: "row triggers run at " + when + ": " + list(f.Related.UpdateTriggers),
		Advice:  "restrict them to INSERT, or to UPDATE OF columns that relays do not write",
	}}
}

// RefusingTriggers marks one waiting row as published and rolls that back, to see whether a row
// trigger rejects it. Only a user's check does this, because it writes to a real event. A rejection
// is only a warning, because the trigger may accept other rows.
func RefusingTriggers(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if len(f.MissingIndexes) > 0 || len(f.Related.UpdateTriggers) == 0 {
		return nil, nil
	}
	isEmpty, err := isQueueEmpty(ctx, db, f)
	if err != nil {
		return nil, err
	}
	if isEmpty {
		return untriedTriggers(ctx, db, f)
	}
	_, err = db.Try(ctx, rowTrial(f)...)
	switch {
	case facts.IsContention(err):
		return untried(err), nil
	case !facts.IsRefusal(err):
		return nil, err
	}
	return []Finding{{
		Code: problem.StatementRefused, Severity: Warning,
		Message: "a waiting row cannot be marked as published: " + cmp.Or(postgres.GuardReason(err), postgres.Classify(err).Error()) +
			". Triggers on that UPDATE: " + list(f.Related.UpdateTriggers),
		Advice: "let the triggers accept the writes of relays and return NEW; " +
			"a function that writes to another table needs a grant there, or SECURITY DEFINER",
	}}, nil
}

// untriedTriggers warns of triggers on both DELETE and UPDATE that could not be tried, because no
// row waits. If the table keeps published rows, UpdateTriggers warns instead.
func untriedTriggers(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if !f.DeletesAtOnce() {
		return nil, nil
	}
	onDelete, err := facts.Triggers(ctx, db, f, facts.OnDelete)
	if len(onDelete) == 0 {
		return nil, err
	}
	return []Finding{{
		Code: problem.UpdateTriggers, Severity: Warning,
		Message: "row triggers run when relays delete a row and when they mark it, and no row waits on which to try them: " +
			list(ddl.Distinct(slices.Concat(onDelete, f.Related.UpdateTriggers))),
		Advice: "check again while an event waits, or restrict the UPDATE triggers to columns that relays do not write",
	}}, nil
}

// writtenRow is the SQL condition for the row that check_trial_row.sql has just updated. It also
// compares xmin, because a ctid is unique only within one partition.
const writtenRow = "ctid = NULLIF(current_setting('relayfleet.trial_row', true), '')::tid AND xmin = pg_current_xact_id_if_assigned()::xid"

func rowTrial(f facts.Facts) []postgres.Read {
	reads, row := []postgres.Read{postgres.NewRead(f.Render("check_trial_constraints", nil))}, f.Waiting()
	for _, write := range rowWrites(f) {
		var assignments []string
		for _, column := range slices.Sorted(maps.Keys(write.values)) {
			if column != "" {
				assignments = append(assignments, quoted(column)+" = "+write.values[column])
			}
		}
		values := facts.Fragments{"Condition": row, "Assignments": list(assignments), "State": write.state}
		reads = append(reads, postgres.NewRead(f.Render("check_trial_row", values)))
		row = writtenRow
	}
	return reads
}

// rowWrite is an UPDATE on a row's way from waiting to published.
type rowWrite struct {
	// values maps each column to its new value in SQL. The key "" stands for unmapped columns, and
	// is skipped.
	values map[string]string
	// state is the condition that holds afterwards.
	state string
}

// rowWrites returns the UPDATEs by which relays turn a waiting row into a published one.
func rowWrites(f facts.Facts) []rowWrite {
	m, shape, published := f.Mapping, f.Layout.Columns, "NOT ("+f.Unpublished()+")"
	if m.ByShard() {
		return []rowWrite{{publishedValues(f), published}}
	}
	next := func(counter string) string { return "COALESCE(" + quoted(counter) + ", 0) + 1" }
	claim := map[string]string{
		m.Status: literal(m.ClaimedStatus()), m.LeaseUntil: shape.Stamp(m.LeaseUntil) + " + interval '1 minute'",
		m.ClaimToken: facts.SomeUUID, m.Generation: next(m.Generation), m.Attempts: next(m.Attempts),
	}
	settle := map[string]string{m.Status: literal(m.Sent), m.LeaseUntil: "NULL", m.SentAt: shape.Stamp(m.SentAt)}
	return []rowWrite{{claim, claimedCondition(f)}, {settle, published}}
}

// WakeTriggerDenied warns if the wake-up trigger fails inserts because a writer may not call its
// functions. It ignores the wake-up mode, because the trigger fires in every mode.
func WakeTriggerDenied(f facts.Facts) []Finding {
	if !f.WakeTrigger.Enabled || len(f.DeniedFunctions) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.WakeUpDenied, Severity: Warning, Statements: grantExecute(f.DeniedFunctions),
		Message: "the trigger relayfleet_wake fails inserts: " + facts.DescribeDenied(f.DeniedFunctions),
		Advice:  "grant it as a superuser, or drop the trigger",
	}}
}

// RelaysPoll says why relays poll although they are configured to use the wake-up trigger. The
// causes that no DDL removes come first.
func RelaysPoll(f facts.Facts) []Finding {
	const pollingIsSafe = "nothing needs to be done: an event waits up to 125 ms longer"
	var cause string
	found := Finding{Code: problem.RelaysPoll, Severity: Info}
	switch trigger, denied := f.WakeTrigger, f.DeniedFunctions; {
	case !f.Use.WakeTrigger:
		return nil
	case f.Use.Pooling == settings.PoolingTransaction:
		cause = "database.pooling is Transaction, and such a pooler does not forward notifications"
		found.Advice = "for a lower latency, connect the relays directly or through a pooler in session mode"
	case trigger.PreparedTransactions:
		cause = "max_prepared_transactions is above 0, and a transaction that has notified cannot be prepared"
		found.Advice = "if no application uses two-phase commit, set it to 0 for a lower latency"
	case trigger.SynchronousStandby:
		cause = "synchronous_standby_names is set, " +
			"and a commit that has notified and waits for a standby would block all other commits that notify"
		found.Advice = pollingIsSafe
	case trigger.UnixSocket:
		cause = "the connection reaches the server by a Unix socket, as through Cloud SQL's proxy or a pooler on the server's host, " +
			"and there the server could not end the session of a frozen relay that listens"
		found.Advice = "for a lower latency, let the relays, or their pooler, reach the server by TCP"
	case trigger.QueueFillsUp:
		cause = "the server's queue of notifications is filling up, and a full queue fails the commits that notify"
		found.Advice = "end the session that has run LISTEN and stays in a transaction or reads nothing"
	case !trigger.Enabled && len(denied) > 0:
		cause = "the trigger relayfleet_wake is missing or disabled, and it would fail inserts: " + facts.DescribeDenied(denied)
		found.Advice = "for a lower latency, grant it as a superuser, then add or enable the trigger"
		found.Statements = grantExecute(denied)
	case !trigger.Exists:
		cause = "it has no trigger relayfleet_wake"
		found.Advice, found.Statements = "add it for a lower latency; schema apply does so", []string{ddl.WakeTrigger(f.Table)}
	case !trigger.Enabled:
		cause = "the trigger relayfleet_wake is disabled"
		found.Advice = "enable it for a lower latency"
		found.Statements = []string{"ALTER TABLE " + f.Table.SQL() + " ENABLE TRIGGER relayfleet_wake;"}
	case len(trigger.WithLockTimeout) > 0:
		cause = "lock_timeout is set for " + list(trigger.WithLockTimeout) +
			", and such a writer does not notify: its commit could time out. " +
			"Relays find its rows by polling"
		found.Advice = "nothing needs to be done: an event waits up to 250 ms longer"
	default:
		return nil
	}
	found.Message = "relays poll the table, because " + cause
	return []Finding{found}
}

func grantExecute(denied []facts.DeniedFunction) (statements []string) {
	for _, d := range denied {
		statements = append(statements, fmt.Sprintf("GRANT EXECUTE ON FUNCTION %s TO %s;", d.Function, list(d.Roles)))
	}
	return statements
}
