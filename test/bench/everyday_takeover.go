package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const takeoverRate = 200

// ending is a way in which a relay ends.
type ending struct {
	signal string
	end    func(*relayProcess, context.Context) error
}

func (e ending) name() string { return "the takeover after " + e.signal }

func (d *ordinaryDay) takeovers(ctx context.Context) error {
	wanted := d.fleets(d.home, twoRelaysName)
	if len(wanted) == 0 {
		return nil
	}
	e := wanted[0]
	endings := []ending{{results.Kill, (*relayProcess).kill}, {results.CleanStop, (*relayProcess).stop}}
	runs, err := survivorsInTurn(ctx, d.bench, endings, func(how ending, run int) (seconds float64, err error) {
		err = e.takeTurn(ctx, d.warmUpAt(takeoverRate), func(w warmEntrant) error {
			// The runs end the relay at different moments between two heartbeats.
			after := time.Second + time.Second*time.Duration(run)/time.Duration(d.runs)
			wait, err := w.endOwner(ctx, how, after, run)
			seconds = wait.Seconds()
			return err
		})
		return seconds, err
	})
	table := newSheet(fmt.Sprintf("Longest wait of an event when the owner of the shards ends, at %d commits/s", takeoverRate),
		"contender", "signal", "median s", "worst run s")
	for i, how := range endings {
		if runs[i] == nil {
			continue
		}
		r := results.Takeover{Contender: contenderIDs[e.name()], Signal: how.signal, MedianSeconds: median(runs[i]), LongestSeconds: slices.Max(runs[i])}
		table.add(e.name(), r.Signal, r.MedianSeconds, r.LongestSeconds)
		d.results.Takeover = append(d.results.Takeover, r)
	}
	d.print(table)
	return err
}

// endOwner ends the fleet's largest owner under load, and returns the longest time that an event
// waited after the signal.
func (w warmEntrant) endOwner(ctx context.Context, how ending, after time.Duration, seed int) (longest time.Duration, _ error) {
	victim, err := w.resident.(*fleet).largestOwner(ctx)
	if err != nil {
		return 0, err
	}
	var ender errgroup.Group
	var signalled time.Time
	ender.Go(func() error {
		if err := service.Sleep(ctx, after); err != nil {
			return err
		}
		signalled = time.Now()
		return how.end(victim, ctx)
	})
	deliveries, err := w.flow(ctx, steadyLoad{perSecond: takeoverRate, length: after + 2*time.Second, seed: seed})
	if err := errors.Join(err, ender.Wait()); err != nil {
		return 0, err
	}
	for _, d := range deliveries {
		longest = max(longest, min(d.arrived.Sub(d.committed), d.arrived.Sub(signalled)))
	}
	return longest, nil
}
