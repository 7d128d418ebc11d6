package main

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

const (
	snapshotRate = 200
	// snapshotWindow is measured at the start and at the end. Three times as much lies between them.
	snapshotWindow = 10 * time.Second
)

// underSnapshot measures two relays with exactly once while an old snapshot keeps the dead rows of outbox and journal.
func (d *ordinaryDay) underSnapshot(ctx context.Context) error {
	if !d.wants(onceName) {
		return nil
	}
	err := d.steps.Do("measure "+onceName+", under a held snapshot", 6*d.lasting(snapshotWindow), func() error {
		return d.home.withFleet(ctx, d.once, 2, func(fleet []*relayProcess) error {
			return d.home.holdSnapshot(ctx, func() error {
				if err := d.compareWindows(ctx, entrant{wholeFleet{fleet[0], fleet}, d.home}); err != nil {
					return err
				}
				return d.lateTakeover(ctx, fleet[0])
			})
		})
	})
	if err != nil {
		return fmt.Errorf("measure %s, under a held snapshot: %w", onceName, err)
	}
	return nil
}

func (s *site) holdSnapshot(ctx context.Context, during func() error) error {
	// The commit fails if the snapshot was lost meanwhile.
	return pgx.BeginTxFunc(ctx, s.application, pgx.TxOptions{IsoLevel: pgx.RepeatableRead}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "SELECT FROM outbox LIMIT 1"); err != nil {
			return err
		}
		return during()
	})
}

// compareWindows gives both windows the same arrival times. The first follows a lead-in, in which the relays connect.
func (d *ordinaryDay) compareWindows(ctx context.Context, e entrant) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	arrivals, err := e.site.reader.subscribe(ctx)
	if err != nil {
		return err
	}
	table := newSheet(fmt.Sprintf("Two relays with exactly once under a held snapshot, at %d commits/s", snapshotRate),
		"snapshot's age, s", "commits/s reached", "p50 ms", "p99 ms", "database CPU ms/s")
	window, began := d.lasting(snapshotWindow), time.Now()
	var windows []results.SnapshotWindow
	for _, unmeasured := range []time.Duration{cooldown, 3 * window} {
		if _, err := e.flow(ctx, arrivals, snapshotRate, unmeasured, 1); err != nil {
			return err
		}
		from := time.Since(began)
		run, err := e.measureRate(ctx, arrivals, snapshotRate, window, 0)
		if err != nil {
			return err
		}
		r, to := summarize([]atRate{run}), time.Since(began)
		windows = append(windows, results.SnapshotWindow{FromSeconds: from.Seconds(), ToSeconds: to.Seconds(), Rate: r.asResult(e.name(), snapshotRate)})
		table.add(fmt.Sprintf("%.0f to %.0f", from.Seconds(), to.Seconds()), r.reached, r.p50, r.p99, r.databaseMS)
	}
	d.print(table)
	d.results.Snapshot = &results.Snapshot{Windows: windows}
	return nil
}

func (d *ordinaryDay) lateTakeover(ctx context.Context, victim *relayProcess) error {
	wait, err := d.home.killUnderLoad(ctx, victim, time.Second, 0)
	if err != nil {
		return err
	}
	table := newSheet("Takeover at the end of the held snapshot", "contender", "s")
	table.add(victim.name(), wait.Seconds())
	d.print(table)
	d.results.Snapshot.TakeoverSeconds = new(wait.Seconds())
	return nil
}
