package owner

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// This file lets a relay that gets no acknowledgements leave its shards to the others. The relay
// cannot tell whether the fault is its own, or lies with the broker or an event. Only another
// relay's attempt shows that.

const (
	// stayBackLeases is how many leases a relay stays back at most. Only publishing would show that it
	// has recovered, and without a limit it could never help with a backlog again.
	stayBackLeases = 10
	// A relay that stays back returns when shards have had no owner for vacantFor. That is longer than
	// a spare needs to take them.
	vacantFor = 3 * idleBalanceEvery
	// It stays back for at least shortestStayBack, so that relays which resigned earlier return first.
	shortestStayBack = 5 * time.Second
	// If a resignation has not helped, the relay resigns again only after a pause, which doubles from
	// firstPauseLeases to longestPauseLeases. The pause cannot be endless, because the other relay may
	// recover first.
	firstPauseLeases, longestPauseLeases = 6, 24
)

// Failure describes a batch that the broker has not acknowledged.
type Failure struct {
	// FirstRow and LastRow are the lowest and the highest number in the batch.
	FirstRow, LastRow int64
	// AcknowledgedAt is when the relay last had another batch acknowledged.
	AcknowledgedAt time.Time
	// MayBePoison is set during the search for a poison event, which another owner would begin anew.
	MayBePoison bool
}

// resignation is a session's last one. It is guarded by Session.connMu.
type resignation struct {
	at      time.Time
	lastRow int64
	// sessions are those of all relays at that time.
	sessions []int64
	pause    time.Duration

	staysBack   bool
	vacantSince time.Time
}

// Resign gives up the shards as soon as their batches end, and stays back while other relays have
// them. It does nothing, and reports false, if there is no other relay, or if all others have
// lately had their turn at the same failure.
func (s *Session) Resign(ctx context.Context, f Failure) (hasResigned bool, err error) {
	err = s.talk(ctx, func(ctx context.Context) error {
		found, err := ReadOwners(ctx, s.conn, s.config.Keys)
		if err == nil {
			hasResigned = s.resignation.begin(f, found.Sessions, s.config.Lease)
		}
		return err
	})
	if hasResigned {
		err = s.Balance(ctx)
	}
	return hasResigned, err
}

func (r *resignation) begin(f Failure, sessions []int64, lease time.Duration) bool {
	if len(sessions) < 2 {
		return false
	}
	hasNewcomer := slices.ContainsFunc(sessions, func(id int64) bool { return !slices.Contains(r.sessions, id) })
	isSameFailure := f.AcknowledgedAt.Before(r.at) || f.FirstRow <= r.lastRow
	pause := firstPauseLeases * lease
	if isSameFailure && !hasNewcomer {
		if f.MayBePoison || time.Since(r.at) < r.pause {
			return false
		}
		pause = min(2*r.pause, longestPauseLeases*lease)
	}
	*r = resignation{at: time.Now(), lastRow: f.LastRow, sessions: sessions, pause: pause, staysBack: true}
	return true
}

// update decides after each heartbeat whether the relay still stays back. A relay that has stopped
// working need not: a tripped circuit breaker keeps it from the shards, and the health check shows
// when it has recovered.
func (r *resignation) update(isWorking, hasVacancy bool, lease time.Duration) {
	r.vacantSince = cmp.Or(r.vacantSince, time.Now())
	if !hasVacancy {
		r.vacantSince = time.Time{}
	}
	isNeeded := hasVacancy && time.Since(r.vacantSince) > vacantFor && time.Since(r.at) > shortestStayBack
	if isNeeded || !isWorking || time.Since(r.at) > stayBackLeases*lease {
		r.staysBack = false
	}
}
