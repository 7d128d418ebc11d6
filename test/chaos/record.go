package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/test/load"
)

// Record lists the injections of a run.
type Record struct{ injections []injection }

// Add records a finished injection.
func (r *Record) Add(fault string, began time.Time, hits int, recovered time.Duration) {
	r.injections = append(r.injections, injection{fault: fault, began: began, hits: hits, recovered: recovered})
}

// Load is a fleet's workload whose producer has stopped.
type Load struct {
	Name    string
	Checker load.Checker
}

// Evaluate waits for the loads to drain and builds the table. The error lists every violated guarantee.
func (r *Record) Evaluate(ctx context.Context, loads []Load) (Table, error) {
	var errs []error
	table := newTable(r.injections)
	for _, l := range loads {
		verdict, err := l.Checker.Await(ctx, waitTimeout)
		if err != nil {
			return table, err
		}
		if err := verdict.Err(); err != nil {
			errs = append(errs, fmt.Errorf("fleet %s: %w", l.Name, err))
		}
		table.Verdicts = append(table.Verdicts, l.Name+": "+verdict.String())
		table.countDuplicates(verdict)
		begins := make([]time.Time, len(r.injections))
		for i, attempt := range r.injections {
			begins[i] = attempt.began
		}
		wrong, err := l.Checker.Between(ctx, begins)
		if err != nil {
			return table, err
		}
		table.countWrong(r.injections, wrong)
	}
	return table, errors.Join(append(errs, table.requireHits())...)
}

func (t Table) countDuplicates(v load.Verdict) {
	for _, duplicate := range v.Duplicates {
		if row := t.row(duplicate.Because.Kind); row != nil {
			row.Duplicates++
		}
	}
}

func (t Table) countWrong(injections []injection, wrong []load.Wrong) {
	for i, w := range wrong {
		row := t.row(injections[i].fault)
		row.Lost += w.Lost
		row.StaleWrites += w.StaleWrites
	}
}
