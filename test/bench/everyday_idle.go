package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	// idleWait lets a relay close its spare connections, which takes up to 17 s.
	idleWait = 20 * time.Second
	// idleLength is a multiple of the periods of a relay's background statements.
	idleLength = 30 * time.Second
	// idleWarmUpRate is low, because the fleets warm up at the same time.
	idleWarmUpRate = 20
)

// idleFleets measures fleets without events. That takes long and hardly loads the machine, so they
// run side by side, each on a fresh server.
func (d *ordinaryDay) idleFleets(ctx context.Context) (err error) {
	polling := d.fleets(nil, twoRelaysName, twoRelaysName+ofOther)
	all := slices.Concat(polling, d.fleets(nil, twoNotifiedName, twoNotifiedName+ofOther))
	for i := range all {
		all[i].site, err = d.openSite(ctx, nil, standbyChoice(i < len(polling)))
		if err != nil {
			return err
		}
		defer all[i].site.close(ctx, &err)
	}
	costs := make([]*cost, len(all))
	err = d.steps.Do("measure idle fleets side by side", 0, func() error {
		return sideBySide(ctx, all, d.warmUpAt(idleWarmUpRate), func(i int, w warmEntrant) (err error) {
			costs[i], err = w.measureIdle(ctx, d.options)
			return err
		})
	})
	table := newSheet("Idle", "contender", "database CPU ms/s", "process CPU ms/s", "statements/s", "round trips/s", "connections")
	for i, c := range costs {
		if c != nil {
			table.add(all[i].name(), c.databaseMS, c.processMS, c.statements, c.roundTrips, int(c.connections))
			d.results.Idle = append(d.results.Idle, results.Idle{Contender: contenderIDs[all[i].name()], Cost: c.asResult()})
		}
	}
	d.print(table)
	return err
}

// sideBySide gives all entrants their turn at once. It calls measure when all are warm.
func sideBySide(ctx context.Context, all []entrant, load steadyLoad, measure func(i int, w warmEntrant) error) error {
	var starting, running sync.WaitGroup
	starting.Add(len(all))
	failures := make([]error, len(all))
	for i, e := range all {
		running.Go(func() {
			started := sync.OnceFunc(starting.Done)
			defer started()
			err := e.takeTurn(ctx, load, func(w warmEntrant) error {
				started()
				starting.Wait()
				return measure(i, w)
			})
			if err != nil {
				failures[i] = fmt.Errorf("measure %s: %w", e.name(), err)
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

func (w warmEntrant) measureIdle(ctx context.Context, o options) (*cost, error) {
	if err := service.Sleep(ctx, o.lasting(idleWait)); err != nil {
		return nil, err
	}
	c, err := w.site.costOf(ctx, w, func() error { return service.Sleep(ctx, o.lasting(idleLength)) })
	if err != nil {
		return nil, err
	}
	return &c, nil
}
