package schema

import (
	"context"
	"fmt"

	"github.com/relayfleet/relayfleet/relay/report"
)

// checkViolatingRows finds rows that are older than a NOT VALID constraint. PostgreSQL refuses each UPDATE of such a row,
// whatever columns it writes.
func (r *checkRun) checkViolatingRows(ctx context.Context) error {
	if r.deletesAtOnce() || len(r.missingIndexes) > 0 {
		return nil
	}
	for _, c := range r.constraints {
		if c.Validated || r.isReported(c) {
			continue
		}
		violating := and(r.mode.waiting(r), "NOT ("+c.Expression+")")
		found, err := r.search(ctx, r.render("check_rows_exist", fragments{"Condition": violating}))
		if err != nil && !isExpressionError(err) {
			return err
		}
		if found {
			r.addFinding(Finding{
				Code: report.StatementRefused, Severity: Warning,
				Message: fmt.Sprintf("waiting rows violate the constraint %s, which is NOT VALID. Relays cannot update them, and later events of their keys can wait behind them", quoted(c.Name)),
				Advice:  fmt.Sprintf("correct the rows, or drop the constraint; this finds them: SELECT %s FROM %s WHERE %s", quoted(r.mapping.ID), r.target(), violating),
			})
		}
	}
	return nil
}

// checkUnsetSentTimes finds an application that inserts its events as published. No probe sees such rows as eligible.
// It samples by the primary key, because no index has the published rows.
func (r *checkRun) checkUnsetSentTimes(ctx context.Context) error {
	m := r.mapping
	if r.layout.Shape.IsFlag(m.SentAt) || m.PartitionKey != "" {
		return nil
	}
	unset := and(r.layout.Shape.Time(m.SentAt)+" < '1970-01-02 00:00+00'", r.filter())
	found, err := r.search(ctx, r.render("check_unset_sent_times", fragments{"Column": quoted(m.ID), "Condition": unset}))
	if found {
		r.addFinding(Finding{
			Code: report.RowsWithoutDueTime, Severity: Warning,
			Message: "new rows have a zero time, such as the year 1, in " + quoted(m.SentAt) + ". Relays take them for published, and never claim them",
			Advice:  "let the application write NULL or leave the column out; then set it to NULL in the rows that were never published",
		})
	}
	return err
}
