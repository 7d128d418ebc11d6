// Package scenario is the demo's script: a fleet publishes a shop's orders, scales out under a
// burst, survives a killed relay, and scales in. At the end it checks every event, the order of
// each key and the health of the fleet.
package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	// Burst is how many events are committed at once: about 17 s of work for one slowed relay.
	Burst = 6000
	// perSecond is the rate of the steady load.
	perSecond = 50
	// stepTimeout limits each step.
	stepTimeout = 2 * time.Minute
	// sigkilled is the exit code of a process that SIGKILL ended.
	sigkilled = 137
)

// Result is the outcome of a run.
type Result struct {
	Verdict load.Verdict
	// DecidedAfter is the time from the burst to the decision to scale out, ScaledOutAfter the time
	// until the new relay was at work. Both are 0 without a cluster.
	DecidedAfter, ScaledOutAfter time.Duration
	// ExitCode is the killed relay's; 0 where nothing could be killed.
	ExitCode int
}

type runner struct {
	stack    *stack.Stack
	setup    Setup
	out      io.Writer
	faults   load.Faults
	fleet    fleet
	shop     *shop
	live     *load.Live
	producer *load.Producer
	result   Result
}

// Run runs the demo and prints its progress to w. A failed verdict is an error, and so is a fleet
// that ends with a warning.
func Run(ctx context.Context, s *stack.Stack, setup Setup, w io.Writer) (Result, error) {
	r := &runner{stack: s, setup: setup, out: w}
	defer r.close()
	err := service.Steps{Out: w}.Do("create table and topic, start relays", 6*time.Second, func() error { return r.open(ctx) })
	if err == nil {
		err = r.runUnderLoad(ctx)
	}
	if err == nil {
		err = r.awaitHealthy(ctx)
	}
	return r.result, err
}

func (r *runner) open(ctx context.Context) error {
	relays, err := newFleet(ctx, r.stack, r.setup, &r.faults)
	if err != nil {
		return err
	}
	r.fleet = relays
	r.shop, err = openShop(ctx, r.stack, r.setup)
	if err != nil {
		return err
	}
	r.live, r.producer = load.NewLive(r.shop.tables), load.NewProducer(r.shop.tables, load.Plan{Keys: 1000, RollBack: 0.05})
	if err := r.fleet.start(ctx, r.shop.database); err != nil {
		return err
	}
	err = r.awaitFleet(ctx, "the relays are ready", func(f fleetState) bool { return f.ready > 0 && f.ready == f.desired })
	if err != nil && strings.Contains(err.Error(), "Unreachable") {
		return &service.Failure{Err: err, Remedy: "A firewall may keep the pods from that address. Allow it, or run `CLUSTER=none make demo`."}
	}
	return err
}

func (r *runner) close() {
	if r.fleet != nil {
		r.fleet.close()
	}
	if r.shop != nil {
		r.shop.pool.Close()
	}
}

// runUnderLoad runs the steps under load, prints the table meanwhile, and checks every event.
func (r *runner) runUnderLoad(ctx context.Context) error {
	r.announce("%d orders a second; triggers on the table slow each relay to about 400 events a second, so that a backlog can be seen", perSecond)
	consuming, stopConsuming := context.WithCancel(ctx)
	producing, stopProducing := context.WithCancel(ctx)
	var observers, producers sync.WaitGroup
	var consumerErr error
	observers.Go(func() { consumerErr = load.NewConsumer(r.shop.tables, r.stack.Admin(), r.setup.Topic).Run(consuming) })
	observers.Go(func() { showTable(consuming, r.out, r.shop.tables, r.fleet) })
	producers.Go(func() { r.producer.Run(producing, perSecond) })

	err := r.steps(ctx)
	stopProducing()
	producers.Wait()
	if err == nil {
		r.announce("checking every event")
		// In rows, a fleet keeps no order by default.
		checker := load.Checker{Tables: r.shop.tables, Faults: &r.faults, Lease: r.setup.lease(), Ordered: r.shop.tables.ByShard()}
		r.result.Verdict, err = checker.Await(ctx, time.Minute)
	}
	if n := len(r.result.Verdict.Duplicates); n > 0 && r.setup.delivery() == settings.ExactlyOnce {
		err = errors.Join(err, fmt.Errorf("%d duplicates, although the delivery is ExactlyOnce", n))
	}
	stopConsuming()
	observers.Wait()
	return errors.Join(err, consumerErr, r.result.Verdict.Err())
}

func (r *runner) steps(ctx context.Context) error {
	steps := []func(context.Context) error{r.burst, r.awaitBusy, r.kill, r.drain}
	if r.stack.HasCluster() {
		steps = []func(context.Context) error{r.burst, r.scaleOut, r.kill, r.drain, r.scaleIn}
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) announce(format string, args ...any) { fmt.Fprintf(r.out, "-- "+format+"\n", args...) }

func (r *runner) burst(ctx context.Context) error {
	if err := service.Sleep(ctx, 2500*time.Millisecond); err != nil { // For one line of the steady load.
		return err
	}
	r.announce("a burst of %d orders", Burst)
	return r.producer.Burst(ctx, Burst)
}

// awaitBusy lets the kill hit a relay that is publishing.
func (r *runner) awaitBusy(ctx context.Context) error {
	return stack.Await(ctx, stepTimeout, "the relays begin on the burst", func(ctx context.Context) (bool, string, error) {
		sample, err := r.live.Sample(ctx)
		return sample.Received > Burst/10 && r.areBothWorking(ctx), fmt.Sprintf("%d events have arrived", sample.Received), err
	})
}

// areBothWorking is false while one relay is a spare, which it is until the other has been behind
// for a second.
func (r *runner) areBothWorking(ctx context.Context) bool {
	if !r.shop.tables.ByShard() {
		return true
	}
	owners, err := r.shop.tables.ShardOwners(ctx)
	return err == nil && owners > 1
}

// scaleOut keeps a backlog until the fleet has grown, however long pods take to start: the kill has
// to hit a busy relay.
func (r *runner) scaleOut(ctx context.Context) error {
	const minBacklog = Burst / 4
	began := time.Now()
	err := r.awaitFleet(ctx, "the fleet grows", func(f fleetState) bool {
		if r.result.DecidedAfter == 0 && f.desired > 1 {
			r.result.DecidedAfter = time.Since(began)
		}
		if sample, err := r.live.Sample(ctx); err == nil && sample.Unsent < minBacklog {
			r.announce("%d more orders, to keep a backlog", minBacklog)
			_ = r.producer.Burst(ctx, minBacklog) // The next round tries again.
		}
		return f.ready > 1 && r.areBothWorking(ctx)
	})
	if err == nil {
		r.result.ScaledOutAfter = time.Since(began)
		r.announce("scaled out to two relays")
	}
	return err
}

func (r *runner) kill(ctx context.Context) (err error) {
	if !r.stack.CanKill() {
		r.announce("no SIGKILL: this cluster's container runtime is out of reach")
		return nil
	}
	if r.shop.tables.ByShard() {
		r.announce("SIGKILL to a relay; the database frees its shards at once, and the other relay finishes its batches from the journal")
	} else {
		r.announce("SIGKILL to a relay; the rows that it holds wait for its lease of %s", r.setup.lease())
	}
	defer r.faults.Begin("SIGKILL", "a relay")()
	r.result.ExitCode, err = r.fleet.killOne(ctx)
	if err == nil && r.result.ExitCode != sigkilled {
		return fmt.Errorf("the relay ended with exit code %d, not %d", r.result.ExitCode, sigkilled)
	}
	return err
}

func (r *runner) drain(ctx context.Context) error {
	began := time.Now()
	return stack.Await(ctx, stepTimeout, "the burst is published", func(ctx context.Context) (bool, string, error) {
		sample, err := r.live.Sample(ctx)
		return sample.Lag < sample.At.Sub(began), fmt.Sprintf("%d rows are unsent", sample.Unsent), err
	})
}

func (r *runner) scaleIn(ctx context.Context) error {
	r.announce("the burst is published; the operator waits for the scale-down window")
	err := r.awaitFleet(ctx, "the fleet shrinks", func(f fleetState) bool { return f.desired == 1 && f.ready == 1 })
	if err == nil {
		r.announce("scaled in to one relay")
	}
	return err
}

// awaitHealthy waits, because the status lags behind the relays by a sample and a poll.
func (r *runner) awaitHealthy(ctx context.Context) error {
	err := stack.Await(ctx, stepTimeout, "the fleet is healthy", func(ctx context.Context) (bool, string, error) {
		problems, err := r.fleet.problems(ctx)
		return len(problems) == 0, strings.Join(problems, "; "), err
	})
	if err == nil {
		r.announce("the fleet is healthy and has no warnings")
	}
	return err
}

func (r *runner) awaitFleet(ctx context.Context, what string, reached func(fleetState) bool) error {
	return stack.Await(ctx, stepTimeout, what, func(ctx context.Context) (bool, string, error) {
		f, err := r.fleet.state(ctx)
		return reached(f), fmt.Sprintf("%d of %d relays are ready; %s", f.ready, f.desired, f.detail), err
	})
}
