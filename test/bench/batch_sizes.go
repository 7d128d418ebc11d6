package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// mostBatches shortens the backlog for small batches, which would otherwise take most of the run.
const mostBatches = 500

// batchRun is one drain. Statements and CPU times are per 1,000 events.
type batchRun struct{ perSecond, statements, databaseMS, relayMS, peakMB float64 }

// batchSizes measures what batchSize changes, with claims by shard and in rows.
func (b *bench) batchSizes(ctx context.Context, relay *relayProcess) error {
	var all []*relayProcess
	add := func(like *relayProcess, claims string, sizes ...int) {
		for _, size := range sizes {
			sized := *like
			sized.title, sized.batchSize = fmt.Sprintf("%s, %d", claims, size), size
			if b.wants(sized.title) {
				all = append(all, &sized)
			}
		}
	}
	add(relay.byShard(shardsName), "by shard", 10, 100, 1000, 5000)
	add(relay, "in rows", 10, 100, 500, 5000)
	return b.withSite(ctx, func(s *site) error {
		if err := s.storeBacklog(ctx, b.events); err != nil {
			return err
		}
		runs, err := inTurn(ctx, b, all, func(sized *relayProcess, _ int) (batchRun, error) {
			return s.drainInBatches(ctx, sized, min(b.events, mostBatches*sized.batchSize))
		})
		if err != nil {
			return err
		}
		table := newSheet("Batch sizes", "claims, batch size", "events/s",
			"per 1,000 events: statements", "database CPU, ms", "relay CPU, ms", "peak MB")
		for i, sized := range all {
			median := func(of func(batchRun) float64) float64 { return medianBy(runs[i], of) }
			table.add(sized.name(), median(func(r batchRun) float64 { return r.perSecond }),
				median(func(r batchRun) float64 { return r.statements }), median(func(r batchRun) float64 { return r.databaseMS }),
				median(func(r batchRun) float64 { return r.relayMS }), median(func(r batchRun) float64 { return r.peakMB }))
		}
		b.keep(table)
		return b.report()
	})
}

// drainInBatches starts the relay on an empty table, and measures it from the commit of a backlog.
func (s *site) drainInBatches(ctx context.Context, relay *relayProcess, events int) (r batchRun, err error) {
	if err := s.recreateTables(ctx, relay); err != nil {
		return r, err
	}
	if err := relay.start(ctx, s.services); err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, relay.kill(context.WithoutCancel(ctx))) }()
	if err := relay.awaitReady(ctx); err != nil {
		return r, err
	}
	var before drainCounters
	err = pgx.BeginFunc(ctx, s.application, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, fmt.Sprintf(copyBacklog, events)); err != nil {
			return err
		}
		before, err = s.readDrainCounters(ctx, relay)
		return err
	})
	if err != nil {
		return r, err
	}
	committed := time.Now()
	_, published, err := s.reader.awaitRecords(ctx, before.records+events)
	if err != nil {
		return r, err
	}
	if err := relay.settled(ctx, s.services); err != nil {
		return r, err
	}
	after, err := s.readDrainCounters(ctx, relay)
	if err != nil {
		return r, err
	}
	thousands, used := float64(events)/1000, after.used.since(before.used)
	r = batchRun{
		perSecond:  float64(events) / published.Sub(committed).Seconds(),
		statements: float64(after.statements-before.statements) / thousands,
		databaseMS: milliseconds(used.database) / thousands, relayMS: milliseconds(used.relay) / thousands,
	}
	r.peakMB, _, err = peakMB(relay)
	return r, err
}

// drainCounters are the totals of a site and its relay so far.
type drainCounters struct {
	records, statements int
	used                usage
}

func (s *site) readDrainCounters(ctx context.Context, relay *relayProcess) (drainCounters, error) {
	records, topicErr := s.reader.count()
	sent, trafficErr := s.readTraffic(ctx)
	used, cpuErr := usedWith(s.services, relay)
	return drainCounters{records: records, statements: sent.statements, used: used}, errors.Join(topicErr, trafficErr, cpuErr)
}
