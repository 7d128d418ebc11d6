package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
)

// pair compares the relay with the program of BENCH_OTHER. Both drain at the same time, each from
// its own server, so that a change of the machine's speed strikes both alike. Drains that take
// turns can differ by a third for that reason alone.
func (b *bench) pair(ctx context.Context, relay *relayProcess) error {
	this, other := newFleet(relay.byShard("relay"), 1), newFleet(relay.byShard("relay"+ofOther), 1)
	other.binary, other.profiles = b.otherProgram, ""
	return b.withSite(ctx, func(first *site) error {
		return b.withSite(ctx, func(second *site) error {
			var process, database, both []float64
			for run := range b.runs {
				var got [2]result
				err := b.steps.Do(fmt.Sprintf("drain with both programs, %d of %d", run+1, b.runs), 0, func() (err error) {
					got, err = drainTogether(ctx, [2]entrant{{this, first}, {other, second}}, b.events, run)
					return err
				})
				if err != nil {
					return err
				}
				process, database = append(process, got[0].Relay/got[1].Relay), append(database, got[0].Database/got[1].Database)
				both = append(both, (1/got[1].Relay+1/got[1].Database)/(1/got[0].Relay+1/got[0].Database))
				first, second = second, first
			}
			table := newSheet("Events per CPU-second, times the other program's", "CPU time of", "median", "lowest", "highest")
			add := func(name string, ratios []float64) {
				table.add(name, median(ratios), slices.Min(ratios), slices.Max(ratios))
			}
			add("the relay", process)
			add("the database", database)
			add("both", both)
			fmt.Fprintln(b.out, table)
			return nil
		})
	})
}

func drainTogether(ctx context.Context, pair [2]entrant, events, run int) (got [2]result, _ error) {
	order := turnOrder(len(pair), run)
	if err := errors.Join(pair[order[0]].makeBacklog(ctx, events), pair[order[1]].makeBacklog(ctx, events)); err != nil {
		return got, err
	}
	var group errgroup.Group
	for _, i := range order {
		group.Go(func() (err error) {
			got[i], err = pair[i].drainBacklog(ctx, events)
			return err
		})
	}
	err := group.Wait()
	return got, err
}

func (e entrant) makeBacklog(ctx context.Context, events int) error {
	if err := e.beginTurn(ctx); err != nil {
		return err
	}
	return e.site.fill(ctx, e.insert(), events)
}

func (e entrant) drainBacklog(ctx context.Context, events int) (r result, err error) {
	s := e.site
	earlier, err := s.reader.count()
	if err != nil {
		return r, err
	}
	defer e.endTurn(ctx, &err)
	r, err = drain(ctx, s.services, s.reader, earlier, events, e.resident)
	if err != nil {
		return r, err
	}
	r.ResidentMB, r.PrivateMB, err = peakMB(e)
	return r, err
}
