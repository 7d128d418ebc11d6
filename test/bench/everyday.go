package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	relayName = "relay"
	onceName  = "relay, exactly once"
	otherName = "relay, other program"
)

// resident is a contender that takes many turns at one site.
type resident interface {
	contender
	// reset leaves an empty table.
	reset(ctx context.Context, s *services) error
	// pause ends its work and its connections until the next start.
	pause(ctx context.Context, s *services) error
	// killAndRestart sends SIGKILL to the process, and starts another that goes on with its work.
	killAndRestart(ctx context.Context, s *services) error
}

// entrant is a contender at its site.
type entrant struct {
	resident
	site *site
}

// ordinaryDay is a run of BENCH=everyday.
type ordinaryDay struct {
	*bench
	// once is the relay with exactly once.
	relay, once *relayProcess
	// home is the site of all relays. Each Debezium has its own, or it would have to read the WAL of the others.
	home      *site
	debeziums []entrant
	// pollers share the site of the relays.
	pollers []*pollers
	targets *targets
	results results.Run
}

func (b *bench) everyday(ctx context.Context, relay *relayProcess) error {
	return b.withSite(ctx, nil, func(home *site) error {
		d := &ordinaryDay{bench: b, relay: relay.byShard(relayName), once: relay.byShard(onceName), home: home, targets: newTargets()}
		d.once.delivery = settings.ExactlyOnce
		d.results = b.describeRun(ctx)
		if err := d.saveResults(); err != nil { // A wrong BENCH_JSON shows before anything is measured.
			return err
		}
		var pollersErr error
		d.pollers, pollersErr = d.wantedPollers(ctx)
		peers, peersErr := d.wantedPeers(ctx)
		return errors.Join(d.explain(errors.Join(pollersErr, peersErr)), d.measureWith(ctx, peers))
	})
}

// comparesContenders tells whether a part is wanted in which all contenders take turns.
func (d *ordinaryDay) comparesContenders() bool {
	return slices.ContainsFunc([]string{ratesPart, drainPart, killsPart}, d.wantsPart)
}

// wantedPeers returns Debezium without and with exactly once, as far as a wanted part measures them.
func (d *ordinaryDay) wantedPeers(ctx context.Context) (peers []*debezium, _ error) {
	for _, name := range []string{debeziumName, debeziumOnceName} {
		hasPart := d.comparesContenders() || name == debeziumName && d.wantsPart(writersPart)
		if !d.peers || !d.wants(name) || !hasPart {
			continue
		}
		peer, err := newDebezium(ctx, d.steps)
		if err != nil {
			return nil, err
		}
		peer.warmUp, peer.isExactlyOnce = min(peer.warmUp, 2*d.events), name == debeziumOnceName
		peers = append(peers, peer)
	}
	return peers, nil
}

// measureWith starts each peer at its own site, and then measures. A peer that does not start is left out.
func (d *ordinaryDay) measureWith(ctx context.Context, peers []*debezium) error {
	if len(peers) == 0 {
		return d.measure(ctx)
	}
	peer := peers[0]
	return d.withSite(ctx, peer.serverSettings(), func(s *site) (err error) {
		own := *s
		if own.reader, err = openTopicWith(s.cluster, s.topic, peer.isolation()); err != nil {
			return err
		}
		defer own.reader.close()
		err = d.steps.Do("start "+peer.name(), 30*time.Second, func() error {
			if _, err := peer.prepare(ctx, s.services); err != nil {
				return errors.Join(fmt.Errorf("start %s: %w", peer.name(), err), peer.stop(ctx))
			}
			d.debeziums = append(d.debeziums, entrant{peer, &own})
			return nil
		})
		return errors.Join(d.explain(err), d.measureWith(ctx, peers[1:]), peer.stop(context.WithoutCancel(ctx)))
	})
}

// measure runs the wanted parts. A failed part does not cost the later ones.
func (d *ordinaryDay) measure(ctx context.Context) error {
	fmt.Fprintf(d.out, "\n%s\n\n", d.table.Machine)
	var errs []error
	run := func(measure func(context.Context) error, parts ...string) {
		if ctx.Err() == nil && slices.ContainsFunc(parts, d.wantsPart) {
			errs = append(errs, d.explain(measure(ctx)), d.explain(d.saveResults()))
		}
	}
	run(d.byRate, ratesPart, locksPart)
	run(d.replicas, replicasPart)
	run(d.startups, startupPart)
	run(d.idleRelay, idlePart)
	run(d.writerRates, writersPart)
	run(d.drains, drainPart)
	run(d.takeovers, takeoverPart)
	run(d.underSnapshot, snapshotPart)
	run(d.kills, killsPart) // It is last, because it leaves Debezium cold.
	d.print(d.targets.sheet)
	d.results.Finished = ctx.Err() == nil
	return errors.Join(append(errs, ctx.Err(), d.saveResults())...)
}

// print prints a sheet at once, unless it is empty.
func (d *ordinaryDay) print(s sheet) {
	if len(s.Rows) > 0 {
		fmt.Fprintln(d.out, s)
	}
}

// explain prints an error at once, because the run goes on for minutes. It notes the error in the results, and returns it.
func (d *ordinaryDay) explain(err error) error {
	if err != nil {
		service.Explain(d.steps.Out, err)
		d.results.Errors = append(d.results.Errors, err.Error())
	}
	return err
}

// programs returns the relay and the program of BENCH_OTHER, as far as they are wanted.
func (d *ordinaryDay) programs() []*relayProcess {
	all := []*relayProcess{d.relay}
	if d.otherProgram != "" {
		other := d.relay.byShard(otherName)
		other.binary = d.otherProgram
		all = append(all, other)
	}
	return slices.DeleteFunc(all, func(o *relayProcess) bool { return !d.wants(o.name()) })
}

// entrants returns the programs, the relay with exactly once, the pollers, and then Debezium.
func (d *ordinaryDay) entrants() (all []entrant) {
	for _, program := range d.programs() {
		all = append(all, entrant{program, d.home})
	}
	if d.wants(onceName) {
		all = append(all, entrant{d.once, d.home})
	}
	for _, p := range d.pollers {
		all = append(all, entrant{p, d.home})
	}
	return append(all, d.debeziums...)
}

// takeTurn runs the contender on an empty table. It calls measure when events have flowed, and the contender has come to rest.
func (e entrant) takeTurn(ctx context.Context, measure func(<-chan arrival) error) (err error) {
	s := e.site
	if err := errors.Join(e.reset(ctx, s.services), s.comeToRest(ctx), e.start(ctx, s.services)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.pause(context.WithoutCancel(ctx), s.services)) }()
	following, stop := context.WithCancel(ctx)
	defer stop()
	arrivals, err := s.reader.subscribe(following)
	if err != nil {
		return err
	}
	if _, err := e.flow(ctx, arrivals, 50, time.Second/2, 0); err != nil {
		return err
	}
	if err := service.Sleep(ctx, cooldown); err != nil {
		return err
	}
	return measure(arrivals)
}

// flow commits at random times and waits for all events.
func (e entrant) flow(ctx context.Context, arrivals <-chan arrival, perSecond int, d time.Duration, seed int) ([]delivery, error) {
	return deliver(ctx, arrivals, func(c *commits) error { return e.site.writeRandomly(ctx, e.insert(), perSecond, d, seed, c) })
}
