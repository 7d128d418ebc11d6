package shards

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Count is the number of shards. It is part of the table's indexes, so it can never change.
const Count = settings.Shards

// Config says which table a Store serves, and how. Published rows are deleted at once only if
// Retention is set and has no window. Otherwise they are marked as sent.
type Config sqlstore.Config

// Store claims the shards of one table. It is safe for concurrent use, but a batch is used by one
// goroutine at a time.
type Store struct {
	*sqlstore.Table
	config  Config
	changed chan struct{}
	// balanceDue wakes keepBalance when a balance is due earlier than planned.
	balanceDue chan struct{}
	// connecting serialises the opening of sessions. It also guards firstSession, which is when the
	// relay's first session started, on the database's clock.
	connecting   sync.Mutex
	firstSession time.Time
	session      atomic.Pointer[session]
	// withoutShards stands in while the relay has no session. It holds the scan positions that backlog
	// samples and audit probes use during that time.
	withoutShards *session
	// deadDelayedRows remembers whether the indexes of delayed and FAILED rows hold many dead rows.
	deadDelayedRows deadRows
	// removalLimit bounds each part of removePending, and unblockLimit the keys of one findRetries.
	removalLimit, unblockLimit sqlstore.RowLimit
	// minListedKeys is the constant of the same name. It is a field so that tests can lower it.
	minListedKeys int
	// startingUntil expires when the surveys of a starting relay stop waiting for its first claims.
	startingUntil timer
	// lowRowSearches counts the calls of FindLowRows.
	lowRowSearches atomic.Int64
	drawn          drawnNumbers
	purged         purgePosition
	survivals      survivals
	history        journal.History
	// keyFormatHash goes into the digest of each row in the journal, so that a key in another encoding
	// counts as another key.
	keyFormatHash int64
}

// New validates the mapping without connecting. The caller must keep Run running for as long as it
// claims.
func New(db *postgres.DB, config Config) (s *Store, err error) {
	s = &Store{config: config, keyFormatHash: config.keyFormatHash(), minListedKeys: minListedKeys}
	s.changed, s.balanceDue = make(chan struct{}, 1), make(chan struct{}, 1)
	s.withoutShards = &session{cursor: cursor.New()}
	s.Table, err = sqlstore.NewTable(db, sqlstore.Config(config), config.dialect(), s.forgetPositions)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Store) forgetPositions() {
	s.withoutShards.cursor.Forget()
	if session := s.session.Load(); session != nil {
		session.cursor.Forget()
	}
}

// End closes the session, which frees the shards. The next claim opens another.
func (s *Store) End() {
	if session := s.session.Load(); session != nil {
		session.owner.End()
	}
}

// Renew restarts the lease of all shards. The events of b count as stale if their session has
// ended.
func (s *Store) Renew(ctx context.Context, b event.Batch) (event.RowCounts, error) {
	claim, err := claimOf(b)
	if err != nil || len(b.Events) == 0 {
		return event.RowCounts{}, err
	}
	err = s.withConnection(ctx, claim.session, func(ctx context.Context, c *connection) error {
		tx := c.begin()
		s.QueueOwnershipCheck(&tx.batch)
		return tx.commit(ctx)
	})
	if err == nil {
		err = claim.session.owner.Heartbeat(ctx)
	}
	switch {
	case claim.session.owner.Ended():
		return event.RowCounts{Stale: len(b.Events)}, nil
	case err != nil:
		return event.RowCounts{}, s.HandleError("renew", err)
	}
	return event.RowCounts{Renewed: len(b.Events)}, nil
}

// LockKeys returns the first of the two integer keys of a table's advisory locks: that of the shard
// locks, and that of the lock which each relay holds for as long as its session lives.
func LockKeys(t outbox.Table) (shard, session int32) {
	keys := owner.KeysOf(t)
	return keys.Shard, keys.Session
}

// ConfigHash is a hash of the settings on which relays must agree to claim from one table at the
// same time.
func (c Config) ConfigHash() uint32 {
	m := c.Mapping
	terms := []string{
		"shards", c.Table.Schema, c.Table.Name, m.ID, m.PartitionKey, m.Key, m.Order(), m.Attempts, m.NextAttemptAt, m.FailedAt, m.SentAt,
		strconv.FormatBool(c.Order.ByKey), strconv.FormatBool(c.Order.Halt),
	}
	terms = append(terms, sqlstore.FilterTerms(m)...)
	terms = append(terms, sqlstore.KeyTerms(c.KeyFormat)...)
	if c.ExactlyOnce { // Beside a relay that ignores the journal, a repeat could follow newer events.
		terms = append(terms, "exactly once")
	}
	if c.Order.OrdersTable {
		terms = append(terms, "whole table")
	}
	sum := sha256.Sum256([]byte(strings.Join(terms, "\x00")))
	return binary.BigEndian.Uint32(sum[:])
}

// ClaimedUntil returns the database's time, and until when relays with another configuration may
// still be publishing. That is one lease from now if the caller has seen such relays and any shard
// is still locked. Otherwise until is zero.
func (c Config) ClaimedUntil(ctx context.Context, q postgres.Querier, sawOthers bool) (now, until time.Time, err error) {
	found, err := owner.ReadOwners(ctx, q, owner.KeysOf(c.Table))
	if sawOthers && len(found.Taken) > 0 {
		until = found.Now.Add(c.Lease)
	}
	return found.Now, until, err
}

const (
	// tick is the period of the frequent background tasks. It bounds how late a due retry is noticed.
	tick = 2 * event.Tick
	// searchEvery is the period of FindLowRows. It bounds how long a row waits that was inserted a
	// little below its shard's scan position.
	searchEvery = 5 * time.Second
)

// Run repeats the background tasks until ctx ends, and then frees the shards. Errors go to failed.
func (s *Store) Run(ctx context.Context, failed func(task string, err error)) {
	s.startingUntil.reset(firstClaimWait)
	context.AfterFunc(ctx, s.End) // It interrupts a heartbeat too.
	// Each task is a job of its own, because a slow table must not delay the heartbeat.
	jobs := []job.Job{func(ctx context.Context) { s.keepBalance(ctx, func(err error) { failed("keep shards", err) }) }}
	for _, task := range []struct {
		name  string
		every time.Duration
		run   func(context.Context) error
	}{
		{"follow the table", tick, s.followTableByNeed},
		{"take back crashes", tick, s.TakeBackCrashes},
		{"find low rows", searchEvery, s.findLowRowsUnlessSpare},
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
		_ = job.SleepExactly(ctx, wait) // The loop notices the end of ctx.
	}
}

// followTableByNeed raises the watermark only as often as writersPace allows.
func (s *Store) followTableByNeed(ctx context.Context) error {
	session := s.liveSession()
	return s.FollowChanges(ctx, session != nil && session.nextWriters.hasExpired())
}

// FollowChanges handles the changes that no claim would notice: retries become due, and published
// rows that were locked can be removed. If readsWriters is set, it also raises the watermark past
// the writing transactions that have ended, which takes a read of pg_locks.
func (s *Store) FollowChanges(ctx context.Context, readsWriters bool) (err error) {
	session := s.liveSession()
	if session == nil || (!s.HasShards() && len(session.planner.pendingRows()) == 0) {
		return nil
	}
	s.signalJournal(session)
	if readsWriters {
		err = s.advanceWatermark(ctx, session)
	}
	return s.HandleError("follow the table", errors.Join(err, s.findRetries(ctx, session), s.removePending(ctx, session)))
}
