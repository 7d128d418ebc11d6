package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

func (d *ordinaryDay) drains(ctx context.Context) error {
	all := slices.Concat(d.contendersAndOther(), d.fleets(d.plain, singleName, singleOnceName))
	if d.wants(avroName) {
		avro, stop := d.withAvro()
		defer stop()
		all = append(all, avro)
	}
	warmUpErr := d.warmUpDrains(ctx)
	runs, err := survivorsInTurn(ctx, d.bench, all, func(e entrant, _ int) (result, error) { return e.drainTurn(ctx, d.events) })
	table := newSheet(fmt.Sprintf("Drain of %d events", d.events),
		"contender", "events/s", "slowest", "fastest", "per process CPU-second", "per database CPU-second", "peak MB", "private MB")
	for i, e := range all {
		if runs[i] == nil {
			continue
		}
		r := medianOf(runs[i])
		var rates []float64
		for _, run := range runs[i] {
			rates = append(rates, run.PerSecond)
		}
		table.add(e.name(), r.PerSecond, slices.Min(rates), slices.Max(rates), r.Relay, r.Database, r.ResidentMB, r.PrivateMB)
		d.results.Drain = append(d.results.Drain, results.Drain{
			Contender: contenderIDs[e.name()], Events: d.events, EventsPerSecond: r.PerSecond, EventsPerProcessCPUSecond: r.Relay,
			EventsPerDatabaseCPUSecond: r.Database, EventsPerBrokerCPUSecond: r.Broker, PeakMB: r.ResidentMB, PrivateMB: r.PrivateMB,
			EventsPerSecondByRun: rates,
		})
	}
	d.print(table)
	return errors.Join(warmUpErr, err)
}

// warmUpDrains spares the first contenders the broker's JIT compiler. Even a warm broker compiles
// anew during the first three drains of a relay, and that takes a fifth of the machine in the
// first.
func (d *ordinaryDay) warmUpDrains(ctx context.Context) error {
	return d.steps.Do("drain without measuring", 0, func() error {
		relay := entrant{newFleet(d.relay.byShard("a relay"), 1), d.plain}
		for range min(3, d.runs) {
			if _, err := relay.drainTurn(ctx, d.events); err != nil {
				return fmt.Errorf("warm up for the drains: %w", err)
			}
		}
		return nil
	})
}

func (e entrant) drainTurn(ctx context.Context, events int) (result, error) {
	if err := e.makeBacklog(ctx, events); err != nil {
		return result{}, err
	}
	return e.drainBacklog(ctx, events)
}

func (e entrant) makeBacklog(ctx context.Context, events int) error {
	if err := e.beginTurn(ctx); err != nil {
		return err
	}
	return e.site.fill(ctx, e.insert(), events)
}

func (e entrant) drainBacklog(ctx context.Context, events int) (r result, err error) {
	s := e.site
	earlier, err := s.reader.count()
	if err != nil {
		return r, err
	}
	defer e.endTurn(ctx, &err)
	r, err = drain(ctx, s.services, s.reader, earlier, events, e.resident)
	if err != nil {
		return r, err
	}
	r.ResidentMB, r.PrivateMB, err = peakMB(e)
	return r, err
}
