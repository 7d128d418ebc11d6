package schema

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/schema/rules"
)

// RowsVanish is the only finding that compares two checks. This file chooses the two readings of
// the table's row counters, and rules.VanishingRows compares them.

const (
	// shortestInterval is MonitorPeriod less its jitter. A relay checks more often while some
	// findings stand, but in a short interval, late statistics would distort the counts.
	shortestInterval = MonitorPeriod * 9 / 10
	// fewestInserts is how many rows a relay waits for before it judges an interval without a claim.
	// In a quiet table, one rolled-back insert and one expired row look like a row that has vanished.
	fewestInserts = 10
	// lateClaimsDelay is how long a check waits before it first reports RowsVanish. Relays may claim
	// a row in one session and delete it in another, and each session reports its statistics up to
	// ten seconds late (PGSTAT_IDLE_INTERVAL). So the delete can be counted before the claim.
	lateClaimsDelay = 15 * time.Second
	// statisticsDelay is the longest time that a PostgreSQL session takes to report its statistics,
	// even when it has to wait for their locks.
	statisticsDelay = time.Minute
)

// interval is the time since the reading with which the next one is compared.
type interval struct {
	began    time.Time
	counters facts.Counters
	// restartedAt is when a reading has last shown that the statistics started anew, or zero.
	restartedAt time.Time
	// verdict is the finding of the previous interval, if it had one.
	verdict []Finding
	// suspectedAt is when rows first seemed to vanish in this interval, or zero.
	suspectedAt time.Time
}

// runAll runs all rules. If rows have just begun to seem to vanish, it gives the statistics of
// claims time to arrive, and runs the rules again.
func (c *Checker) runAll(ctx context.Context, caller facts.Caller) (Report, error) {
	found, err := c.run(ctx, caller, c.checkAll)
	if current := c.interval.Load(); err != nil || current == nil || current.suspectedAt.IsZero() {
		return found, err
	}
	if err := job.SleepExactly(ctx, c.claimsDelay); err != nil {
		return Report{}, err
	}
	return c.run(ctx, caller, c.checkAll)
}

// vanishingRows ends the current interval if it is long and busy enough, and returns the latest
// verdict. A command judges every interval, because its user has asked about that time.
func (c *Checker) vanishingRows(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	current, next := c.interval.Load(), interval{began: time.Now(), counters: f.Counters()}
	if current == nil {
		c.interval.Store(&next)
		return nil, nil
	}
	if f.Caller.IsRelay && next.began.Sub(current.began) < shortestInterval {
		return current.verdict, nil
	}
	next.restartedAt = current.restartedAt
	if next.counters.StatisticsID != current.counters.StatisticsID {
		next.restartedAt = next.began
	}
	// Shortly after a restart of the statistics, a rebuilt index has lost the count of earlier
	// claims, while the table still counts their deletes. Rows would then seem to vanish unclaimed.
	if current.began.Sub(next.restartedAt) < statisticsDelay {
		c.interval.Store(&next)
		return nil, nil
	}
	if f.Caller.IsRelay && isTooQuietToJudge(current.counters, next.counters) {
		return current.verdict, nil
	}
	found, err := rules.VanishingRows(current.counters)(ctx, db, f)
	if err != nil {
		return nil, err
	}
	isNew := len(found) > 0 && len(current.verdict) == 0
	switch {
	case isNew && current.suspectedAt.IsZero():
		extended := *current
		extended.suspectedAt = next.began
		c.interval.Store(&extended)
		return nil, nil
	case isNew && next.began.Sub(current.suspectedAt) < c.claimsDelay: // A health check has run during the wait.
		return nil, nil
	}
	next.verdict = found
	c.interval.Store(&next)
	return found, nil
}

// isTooQuietToJudge says whether an interval has to stay open. A count that has fallen ends it,
// because the statistics start anew after a crash or a failover, which StatisticsID may not show.
func isTooQuietToJudge(first, latest facts.Counters) bool {
	inserted := latest.Inserted - first.Inserted
	return inserted >= 0 && inserted < fewestInserts && !latest.ShowClaimsSince(first)
}
