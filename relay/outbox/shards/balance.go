package shards

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
)

// This file drives package owner, which decides which shards the relay has.

// Owned returns the shards that the relay holds.
func (s *Store) Owned() []int64 {
	if session := s.liveSession(); session != nil {
		return owner.Owned(session.owner.Shards())
	}
	return nil
}

// IsSpare says whether the relay waits without shards, because another one is enough for the table,
// or because it has resigned.
func (s *Store) IsSpare() bool {
	session := s.liveSession()
	return session != nil && session.owner.Role() == owner.Spare && len(s.Owned()) == 0
}

// HasShards says whether the relay holds any shard.
func (s *Store) HasShards() bool { return len(s.Owned()) > 0 }

// KeepShards must be called while claims wait for the rate limit, because a relay that calls
// neither Claim nor KeepShards gives up its shards.
func (s *Store) KeepShards(ctx context.Context) error {
	_, err := s.join(ctx)
	return s.HandleError("take shards", err)
}

// Resign leaves the shards to other relays, because the broker has acknowledged neither b nor any
// other batch since acknowledgedAt. It reports false if the relay keeps them; owner.Session.Resign
// says when. An error ends the session, which frees the shards too, so it is not returned.
func (s *Store) Resign(ctx context.Context, b event.Batch, acknowledgedAt time.Time, mayBePoison bool) bool {
	claim, err := claimOf(b)
	if err != nil || len(claim.rows) == 0 {
		return false
	}
	failure := owner.Failure{FirstRow: cursor.End, LastRow: cursor.Start, AcknowledgedAt: acknowledgedAt, MayBePoison: mayBePoison}
	for i := range claim.rows {
		failure.FirstRow, failure.LastRow = min(failure.FirstRow, claim.rows[i].number), max(failure.LastRow, claim.rows[i].number)
	}
	hasResigned, _ := claim.session.owner.Resign(ctx, failure)
	return hasResigned
}

// Balance sends a heartbeat, and takes or gives up shards until the relay has its share.
func (s *Store) Balance(ctx context.Context) error {
	if session := s.liveSession(); session != nil {
		return s.HandleError("keep shards", session.owner.Balance(ctx))
	}
	return nil
}

// balanceEarly is how early a balance may run. Without it, a tick that comes just before the
// balance is due would be followed by a second, very short wait.
const balanceEarly = 2 * time.Millisecond

// keepBalance calls Balance whenever it is due. Long waits end at a tick, together with the other
// jobs.
func (s *Store) keepBalance(ctx context.Context, failed func(error)) {
	for ctx.Err() == nil {
		wait := s.untilBalance()
		if wait <= balanceEarly {
			if err := s.Balance(ctx); err != nil && ctx.Err() == nil {
				failed(err)
			}
			continue
		}
		if wait > tick/2 {
			wait = event.UntilNext(tick)
		}
		select {
		case <-time.After(wait):
		case <-s.balanceDue:
		case <-ctx.Done():
		}
	}
}

func (s *Store) untilBalance() time.Duration {
	if session := s.liveSession(); session != nil {
		return session.owner.UntilBalance()
	}
	return tick
}

func (s *Store) hurryBalance() {
	select {
	case s.balanceDue <- struct{}{}:
	default: // A signal is pending.
	}
}

// maxHandOver keeps a database that does not answer from delaying a shutdown.
const maxHandOver = 1200 * time.Millisecond

// HandOver is called before a shutdown. It returns when another relay is ready to take the shards,
// or when no such relay is to be expected. Claims and Run must go on meanwhile, so that events are
// still published while this relay waits.
func (s *Store) HandOver(ctx context.Context) {
	session := s.liveSession()
	if session == nil {
		return
	}
	session.owner.Leave()
	ctx, cancel := context.WithTimeout(ctx, maxHandOver)
	defer cancel()
	hasUsableShards := func() bool {
		shards := session.owner.Shards()
		return !session.owner.Ended() && slices.ContainsFunc(shards[:], func(shard owner.Shard) bool { return shard.Usable })
	}
	for hasUsableShards() && job.Sleep(ctx, 2*time.Millisecond) == nil {
		continue
	}
}
