package main

import (
	"context"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// idleRelay runs once, because most of its time is the wait until a relay has closed its spare connections.
func (d *ordinaryDay) idleRelay(ctx context.Context) error {
	const wait, length = 25 * time.Second, 20 * time.Second
	table := newSheet("Idle", "contender", "database CPU ms/s", "process CPU ms/s", "statements/s", "round trips/s", "connections")
	for _, program := range d.programs() {
		var c cost
		err := d.steps.Do("measure "+program.name()+", idle", wait+d.lasting(length), func() error {
			return entrant{program, d.home}.takeTurn(ctx, func(<-chan arrival) (err error) {
				if err := service.Sleep(ctx, wait); err != nil {
					return err
				}
				c, err = d.home.costOf(ctx, program, func() error { return service.Sleep(ctx, d.lasting(length)) })
				return err
			})
		})
		if err != nil {
			return fmt.Errorf("measure %s, idle: %w", program.name(), err)
		}
		table.add(program.name(), c.databaseMS, c.processMS, c.statements, c.roundTrips, int(c.connections))
		d.results.Idle = append(d.results.Idle, results.Idle{Contender: contenderIDs[program.name()], Cost: c.asResult()})
	}
	d.print(table)
	return nil
}
