package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/relayfleet/relayfleet/test/chaos"
	"github.com/relayfleet/relayfleet/test/load"
)

// Play breaks the stage by one fault after the other, lets it come to rest, and returns
// what each did. It goes on after a fault that did not go as it should, and ends at the
// first that the system does not get over.
func Play(ctx context.Context, s *Stage, faults []Fault, progress io.Writer) (chaos.Table, error) {
	var record chaos.Record
	var errs []error
	for _, fault := range faults {
		struck, recovered := s.play(ctx, fault, &record, progress)
		if err := errors.Join(struck, recovered); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", fault.Name, err))
			fmt.Fprintln(progress, errs[len(errs)-1])
		}
		if recovered != nil {
			break
		}
	}
	var loads []chaos.Load
	for _, f := range s.Fleets {
		f.stopProducer()
		loads = append(loads, chaos.Load{Name: f.Name, Checker: load.Checker{
			Tables: f.Tables, Faults: f.Faults, Lease: lease, Ordered: f.Name == ordered,
		}})
	}
	table, err := record.Judge(ctx, loads)
	return table, errors.Join(append(errs, err)...)
}

func (s *Stage) play(ctx context.Context, fault Fault, record *chaos.Record, progress io.Writer) (struck, recovered error) {
	if err := s.awaitProgress(ctx); err != nil {
		return nil, err
	}
	if !fault.Polite {
		for _, f := range s.Fleets {
			defer f.Faults.Begin(fault.Name, f.Name)() // What comes late is the fault's, too.
		}
	}
	began := time.Now()
	s.mended = time.Time{}
	hits, struck := fault.Strike(ctx, s)
	if struck != nil {
		recovered = s.mend(ctx)
	}
	if s.mended.IsZero() {
		s.mended = time.Now()
	}
	recovered = errors.Join(recovered, s.awaitRecovery(ctx))
	took := time.Since(s.mended)
	record.Add(fault.Name, began, hits, took)
	fmt.Fprintf(progress, "%s  %s: hit %d within %s, recovered in %s\n", began.UTC().Format(time.TimeOnly), fault.Name, hits,
		s.mended.Sub(began).Round(time.Second), took.Round(100*time.Millisecond))
	return struck, recovered
}

// awaitRecovery waits until all that was committed before now has left the outbox, and
// everything runs.
func (s *Stage) awaitRecovery(ctx context.Context) error {
	for _, f := range s.Fleets {
		newest, err := f.ask(ctx, s, "COALESCE(max(id), 0)", "true")
		if err != nil {
			return err
		}
		err = await(ctx, "the events of "+f.Name+" are out", func(ctx context.Context) (bool, string, error) {
			waiting, err := f.ask(ctx, s, "count(*)", fmt.Sprintf("status IN ('READY', 'INPROGRESS') AND id <= %d", newest))
			return waiting == 0, fmt.Sprintf("%d are not", waiting), err
		})
		if err != nil {
			return err
		}
	}
	return s.awaitRunning(ctx)
}

// awaitProgress waits until every fleet has published something since it was called.
func (s *Stage) awaitProgress(ctx context.Context) error {
	for _, f := range s.Fleets {
		before, err := f.ask(ctx, s, "count(*)", "status = 'SENT'")
		if err != nil {
			return err
		}
		err = await(ctx, f.Name+" publishes", func(ctx context.Context) (bool, string, error) {
			now, err := f.ask(ctx, s, "count(*)", "status = 'SENT'")
			return now > before, "it does not", err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
