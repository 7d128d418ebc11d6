package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	startupCommits = 400
	startupRate    = 200
)

// startups measures the commits that the other parts leave out: those of a relay that is ready, but has published nothing yet.
func (d *ordinaryDay) startups(ctx context.Context) error {
	all := slices.DeleteFunc([]*relayProcess{d.relay, d.once}, func(o *relayProcess) bool { return !d.wants(o.name()) })
	runs, err := survivorsInTurn(ctx, d.bench, all, func(o *relayProcess, run int) (*percentiles, error) {
		return d.home.firstCommits(ctx, o, run)
	})
	table := newSheet(fmt.Sprintf("The first %d commits after a relay is ready, at %d commits/s", startupCommits, startupRate),
		"contender", "p50 ms", "p99 ms", "p99 ms of the worst run")
	for i, o := range all {
		if runs[i] == nil {
			continue
		}
		r := results.Startup{
			Contender: contenderIDs[o.name()], Commits: startupCommits, CommitsPerSecond: startupRate,
			P50Ms: medianBy(runs[i], func(p *percentiles) float64 { return p.P50 }),
			P99Ms: medianBy(runs[i], func(p *percentiles) float64 { return p.P99 }),
		}
		for _, run := range runs[i] {
			r.WorstP99Ms = max(r.WorstP99Ms, run.P99)
		}
		table.add(o.name(), r.P50Ms, r.P99Ms, r.WorstP99Ms)
		d.results.Startup = append(d.results.Startup, r)
	}
	d.print(table)
	return err
}

// firstCommits subscribes before the relay starts, so that nothing lies between its readiness and the load.
func (s *site) firstCommits(ctx context.Context, o *relayProcess, seed int) (_ *percentiles, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if err := errors.Join(o.reset(ctx, s.services), s.comeToRest(ctx)); err != nil {
		return nil, err
	}
	arrivals, err := s.reader.subscribe(ctx)
	if err != nil {
		return nil, err
	}
	if err := o.start(ctx, s.services); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, o.stop(context.WithoutCancel(ctx))) }()
	if err := o.awaitReady(ctx); err != nil {
		return nil, err
	}
	deliveries, err := entrant{o, s}.flow(ctx, arrivals, startupRate, startupCommits*time.Second/startupRate, seed)
	return percentilesOf(latenciesOf(deliveries)), err
}

func (o *relayProcess) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	for o.relay.Running() {
		isReady, probeErr := o.relay.Ready(ctx) // The probe fails until the relay listens.
		if isReady {
			return nil
		}
		if err := service.Sleep(ctx, 5*time.Millisecond); err != nil {
			return fmt.Errorf("wait until the relay is ready: %w", errors.Join(err, probeErr))
		}
	}
	output, _ := o.relay.Output() // Best effort, for the error text.
	return fmt.Errorf("the relay ended before it was ready: %s", output)
}
