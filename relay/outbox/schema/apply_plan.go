package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/report"
)

// plan is all that Apply does.
type plan struct {
	statements, notes []string
	// wakeTrigger is the last of statements, if it creates the trigger. The table serves without it.
	wakeTrigger string
}

func (r *checkRun) note(sentence string) { r.plan.notes = append(r.plan.notes, sentence) }

// makePlan runs all checks and collects their fixes. A table that would not work afterwards gets no statement.
func (r *checkRun) makePlan(ctx context.Context) error {
	if err := r.mode.validate(r.changes); err != nil {
		return err
	}
	if err := r.runAllChecks(ctx); err != nil {
		return err
	}
	if slices.ContainsFunc(r.findings, Finding.needsUser) {
		r.refuse()
		return nil
	}
	if payload := r.layout.Shape[r.mapping.Payload].Type; r.changes.Payload != "" && payload != "" && payload != r.changes.Payload {
		r.note("the table exists, so its payload stays " + payload)
	}
	statements, err := r.mode.withExistingRows(ctx, r, r.additiveStatements())
	if err != nil {
		return err
	}
	r.plan.statements = distinct(statements)
	return r.runSteps(ctx, r.planAuditColumn, r.planGrants, r.planWakeTrigger)
}

// refuse leaves only the statements that the user must run, so that the report does not read as if Apply had run some.
func (r *checkRun) refuse() {
	r.plan = plan{}
	for i, f := range r.findings {
		if f.additive || f.Code == report.ColumnsMissing {
			r.findings[i].Statements = nil
		}
	}
}

// distinct keeps the first of equal statements.
func distinct(statements []string) (kept []string) {
	for _, statement := range statements {
		if !slices.Contains(kept, statement) {
			kept = append(kept, statement)
		}
	}
	return kept
}

// additiveStatements returns the fixes that Apply may run.
func (r *checkRun) additiveStatements() (statements []string) {
	for _, f := range r.findings {
		for _, statement := range f.Statements {
			if f.additive && !strings.HasPrefix(statement, "UPDATE ") {
				statements = append(statements, statement)
			}
		}
	}
	return statements
}

// planGrants omits the grants to the connected role: it has the privileges as the owner, or else cannot give them.
func (r *checkRun) planGrants(ctx context.Context) error {
	role := r.changes.Role
	if role == "" || role == r.server.Role {
		return nil
	}
	r.plan.statements = append(r.plan.statements, r.grants(role, r.layout))
	found, err := query(ctx, r, pgx.RowTo[bool], r.render("apply_role", nil), pgx.StrictNamedArgs{"role": role})
	if err == nil && !found[0] && !r.changes.DryRun {
		return fmt.Errorf("role %s does not exist, so nothing was changed: create it, or correct --role", quoted(role))
	}
	return err
}
