package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

func (d *ordinaryDay) drains(ctx context.Context) error {
	all := d.entrants()
	if d.wants(avroName) {
		avro, stop := d.withAvro()
		defer stop()
		all = append(all, avro)
	}
	runs, err := survivorsInTurn(ctx, d.bench, all, func(e entrant, _ int) (result, error) { return e.drainTurn(ctx, d.events) })
	table := newSheet(fmt.Sprintf("Drain of %d events", d.events),
		"contender", "events/s", "per process CPU-second", "per database CPU-second", "peak MB", "private MB")
	byName := map[string]result{}
	for i, e := range all {
		if runs[i] == nil {
			continue
		}
		r := medianOf(runs[i])
		byName[e.name()] = r
		table.add(e.name(), r.PerSecond, r.Relay, r.Database, r.ResidentMB, r.PrivateMB)
		d.results.Drain = append(d.results.Drain, results.Drain{
			Contender: contenderIDs[e.name()], Events: d.events, EventsPerSecond: r.PerSecond, EventsPerProcessCPUSecond: r.Relay,
			EventsPerDatabaseCPUSecond: r.Database, EventsPerBrokerCPUSecond: r.Broker, PeakMB: r.ResidentMB, PrivateMB: r.PrivateMB,
		})
	}
	d.print(table)
	d.targets.judgeDrain(byName)
	return err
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

func (e entrant) drainTurn(ctx context.Context, events int) (r result, err error) {
	s := e.site
	if err := e.reset(ctx, s.services); err != nil {
		return r, err
	}
	if err := s.fill(ctx, e.insert(), events); err != nil {
		return r, err
	}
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
