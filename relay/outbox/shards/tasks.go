package shards

import (
	"context"
	"errors"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
)

const (
	// tick bounds how late a retry is.
	tick = 2 * event.Tick
	// searchEvery bounds how long a recent low row waits.
	searchEvery = 5 * time.Second
)

// Run repeats the background tasks until ctx ends, and then frees the shards. Errors go to failed.
func (s *Store) Run(ctx context.Context, failed func(task string, err error)) {
	context.AfterFunc(ctx, s.End) // It interrupts a heartbeat too.
	var jobs []job.Job            // Each task is a job of its own, because a slow table must not delay the heartbeat.
	for _, task := range []struct {
		name  string
		every time.Duration
		run   func(context.Context) error
	}{
		{"keep shards", tick, s.balanceIfDue},
		{"follow the table", tick, s.followTableByNeed},
		{"take back crashes", tick, s.TakeBackCrashes},
		{"find low rows", searchEvery, s.FindLowRows},
	} {
		jobs = append(jobs, func(ctx context.Context) {
			repeat(ctx, task.every, task.run, func(err error) { failed(task.name, err) })
		})
	}
	stop := job.Start(ctx, jobs...)
	<-ctx.Done()
	stop()
	s.End()
}

func repeat(ctx context.Context, every time.Duration, run func(context.Context) error, failed func(error)) {
	for ctx.Err() == nil {
		err := run(ctx)
		wait := event.UntilNext(every)
		if err != nil && ctx.Err() == nil {
			failed(err)
			wait = max(every, time.Second)
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// Balance sends a heartbeat, and takes or gives up shards until the relay has its share.
func (s *Store) Balance(ctx context.Context) error {
	if session := s.liveSession(); session != nil {
		return s.HandleError("keep shards", session.owner.Balance(ctx))
	}
	return nil
}

func (s *Store) balanceIfDue(ctx context.Context) error {
	if session := s.liveSession(); session == nil || session.owner.UntilBalance() > tick/2 {
		return nil
	}
	return s.Balance(ctx)
}

// FollowTable notices what changes without a claim: writers end, retries become due, and locked rows can be removed.
func (s *Store) FollowTable(ctx context.Context) error { return s.followTable(ctx, true) }

func (s *Store) followTableByNeed(ctx context.Context) error { return s.followTable(ctx, false) }

func (s *Store) followTable(ctx context.Context, atAnyCost bool) (err error) {
	session := s.liveSession()
	if session == nil || !session.owner.IsMember() && len(session.planner.pendingRows()) == 0 {
		return nil
	}
	s.signalJournal(session)
	if atAnyCost || session.lagCost.exceedsRead() {
		err = s.advanceWatermark(ctx, session)
	}
	return s.HandleError("follow the table", errors.Join(err, s.findRetries(ctx, session), s.removePending(ctx, session)))
}
