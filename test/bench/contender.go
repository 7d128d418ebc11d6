package main

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/hack/service"
)

// contender moves events from a table to a topic: the relay, or one of its peers.
type contender interface {
	name() string
	// serverSettings returns the PostgreSQL settings that it needs.
	serverSettings() map[string]string
	// insert is the statement that puts events into its table: $1 are identities,
	// $2 keys, $3 payloads.
	insert() string
	// prepare creates the table and warms up. It returns the number of warm-up events published.
	prepare(ctx context.Context, s *services) (events int, err error)
	start(ctx context.Context, s *services) error
	// settled waits for the bookkeeping after publication. It returns its own rate, or 0 to use the rate seen on the topic.
	settled(ctx context.Context, s *services) (perSecond float64, err error)
	// process returns the most recently started process, which may belong to an earlier run.
	process() service.Process
	stop(ctx context.Context) error
}

// run measures a contender: how fast it drains a full table, and then how long
// an event takes at a steady rate.
func (b *bench) run(ctx context.Context, c contender, events int) (r result, err error) {
	s, err := b.startServices(ctx, b.cluster, c.serverSettings())
	if err != nil {
		return r, err
	}
	defer b.cleanUp(ctx, s, &err)
	reader, err := openTopic(b.cluster, s.topic)
	if err != nil {
		return r, err
	}
	defer reader.close()
	defer c.stop(context.WithoutCancel(ctx)) //nolint:errcheck // The explicit stop below is checked.

	warm, err := c.prepare(ctx, s)
	if err != nil {
		return r, err
	}
	if err := s.fill(ctx, c.insert(), events); err != nil {
		return r, err
	}
	if r, err = drain(ctx, s, c, reader, warm, events); err != nil {
		return r, err
	}
	latencies, sent, err := b.latency(ctx, s, c.insert(), reader)
	if err != nil {
		return r, err
	}
	r.Latency = percentilesOf(latencies)
	resident, err := maxResident(c.process().PID)
	if err != nil {
		return r, err
	}
	r.ResidentMB = float64(resident) / (1 << 20)
	if err := c.stop(ctx); err != nil {
		return r, err
	}
	return r, reader.check(ctx, warm+events+sent)
}

// drain measures until the last event is settled. The rate starts at the first event, to exclude process startup.
func drain(ctx context.Context, s *services, c contender, reader *topic, warm, events int) (r result, err error) {
	before, err := s.used(func() (time.Duration, error) { return timeBeforeStart(c.process()) })
	if err != nil {
		return r, err
	}
	if err := c.start(ctx, s); err != nil {
		return r, err
	}
	first, began, err := reader.awaitRecords(ctx, warm+1)
	if err != nil {
		return r, err
	}
	last, ended, err := reader.awaitRecords(ctx, warm+events)
	if err != nil {
		return r, err
	}
	perSecond, err := c.settled(ctx, s)
	if err != nil {
		return r, err
	}
	if perSecond == 0 {
		perSecond = float64(last-first) / ended.Sub(began).Seconds()
	}
	after, err := s.used(func() (time.Duration, error) { return processTime(c.process().PID) })
	return newResult(c.name(), events, perSecond, after.since(before)), err
}

// timeBeforeStart is the processor time of a contender's warm-up; 0 for one that has no process yet.
func timeBeforeStart(p service.Process) (time.Duration, error) {
	if !p.Alive() {
		return 0, nil
	}
	return processTime(p.PID)
}
