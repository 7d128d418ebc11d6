package rules

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// RefusedStatements gives one finding for each cause for which PostgreSQL refuses statements of
// relays. The finding names the first statement that blocks, or else the first one. The rule asks
// the database only to explain a refusal.
func RefusedStatements(ctx context.Context, db *facts.Session, f facts.Facts) (all []Finding, _ error) {
	var reported []facts.Refusal
	for _, r := range f.Refusals {
		if i := slices.IndexFunc(reported, func(earlier facts.Refusal) bool { return causeOf(f, earlier) == causeOf(f, r) }); i >= 0 {
			if severityOf(f, reported[i]) == Blocking || severityOf(f, r) == Warning {
				continue
			}
			reported = slices.Delete(reported, i, i+1)
		}
		reported = append(reported, r)
	}
	for _, r := range reported {
		found, err := explainRefusal(ctx, db, f, r)
		if err != nil {
			return nil, err
		}
		if found.Severity != Blocking { // The more specific codes are only for blocking findings.
			found.Code = problem.StatementRefused
		}
		all = append(all, found)
	}
	return all, nil
}

func causeOf(f facts.Facts, r facts.Refusal) string {
	if r.OwnTable != "" && postgres.GuardReason(r.Err) != "" { // The error's text blames another relay.
		return "a write to table " + f.Own[r.OwnTable].SQL() + " has no effect"
	}
	return postgres.Classify(r.Err).Error()
}

// severityOf says whether a refused statement blocks relays or only warns. If just some events need
// the statement, a relay publishes until it runs into the error, whereas a user's check blocks at
// once.
func severityOf(f facts.Facts, r facts.Refusal) Severity {
	switch {
	case r.Need == facts.ForNoEvent:
		return Warning
	case r.MayMarkInstead && (sqlstore.IsCausedByRow(r.Err) || sqlstore.IsCausedByTrigger(r.Err)):
		// A constraint or a trigger refuses the DELETE, so relays mark the rows as sent instead.
		return Warning
	case r.Need == facts.ForEveryEvent, f.Caller.IsUser(), r.IsMet:
		return Blocking
	case r.Name == "settle_mark" && f.IsRefused("settle_sent") && len(f.Layout.Partitions.Skipped) == 0:
		// Both deleting and marking a published row are refused, so relays cannot record it as
		// sent.
		return Blocking
	}
	return Warning
}

// explainRefusal builds the finding for a refused statement. If the cause is a replica identity or
// row security, it adds the specific code and fix.
func explainRefusal(ctx context.Context, db *facts.Session, f facts.Facts, r facts.Refusal) (Finding, error) {
	found := Finding{
		Code: problem.StatementRefused, Severity: severityOf(f, r),
		Message: "PostgreSQL refuses the statement " + r.Name + " of relays: " + causeOf(f, r),
		Advice:  "remove the cause, such as a trigger, a rule or a missing grant; schema statements prints the statement",
	}
	own, table := f.Own[r.OwnTable], f.Relation.OID
	if own.Exists {
		found.Details, table = ownDetails[own.Name], own.OID
	}
	if server, _ := errors.AsType[*pgconn.PgError](r.Err); server.Routine == "CheckCmdReplicaIdentity" && server.Where == "" {
		return explainPublications(ctx, db, f, table, found)
	}
	restrictions, err := facts.OwnRestrictions(ctx, db, own)
	if fix := liftRestrictions(f.Server.Role, own.Table, restrictions, facts.OwnPrivileges[own.Name]...); fix != nil {
		found.Code, found.Advice, found.Statements = problem.RowSecurity, rowSecurityAdvice, fix
	}
	return found, err
}

func explainPublications(ctx context.Context, db *facts.Session, f facts.Facts, table uint32, found Finding) (Finding, error) {
	publications, err := db.QueryNames(ctx, f.Render("check_publications", nil), pgx.StrictNamedArgs{"table_oid": table})
	if err != nil {
		return found, facts.UnlessDenied(err)
	}
	lacking, err := facts.WithoutReplicaIdentity(ctx, db, table)
	found.Code, found.Statements = problem.ReplicaIdentityMissing, setReplicaIdentities(lacking)
	found.Message += " Publications of the table: " + list(publications)
	found.Advice = "let the publication publish only inserts, or change the replica identity: " +
		"a row filter may use only its columns, and a column list must have them all"
	return found, err
}

// UntriedStatements warns the user that a lock or overload has kept the check from trying the
// statements of relays. A relay needs no such warning, because its own statements show whether the
// lock lasts.
func UntriedStatements(f facts.Facts) []Finding {
	if f.Contention == nil {
		return nil
	}
	return untried(f.Contention)
}

func untried(contention error) []Finding {
	return []Finding{{
		Code: problem.StatementRefused, Severity: Warning,
		Message: "the statements of relays could not be tried: " + postgres.Classify(contention).Error(),
		Advice:  "check again when no migration locks the table; CREATE INDEX without CONCURRENTLY keeps relays from writing",
	}}
}

// UpdateRules blocks claims by shard if the table has a rewrite rule (CREATE RULE) on UPDATE. Such
// a rule either discards the relay's UPDATE or makes PostgreSQL refuse its WITH clause.
func UpdateRules(f facts.Facts) (found []Finding) {
	for _, name := range f.UpdateRules {
		found = append(found, Finding{
			Code: problem.StatusNotAllowed, Severity: Blocking, Details: []string{problem.DetailConstraint},
			Message:    "the rule " + quoted(name) + " rewrites the UPDATE by which relays record a refused event",
			Advice:     "drop it, or replace it by a trigger",
			Statements: []string{fmt.Sprintf("DROP RULE %s ON %s;", quoted(name), f.Table.SQL())},
		})
	}
	return found
}
