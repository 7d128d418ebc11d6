package shards

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// This file reads from PostgreSQL what package cursor needs to keep the scan positions right: which
// writers are open, and whether the sequence has been set back.

// advanceWatermark reads the open writers from pg_locks, and raises the low watermark as far as
// they allow.
func (s *Store) advanceWatermark(ctx context.Context, session *session) error {
	session.readingWriters.Lock()
	defer session.readingWriters.Unlock()
	before := session.cursor.View()
	if !before.WatermarkIsBehind() {
		return nil
	}
	return s.withConnection(ctx, session, func(ctx context.Context, c *connection) error {
		begun := time.Now()
		open, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[cursor.Writer], "writers", nil)
		if err == nil {
			took := time.Since(begun)
			c.cursor.AdvanceWatermark(before, open, time.Now(), took-affordableRead <= costOfLag(before.WatermarkLag()))
			c.lagCost.read(took)
		}
		return err
	})
}

// queueWriters queues writers.sql if the view has a long writer without an XID. It must be queued
// after the statements that rely on its result: a writer that is still open afterwards cannot have
// committed before their snapshots.
func (tx *transaction) queueWriters(planned *cursor.View, listed *[]cursor.Writer) {
	if planned.HasLongWriterWithoutXID() {
		queueAll(tx, listed, pgx.RowToStructByName[cursor.Writer], "writers", nil)
	}
}

// lagCost decides when to read pg_locks to raise the watermark. A read can be expensive: it takes
// 60 ms while other sessions hold 50,000 locks. But while the watermark lags, claims waste time on
// dead rows. lagCost adds up an estimate of that time, and asks for a read once the sum reaches the
// duration of the last read.
type lagCost struct {
	wasted, lastRead atomic.Int64
	// hasOldSnapshot is from the last survey.
	hasOldSnapshot atomic.Bool
}

// oldSnapshotAge is the age, in transactions, above which a snapshot counts as old. Ordinary
// statements end before their snapshot reaches it.
const oldSnapshotAge = 300

// Estimates of the database's time.
const (
	deadRowCost = 30 * time.Nanosecond
	// keptRowFactor multiplies deadRowCost while an old snapshot is open, because every scan then
	// fetches a page for each dead row.
	keptRowFactor = 20
	// emptyScanCost is what a peek at the sequence saves, compared with a claim that finds nothing.
	emptyScanCost = 200 * time.Microsecond
	minReadCost   = time.Millisecond
	// maxReadCost caps the remembered duration of a read, so that one very slow read does not stop the
	// watermark for long.
	maxReadCost = 100 * time.Millisecond
	// The watermark can pass an open writer that has no XID, but every claim must then read pg_locks.
	// The relay accepts that only if one such read takes at most affordableRead longer than the time
	// that the higher watermark saves a claim.
	affordableRead = 10 * time.Millisecond
)

func costOfLag(lag uint64) time.Duration {
	return time.Duration(min(lag, uint64(maxReadCost/deadRowCost)+1)) * deadRowCost //nolint:gosec // It is small.
}

// scanned notes a claim whose scans may have stepped over lag dead rows.
func (l *lagCost) scanned(lag uint64) {
	cost := costOfLag(lag)
	if l.hasOldSnapshot.Load() {
		cost *= keptRowFactor
	}
	l.wasted.Add(int64(cost))
}

// missedPeek adds the cost of a claim to the wasted time. It is called for a claim that a peek at
// the sequence might have replaced, had the watermark not lagged behind.
func (l *lagCost) missedPeek() { l.wasted.Add(int64(emptyScanCost)) }

func (l *lagCost) read(took time.Duration) {
	l.wasted.Store(0)
	l.lastRead.Store(int64(min(took, maxReadCost)))
}

func (l *lagCost) exceedsRead() bool {
	return l.wasted.Load() >= max(l.lastRead.Load(), int64(minReadCost))
}

// compareSequence returns an error if an unpublished row has a number above the sequence's
// position, because new events would then overtake it. Claims may not list such a row for a long
// time, since it can be delayed, FAILED or behind a backlog. The comparison is therefore repeated
// periodically, even if nothing suggests a problem. Only one claim runs each periodic comparison,
// so that a slow one does not stop the other workers.
func (c *connection) compareSequence(ctx context.Context) error {
	started := time.Now()
	behind, err := commitWith(ctx, c.begin(), pgx.RowTo[bool], "sequence_behind", listedArgs(c.cursor.View(), owner.All()))
	c.nextComparison.reset(comparisonPace.After(time.Since(started)))
	switch {
	case slices.Contains(behind, true):
		return sqlstore.Config(c.store.config).SequenceBehind()
	case err != nil && !postgres.Classify(err).Overload:
		// A search that times out must not stop a large backlog.
		return err
	}
	return nil
}

const maxComparisonWait = 5 * time.Minute

// comparisonPace spaces the comparisons, because one can read all delayed and FAILED rows; see
// sequence_behind.sql.
var comparisonPace = job.Pace{Factor: 200, Min: 15 * time.Second, Max: maxComparisonWait}
