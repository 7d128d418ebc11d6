package schema

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/report"
)

func (r *checkRun) checkCrashTable(context.Context) error {
	r.requireOwnTable(r.crashes(), report.DetailCrashes, ", by which relays find an event that crashes them")
	return nil
}

func (r *checkRun) checkJournal(context.Context) error {
	if r.use.ExactlyOnce {
		r.requireOwnTable(r.journal(), report.DetailJournal, ", which delivery ExactlyOnce needs")
	}
	return nil
}

// requireOwnTable blocks relays while the table is missing or the role may not use it.
func (r *checkRun) requireOwnTable(table ownTable, detail, purpose string) {
	f := r.ownTableFinding(table, purpose)
	if f.Code, f.Severity, f.Details = report.TableMissing, Blocking, []string{detail}; table.Exists {
		f.Code = report.PermissionDenied
	}
	if r.needsFix(table) {
		r.addFinding(f)
	}
}
