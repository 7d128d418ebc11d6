package shards

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// errForeignBatch is a bug of the caller.
var errForeignBatch = errors.New("the batch is not of this store, or lengths differ")

func claimOf(b event.Batch) (*claim, error) {
	if c, ok := b.Claim.(*claim); ok && len(c.rows) == len(b.Events) {
		return c, nil
	}
	if len(b.Events) == 0 {
		return &claim{}, nil
	}
	return nil, errForeignBatch
}

// Settle records one outcome per event, in one transaction per kind, published events first. After an error the counts
// cover the finished kinds, and the call is safe to repeat.
func (s *Store) Settle(ctx context.Context, b event.Batch, settlements []event.Settlement) (counts event.RowCounts, err error) {
	claim, err := claimOf(b)
	if err != nil || len(settlements) != len(b.Events) {
		return counts, fmt.Errorf("settle: %w", errForeignBatch)
	}
	for _, action := range []event.Action{event.Sent, event.Retry, event.Fail} {
		some := rowsWhere(claim.rows, func(i int) bool { return settlements[i].Action == action })
		changed, err := s.settle(ctx, claim, action, some, settlements)
		switch {
		case errors.Is(err, errSessionEnded):
			counts.Stale += len(some)
		case err != nil:
			return counts, s.HandleError("settle", err)
		default:
			counts = counts.Add(countsOf(action, changed, len(some)))
		}
	}
	return counts, nil
}

func countsOf(action event.Action, changed, all int) event.RowCounts {
	counts := event.RowCounts{AlreadyRecorded: all - changed}
	switch action {
	case event.Retry:
		counts.Retried = changed
	case event.Fail:
		counts.Failed = changed
	default:
		counts.Sent = changed
	}
	return counts
}

func (s *Store) settle(ctx context.Context, claim *claim, action event.Action, some []*row, settlements []event.Settlement) (changed int, err error) {
	if len(some) == 0 {
		return 0, nil
	}
	for _, r := range some {
		r.published = action == event.Sent
	}
	err = s.withConnection(ctx, claim.session, func(ctx context.Context, c *connection) (err error) {
		if action == event.Sent {
			changed, err = c.recordSent(ctx, claim, some)
		} else {
			changed, err = c.recordRefused(ctx, claim, action, settlements)
		}
		return err
	})
	return changed, err
}

func (c *connection) recordRefused(ctx context.Context, claim *claim, action event.Action, settlements []event.Settlement) (changed int, err error) {
	var (
		some             []*row
		attempts, delays []int64
		reasons          []string
	)
	for i, s := range settlements {
		if s.Action == action {
			some, attempts = append(some, &claim.rows[i]), append(attempts, int64(claim.events[i].Attempts))
			delays, reasons = append(delays, max(0, s.Delay.Microseconds())), append(reasons, sqlstore.PrintableASCII(s.Reason))
		}
	}
	args := c.rowArgs(some)
	maps.Copy(args, pgx.NamedArgs{"attempts": attempts, "delays": delays, "reasons": reasons, "failed": action == event.Fail})
	tx := c.begin()
	tx.queueExec("settle_refused", args, &changed)
	if err := tx.commit(ctx); err != nil {
		return 0, err
	}
	// If the statement has missed a row, none counts as recorded: the next scan starts low enough to find it.
	setRecorded(some, changed == len(some))
	return changed, nil
}

func setRecorded(some []*row, recorded bool) {
	for _, r := range some {
		r.recorded = recorded
	}
}

// Release writes nothing: events without an outcome are claimed again after Finish, and have used no attempt.
func (s *Store) Release(_ context.Context, b event.Batch, events []int, _ event.ReleaseMode) (event.RowCounts, error) {
	if _, err := claimOf(b); err != nil {
		return event.RowCounts{}, fmt.Errorf("release: %w", err)
	}
	if i := slices.IndexFunc(events, func(i int) bool { return i < 0 || i >= len(b.Events) }); i >= 0 {
		return event.RowCounts{}, fmt.Errorf("release: no event %d in a batch of %d", events[i], len(b.Events))
	}
	return event.RowCounts{Released: len(slices.Compact(slices.Sorted(slices.Values(events))))}, nil
}
