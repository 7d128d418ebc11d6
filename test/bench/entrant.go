package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// resident is a contender that takes many turns at one site.
type resident interface {
	contender
	// reset leaves an empty table.
	reset(ctx context.Context, s *services) error
	// pause ends its work and its connections until the next start.
	pause(ctx context.Context, s *services) error
	// killAndRestart sends SIGKILL to a process that publishes, and starts another in its place.
	killAndRestart(ctx context.Context, s *services) error
}

// entrant is a contender at its site.
type entrant struct {
	resident
	site *site
}

// beginTurn leaves an empty table. A turn counts only if the site's standby is synchronous at both
// of its ends.
func (e entrant) beginTurn(ctx context.Context) error {
	if err := e.site.checkStandby(ctx); err != nil {
		return err
	}
	return e.reset(ctx, e.site.services)
}

// endTurn adds a failure to err. It works after ctx has ended, too.
func (e entrant) endTurn(ctx context.Context, err *error) {
	ctx = context.WithoutCancel(ctx)
	*err = errors.Join(*err, e.pause(ctx, e.site.services), e.site.checkStandby(ctx))
}

// whileRunning calls use while the contender runs on a table that was empty at its start.
func (e entrant) whileRunning(ctx context.Context, use func() error) (err error) {
	s := e.site.services
	if err := e.beginTurn(ctx); err != nil {
		return err
	}
	if err := s.comeToRest(ctx); err != nil {
		return err
	}
	defer e.endTurn(ctx, &err)
	if err := e.start(ctx, s); err != nil {
		return err
	}
	if f, isFleet := e.resident.(*fleet); isFleet {
		if err := f.awaitReady(ctx); err != nil {
			return err
		}
	}
	return use()
}

// steadyLoad is a stretch of commits at random times. The same seed gives the same times.
type steadyLoad struct {
	perSecond int
	length    time.Duration
	seed      int
}

const (
	// warmUpLength is how long every contender publishes before it is measured.
	warmUpLength = 20 * time.Second
	// warmUpRate is the highest of the usual rates, in commits per second.
	warmUpRate = 200
)

// warmUpAt returns the load that precedes a measurement. BENCH_SECONDS can only shorten it.
func (o options) warmUpAt(perSecond int) steadyLoad {
	// No run has this seed, so no measurement repeats its warm-up.
	return steadyLoad{perSecond: perSecond, length: min(o.lasting(warmUpLength), warmUpLength), seed: -1}
}

// warmUp runs the load once the contender has published a first commit, so that the time that it
// needs to start does not count.
func warmUp(load steadyLoad, flow func(steadyLoad) ([]delivery, error)) error {
	oneCommit := steadyLoad{perSecond: 8, length: time.Second / 8}
	for _, l := range []steadyLoad{oneCommit, load} {
		if _, err := flow(l); err != nil {
			return fmt.Errorf("warm up: %w", err)
		}
	}
	return nil
}

// warmEntrant is an entrant that runs and has been warmed up. Only takeTurn makes one, and whatever
// measures a contender's speed or cost in BENCH=everyday is a method of it.
type warmEntrant struct {
	entrant
	arrivals <-chan arrival
	// unsubscribe ends the arrivals for the rest of the turn. At full load, their consumer would take
	// CPU time from the contender.
	unsubscribe func()
}

// takeTurn starts the contender, warms it up with that load, and calls measure. Afterwards it
// vacuums the site, or autovacuum would do so during the turn of another contender.
func (e entrant) takeTurn(ctx context.Context, load steadyLoad, measure func(warmEntrant) error) error {
	s := e.site
	err := e.whileRunning(ctx, func() error {
		following, unsubscribe := context.WithCancel(ctx)
		defer unsubscribe()
		arrivals, err := s.reader.subscribe(following)
		if err != nil {
			return err
		}
		w := warmEntrant{e, arrivals, unsubscribe}
		if err := warmUp(load, func(l steadyLoad) ([]delivery, error) { return w.flow(ctx, l) }); err != nil {
			return err
		}
		// pg_receivewal holds up all commits while it fills a new WAL segment with zeros, whereas a
		// standby server recycles its segments. The steady rates of one turn fit into one segment.
		if err := errors.Join(s.exec(ctx, "SELECT pg_switch_wal()"), s.comeToRest(ctx)); err != nil {
			return err
		}
		// ANALYZE has invalidated the server's cached plans.
		load.length = leadIn
		if _, err := w.flow(ctx, load); err != nil {
			return err
		}
		return measure(w)
	})
	return errors.Join(err, s.comeToRest(ctx))
}

// flow commits the load and waits for all its events.
func (w warmEntrant) flow(ctx context.Context, l steadyLoad) ([]delivery, error) {
	return deliver(ctx, w.arrivals, func(c *commits) error {
		return w.site.writeRandomly(ctx, w.insert(), l.perSecond, l.length, l.seed, c)
	})
}
