package schema

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
)

// rowWrite is an UPDATE on a row's way from waiting to published.
type rowWrite struct {
	// values are by column. An unmapped column has no name.
	values map[string]string
	// state is the condition that holds afterwards.
	state string
}

// writtenRow is the row that the previous check_trial_row.sql has written. xmin tells it from those of other partitions.
const writtenRow = "ctid = NULLIF(current_setting('relayfleet.trial_row', true), '')::tid AND xmin = pg_current_xact_id_if_assigned()::xid"

// checkRowTriggers tries the row triggers of the UPDATEs that record an event as published. They fire only for a real row,
// so relays leave this to the user's check. It only warns, because other rows may fare better.
func (r *checkRun) checkRowTriggers(ctx context.Context) error {
	if r.purpose != forReport || len(r.missingIndexes) > 0 {
		return nil
	}
	triggers, err := r.triggers(ctx, onUpdate)
	if err != nil || len(triggers) == 0 {
		return err
	}
	if r.queueEmpty {
		return r.reportUntriedTriggers(ctx, triggers)
	}
	if _, err = r.try(ctx, r.rowTrial()...); !isRefusal(err) {
		return r.reportUntried(err)
	}
	r.addFinding(Finding{
		Code: report.StatementRefused, Severity: Warning,
		Message: "a waiting row cannot be marked as published: " + cmp.Or(outbox.GuardReason(err), outbox.Classify(err).Error()) +
			". Triggers on that UPDATE: " + list(triggers),
		Advice: "let the triggers accept the writes of relays and return NEW; a function that writes to another table needs a grant there, or SECURITY DEFINER",
	})
	return nil
}

func (r *checkRun) rowTrial() []outbox.Read {
	reads, row := []outbox.Read{outbox.NewRead(r.render("check_trial_constraints", nil))}, r.mode.waiting(r)
	for _, write := range r.mode.rowWrites(r) {
		var assignments []string
		for _, column := range slices.Sorted(maps.Keys(write.values)) {
			if column != "" {
				assignments = append(assignments, quoted(column)+" = "+write.values[column])
			}
		}
		reads = append(reads, outbox.NewRead(r.render("check_trial_row", fragments{"Condition": row, "Assignments": list(assignments), "State": write.state})))
		row = writtenRow
	}
	return reads
}

// reportUntriedTriggers speaks up if triggers could refuse both the DELETE and the UPDATE. checkTriggers covers a table that keeps rows.
func (r *checkRun) reportUntriedTriggers(ctx context.Context, onMark []string) error {
	if !r.deletesAtOnce() {
		return nil
	}
	triggers, err := r.triggers(ctx, onDelete)
	if len(triggers) > 0 {
		r.addFinding(Finding{
			Code: report.UpdateTriggers, Severity: Warning,
			Message: "row triggers run when relays delete a row and when they mark it, and no row waits on which to try them: " + list(distinct(append(triggers, onMark...))),
			Advice:  "check again while an event waits, or restrict the UPDATE triggers to columns that relays do not write",
		})
	}
	return err
}
