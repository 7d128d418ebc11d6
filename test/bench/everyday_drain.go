package main

import (
	"context"
	"fmt"
	"slices"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

// recordDrains prints and keeps the medians of each entrant's turns.
func (d *ordinaryDay) recordDrains(all []entrant, turns [][]turnResult) {
	table := newSheet(fmt.Sprintf("Drain of %d events", d.events),
		"contender", "events/s", "slowest", "fastest", "per process CPU-second", "per database CPU-second", "peak MB", "private MB")
	for i, e := range all {
		if turns[i] == nil {
			continue
		}
		var runs []result
		var rates []float64
		for _, turn := range turns[i] {
			runs, rates = append(runs, turn.drain), append(rates, turn.drain.PerSecond)
		}
		r := medianOf(runs)
		table.add(e.name(), r.PerSecond, slices.Min(rates), slices.Max(rates), r.Relay, r.Database, r.ResidentMB, r.PrivateMB)
		d.results.Drain = append(d.results.Drain, results.Drain{
			Contender: contenderIDs[e.name()], Events: d.events, EventsPerSecond: r.PerSecond, EventsPerProcessCPUSecond: r.Relay,
			EventsPerDatabaseCPUSecond: r.Database, EventsPerBrokerCPUSecond: r.Broker, PeakMB: r.ResidentMB, PrivateMB: r.PrivateMB,
			EventsPerSecondByRun: rates,
		})
	}
	d.print(table)
}

// warmUpDrains spares the first contenders the broker's JIT compiler. Even a warm broker compiles
// anew during the first three drains of a relay, and that takes a fifth of the machine in the
// first.
func (d *ordinaryDay) warmUpDrains(ctx context.Context) error {
	return d.steps.Do("drain without measuring", 0, func() error {
		relay := entrant{newFleet(d.relay.byShard("a relay"), 1), d.plain}
		err := relay.takeTurn(ctx, steadyLoad{perSecond: warmUpRate}, func(w warmEntrant) error {
			for range min(3, d.runs) {
				if _, err := w.drain(ctx, d.events); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("warm up for the drains: %w", err)
		}
		return nil
	})
}

// drain commits a backlog in one transaction, so that the running contender gets all of it at once.
// CPU time counts from just before that commit.
func (w warmEntrant) drain(ctx context.Context, events int) (r result, err error) {
	w.unsubscribe()
	s := w.site
	var earlier int
	var before usage
	err = pgx.BeginFunc(ctx, s.application, func(tx pgx.Tx) error {
		if err := s.fillWithin(ctx, tx, w.insert(), events); err != nil {
			return fmt.Errorf("fill the table: %w", err)
		}
		earlier, err = s.reader.count()
		if err != nil {
			return err
		}
		before, err = usedWith(s.services, w)
		return err
	})
	if err != nil {
		return r, err
	}
	published, perSecond, err := s.reader.measureRate(ctx, earlier, events)
	if err != nil {
		return r, err
	}
	after, err := usedWith(s.services, w)
	if err != nil {
		return r, err
	}
	r = newResult(w.name(), published, perSecond, after.since(before))
	r.ResidentMB, r.PrivateMB, err = peakMB(w)
	return r, err
}

// fillWithin is fill within an open transaction. It too leaves current statistics, and nothing to
// write to disk.
func (s *site) fillWithin(ctx context.Context, tx pgx.Tx, insert string, events int) error {
	for first := 0; first < events; first += fillChunk {
		ids, names, payloads := newEvents(first, min(fillChunk, events-first))
		if _, err := tx.Exec(ctx, insert, ids, names, payloads); err != nil {
			return err
		}
	}
	if _, err := tx.Exec(ctx, "ANALYZE outbox"); err != nil {
		return err
	}
	defer syscall.Sync()
	return s.exec(ctx, "CHECKPOINT")
}
