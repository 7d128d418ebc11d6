package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/bench/results"
)

// triggerCost compares writers at full load with the trigger and without. Their server has no
// standby, because the trigger is silent beside one. Each relay has a single turn for all runs,
// because a warm-up takes seven times as long as a run.
func (d *ordinaryDay) triggerCost(ctx context.Context) error {
	if !d.wants(singleName) {
		return nil
	}
	with := newFleet(d.relay.byShard("writers with the trigger"), 1)
	without := newFleet(d.relay.byShard("writers without the trigger"), 1)
	without.wakeUp.Mode = settings.WakeUpPoll
	var runs [2][]float64
	for i, e := range []entrant{{with, d.plain}, {without, d.plain}} {
		err := d.steps.Do("measure "+e.name(), 0, func() error {
			return e.takeTurn(ctx, d.warmUpAt(warmUpRate), func(w warmEntrant) error {
				for range d.runs {
					perSecond, err := w.writeAtFullLoad(ctx, d.lasting(3*time.Second))
					if err != nil {
						return err
					}
					runs[i] = append(runs[i], perSecond)
				}
				return nil
			})
		})
		if err != nil {
			return fmt.Errorf("measure %s: %w", e.name(), err)
		}
	}
	r := results.TriggerCost{WithTriggerPerSecond: median(runs[0]), WithoutTriggerPerSecond: median(runs[1])}
	table := newSheet(fmt.Sprintf("Commits/s of %d writers beside a relay", applicationWriters), "with the trigger", "without", "ratio")
	table.add(r.WithTriggerPerSecond, r.WithoutTriggerPerSecond, r.WithTriggerPerSecond/r.WithoutTriggerPerSecond)
	d.print(table)
	d.results.TriggerCost = &r
	return nil
}

// writeAtFullLoad commits single events as fast as the writers can, and waits until all are
// published. The rate includes the time in which a waiting relay adapts to the load.
func (w warmEntrant) writeAtFullLoad(ctx context.Context, d time.Duration) (perSecond float64, _ error) {
	w.unsubscribe()
	earlier, err := w.site.reader.count()
	if err != nil {
		return 0, err
	}
	group, writing := errgroup.WithContext(ctx)
	var count atomic.Int64
	began := time.Now()
	for range applicationWriters {
		group.Go(func() error {
			for time.Since(began) < d {
				ids, names, payloads := newEvents(int(count.Add(1)), 1)
				if _, err := w.site.application.Exec(writing, w.insert(), ids, names, payloads); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return 0, err
	}
	perSecond = float64(count.Load()) / time.Since(began).Seconds()
	_, _, err = w.site.reader.awaitRecords(ctx, earlier+int(count.Load()))
	return perSecond, err
}
