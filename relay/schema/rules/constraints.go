package rules

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// The rules of this file evaluate CHECK constraints over rows that relays would write, instead of
// parsing them.

// StateConstraints blocks if a CHECK constraint rejects a row state that claims by shard need, such
// as a retry or a FAILED row.
func StateConstraints(ctx context.Context, db *facts.Session, f facts.Facts) (found []Finding, _ error) {
	for _, c := range f.Constraints {
		state, err := refusedState(ctx, db, f, c)
		if err != nil {
			return nil, err
		}
		if state != "" {
			found = append(found, Finding{
				Code: problem.StatusNotAllowed, Severity: Blocking, Details: []string{problem.DetailConstraint},
				Message:    fmt.Sprintf("the constraint %s refuses the values of %s", quoted(c.Name), state),
				Advice:     "change or drop it",
				Statements: []string{dropConstraint(c)},
			})
		}
	}
	return found, nil
}

// refusedState names the first state of a row that the constraint refuses, or returns "". It
// assumes that the application's columns have their defaults, and skips the constraint if one of
// them has none.
func refusedState(ctx context.Context, db *facts.Session, f facts.Facts, c facts.Constraint) (string, error) {
	others := applicationColumns(f, c)
	isUnknown := func(name string) bool { return f.Column(name).Default == "" }
	readsNoRelayColumn := len(others) == len(c.Columns)
	if readsNoRelayColumn || slices.ContainsFunc(others, isUnknown) || !f.Usable(c.Columns...) {
		return "", nil
	}
	for _, state := range shardStates(f) {
		if refused, err := refuses(ctx, db, f, c, rowOfDefaults(f, c, state.values)); refused || err != nil {
			return state.name, err
		}
	}
	return "", nil
}

// shardState is a state that a row can have with claims by shard. values holds the state columns
// that are not NULL.
type shardState struct {
	name   string
	values map[string]string
}

func shardStates(f facts.Facts) []shardState {
	const now, reason = "statement_timestamp() + interval '1 second'", "repeat('x', 500)"
	m, sent := f.Mapping, now
	if f.Layout.Columns.IsFlag(m.SentAt) {
		sent = "true"
	}
	return []shardState{
		{"a new row", nil},
		{"a retry", map[string]string{m.Attempts: "1", m.NextAttemptAt: now, m.LastError: reason}},
		{"a row that waits for an earlier event", map[string]string{m.NextAttemptAt: "'infinity'"}},
		{"a FAILED row", map[string]string{m.Attempts: "1", m.NextAttemptAt: now, m.LastError: reason, m.FailedAt: now}},
		{"a replayed row", map[string]string{m.Attempts: "0", m.NextAttemptAt: now, m.LastError: reason}},
		{"a published row", map[string]string{m.SentAt: sent}},
		{"a published retry", map[string]string{m.Attempts: "1", m.NextAttemptAt: now, m.LastError: reason, m.SentAt: sent}},
	}
}

// StatusType requires for claims in rows that the type of the status column can hold each mapped
// status.
func StatusType(f facts.Facts) []Finding {
	if len(f.InvalidStatuses) == 0 {
		return nil
	}
	return []Finding{statusRefused(f, f.InvalidStatuses, "the type "+f.Column(f.Mapping.Status).Type)}
}

// StatusConstraints tests the statuses of claims in rows against the CHECK constraints.
func StatusConstraints(ctx context.Context, db *facts.Session, f facts.Facts) (found []Finding, _ error) {
	if len(f.ValidStatuses) == 0 { // There is no row to try the constraints on.
		return nil, nil
	}
	for _, c := range f.Constraints {
		if !isStatusConstraint(f.Mapping, c) {
			continue
		}
		states, err := evaluateStates(ctx, db, f, c)
		if err != nil {
			return nil, err
		}
		refused := slices.DeleteFunc(slices.Clone(f.ValidStatuses), func(status string) bool {
			return slices.ContainsFunc(states, func(s rowState) bool { return s.Allowed && s.Status == status })
		})
		if len(states) > 0 && len(refused) > 0 {
			found = append(found, statusRefused(f, refused, "the constraint "+quoted(c.Name), dropConstraint(c)))
		}
	}
	return found, nil
}

func statusRefused(f facts.Facts, values []string, by string, statements ...string) Finding {
	found := Finding{
		Code: problem.StatusNotAllowed, Severity: Blocking, Details: []string{"status"}, Statements: statements,
		Message: fmt.Sprintf("%s of column %s refuses %s, which the mapping names", by, quoted(f.Mapping.Status), list(values)),
		Advice:  "allow the value, or correct the statuses of the mapping",
	}
	switch m := f.Mapping; {
	case f.Layout.Columns.IsFlag(m.Status):
		found.Advice = `for a boolean, set statuses to {ready: "false", sent: "true", inProgress: "", failed: ""}, ` +
			`or claim by shard: preset Queue, and the boolean as columns.sentAt`
	case slices.Contains(values, m.InProgress) || slices.Contains(values, m.Failed):
		found.Advice += `; statuses.inProgress and statuses.failed may be "" if the table has no such value, ` +
			`but without failed an event is retried for ever`
	}
	return found
}

// isStatusConstraint says whether c involves the status, and otherwise only columns that relays
// write. The values of the application's columns are unknown, so a constraint on them cannot be
// evaluated.
func isStatusConstraint(m outbox.Mapping, c facts.Constraint) bool {
	known := []string{m.Status, m.LeaseUntil, m.FailedAt, m.SentAt, m.ClaimToken, m.LastError, m.NextAttemptAt, m.Attempts, m.Generation}
	for _, column := range c.Columns {
		if !slices.Contains(known, column) {
			return false
		}
	}
	return slices.Contains(c.Columns, m.Status)
}

// rowState is a constraint's verdict on a group of test rows: those that agree in their status, and
// in whether a lease and a failure time are set. It is read by check_allowed_states.sql.
type rowState struct {
	Status                string
	HasLease, HasFailedAt bool
	// Allowed says that the constraint accepts at least one row of the group.
	Allowed bool
}

// evaluateStates evaluates the constraint over the synthetic rows. It returns no state if the
// constraint cannot be evaluated, for example because the role may not call a function in it.
func evaluateStates(ctx context.Context, db *facts.Session, f facts.Facts, c facts.Constraint) ([]rowState, error) {
	states, err := facts.QueryRows[rowState](ctx, db,
		f.Render("check_allowed_states", facts.Fragments{"Constraint": c.Expression, "SyntheticRows": f.SyntheticRows()}))
	if facts.IsExpressionError(err) {
		return nil, nil
	}
	return states, err
}

// MissingConstraints recommends constraints that keep other writers from creating rows that claims
// in rows would miss. The relay's own statements do not need them. mayAdd lets schema apply add a
// constraint that no row violates.
func MissingConstraints(mayAdd bool) Query {
	return func(ctx context.Context, db *facts.Session, f facts.Facts) (all []Finding, _ error) {
		m := f.Mapping
		if !ownsStatuses(m) {
			return nil, nil
		}
		var states []rowState
		for _, c := range f.Constraints {
			if c.Validated && isStatusConstraint(m, c) {
				more, err := evaluateStates(ctx, db, f, c)
				if err != nil {
					return nil, err
				}
				states = append(states, more...)
			}
		}
		for _, wanted := range wantedConstraints(m) {
			isEnforced := slices.Contains(states, rowState{Status: wanted.status, Allowed: false})
			if wanted.status == "" || isEnforced {
				continue
			}
			found, violates := wanted.finding(f)
			if mayAdd {
				// If a program writes such rows, adding the constraint would make its next write
				// fail.
				violated, err := facts.HasRow(ctx, db, f, violates)
				if err != nil {
					return nil, err
				}
				found.additive = !violated
			}
			all = append(all, found)
		}
		return all, nil
	}
}

// ownsStatuses says whether the statuses are the relays' own. A filter, or statuses that are not a
// preset's, show that the table belongs to a library. That library sets its statuses without the
// relays' columns, and a constraint would fail its UPDATE.
func ownsStatuses(m outbox.Mapping) bool {
	return m.Filter.Column == "" && slices.ContainsFunc(settings.Presets(), func(name string) bool {
		p, _ := settings.LookupPreset(name)
		hasRequiredStatuses := m.Ready == p.Ready && m.Sent == p.Sent
		fitsInProgress := m.InProgress == p.InProgress || m.InProgress == ""
		fitsFailed := m.Failed == p.Failed || m.Failed == ""
		return hasRequiredStatuses && fitsInProgress && fitsFailed
	})
}

// wantedConstraint is a recommended CHECK constraint, such as "a claimed row must have a lease".
// Rows with another status may have the value too, because a fast consumer may change a claimed
// row's status and leave its lease set.
type wantedConstraint struct {
	code     problem.Code
	status   string
	required settings.MappedColumn
	message  string
}

func wantedConstraints(m outbox.Mapping) []wantedConstraint {
	wanted := []wantedConstraint{{
		problem.LeaseUnchecked, m.InProgress,
		settings.MappedColumn{Role: "lease_until", Column: m.LeaseUntil},
		"no constraint requires a lease on claimed rows; relays never reclaim a row without one",
	}}
	if m.FailedAt == "" {
		return wanted
	}
	return append(wanted, wantedConstraint{
		problem.FailedUnchecked, m.Failed,
		settings.MappedColumn{Role: "failed_at", Column: m.FailedAt},
		"no constraint requires a failure time on failed rows; replays select rows by that time",
	})
}

// finding returns the warning that the constraint is missing, and the SQL condition for rows that
// violate it.
func (w wantedConstraint) finding(f facts.Facts) (_ Finding, violates string) {
	name, column := sqlstore.TruncateName(f.Table.Name, "_"+w.required.Role+"_check"), quoted(w.required.Column)
	inheritance := ""
	if len(f.Relation.Children) > 0 && f.Mapping.PartitionKey == "" {
		inheritance = " NO INHERIT"
	}
	violates = fmt.Sprintf("%s = %s AND %s IS NULL", f.Status(), literal(w.status), column)
	add := fmt.Sprintf("ALTER TABLE %s ADD CONSTRAINT %s CHECK (%s <> %s OR %s IS NOT NULL)%s NOT VALID;",
		f.Table.SQL(), quoted(name), f.Status(), literal(w.status), column, inheritance)
	update := fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s;", f.Target(), column, nullReplacement(f, w.required), violates)
	validate := fmt.Sprintf("ALTER TABLE %s VALIDATE CONSTRAINT %s;", f.Table.SQL(), quoted(name))
	statements := []string{update, add, validate}
	if slices.ContainsFunc(f.Constraints, func(c facts.Constraint) bool { return c.Name == name }) {
		statements = []string{update, validate} // An earlier run added it, and was interrupted.
	}
	return Finding{
		Code: w.code, Severity: Warning, Details: []string{"status", w.required.Role}, Message: w.message, Statements: statements,
		Advice: "correct such rows (schema apply changes none, and adds no constraint while there are any) and add the constraint; " +
			"its validation reads the table once and blocks no writer",
	}, violates
}

// PublishedRow finds CHECK constraints that require a value in a published row that relays do not
// write, such as the publisher's name. Relays would send the event and then fail to mark it as
// sent. It skips constraints that an earlier finding already advises dropping.
func PublishedRow(earlier []Finding) Query {
	return func(ctx context.Context, db *facts.Session, f facts.Facts) (found []Finding, _ error) {
		if f.DeletesAtOnce() {
			return nil, nil
		}
		for _, c := range f.Constraints {
			others := applicationColumns(f, c)
			mixesRelayAndApplication := len(others) > 0 && len(others) != len(c.Columns)
			if !mixesRelayAndApplication || !f.Usable(c.Columns...) || isDroppedBy(earlier, c) {
				continue
			}
			severity, err := refusesPublishedRow(ctx, db, f, c)
			if err != nil {
				return nil, err
			}
			if severity != "" {
				found = append(found, Finding{
					Code: problem.StatusNotAllowed, Severity: severity, Details: []string{problem.DetailConstraint},
					Message: fmt.Sprintf("the constraint %s refuses a published row because of %s, which relays do not write",
						quoted(c.Name), list(others)),
					Advice:     "change or drop it, or set the columns by a trigger",
					Statements: []string{dropConstraint(c)},
				})
			}
		}
		return found, nil
	}
}

// refusesPublishedRow tests whether the constraint would reject a row once it is marked as
// published, and returns "" if not. The result is Blocking if a real row fails and no UPDATE
// trigger could fix it. A failing test row of column defaults gives only a Warning.
func refusesPublishedRow(ctx context.Context, db *facts.Session, f facts.Facts, c facts.Constraint) (Severity, error) {
	waiting, published := map[string]string{f.Mapping.Status: literal(f.Mapping.Ready)}, publishedValues(f)
	from := fmt.Sprintf(" FROM %s WHERE %s", f.Source(), f.Waiting())
	// Try only rows that lack a value. A value that is present may be refused just for a while,
	// like a time from a fast clock, and that must not stop relays.
	if !f.Caller.IsOwner {
		var names []string
		for _, name := range applicationColumns(f, c) {
			names = append(names, quoted(name))
		}
		from += " AND num_nulls(" + list(names) + ") > 0"
	}
	refused, err := refuses(ctx, db, f, c, selectColumns(f, c, published, quoted)+from+" LIMIT 1")
	switch {
	case err != nil:
		return "", err
	case refused && len(f.Related.UpdateTriggers) > 0:
		return Warning, nil
	case refused:
		return Blocking, nil
	}
	if slices.ContainsFunc(c.Columns, func(name string) bool {
		// No test row can be built if a column needs a value that neither relays nor a default
		// provide.
		return published[name] == "" && f.Layout.Columns[name].NotNull && f.Column(name).Default == ""
	}) {
		return "", nil
	}
	refused, err = refuses(ctx, db, f, c, rowOfDefaults(f, c, waiting))
	if refused || err != nil {
		return "", err
	}
	refused, err = refuses(ctx, db, f, c, rowOfDefaults(f, c, published))
	if refused {
		return Warning, nil
	}
	return "", err
}

// publishedValues are what relays have written to a row that is published at the first attempt.
func publishedValues(f facts.Facts) map[string]string {
	m, shape := f.Mapping, f.Layout.Columns
	if m.ByShard() {
		return map[string]string{m.SentAt: shape.Stamp(m.SentAt)}
	}
	return map[string]string{
		m.Status: literal(m.Sent), m.SentAt: shape.Stamp(m.SentAt), m.Attempts: "1", m.Generation: "1",
		m.ClaimToken: facts.SomeUUID, m.LeaseUntil: "NULL", m.NextAttemptAt: shape.Stamp(m.NextAttemptAt),
	}
}

// ViolatingRows warns of waiting rows that violate a NOT VALID constraint. PostgreSQL refuses any
// UPDATE that leaves such a row in violation. It skips constraints that an earlier finding already
// advises dropping.
func ViolatingRows(earlier []Finding) Query {
	return func(ctx context.Context, db *facts.Session, f facts.Facts) (found []Finding, _ error) {
		if f.DeletesAtOnce() || len(f.MissingIndexes) > 0 {
			return nil, nil
		}
		for _, c := range f.Constraints {
			if c.Validated || isDroppedBy(earlier, c) {
				continue
			}
			violating := facts.And(f.Waiting(), "NOT ("+c.Expression+")")
			exist, err := db.Search(ctx, f.Render("check_rows_exist", facts.Fragments{"Condition": violating}))
			if err != nil && !facts.IsExpressionError(err) {
				return nil, err
			}
			if exist {
				found = append(found, Finding{
					Code: problem.StatementRefused, Severity: Warning,
					Message: fmt.Sprintf("waiting rows violate the constraint %s, which is NOT VALID. "+
						"Relays cannot update them, and later events of their keys can wait behind them", quoted(c.Name)),
					Advice: fmt.Sprintf("correct the rows, or drop the constraint; this finds them: SELECT %s FROM %s WHERE %s",
						quoted(f.Mapping.ID), f.Target(), violating),
				})
			}
		}
		return found, nil
	}
}

// applicationColumns are the columns of a constraint that relays do not write.
func applicationColumns(f facts.Facts, c facts.Constraint) []string {
	return slices.DeleteFunc(slices.Clone(c.Columns), func(name string) bool { return isWritten(f, name) })
}

func dropConstraint(c facts.Constraint) string {
	return fmt.Sprintf("ALTER TABLE %s DROP CONSTRAINT %s;", c.DefinedOn, quoted(c.Name))
}

func isDroppedBy(findings []Finding, c facts.Constraint) bool {
	return slices.ContainsFunc(findings, func(found Finding) bool { return slices.Contains(found.Statements, dropConstraint(c)) })
}

// rowOfDefaults returns a SELECT of one test row with the constraint's columns. Columns that are
// not in values get their default, or NULL.
func rowOfDefaults(f facts.Facts, c facts.Constraint, values map[string]string) string {
	return selectColumns(f, c, values, func(name string) string { return cmp.Or(f.Column(name).Default, "NULL") })
}

// selectColumns returns a SELECT of the constraint's columns. Each takes its expression from
// values, or else from the function other.
func selectColumns(f facts.Facts, c facts.Constraint, values map[string]string, other func(name string) string) string {
	var columns []string
	for _, name := range c.Columns {
		columns = append(columns, fmt.Sprintf("(%s)::%s AS %s", cmp.Or(values[name], other(name)), f.Column(name).Type, quoted(name)))
	}
	return "SELECT " + list(columns)
}

// refuses says whether the constraint rejects the row that the query selects. It is false if there
// is no row, or the constraint cannot be evaluated.
func refuses(ctx context.Context, db *facts.Session, f facts.Facts, c facts.Constraint, row string) (bool, error) {
	refused, err := db.Search(ctx, f.Render("check_refused_state", facts.Fragments{"Constraint": c.Expression, "SyntheticRows": row}))
	if facts.IsExpressionError(err) {
		return false, nil
	}
	return refused, err
}
