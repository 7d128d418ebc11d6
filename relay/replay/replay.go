// Package replay returns FAILED rows to the queue, or discards them, or marks waiting rows as
// FAILED, in rate-limited batches.
//
// A replay can be interrupted and run again, even from another cluster: the audit table records
// finished rows, and the next run skips them.
package replay

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	// pageRows is how many primary keys a run holds in memory at once.
	pageRows = 100_000
	// batchRows is the most rows that one statement changes, so that it holds its locks briefly.
	batchRows = 500

	firstWait = time.Second
	maxWait   = 15 * time.Second

	// pollInterval is the wait between two queries while a replay waits for relays to release or
	// publish rows.
	pollInterval = 250 * time.Millisecond
	// maxFollow limits the total wait for the outcomes of requeued events.
	maxFollow = 30 * time.Second
)

// Store is the part of sqlstore.Table that a replay uses.
type Store interface {
	Begin(ctx context.Context, r sqlstore.Replay) (done int64, err error)
	Remaining(ctx context.Context, r sqlstore.Replay, limit int64) (int64, error)
	Find(ctx context.Context, r sqlstore.Replay, limit int64) ([]sqlstore.RowKey, error)
	Replay(ctx context.Context, r sqlstore.Replay, keys []sqlstore.RowKey) ([]sqlstore.RowKey, error)
	Outcome(ctx context.Context, r sqlstore.Replay) (sqlstore.Outcome, error)
}

// Config describes one replay.
type Config struct {
	Store  Store
	Replay sqlstore.Replay
	// Limit is the maximum number of rows to change, including those of earlier runs.
	Limit         int64
	RowsPerSecond int
	// Execute makes the replay change rows. Without it, the replay only counts them.
	Execute bool
	// Check, if set, runs first and returns an error if the table must not be changed.
	Check func(context.Context) error
	// HeldFor is how long a run waits for selected rows that it cannot change, such as those that a
	// relay has claimed.
	HeldFor time.Duration
	// QuietFor is how long a run keeps watching its requeued events when no more of them are
	// published or fail.
	QuietFor time.Duration
	// OnRetry, if set, receives each error that UntilDone retries.
	OnRetry func(error)
}

// Run is one run of a replay.
type Run struct {
	Config
	limiter    *rate.Limiter
	batchLimit sqlstore.RowLimit
	// DoneBefore is how many rows had been changed when Once last began. Read it after Once returns.
	DoneBefore int64

	mu struct {
		sync.Mutex
		progress report.Replay
		waiting  time.Time
	}
}

// New makes a run that has not begun.
func New(c Config) *Run {
	return &Run{Config: c, limiter: rate.NewLimiter(rate.Limit(c.RowsPerSecond), min(c.RowsPerSecond, batchRows))}
}

// Progress returns the current counts.
func (r *Run) Progress() report.Replay {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.mu.progress
	if p.Waiting != nil {
		p.Waiting = &report.Health{Code: p.Waiting.Code, Details: p.Waiting.Details, ForSeconds: int64(time.Since(r.mu.waiting).Seconds())}
	}
	return p
}

// UntilDone retries Once with backoff. Its error is that of ctx, or sqlstore.ErrNoFailed.
func (r *Run) UntilDone(ctx context.Context) error {
	for wait := firstWait; ; wait = min(2*wait, maxWait) {
		before := r.replayed()
		err := r.Once(ctx)
		switch {
		case err == nil || errors.Is(err, sqlstore.ErrNoFailed):
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case r.replayed() > before:
			wait = firstWait
		}
		r.recordRetry(err)
		if job.SleepExactly(ctx, wait) != nil {
			return ctx.Err()
		}
	}
}

// Once replays the remaining rows and returns at the first error. If ctx ends, it stops between two
// batches.
func (r *Run) Once(ctx context.Context) error {
	if r.Check != nil {
		if err := r.Check(ctx); err != nil {
			return err
		}
	}
	done, err := r.Store.Begin(ctx, r.Replay)
	if err != nil {
		return err
	}
	r.DoneBefore = done
	left := max(0, r.Limit-done)
	remaining, err := r.Store.Remaining(ctx, r.Replay, left)
	if err != nil {
		return err
	}
	page, err := r.Store.Find(ctx, r.Replay, min(left, pageRows))
	if err != nil {
		return err
	}
	r.recordStart(done, remaining, page)
	if r.Execute {
		if err := r.replayPages(ctx, page, left); err != nil {
			return err
		}
	}
	hasRequeuedEvents := !r.Replay.Discard && !r.Replay.Waiting && r.replayed() > 0
	if hasRequeuedEvents {
		r.followEvents(ctx)
	}
	r.recordEnd()
	return nil
}

func (r *Run) replayPages(ctx context.Context, page []sqlstore.RowKey, left int64) error {
	for movedAt := time.Now(); len(page) > 0; {
		moved, err := r.replayPage(ctx, page)
		if err != nil {
			return err
		}
		left -= moved
		if moved > 0 {
			movedAt = time.Now()
		} else if err := job.SleepExactly(ctx, min(r.HeldFor, pollInterval)); err != nil {
			return err
		}
		page, err = r.Store.Find(ctx, r.Replay, min(left, pageRows))
		if err != nil {
			return err
		}
		isStuck := moved == 0 && len(page) > 0 && time.Since(movedAt) >= r.HeldFor
		if isStuck {
			return errors.New("selected rows cannot be changed: " +
				"check whether a trigger cancels the change, or a transaction or a relay holds them")
		}
	}
	return nil
}

// followEvents counts the requeued events that fail again, for as long as relays make progress with
// them. The replay is complete by then, so an error only leaves the counts as they are.
func (r *Run) followEvents(ctx context.Context) {
	var last sqlstore.Outcome
	for started, changedAt := time.Now(), time.Now(); ; {
		outcome, err := r.Store.Outcome(ctx, r.Replay)
		if err != nil {
			return
		}
		r.recordOutcome(outcome)
		if outcome != last {
			last, changedAt = outcome, time.Now()
		}
		if !r.Execute || outcome.Pending == 0 {
			return
		}
		hasWaitedEnough := time.Since(changedAt) >= r.QuietFor || time.Since(started) >= maxFollow
		if hasWaitedEnough || job.SleepExactly(ctx, pollInterval) != nil {
			return
		}
	}
}

func (r *Run) replayPage(ctx context.Context, page []sqlstore.RowKey) (moved int64, err error) {
	for len(page) > 0 {
		batch := page[:min(len(page), r.batchLimit.Of(r.limiter.Burst()))]
		page = page[len(batch):]
		if err := r.limiter.WaitN(ctx, len(batch)); err != nil {
			return moved, fmt.Errorf("wait for the next batch: %w", err)
		}
		began := time.Now()
		// A started batch must finish to be counted. The store has its own timeout.
		replayed, err := r.Store.Replay(context.WithoutCancel(ctx), r.Replay, batch)
		r.batchLimit.Update(len(batch), began, err)
		if err != nil {
			return moved, err
		}
		moved += int64(len(replayed))
		r.recordBatch(int64(len(replayed)))
	}
	return moved, nil
}

// recordStart initializes the progress, including the rows that earlier runs have done. Selected
// never decreases: rows that no longer match count as skipped.
func (r *Run) recordStart(done, remaining int64, page []sqlstore.RowKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := &r.mu.progress
	p.Waiting, p.Replayed = nil, new(done)
	if p.Selected == nil || *p.Selected < done+remaining {
		p.Selected = new(done + remaining)
	}
	if p.Sample == nil {
		var ids []string
		for _, row := range page[:min(len(page), report.MaxSample)] {
			ids = append(ids, row.ID)
		}
		p.Sample = report.Sampled(ids)
	}
}

func (r *Run) recordBatch(replayed int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := &r.mu.progress
	p.Replayed = new(*p.Replayed + replayed)
	p.Selected = new(max(*p.Selected, *p.Replayed)) // Rows without a timestamp can match after the count.
}

func (r *Run) recordOutcome(outcome sqlstore.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.mu.progress.FailedAgain, r.mu.progress.Pending = &outcome.Failed, &outcome.Pending
}

func (r *Run) recordEnd() {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := &r.mu.progress
	p.Done = true
	if r.Execute {
		p.Skipped = new(max(0, *p.Selected-*p.Replayed))
	}
}

func (r *Run) replayed() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.progress.Replayed == nil {
		return 0
	}
	return *r.mu.progress.Replayed
}

func (r *Run) recordRetry(err error) {
	problem := postgres.Classify(err)
	r.mu.Lock()
	p := &r.mu.progress
	if p.Waiting == nil || p.Waiting.Code != problem.Code {
		r.mu.waiting = time.Now()
	}
	p.Waiting = &report.Health{Code: problem.Code, Details: problem.Details}
	r.mu.Unlock()
	if r.OnRetry != nil {
		r.OnRetry(err)
	}
}
