package shards

import (
	"context"
	"slices"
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

// writersPace spaces the periodic reads of pg_locks. A normal read fits into every tick, which
// matters because peeks replace claims only once the watermark has caught up. But a read takes
// 60 ms while other sessions hold 50,000 locks.
var writersPace = job.Pace{Factor: 20, Max: 5 * time.Second}

// The watermark can pass an open writer that has no XID, but every claim must then read pg_locks.
// If that takes longer than affordableRead, claims rather step over up to affordableLag dead rows.
const affordableRead, affordableLag = 10 * time.Millisecond, 100_000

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
			passWithoutXID := took <= affordableRead || before.WatermarkLag() > affordableLag
			c.cursor.AdvanceWatermark(before, open, time.Now(), passWithoutXID)
			c.nextWriters.reset(writersPace.After(took))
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
