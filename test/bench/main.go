package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Stdout, os.Stderr)
	stop()
	if err != nil {
		service.Explain(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out, progress io.Writer) (err error) {
	o, err := readOptions()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "relayfleet-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	b := &bench{options: o, out: out, steps: service.Steps{Out: progress}, dir: dir, began: time.Now(), table: table{Machine: thisMachine()}}
	switch {
	case o.userSettings != nil:
		return b.userTable(ctx)
	case o.benchmark == history:
		return b.history(ctx)
	case o.benchmark == heldXmin:
		return b.heldXmin(ctx)
	case o.benchmark == byKey:
		return b.order(ctx)
	case o.benchmark == retention:
		return b.retention(ctx)
	case o.benchmark == byShard:
		return b.withBroker(ctx, b.shards)
	case o.benchmark == everyday:
		return b.withBroker(ctx, b.everyday)
	case o.benchmark == paired:
		return b.withBroker(ctx, b.pair)
	case o.benchmark == byBatch:
		return b.withBroker(ctx, b.batchSizes)
	case o.benchmark == scaling:
		return b.scaling(ctx)
	default:
		return b.withBroker(ctx, b.throughput)
	}
}

// bench is one run.
type bench struct {
	options
	out   io.Writer
	steps service.Steps
	began time.Time
	// dir is removed after the run.
	dir string
	// cluster is the run's broker.
	cluster *kafka.Cluster
	table   table
}

// withBroker runs a benchmark with a warm broker and a relay that claims rows.
func (b *bench) withBroker(ctx context.Context, benchmark func(context.Context, *relayProcess) error, listeners ...kafka.Listener) (err error) {
	relay, err := b.buildRelay(ctx)
	if err != nil {
		return err
	}
	b.cluster, err = kafka.Start(ctx, kafka.Options{DieWithCaller: true, FullSpeed: true, Listeners: listeners, Settings: transactionSettings})
	if err != nil {
		return fmt.Errorf("start the broker: %w", err)
	}
	defer func() { err = errors.Join(err, b.cluster.Remove(context.WithoutCancel(ctx))) }()
	if err := b.warmBroker(ctx); err != nil {
		return err
	}
	return benchmark(ctx, relay)
}

// throughput measures the relay, its upper bounds and its peers.
func (b *bench) throughput(ctx context.Context, relay *relayProcess) error {
	steps := []func() error{
		func() error { return b.measureContender(ctx, relay, b.comparedEvents) },
		func() error { return b.measureContender(ctx, relay.byShard(shardsName), b.comparedEvents) },
		func() error {
			return b.repeat(ctx, noBrokerName, func() (result, error) { return b.withoutBroker(ctx) })
		},
		func() error { return b.updates(ctx) },
		func() error { return b.producers(ctx) },
		func() error { return b.measurePeers(ctx) },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return b.report()
}

func (b *bench) measureContender(ctx context.Context, c contender, events int) error {
	return b.repeat(ctx, c.name(), func() (result, error) { return b.run(ctx, c, events) })
}

// repeat measures something as often as is wanted, and keeps the medians.
func (b *bench) repeat(ctx context.Context, name string, measure func() (result, error)) error {
	return b.repeatInTurn(ctx, measurement{name, measure})
}

type measurement struct {
	title   string
	measure func() (result, error)
}

func (m measurement) name() string { return m.title }

// repeatInTurn records the medians of the wanted measurements.
func (b *bench) repeatInTurn(ctx context.Context, all ...measurement) error {
	all = slices.DeleteFunc(all, func(m measurement) bool { return !b.wants(m.title) })
	runs, err := inTurn(ctx, b, all, func(m measurement, _ int) (result, error) { return m.measure() })
	if err != nil {
		return err
	}
	for _, results := range runs {
		b.record(medianOf(results))
	}
	return nil
}

// inTurn alternates between subjects, so that a change of the machine's speed affects all alike. It
// returns the runs of each. After a failure it returns none at all.
func inTurn[S interface{ name() string }, R any](ctx context.Context, b *bench, subjects []S, measure func(subject S, run int) (R, error)) ([][]R, error) {
	runs, err := survivorsInTurn(ctx, b, subjects, measure)
	if err != nil {
		return nil, err
	}
	return runs, nil
}

// survivorsInTurn is inTurn, in which only a subject that fails has no runs.
func survivorsInTurn[S interface{ name() string }, R any](ctx context.Context, b *bench, subjects []S, measure func(subject S, run int) (R, error)) ([][]R, error) {
	runs, failures := make([][]R, len(subjects)), make([]error, len(subjects))
	for run := range b.runs {
		for _, i := range turnOrder(len(subjects), run) {
			subject := subjects[i]
			if failures[i] != nil || ctx.Err() != nil {
				continue
			}
			err := b.steps.Do(fmt.Sprintf("measure %s, %d of %d", subject.name(), run+1, b.runs), 0, func() error {
				r, err := measure(subject, run)
				runs[i] = append(runs[i], r)
				return err
			})
			if err != nil {
				runs[i], failures[i] = nil, fmt.Errorf("measure %s: %w", subject.name(), err)
			}
		}
	}
	return runs, errors.Join(errors.Join(failures...), ctx.Err())
}

// turnOrder returns the indexes of the subjects for one run. A turn inherits the caches and the
// unwritten pages of the turn before it, so the runs begin with different subjects, and every
// second run goes backwards.
func turnOrder(subjects, run int) []int {
	order := make([]int, subjects)
	for place := range order {
		order[place] = (place + run/2) % subjects
	}
	if run%2 == 1 {
		slices.Reverse(order)
	}
	return order
}

// record prints a result at once and keeps it for the table.
func (b *bench) record(r result) {
	b.table.Results = append(b.table.Results, r)
	fmt.Fprintln(b.out, r)
}

// cleanUp closes the services and adds a failure to err.
func (b *bench) cleanUp(ctx context.Context, s *services, err *error) {
	*err = errors.Join(*err, s.close(ctx))
}

func (b *bench) report() error {
	if err := b.table.print(b.out); err != nil {
		return err
	}
	return b.save()
}

func (b *bench) save() error {
	if b.json == "" {
		return nil
	}
	return b.table.save(b.json)
}
