// Package play is what the demo shows on its stage: a shop whose orders are
// published by a fleet that grows under a burst, survives the death of a relay,
// and shrinks again, with every event checked.
package play

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/hack/service"
	"github.com/relayfleet/relayfleet/test/load"
)

const (
	// Burst is how many events are committed at once: about 17 s of work for one slowed relay.
	Burst = 6000
	// perSecond is the rate of the steady load.
	perSecond = 50
	// patience is how long one act may take.
	patience = 2 * time.Minute
	// sigkilled is the exit code of a process that SIGKILL ended.
	sigkilled = 137
)

// Result is how a play ended.
type Result struct {
	Verdict load.Verdict
	// Decided is how long after the burst the operator decided on another relay, Helped
	// when that one was ready, which it is once it has claimed. Both are 0 without a cluster.
	Decided, Helped time.Duration
	// ExitCode is the killed relay's; 0 where nothing could be killed.
	ExitCode int
}

type play struct {
	stage    *stage.Stage
	out      io.Writer
	faults   load.Faults
	fleet    fleet
	shop     *shop
	live     *load.Live
	producer *load.Producer
	result   Result
}

// Run plays, and shows on w what happens. Its error says what went wrong, the
// verdict's own included.
func Run(ctx context.Context, s *stage.Stage, w io.Writer) (Result, error) {
	p := &play{stage: s, out: w}
	defer p.close()
	err := service.Steps{Out: w}.Do("create table and topic, start relays", 6*time.Second, func() error { return p.open(ctx) })
	if err == nil {
		err = p.perform(ctx)
	}
	return p.result, err
}

func (p *play) open(ctx context.Context) error {
	relays, err := newFleet(ctx, p.stage, &p.faults)
	if err != nil {
		return err
	}
	p.fleet = relays
	if p.shop, err = openShop(ctx, p.stage); err != nil {
		return err
	}
	p.live, p.producer = load.NewLive(p.shop.tables), load.NewProducer(p.shop.tables, load.Plan{Keys: 1000, RollBack: 0.05})
	if err := p.fleet.start(ctx, p.shop.database); err != nil {
		return err
	}
	err = p.awaitFleet(ctx, "the relays are ready", func(f fleetState) bool { return f.ready > 0 && f.ready == f.desired })
	if err != nil && strings.Contains(err.Error(), "Unreachable") {
		return &service.Failure{Err: err, WayOn: "A firewall may keep the pods from that address. Allow it, or run `CLUSTER=none make demo`."}
	}
	return err
}

func (p *play) close() {
	if p.fleet != nil {
		p.fleet.close()
	}
	if p.shop != nil {
		p.shop.pool.Close()
	}
}

// perform runs load and table beside the acts, and ends with the verdict.
func (p *play) perform(ctx context.Context) error {
	p.announce("%d orders a second; each relay is slowed to about 400 events a second, so that a backlog can be seen", perSecond)
	consuming, stopConsuming := context.WithCancel(ctx)
	producing, stopProducing := context.WithCancel(ctx)
	var observers, producers sync.WaitGroup
	var consumerErr error
	observers.Go(func() { consumerErr = load.NewConsumer(p.shop.tables, p.stage.Admin(), topic).Run(consuming) })
	observers.Go(func() { showTable(consuming, p.out, p.shop.tables, p.fleet) })
	producers.Go(func() { p.producer.Run(producing, perSecond) })

	err := p.acts(ctx)
	stopProducing()
	producers.Wait()
	if err == nil {
		p.announce("checking every event")
		p.result.Verdict, err = load.Checker{Tables: p.shop.tables, Faults: &p.faults, Lease: lease}.Await(ctx, time.Minute)
	}
	stopConsuming()
	observers.Wait()
	return errors.Join(err, consumerErr, p.result.Verdict.Err())
}

func (p *play) acts(ctx context.Context) error {
	acts := []func(context.Context) error{p.burst, p.awaitBusy, p.kill, p.drain}
	if p.stage.HasCluster() {
		acts = []func(context.Context) error{p.burst, p.scaleOut, p.kill, p.drain, p.scaleIn}
	}
	for _, act := range acts {
		if err := act(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *play) announce(format string, args ...any) { fmt.Fprintf(p.out, "-- "+format+"\n", args...) }

func (p *play) burst(ctx context.Context) error {
	if err := service.Sleep(ctx, 2500*time.Millisecond); err != nil { // For one line of the steady load.
		return err
	}
	p.announce("a burst of %d orders", Burst)
	return p.producer.Burst(ctx, Burst)
}

// awaitBusy lets the kill hit a relay that holds rows.
func (p *play) awaitBusy(ctx context.Context) error {
	return stage.Await(ctx, patience, "the relays begin on the burst", func(ctx context.Context) (bool, string, error) {
		sample, err := p.live.Sample(ctx)
		return sample.Received > Burst/10, fmt.Sprintf("%d events have arrived", sample.Received), err
	})
}

// scaleOut keeps a backlog until the fleet has grown, however long pods take to start: the kill has to hit a busy relay.
func (p *play) scaleOut(ctx context.Context) error {
	const least = Burst / 4
	began := time.Now()
	err := p.awaitFleet(ctx, "the fleet grows", func(f fleetState) bool {
		if p.result.Decided == 0 && f.desired > 1 {
			p.result.Decided = time.Since(began)
		}
		if sample, err := p.live.Sample(ctx); err == nil && sample.Unsent < least {
			_ = p.producer.Burst(ctx, least) // The next round tries again.
		}
		return f.ready > 1
	})
	if err == nil {
		p.result.Helped = time.Since(began)
		p.announce("scaled out to two relays")
	}
	return err
}

func (p *play) kill(ctx context.Context) (err error) {
	if !p.stage.CanKill() {
		p.announce("no SIGKILL: this cluster's container runtime is out of reach")
		return nil
	}
	p.announce("SIGKILL to a relay; the rows that it holds wait for its lease of %s", lease)
	defer p.faults.Begin("SIGKILL", "a relay")()
	if p.result.ExitCode, err = p.fleet.killOne(ctx); err == nil && p.result.ExitCode != sigkilled {
		return fmt.Errorf("the relay ended with exit code %d, not %d", p.result.ExitCode, sigkilled)
	}
	return err
}

func (p *play) drain(ctx context.Context) error {
	began := time.Now()
	return stage.Await(ctx, patience, "the burst is published", func(ctx context.Context) (bool, string, error) {
		sample, err := p.live.Sample(ctx)
		return sample.Lag < sample.At.Sub(began), fmt.Sprintf("%d rows are unsent", sample.Unsent), err
	})
}

func (p *play) scaleIn(ctx context.Context) error {
	p.announce("the burst is published; the operator waits for a calm window")
	err := p.awaitFleet(ctx, "the fleet shrinks", func(f fleetState) bool { return f.desired == 1 && f.ready == 1 })
	if err == nil {
		p.announce("scaled in to one relay")
	}
	return err
}

func (p *play) awaitFleet(ctx context.Context, what string, reached func(fleetState) bool) error {
	return stage.Await(ctx, patience, what, func(ctx context.Context) (bool, string, error) {
		f, err := p.fleet.state(ctx)
		return reached(f), fmt.Sprintf("%d of %d relays are ready; %s", f.ready, f.desired, f.detail), err
	})
}
