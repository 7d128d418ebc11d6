package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

func (d *ordinaryDay) drains(ctx context.Context) error {
	all := d.entrants()
	if d.wants(avroName) {
		avro, stop := d.withAvro()
		defer stop()
		all = append(all, avro)
	}
	warmUpErr := d.warmUpDrains(ctx)
	// A drain lasts only seconds, and two drains of one program can differ by a third. So three runs become seven, and one stays one.
	longer := *d.bench
	longer.runs = 3*d.runs - 2
	runs, err := survivorsInTurn(ctx, &longer, all, func(e entrant, _ int) (result, error) { return e.drainTurn(ctx, d.events) })
	table := newSheet(fmt.Sprintf("Drain of %d events", d.events),
		"contender", "events/s", "slowest", "fastest", "per process CPU-second", "per database CPU-second", "peak MB", "private MB")
	byName := map[string]result{}
	for i, e := range all {
		if runs[i] == nil {
			continue
		}
		r := medianOf(runs[i])
		byName[e.name()] = r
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
	d.targets.judgeDrain(byName)
	return errors.Join(warmUpErr, err)
}

// warmUpDrains spares the first contenders the broker's JIT compiler. Even a warm broker compiles anew during the first three
// drains of a relay, and that takes a fifth of the machine in the first.
func (d *ordinaryDay) warmUpDrains(ctx context.Context) error {
	return d.steps.Do("drain without measuring", 0, func() error {
		for range 3 {
			if _, err := (entrant{d.relay, d.home}).drainTurn(ctx, d.events); err != nil {
				return fmt.Errorf("warm up for the drains: %w", err)
			}
		}
		return nil
	})
}

func (t *targets) judgeDrain(byName map[string]result) {
	compare := func(figure string, limit float64, name, baseline string) {
		r, isMeasured := byName[name]
		if base, hasBase := byName[baseline]; isMeasured && hasBase {
			t.atLeast(figure, limit, r.PerSecond/base.PerSecond)
		}
	}
	compare("drain, times the other program's", 1, relayName, otherName)
	compare("drain, times Debezium's", 3, relayName, debeziumName)
	compare("exactly once: drain, times that without", 0.88, onceName, relayName)
	const maxMB = 55
	if relay, isMeasured := byName[relayName]; isMeasured {
		t.atMost("peak memory, MB", maxMB, relay.ResidentMB)
	}
	if once, isMeasured := byName[onceName]; isMeasured {
		t.atMost("exactly once: peak memory, MB", maxMB, once.ResidentMB)
	}
}

func (e entrant) drainTurn(ctx context.Context, events int) (result, error) {
	if err := e.makeBacklog(ctx, events); err != nil {
		return result{}, err
	}
	return e.drainBacklog(ctx, events)
}

func (e entrant) makeBacklog(ctx context.Context, events int) error {
	if err := e.reset(ctx, e.site.services); err != nil {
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
	defer func() { err = errors.Join(err, e.pause(context.WithoutCancel(ctx), s.services)) }()
	if r, err = drain(ctx, s.services, s.reader, earlier, events, e.resident); err != nil {
		return r, err
	}
	r.ResidentMB, r.PrivateMB, err = peakMB(e)
	return r, err
}
