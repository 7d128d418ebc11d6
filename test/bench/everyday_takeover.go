package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

func (d *ordinaryDay) takeovers(ctx context.Context) error {
	programs := d.programs()
	runs, err := survivorsInTurn(ctx, d.bench, programs, func(o *relayProcess, run int) (seconds float64, err error) {
		err = d.home.withFleet(ctx, o, 2, func(fleet []*relayProcess) error {
			// The runs kill either relay, and at different moments between two heartbeats.
			after := time.Second + time.Second*time.Duration(run)/time.Duration(d.runs)
			wait, err := d.home.killUnderLoad(ctx, fleet[run%2], after, run)
			seconds = wait.Seconds()
			return err
		})
		return seconds, err
	})
	table := newSheet("Takeover after SIGKILL of one of two relays", "contender", "median s", "longest s")
	for i, o := range programs {
		if runs[i] == nil {
			continue
		}
		r := results.Takeover{Contender: contenderIDs[o.name()], MedianSeconds: median(runs[i]), LongestSeconds: slices.Max(runs[i])}
		table.add(o.name(), r.MedianSeconds, r.LongestSeconds)
		d.results.Takeover = append(d.results.Takeover, r)
	}
	d.print(table)
	return err
}

// killUnderLoad returns the longest time that an event waited after the kill.
func (s *site) killUnderLoad(ctx context.Context, victim *relayProcess, after time.Duration, seed int) (longest time.Duration, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	arrivals, err := s.reader.subscribe(ctx)
	if err != nil {
		return 0, err
	}
	var killer errgroup.Group
	var killed time.Time
	killer.Go(func() error {
		if err := service.Sleep(ctx, after); err != nil {
			return err
		}
		killed = time.Now()
		return victim.kill(ctx)
	})
	deliveries, err := entrant{victim, s}.flow(ctx, arrivals, 200, after+2*time.Second, seed)
	if err := errors.Join(err, killer.Wait()); err != nil {
		return 0, err
	}
	for _, d := range deliveries {
		longest = max(longest, min(d.arrived.Sub(d.committed), d.arrived.Sub(killed)))
	}
	return longest, nil
}
