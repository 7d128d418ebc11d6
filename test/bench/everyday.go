package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// The names of the fleets. Only those that say so run without a standby.
const (
	twoRelaysName   = "two relays, exactly once"
	tableOrderName  = "two relays, Table ordering"
	largeBatchName  = "two relays, batches of 5,000"
	singleName      = "no standby, at least once"
	singleOnceName  = "no standby, exactly once"
	twoNotifiedName = "no standby, two relays"
	// ofOther ends the name of a fleet that runs the program of BENCH_OTHER.
	ofOther = ", other program"
)

// largeBatch is the pollers' batch size.
const largeBatch = 5000

// ordinaryDay is a run of BENCH=everyday.
type ordinaryDay struct {
	*bench
	relay *relayProcess
	// home has a standby, and serves relays and pollers. plain has none.
	home, plain *site
	// rivals are Debezium and the pollers. Each Debezium has its own site, or it would have to read
	// the WAL of the others.
	rivals  []entrant
	results results.Run
}

func (b *bench) everyday(ctx context.Context, relay *relayProcess) (err error) {
	d := &ordinaryDay{bench: b, relay: relay}
	d.home, err = b.openSite(ctx, nil, withStandby)
	if err != nil {
		return err
	}
	defer d.home.close(ctx, &err)
	d.results = b.describeRun(ctx)
	if err := d.saveResults(); err != nil { // A wrong BENCH_JSON shows before anything is measured.
		return err
	}
	if d.wantsPart(ratesPart, drainPart, writersPart) {
		d.plain, err = b.openSite(ctx, nil, withoutStandby)
		if err != nil {
			return err
		}
		defer d.plain.close(ctx, &err)
	}
	defer d.closeRivals(ctx, &err)
	return errors.Join(d.startRivals(ctx), d.measure(ctx))
}

// startRivals leaves out a rival that does not start.
func (d *ordinaryDay) startRivals(ctx context.Context) (failures error) {
	if !d.wantsPart(ratesPart, drainPart, killsPart) {
		return nil
	}
	for _, name := range []string{debeziumName, debeziumOnceName} {
		if d.peers && d.wants(name) {
			err := d.steps.Do("start "+name, time.Minute, func() error { return d.startDebezium(ctx, name) })
			failures = errors.Join(failures, d.explain(err))
		}
	}
	if !d.wants(pollersName) {
		return failures
	}
	p, err := newPollers(ctx, d.dir)
	if err == nil {
		d.rivals = append(d.rivals, entrant{p, d.home})
	}
	return errors.Join(failures, d.explain(err))
}

func (d *ordinaryDay) startDebezium(ctx context.Context, name string) error {
	peer, err := newDebezium(ctx, d.steps)
	if err != nil {
		return err
	}
	peer.warmUp, peer.isExactlyOnce = min(peer.warmUp, 4*d.events), name == debeziumOnceName
	s, err := d.openSite(ctx, peer.serverSettings(), withStandby)
	if err != nil {
		return err
	}
	err = s.readWith(peer.isolation())
	if err == nil {
		_, err = peer.prepare(ctx, s.services)
	}
	if err != nil {
		err = errors.Join(fmt.Errorf("start %s: %w", name, err), peer.stop(ctx))
		s.close(ctx, &err)
		return err
	}
	d.rivals = append(d.rivals, entrant{peer, s})
	return nil
}

func (d *ordinaryDay) closeRivals(ctx context.Context, err *error) {
	for _, e := range d.rivals {
		if e.site != d.home {
			*err = errors.Join(*err, e.stop(context.WithoutCancel(ctx)))
			e.site.close(ctx, err)
		}
	}
}

// measure runs the wanted parts. A failed part does not cost the later ones.
func (d *ordinaryDay) measure(ctx context.Context) error {
	fmt.Fprintf(d.out, "\n%s\n\n", d.table.Machine)
	var errs []error
	run := func(measure func(context.Context) error, parts ...string) {
		if ctx.Err() == nil && d.wantsPart(parts...) {
			errs = append(errs, d.explain(measure(ctx)), d.explain(d.saveResults()))
		}
	}
	run(d.warmUpDrains, drainPart)
	run(d.warmUpRates, ratesPart)
	run(d.ratesAndDrains, ratesPart, drainPart)
	run(d.takeovers, takeoverPart)
	run(d.idleFleets, idlePart)
	run(d.triggerCost, writersPart)
	run(d.insertCosts, insertsPart)
	run(d.kills, killsPart) // It is last, because it leaves Debezium cold.
	d.results.Finished = ctx.Err() == nil
	return errors.Join(append(errs, ctx.Err(), d.saveResults())...)
}

// turnResult is what one turn of ratesAndDrains has measured.
type turnResult struct {
	byRate map[int]atRate
	drain  result
}

// ratesAndDrains measures both parts in the same turns, so that they share one warm-up.
func (d *ordinaryDay) ratesAndDrains(ctx context.Context) error {
	all := slices.Concat(
		d.fleets(d.home, twoRelaysName, twoRelaysName+ofOther, tableOrderName), d.rivals,
		d.fleets(d.plain, singleName, singleOnceName, singleOnceName+ofOther))
	if d.wantsPart(drainPart) {
		all = append(all, d.fleets(d.home, largeBatchName)...)
	}
	if d.wantsPart(drainPart) && d.wants(avroName) {
		avro, stop := d.withAvro()
		defer stop()
		all = append(all, avro)
	}
	turns, err := survivorsInTurn(ctx, d.bench, all, func(e entrant, run int) (r turnResult, err error) {
		err = e.takeTurn(ctx, d.warmUpAt(warmUpRate), func(w warmEntrant) (err error) {
			onlyDrains := w.name() == avroName || w.name() == largeBatchName
			if d.wantsPart(ratesPart) && !onlyDrains {
				r.byRate, err = w.measureRates(ctx, d.options, run)
			}
			if err == nil && d.wantsPart(drainPart) {
				r.drain, err = w.drain(ctx, d.events)
			}
			return errors.Join(err, finishProfile(ctx, w.resident))
		})
		return r, err
	})
	d.recordRates(all, turns)
	if d.wantsPart(drainPart) {
		d.recordDrains(all, turns)
	}
	return err
}

// print prints a sheet at once, unless it is empty.
func (d *ordinaryDay) print(s sheet) {
	if len(s.Rows) > 0 {
		fmt.Fprintln(d.out, s)
	}
}

// explain prints an error at once, because the run goes on for minutes. It notes the error in the
// results, and returns it.
func (d *ordinaryDay) explain(err error) error {
	if err != nil {
		service.Explain(d.steps.Out, err)
		d.results.Errors = append(d.results.Errors, err.Error())
	}
	return err
}

// fleets returns the wanted ones of the named fleets, at that site.
func (d *ordinaryDay) fleets(s *site, names ...string) (wanted []entrant) {
	for _, name := range names {
		kind, isOther := strings.CutSuffix(name, ofOther)
		if !d.wants(name) || isOther && d.otherProgram == "" {
			continue
		}
		relay, size := d.relay.byShard(name), 1
		if isOther {
			relay.binary, relay.profiles = d.otherProgram, ""
		}
		if kind != singleName {
			relay.delivery = settings.ExactlyOnce
		}
		if kind == tableOrderName {
			relay.ordering.Mode = settings.OrderTable
		}
		if kind == largeBatchName {
			relay.batchSize = largeBatch
		}
		hasStandby := kind == twoRelaysName || kind == tableOrderName || kind == largeBatchName
		if hasStandby { // The checklist leaves the trigger out beside a standby.
			relay.wakeUp.Mode = settings.WakeUpPoll
		}
		if hasStandby || kind == twoNotifiedName {
			size = 2
		}
		wanted = append(wanted, entrant{newFleet(relay, size), s})
	}
	return wanted
}
