package schema

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// checkAuditTable warns early, before a replay is needed.
func (r *checkRun) checkAuditTable(ctx context.Context) error {
	if !r.mapping.RecordsFailed() {
		return nil
	}
	audit := sqlstore.AuditTable(r.table)
	usable, err := query(ctx, r, pgx.RowTo[bool], r.render("check_audit_table", nil), pgx.StrictNamedArgs{"schema": audit.Schema, "table": audit.Name})
	switch {
	case err != nil:
		return err
	case len(usable) == 0:
		r.addFinding(Finding{
			Code: AuditTableMissing, Severity: Warning,
			Message:    "there is no table " + audit.SQL() + ", which records replays: FAILED events cannot be replayed",
			Advice:     "create it, and grant the relays' role SELECT and INSERT on it",
			Statements: []string{AuditTable(r.table, r.mapping)}, additive: true,
		})
	case !usable[0]:
		r.addFinding(Finding{
			Code: AuditTableMissing, Severity: Warning,
			Message:    "the role may not use table " + audit.SQL() + ", which records replays: FAILED events cannot be replayed",
			Advice:     "grant it",
			Statements: []string{grantAudit(r.table, r.server.Role)},
		})
	}
	return nil
}

func (r *checkRun) checkTriggers(ctx context.Context) error {
	if r.relation.OID == 0 {
		return nil
	}
	triggers, err := queryNames(ctx, r, r.render("check_triggers", nil),
		pgx.StrictNamedArgs{"table_oid": r.relation.OID, "columns": outbox.WrittenColumns(r.mapping)})
	if err != nil {
		return err
	}
	if len(triggers) > 0 {
		r.addFinding(Finding{
			Code: UpdateTriggers, Severity: Warning,
			Message: "row triggers run at every claim and every settle: " + list(triggers),
			Advice:  "restrict them to INSERT, or to UPDATE OF columns that no claim writes",
		})
	}
	return nil
}

func (r *checkRun) checkRetention(ctx context.Context) error {
	if r.relation.OID == 0 || r.use.Retention == nil {
		return nil
	}
	keys, err := queryNames(ctx, r, r.render("check_foreign_keys", nil), r.tableOID())
	if err != nil {
		return err
	}
	if len(keys) > 0 {
		r.addFinding(Finding{
			Code: ForeignKeys, Severity: Warning,
			Message: "foreign keys reference the table, so retention deletes nothing: " + list(keys),
			Advice:  "drop them, or set retention.policy to Keep",
		})
	}
	if !r.relation.MayDelete {
		r.addFinding(Finding{
			Code: DeleteDenied, Severity: Warning,
			Message:    "the role may not delete, so retention deletes nothing",
			Advice:     "grant it",
			Statements: []string{fmt.Sprintf("GRANT DELETE ON TABLE %s TO %s;", r.table.SQL(), quoted(r.server.Role))},
		})
	}
	return nil
}
