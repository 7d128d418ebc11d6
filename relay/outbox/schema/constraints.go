package schema

import (
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// checkStatuses tests the mapped statuses against the column's type and the CHECK constraints.
func (r *checkRun) checkStatuses(ctx context.Context) error {
	var refused []string
	status := r.column(r.mapping.Status)
	for _, value := range r.statuses() {
		fits, err := r.typeAccepts(ctx, value, status.Type)
		if err != nil {
			return err
		}
		if !fits {
			refused = append(refused, value)
			continue
		}
		r.validStatuses = append(r.validStatuses, literal(value))
	}
	if len(refused) > 0 {
		r.addFinding(r.statusRefused(refused, "the type "+status.Type, ""))
		return nil
	}
	return r.checkStatusConstraints(ctx)
}

func (r *checkRun) statuses() []string {
	var values []string
	for _, v := range []string{r.mapping.Ready, r.mapping.InProgress, r.mapping.Sent, r.mapping.Failed} {
		if v != "" {
			values = append(values, v)
		}
	}
	return values
}

func (r *checkRun) typeAccepts(ctx context.Context, value, kind string) (bool, error) {
	fits, err := queryBool(ctx, r, r.render("check_status_type", fragments{"Value": literal(value), "Type": kind}))
	if isExpressionError(err) && outbox.Classify(err).Code != outbox.PermissionDenied { // That error names the type's schema.
		return false, nil
	}
	return fits, err
}

func (r *checkRun) checkStatusConstraints(ctx context.Context) (err error) {
	if r.constraints, err = queryRows[constraint](ctx, r, r.render("check_constraints", nil), r.tableOID()); err != nil {
		return err
	}
	for _, c := range r.constraints {
		if !r.isStatusConstraint(c) {
			continue
		}
		allowed, known, err := r.allowedStates(ctx, c.Expression)
		if err != nil {
			return err
		}
		if refused := r.rejectedStatuses(allowed); known && len(refused) > 0 {
			r.addFinding(r.statusRefused(refused, "the constraint "+quoted(c.Name), fmt.Sprintf("ALTER TABLE %s DROP CONSTRAINT %s;", c.DefinedOn, quoted(c.Name))))
			return nil
		}
	}
	return nil
}

// isStatusConstraint excludes constraints that involve the application's columns, whose values are unknown.
func (r *checkRun) isStatusConstraint(c constraint) bool {
	known := r.claimColumns()
	for _, column := range c.Columns {
		if !slices.Contains(known, column) {
			return false
		}
	}
	return slices.Contains(c.Columns, r.mapping.Status)
}

// rejectedStatuses returns the statuses that have no allowed state.
func (r *checkRun) rejectedStatuses(allowed map[rowState]bool) []string {
	var refused []string
	for _, value := range r.statuses() {
		in := false
		for s, ok := range allowed {
			in = in || ok && s.Status == value
		}
		if !in {
			refused = append(refused, value)
		}
	}
	return refused
}

func (r *checkRun) statusRefused(values []string, by, drop string) Finding {
	f := Finding{
		Code: StatusNotAllowed, Severity: Blocking, Details: []string{"status"},
		Message: fmt.Sprintf("%s of column %s refuses %s, which the mapping names", by, quoted(r.mapping.Status), list(values)),
		Advice:  "allow the value, or correct the statuses of the mapping",
	}
	if drop != "" {
		f.Statements = []string{drop}
	}
	return f
}

// checkMissingConstraints recommends constraints that keep other writers from creating rows that relays would
// miss. The relay's own statements do not need them.
func (r *checkRun) checkMissingConstraints(ctx context.Context) error {
	m := r.mapping
	refused := map[rowState]bool{}
	for _, c := range r.constraints {
		if !c.Validated || !r.isStatusConstraint(c) {
			continue
		}
		allowed, known, err := r.allowedStates(ctx, c.Expression)
		if err != nil {
			return err
		}
		for s, ok := range allowed {
			refused[s] = known && !ok || refused[s]
		}
	}
	allowsNull := func(status string) bool { return status != "" && !refused[rowState{Status: status}] }
	if allowsNull(m.InProgress) {
		r.addFinding(r.missingConstraint(LeaseUnchecked, []string{"status", "lease_until"}, m.InProgress, m.LeaseUntil,
			"no constraint requires a lease on claimed rows; relays never reclaim a row without one"))
	}
	if m.FailedAt != "" && allowsNull(m.Failed) {
		r.addFinding(r.missingConstraint(FailedUnchecked, []string{"status", "failed_at"}, m.Failed, m.FailedAt,
			"no constraint requires a failure time on failed rows; replays select rows by that time"))
	}
	return nil
}

// missingConstraint proposes an implication, not an equivalence: a fast consumer may advance a claimed row and
// leave its lease set.
func (r *checkRun) missingConstraint(code string, details []string, status, column, message string) Finding {
	name := truncateName(r.table.Name, "_"+details[1]+"_check")
	inheritance := ""
	if len(r.relation.Children) > 0 && r.mapping.PartitionKey == "" {
		inheritance = " NO INHERIT"
	}
	add := fmt.Sprintf("ALTER TABLE %s ADD CONSTRAINT %s CHECK (%s <> %s OR %s IS NOT NULL)%s NOT VALID;",
		r.table.SQL(), quoted(name), r.status(), literal(status), quoted(column), inheritance)
	update := fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s = %s AND %[2]s IS NULL;", r.target(), quoted(column), nullReplacements[details[1]], r.status(), literal(status))
	validate := fmt.Sprintf("ALTER TABLE %s VALIDATE CONSTRAINT %s;", r.table.SQL(), quoted(name))
	f := Finding{
		Code: code, Severity: Warning, Details: details, Message: message, additive: true,
		Advice:     "correct such rows (schema apply changes none) and add the constraint; its validation reads the table once and blocks no writer",
		Statements: []string{update, add, validate},
	}
	if slices.ContainsFunc(r.constraints, func(c constraint) bool { return c.Name == name }) {
		f.Statements = []string{update, validate} // An earlier run added it, and existing rows failed the validation.
	}
	return f
}

// truncateName shortens name so that name and suffix fit PostgreSQL's limit.
func truncateName(name, suffix string) string {
	const longest = 63
	for len(name)+len(suffix) > longest {
		runes := []rune(name)
		name = string(runes[:len(runes)-1])
	}
	return name + suffix
}
