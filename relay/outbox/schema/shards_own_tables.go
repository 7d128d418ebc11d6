package schema

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
)

// ownDetails tell the operator which table a blocking finding is about.
var ownDetails = map[string][]string{
	sqlstore.CrashTableName:   {report.DetailCrashes},
	sqlstore.JournalTableName: {report.DetailJournal},
}

func (r *checkRun) checkCrashTable(context.Context) error {
	r.requireOwnTable(r.crashes(), ", by which relays find an event that crashes them", r.droppedByORM(useOwnSchema))
	return nil
}

// requireOwnTable blocks relays while the table is missing or the role may not use it.
func (r *checkRun) requireOwnTable(table ownTable, purpose, ifMissing string) {
	f := r.ownTableFinding(table, purpose, ifMissing)
	if f.Code, f.Severity, f.Details = report.TableMissing, Blocking, ownDetails[table.Name]; table.Exists {
		f.Code = report.PermissionDenied
	}
	if r.needsFix(table) {
		r.addFinding(f)
	}
}
