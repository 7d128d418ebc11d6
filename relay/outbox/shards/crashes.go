package shards

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/poison"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// This file reads and writes the crash table for package poison.

// readCrashes loads the poison records of newly taken shards from the crash table. A shard gets no
// claim before that.
func (c *connection) readCrashes(ctx context.Context, shards []int64, batchSize int) error {
	type entry struct {
		Shard   int64
		Retries bool
		poison.Entry
	}
	args := pgx.NamedArgs{"first_session": c.firstStarted, "this_session": c.owner.Started()}
	entries, err := commitWith(ctx, c.begin(), pgx.RowToStructByName[entry], "crashes_read", args)
	if err != nil {
		return err
	}
	load := func(shard int64, retries bool) poison.Record {
		if i := slices.IndexFunc(entries, func(e entry) bool { return e.Shard == shard && e.Retries == retries }); i >= 0 {
			return poison.Load(&entries[i].Entry, batchSize)
		}
		return poison.Load(nil, batchSize)
	}
	for _, shard := range shards {
		c.planner.loadCrashes(shard, load(shard, false), load(shard, true))
	}
	return nil
}

// claimSuspected claims from the shards with a suspected poison event until one of them yields an
// event. It loops because a failed read makes all shards of its claim suspected, including empty
// ones. If it returned an empty batch for each of those, the pipeline would back off every time.
func (c *connection) claimSuspected(ctx context.Context, request event.ClaimRequest) (b event.Batch, err error) {
	for range Count {
		b, err = c.claim(ctx, request)
		if !b.PoisonWaiting || len(b.Events)+len(b.PoisonFailed) > 0 {
			break
		}
	}
	return b, err
}

// isolatedRow names the row that is alone in the batch for the crash table, or is empty. The name
// includes the row's version, so that an event that was repaired or replayed is not blamed for
// earlier crashes.
func (c *claim) isolatedRow() string {
	if !c.isIsolated() {
		return ""
	}
	return fmt.Sprintf("%d %d", c.rows[0].number, c.rows[0].xmin)
}

// enterInCrashTable records that the batch is being sent. It runs before the content of the rows is
// read, because reading it may be what crashes the relay.
func (c *connection) enterInCrashTable(ctx context.Context, claim *claim) error {
	if err := c.failPoison(ctx, claim); err != nil {
		return err
	}
	used, _ := claim.splitScans()
	for _, scan := range used {
		scan.crashes.Sending(claim.isolatedRow())
	}
	used = withEntries(used)
	if len(used) > 0 {
		claim.entries = entriesOf(claim, used)
	}
	return c.writeCrashes(ctx, claim, used, true)
}

// leaveCrashTable records in the crash table that the relay has survived a batch. After a batch of
// retries it also unblocks the batch's keys. Errors are ignored, because the next claim of these
// shards then writes the crash records, and findRetries unblocks the keys.
func (s *Store) leaveCrashTable(ctx context.Context, claim *claim) {
	if !claim.isRetry && len(withEntries(claim.scans)) == 0 {
		return
	}
	_ = s.withConnection(ctx, claim.session, func(ctx context.Context, c *connection) error {
		return errors.Join(c.clearEntries(ctx, claim), c.unblock(ctx, claim))
	})
	if claim.entries != nil {
		s.survived(claim)
		_ = s.TakeBackCrashes(ctx) // A background task tries again.
	}
}

func (c *connection) clearEntries(ctx context.Context, claim *claim) error {
	err := c.writeCrashes(ctx, claim, claim.scans, false)
	if err == nil {
		claim.entries = nil
	}
	return err
}

func withEntries(scans []*scan) []*scan {
	return slices.DeleteFunc(slices.Clone(scans), func(s *scan) bool {
		_, needsWrite := s.crashes.Entry()
		return !needsWrite
	})
}

func (c *connection) writeCrashes(ctx context.Context, claim *claim, scans []*scan, sending bool) error {
	scans = withEntries(scans)
	if len(scans) == 0 {
		return nil
	}
	ids, counts, isolated := make([]int64, len(scans)), make([]int, len(scans)), make([]string, len(scans))
	for i, scan := range scans {
		entry, _ := scan.crashes.Entry()
		ids[i], counts[i], isolated[i] = scan.shard, entry.Crashes, entry.IsolatedRow
	}
	tx := c.begin()
	tx.queue("crashes_write", pgx.NamedArgs{
		"shards":        ids,
		"crashes":       counts,
		"isolated_rows": isolated,
		"retries":       claim.isRetry,
		"sending":       sending,
		"listed_at":     claim.table.Now,
	})
	if err := tx.commit(ctx); err != nil {
		return err
	}
	for _, scan := range scans {
		scan.crashes.Written(sending)
	}
	return nil
}

// survivedBatch describes the outcome of one scan for its poison record. Retries are not claimed in
// the order of their numbers, so only a claim that finds none shows that the shard has no more of
// them.
func (c *claim) survivedBatch(s *scan) poison.Batch {
	b := poison.Batch{Passed: c.passed(s), IsLast: s.resumeAt == cursor.End, ResumeAt: s.resumeAt}
	if c.isRetry {
		b.IsLast = b.IsLast && len(c.rows)+c.blocked == 0
	} else {
		b.SequencePosition = c.table.SequencePosition
	}
	return b
}

// passed counts the rows of a scan that have left the queue.
func (c *claim) passed(s *scan) int {
	passed := len(rowsWhere(c.rows, func(i int) bool { return c.rows[i].recorded && shardOf(c.rows[i].keyHash) == s.shard }))
	if len(c.scans) == 1 {
		passed += c.blocked
	}
	return passed
}

// failPoison marks an event as FAILED that has used up its attempts and was alone in the last
// crash.
func (c *connection) failPoison(ctx context.Context, claim *claim) error {
	if !claim.isIsolated() {
		return nil
	}
	crashes := &claim.scans[0].crashes
	attempts := int(claim.rows[0].attempts) + crashes.Crashes()
	if !crashes.CrashedAlone(claim.isolatedRow()) || attempts < claim.request.MaxAttempts {
		return nil
	}
	args, tx := c.rowArgs([]*row{&claim.rows[0]}), c.begin()
	maps.Copy(args, pgx.NamedArgs{
		"shard":      claim.scans[0].shard,
		"retries":    claim.isRetry,
		"crashes":    crashes.Crashes(),
		"crashed_at": crashes.CrashedAt(),
		"attempts":   attempts,
	})
	var failed int
	tx.queueExec("fail_poison", args, &failed)
	if err := tx.commit(ctx); err != nil {
		return err
	}
	if failed == 0 {
		crashes.TakenBack()
		return nil
	}
	c.retries.hasDelayed.Store(true)
	r := &claim.rows[0]
	r.recorded = true
	claim.poisonFailed = []event.Event{{ID: r.eventID, Row: r.key.ID, Attempts: attempts}}
	claim.remove(func(*row) bool { return true })
	crashes.CauseRemoved(claim.request.Rows)
	return nil
}

// delayUnacknowledged schedules a retry for an event that was sent alone and that a healthy broker
// has not acknowledged. That takes the event out of the queue, so the other keys of its shard can
// go on.
func (s *Store) delayUnacknowledged(ctx context.Context, b event.Batch, claim *claim) (delayed bool) {
	_, err := s.Settle(ctx, b, []event.Settlement{{Action: event.Retry, Delay: s.config.Lease, Reason: problem.WhyUnacknowledged}})
	if err == nil {
		claim.scans[0].crashes.CauseRemoved(claim.request.Rows)
	}
	return err == nil
}

// To the next owner of a shard, a relay that froze or lost its session looks like one that crashed.
// Only the relay itself knows that it has survived, so it takes back its entries in the crash table
// (guarantee I3).

// crashEntries are what a batch has entered in the crash table.
type crashEntries struct {
	session *session
	// enteredAt is the time that was written with these entries. It distinguishes them from all other
	// entries of the same shards.
	enteredAt       time.Time
	shards, crashes []int64
	isRetry         bool
	// isolated is the row that was alone in the batch, or nil.
	isolated *sqlstore.RowKey
}

func entriesOf(claim *claim, scans []*scan) *crashEntries {
	e := &crashEntries{session: claim.session, enteredAt: claim.table.Now, isRetry: claim.isRetry}
	for _, scan := range scans {
		e.shards, e.crashes = append(e.shards, scan.shard), append(e.crashes, int64(scan.crashes.Crashes()))
	}
	if claim.isIsolated() {
		e.isolated = new(claim.rows[0].key)
	}
	return e
}

// survivals are the entries in the crash table that batches could not clear when they ended. They
// outlive their session, and wait for TakeBackCrashes.
type survivals struct {
	mu      sync.Mutex
	entries []*crashEntries
}

func (s *survivals) add(entries ...*crashEntries) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = append(s.entries, entries...)
}

func (s *survivals) take() (entries []*crashEntries) {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries, s.entries = s.entries, nil
	return entries
}

// survived hands the entries that a claim could not clear to TakeBackCrashes. It is called after
// the claim's last write to the crash table, whether that has worked or not.
func (s *Store) survived(claim *claim) {
	if claim.entries != nil {
		s.survivals.add(claim.entries)
		claim.entries = nil
	}
}

// TakeBackCrashes records that the relay has survived batches whose end it could not record.
func (s *Store) TakeBackCrashes(ctx context.Context) error {
	entries := s.survivals.take()
	for i, e := range entries {
		if err := s.takeBack(ctx, e); err != nil {
			s.survivals.add(entries[i:]...)
			return s.HandleError("take back crashes", err)
		}
	}
	return nil
}

// takeBack corrects the crash table for one batch. Its transaction does not begin with guard.sql,
// because the batch's session may have ended. It commits asynchronously, as the entry that it takes
// back did.
func (s *Store) takeBack(ctx context.Context, e *crashEntries) error {
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		tx := &transaction{connection: &connection{e.session, s, conn, stmts}, batch: *postgres.AsynchronousBatch()}
		tx.queue("crashes_take_back", pgx.NamedArgs{
			"shards":          e.shards,
			"crashes":         e.crashes,
			"retries":         e.isRetry,
			"entered_at":      e.enteredAt,
			"has_lost_shards": e.session.owner.Ended(),
		})
		if row := e.isolated; row != nil {
			tx.queue("unfail_poison", pgx.NamedArgs{
				"ids":        stmts.IDs([]string{row.ID}),
				"partitions": []string{row.Partition},
				"entered_at": e.enteredAt,
			})
		}
		return tx.commit(ctx)
	})
}
