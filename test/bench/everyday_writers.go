package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// fullLoad is an application that commits single events as fast as it can.
type fullLoad struct {
	title string
	site  *site
	// group has one contender for each table.
	group []resident
	// commitDelay stands for a synchronous standby. The server waits inside the commit, where NOTIFY's lock is held.
	commitDelay time.Duration
	// hasLongWriter keeps a transaction with an event open from before the relay's start.
	hasLongWriter bool
	// isAlone starts the contenders only after the writers have finished.
	isAlone        bool
	withoutTrigger bool
}

func (l fullLoad) name() string {
	switch {
	case l.isAlone:
		return "writers, without " + l.title
	case l.withoutTrigger:
		return "writers, " + l.title + ", without the trigger"
	default:
		return "writers, " + l.title
	}
}

func (d *ordinaryDay) writerRates(ctx context.Context) error {
	triggerCost := newSheet("Commits/s of 32 writers beside relays", "case", "with the trigger", "without", "ratio")
	for _, with := range d.triggerCases() {
		without := with
		without.withoutTrigger = true
		rate, baseline, err := d.compareLoads(ctx, with, without)
		if err != nil {
			return err
		}
		triggerCost.add(with.title, rate, baseline, rate/baseline)
		d.results.TriggerCost = append(d.results.TriggerCost, results.TriggerCost{
			Case: with.title, WithTriggerPerSecond: rate, WithoutTriggerPerSecond: baseline,
		})
		d.targets.atLeast("writers with the trigger, times without: "+with.title, 0.95, rate/baseline)
	}
	d.print(triggerCost)

	contenderCost := newSheet("Commits/s of 32 writers at full load", "contender", "beside it", "alone, on its table", "ratio")
	for _, e := range d.entrants() {
		if e.name() != relayName && e.name() != debeziumName {
			continue
		}
		beside := fullLoad{title: e.name(), site: e.site, group: []resident{e.resident}}
		alone := beside
		alone.isAlone = true
		rate, baseline, err := d.compareLoads(ctx, beside, alone)
		if err != nil {
			return err
		}
		contenderCost.add(e.name(), rate, baseline, rate/baseline)
		d.results.WriterCost = append(d.results.WriterCost, results.WriterCost{
			Contender: contenderIDs[e.name()], BesidePerSecond: rate, AlonePerSecond: baseline,
		})
	}
	d.print(contenderCost)
	return nil
}

func (d *ordinaryDay) triggerCases() []fullLoad {
	if !d.wants(relayName) {
		return nil
	}
	one := []resident{d.relay}
	var ten []resident
	for _, relay := range (backlog{name: relayName, relays: 10, tables: 10}).newRelays(d.relay) {
		ten = append(ten, relay)
	}
	return []fullLoad{
		{title: "plain", site: d.home, group: one},
		{title: "commits of 5 ms", site: d.home, group: one, commitDelay: 5 * time.Millisecond},
		{title: "ten fleets", site: d.home, group: ten},
		{title: "a long writer", site: d.home, group: one, hasLongWriter: true},
	}
}

// compareLoads returns the median commits per second of both.
func (d *ordinaryDay) compareLoads(ctx context.Context, first, second fullLoad) (_, _ float64, _ error) {
	runs, err := inTurn(ctx, d.bench, []fullLoad{first, second}, func(l fullLoad, _ int) (float64, error) {
		return l.measure(ctx, d.lasting(3*time.Second))
	})
	if err != nil {
		return 0, 0, err
	}
	return median(runs[0]), median(runs[1]), nil
}

// measure starts the writers while the relays wait for events, so the rate includes the time in which relays adapt.
func (l fullLoad) measure(ctx context.Context, d time.Duration) (perSecond float64, err error) {
	s := l.site
	defer func() { err = errors.Join(err, l.finish(context.WithoutCancel(ctx))) }()
	if err := l.prepare(ctx); err != nil {
		return 0, err
	}
	if l.hasLongWriter {
		tx, err := s.pool.Begin(ctx)
		if err != nil {
			return 0, err
		}
		defer tx.Rollback(context.WithoutCancel(ctx)) //nolint:errcheck // Its event is not expected.
		if err := insertOne(ctx, tx, l.group[0].insert(), 0); err != nil {
			return 0, err
		}
	}
	earlier, err := s.reader.count()
	if err != nil {
		return 0, err
	}
	if !l.isAlone {
		if earlier, err = l.start(ctx, earlier); err != nil {
			return 0, err
		}
		if err := service.Sleep(ctx, time.Second); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	commits, err := l.write(ctx, began.Add(d))
	perSecond = float64(commits) / time.Since(began).Seconds()
	if err != nil {
		return 0, err
	}
	if l.isAlone {
		_, err = l.start(ctx, earlier+commits)
	} else {
		_, _, err = s.reader.awaitRecords(ctx, earlier+commits)
	}
	return perSecond, err
}

func (l fullLoad) prepare(ctx context.Context) error {
	s := l.site.services
	if err := l.group[0].reset(ctx, s); err != nil {
		return err
	}
	for _, c := range l.group[1:] {
		if _, err := c.prepare(ctx, s); err != nil {
			return err
		}
	}
	for _, c := range l.group {
		if relay, isRelay := c.(*relayProcess); isRelay && l.withoutTrigger {
			if err := s.exec(ctx, "DROP TRIGGER relayfleet_wake ON "+relay.table.SQL()); err != nil {
				return err
			}
		}
	}
	return errors.Join(s.comeToRest(ctx), s.delayCommits(ctx, l.commitDelay))
}

func (l fullLoad) finish(ctx context.Context) (err error) {
	for _, c := range l.group {
		err = errors.Join(err, c.pause(ctx, l.site.services))
	}
	return errors.Join(err, l.site.delayCommits(ctx, 0))
}

func (s *services) delayCommits(ctx context.Context, d time.Duration) error {
	return s.exec(ctx, fmt.Sprint("ALTER SYSTEM SET commit_delay = ", d.Microseconds()),
		"ALTER SYSTEM SET commit_siblings = 0", "SELECT pg_reload_conf()")
}

// start returns the records in the topic when each contender has published one event after the earlier ones.
func (l fullLoad) start(ctx context.Context, earlier int) (records int, err error) {
	for _, c := range l.group {
		if err := errors.Join(c.start(ctx, l.site.services), insertOne(ctx, l.site.application, c.insert(), 0)); err != nil {
			return 0, err
		}
	}
	records, _, err = l.site.reader.awaitRecords(ctx, earlier+len(l.group))
	return records, err
}

// write spreads the writers over the tables.
func (l fullLoad) write(ctx context.Context, until time.Time) (commits int, _ error) {
	group, ctx := errgroup.WithContext(ctx)
	var count atomic.Int64
	for w := range applicationWriters {
		insert := l.group[w%len(l.group)].insert()
		group.Go(func() error {
			for time.Now().Before(until) {
				if err := insertOne(ctx, l.site.application, insert, int(count.Add(1))); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err := group.Wait()
	return int(count.Load()), err
}

// executor is a pool or a transaction.
type executor interface {
	Exec(ctx context.Context, sql string, arguments ...any) (pgconn.CommandTag, error)
}

func insertOne(ctx context.Context, on executor, insert string, number int) error {
	ids, names, payloads := newEvents(number, 1)
	_, err := on.Exec(ctx, insert, ids, names, payloads)
	return err
}
