package pipeline

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
)

// This file has the writes of step 6 in batch.go, and what follows when they fail.

const (
	firstSettleWait = 20 * time.Millisecond
	maxSettleWait   = time.Second
	// minSettleTime applies even after the lease has expired: the store then changes nothing, but
	// reports the state of the rows.
	minSettleTime = time.Second
)

// releaseBatch releases a batch that no worker has started.
func (p *Pipeline) releaseBatch(workCtx context.Context, leased *leasedBatch) {
	defer p.endBatch(workCtx, leased, false)
	leased.stopRenewal()
	all := indexes(leased.batch.Events, func(event.Event) bool { return true })
	p.releaseEvents(workCtx, leased, all, event.DueNow)
}

func (p *Pipeline) unsentMode() event.ReleaseMode {
	if p.isStopping() {
		return event.DueNow
	}
	return event.KeepDueTime
}

// writeSettlements calls the store once for each kind of action. Observers hear only of calls that
// succeed, so a single call that failed halfway would hide the rows that it had recorded.
func (p *Pipeline) writeSettlements(workCtx context.Context, leased *leasedBatch, s []event.Settlement) (failed []int) {
	var parts [][]int
	for _, action := range []event.Action{event.Sent, event.Retry, event.Fail} {
		if some := indexes(s, func(s event.Settlement) bool { return s.Action == action }); len(some) > 0 {
			parts = append(parts, some)
		}
	}
	return p.writeWithRetry(workCtx, leased, parts, func(ctx context.Context, events []int) (Settled, error) {
		some := only(s, events)
		rows, err := p.config.Store.Settle(ctx, leased.batch, some)
		return Settled{Settlements: some, Rows: rows}, err
	})
}

// only keeps the settlements with these indexes. The others become Leave.
func only(s []event.Settlement, events []int) []event.Settlement {
	if len(events) == len(s) {
		return s
	}
	some := make([]event.Settlement, len(s))
	for _, i := range events {
		some[i] = s[i]
	}
	return some
}

func indexes[T any](all []T, matches func(T) bool) (found []int) {
	for i := range all {
		if matches(all[i]) {
			found = append(found, i)
		}
	}
	return found
}

func (p *Pipeline) releaseEvents(workCtx context.Context, leased *leasedBatch, events []int, mode event.ReleaseMode) {
	if len(events) == 0 {
		return
	}
	p.writeWithRetry(workCtx, leased, [][]int{events}, func(ctx context.Context, events []int) (Settled, error) {
		rows, err := p.mode.release(ctx, leased.batch, events, mode)
		return Settled{Rows: rows}, err
	})
}

// writeWithRetry retries do for each part until it succeeds or the lease ends. Giving up is safe:
// the rows stay in the table.
//
// A timeout limits the size of all remaining writes, because a few more timeouts would use up the
// lease before any row is recorded. So would hundreds of tiny writes, so the limit rises again.
func (p *Pipeline) writeWithRetry(
	workCtx context.Context, leased *leasedBatch, parts [][]int, do func(ctx context.Context, events []int) (Settled, error),
) (failed []int) {
	ctx, cancel := settleContext(workCtx, leased.leaseEnd())
	defer cancel()
	var limit job.RowLimit
	wait := firstSettleWait
	for len(parts) > 0 {
		if size := limit.Of(len(parts[0])); size < len(parts[0]) {
			parts = slices.Replace(parts, 0, 1, parts[0][:size], parts[0][size:])
		}
		begin, rows := time.Now(), len(parts[0])
		done, err := do(ctx, parts[0])
		if err == nil {
			done.Batch, done.Took = leased.batch, time.Since(begin)
			p.observe(done)
			parts, wait = parts[1:], firstSettleWait
			if !endsSoon(parts, rows, done.Took) { // Otherwise a larger write would risk a timeout for nothing.
				limit.Succeeded(rows, done.Took)
			}
			continue
		}
		// The relay's own timeout is not a database failure.
		if ctx.Err() == nil {
			p.database.trip(err)
		}
		if job.Sleep(ctx, wait) != nil {
			failed = slices.Concat(parts...)
			p.observe(SettleFailed{Rows: len(failed), Err: err})
			return failed
		}
		wait = min(2*wait, maxSettleWait)
		if cause := p.config.Diagnose(Database, err); cause.Splittable {
			parts = p.split(leased.batch.Events, parts)
			if cause.Overload || errors.Is(err, context.DeadlineExceeded) {
				limit.TimedOut(rows)
			}
		}
	}
	return nil
}

// endsSoon reports whether the parts need no longer than one quick write, at the pace of a write
// that has taken this long for so many rows.
func endsSoon(parts [][]int, rows int, took time.Duration) bool {
	left := 0
	for _, part := range parts {
		left += len(part)
	}
	return time.Duration(left)*took < time.Duration(rows)*job.QuickWrite
}

// split divides the first part, which has failed, so that one locked row does not block the others.
// A single failed event moves to the end.
func (p *Pipeline) split(events []event.Event, parts [][]int) [][]int {
	failed, others := parts[0], slices.Clip(parts[1:])
	if len(failed) == 1 {
		if p.config.Ordered && events[failed[0]].OrderKey() != nil {
			return postpone(events, failed[0], others)
		}
		return append(others, failed)
	}
	divided := slices.Collect(slices.Chunk(failed, job.Fraction(len(failed))))
	if p.config.Ordered {
		return append(divided, others...)
	}
	return append(others, divided...)
}

// postpone moves an event whose settle has failed to the end, together with the later events of its
// key. If the event stays in the table, it may be published again. The later events must then stay
// and be published again too, or the key would end with an old event.
func postpone(events []event.Event, failed int, others [][]int) [][]int {
	last := []int{failed}
	free := make([][]int, 0, len(others)+1)
	for _, part := range others {
		var rest []int
		for _, i := range part {
			if bytes.Equal(events[i].OrderKey(), events[failed].OrderKey()) {
				last = append(last, i)
			} else {
				rest = append(rest, i)
			}
		}
		if len(rest) > 0 {
			free = append(free, rest)
		}
	}
	return append(free, last)
}

// settleContext returns the context for a settle. It ends at end, which is normally the end of the
// lease, but allows at least minSettleTime. During a shutdown it ends at the latest SettleGrace
// after workCtx.
func settleContext(workCtx context.Context, end time.Time) (context.Context, context.CancelFunc) {
	if soonest := time.Now().Add(minSettleTime); end.Before(soonest) {
		end = soonest
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(workCtx), end)
	stop := context.AfterFunc(workCtx, func() {
		timer := time.AfterFunc(SettleGrace, cancel)
		context.AfterFunc(ctx, func() { timer.Stop() })
	})
	return ctx, func() { stop(); cancel() }
}
