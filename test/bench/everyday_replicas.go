package main

import (
	"context"
	"fmt"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

const replicasRate = 200

// fleetSize is a number of relays on one table.
type fleetSize int

func (n fleetSize) name() string { return fmt.Sprintf("a fleet of %d", n) }

// replicas compares four relays with one at a rate that one relay handles easily, which shows what spare replicas cost.
func (d *ordinaryDay) replicas(ctx context.Context) error {
	if !d.wants(relayName) {
		return nil
	}
	sizes := []fleetSize{1, 4}
	runs, err := survivorsInTurn(ctx, d.bench, sizes, func(size fleetSize, run int) (r atRate, err error) {
		err = d.home.withFleet(ctx, d.relay, int(size), func(fleet []*relayProcess) error {
			r, err = d.measureFleet(ctx, fleet, run)
			return err
		})
		return r, err
	})
	table := newSheet(fmt.Sprintf("Four relays against one, at %d commits/s", replicasRate), append([]string{"relays"}, rateColumns...)...)
	for i, size := range sizes {
		if runs[i] == nil {
			continue
		}
		r := summarize(runs[i])
		table.add(append([]any{int(size)}, r.cells()...)...)
		d.results.Replicas = append(d.results.Replicas, results.Replicas{Relays: int(size), Rate: r.asResult(relayName, replicasRate)})
	}
	d.print(table)
	return err
}

// measureFleet begins with an unmeasured load, during which the relays open their connections.
func (d *ordinaryDay) measureFleet(ctx context.Context, fleet []*relayProcess, seed int) (atRate, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if err := d.home.comeToRest(ctx); err != nil {
		return atRate{}, err
	}
	arrivals, err := d.home.reader.subscribe(ctx)
	if err != nil {
		return atRate{}, err
	}
	e := entrant{wholeFleet{fleet[0], fleet}, d.home}
	if _, err := e.flow(ctx, arrivals, replicasRate, cooldown, seed); err != nil {
		return atRate{}, err
	}
	return e.measureRate(ctx, arrivals, replicasRate, d.lasting(usualLength(replicasRate)), seed)
}
