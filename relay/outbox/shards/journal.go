package shards

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/poison"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// This file writes the entries of batches for package journal. journal_takeover.go reads them.

func (s *Store) newJournal() *journal.Journal {
	if !s.config.ExactlyOnce {
		return nil
	}
	return journal.New(&s.history, func(cause string, eventIDs []string) {
		if s.config.InDoubt != nil {
			s.config.InDoubt(cause, eventIDs)
		}
	})
}

// keyFormatHash covers what decides a record's key, and is not in the row's key hash. With ordering
// mode Table, that includes the key column. Its hash leaves the shard's bits alone, so that a row
// whose digest has not changed is still in the same shard.
func (c Config) keyFormatHash() int64 {
	hash := journal.KeyFormatHash(c.KeyFormat)
	if c.Order.OrdersTable {
		hash ^= journal.KeyFormatHash(c.Mapping.Key) * Count
	}
	return hash
}

func (s *Store) inJournal(r *row) journal.Row {
	digest := journal.Digest(r.eventID, r.keyHash^s.keyFormatHash)
	return journal.Row{ID: r.key.ID, Partition: r.key.Partition, Version: r.xmin, Digest: digest}
}

func (c *connection) journalRows(claim *claim) []journal.ClaimedRow {
	rows := make([]journal.ClaimedRow, len(claim.rows))
	hasReusableIDs := c.store.config.hasReusableEventIDs(c.stmts.Layout)
	for i := range claim.rows {
		r := &claim.rows[i]
		rows[i] = journal.ClaimedRow{Row: c.store.inJournal(r), EventID: r.eventID, Shard: shardOf(r.keyHash), Number: r.number}
		if createdAt := claim.events[i].CreatedAt; !hasReusableIDs || !createdAt.IsZero() {
			rows[i].Fingerprint = journal.Fingerprint(r.eventID, r.number, createdAt)
		}
	}
	return rows
}

// beginEntry gives a batch its entry. The publisher writes it.
func (c *connection) beginEntry(claim *claim) {
	if c.journal == nil || len(claim.rows) == 0 {
		return
	}
	var pending [Count][]journal.Row
	for _, r := range c.planner.pendingRows() {
		pending[shardOf(r.keyHash)] = append(pending[shardOf(r.keyHash)], c.store.inJournal(&r))
	}
	shards := make([]journal.Shard, len(claim.scans))
	for i, scan := range claim.scans {
		shards[i] = journal.Shard{ID: scan.shard, Pending: pending[scan.shard], MayHavePoison: scan.crashes.State != poison.Trusted}
	}
	slices.SortFunc(shards, func(a, b journal.Shard) int { return cmp.Compare(a.ID, b.ID) })
	claim.entry = c.journal.Begin(journal.Claim{
		Rows: c.journalRows(claim), Now: claim.table.Now, IsRetry: claim.isRetry, Commit: c.store.journalCommit(c.session),
	}, shards)
}

// journalCommit returns the function with which a batch commits its journal writes. Each write
// takes a connection from the pool, because the claim has given its own back by then.
func (s *Store) journalCommit(session *session) journal.Commit {
	return func(ctx context.Context, w journal.Write) error {
		err := s.withConnection(ctx, session, func(ctx context.Context, c *connection) error { return c.writeJournal(ctx, w) })
		if isStale(err) {
			return journal.ErrOvertaken
		}
		return err
	}
}

// isStale says whether the transaction has changed nothing, because the batch's shards may have
// other owners.
func isStale(err error) bool {
	return errors.Is(err, errSessionEnded) || errors.Is(err, journal.ErrOvertaken)
}

// writeJournal does not touch the outbox, so it also works while that is locked.
func (c *connection) writeJournal(ctx context.Context, w journal.Write) error {
	return c.begin().commitJournalWrite(ctx, w)
}

// tryJournalWrite is writeJournal with a short lock timeout. The claimer uses it, because one
// locked record must not delay the claims of all other shards.
func (c *connection) tryJournalWrite(ctx context.Context, w journal.Write) error {
	return c.beginWithLockTimeout(new(shortLockTimeout)).commitJournalWrite(ctx, w)
}

// commitJournalWrite appends a journal write to tx, and commits. It treats a record that another
// transaction has locked as if another relay had changed it: a lock timeout becomes
// journal.ErrOvertaken. The relay then takes the affected shards again, and journal_take.sql skips
// only those whose record is still locked.
func (tx *transaction) commitJournalWrite(ctx context.Context, w journal.Write) error {
	tx.queueJournalWrite(w)
	err := tx.store.DB().Flush(ctx, tx.conn, &tx.batch)
	if postgres.IsLockTimeout(err) {
		return journal.ErrOvertaken
	}
	return err
}

func (tx *transaction) queueJournalWrite(w journal.Write) {
	tx.queue("journal_write", pgx.NamedArgs{
		"shards":         w.Shards,
		"generations":    w.Generations,
		"published":      w.Published,
		"given_up":       w.GivenUp,
		"home":           w.Home,
		"entry":          w.Entry,
		"entry_shards":   w.EntryShards,
		"entered_at":     w.EnteredAt,
		"failed_repeats": w.FailedRepeats,
		"in_doubt":       w.InDoubt,
		"durable":        w.IsDurable,
	}).QueryRow(func(row pgx.Row) error {
		err := row.Scan(nil, nil)
		if postgres.GuardReason(err) != "" {
			return journal.ErrOvertaken
		}
		return err
	})
}

// queueClose makes tx close the entry of a claim. markClosed must follow the commit.
func (tx *transaction) queueClose(claim *claim) (markClosed func()) {
	if claim.entry.IsClosed() {
		return func() {}
	}
	w, markClosed := claim.entry.Closing()
	tx.queueJournalWrite(w)
	return markClosed
}

// closeEntry closes the claim's journal entry in a transaction of its own. No row may change while
// an open entry names it, so closeEntry must be called before any write to the rows whose
// transaction does not close the entry itself.
func (c *connection) closeEntry(ctx context.Context, claim *claim) error {
	return claim.entry.Close(ctx, c.writeJournal)
}

// doubtChanged is called after a settle has found fewer rows than it was given. With integer event
// ids, a settle matches rows by their version, and so misses a row that has changed since the
// claim. A later claim publishes that row again, so doubtChanged counts its event as in doubt.
func (c *connection) doubtChanged(ctx context.Context, settled []*row) error {
	if c.journal == nil || !c.store.config.hasReusableEventIDs(c.stmts.Layout) {
		return nil
	}
	named := make([]journal.Row, len(settled))
	for i, r := range settled {
		named[i] = c.store.inJournal(r)
	}
	found, err := c.findRows(ctx, named, make([]time.Time, len(named)))
	if err != nil {
		return err
	}
	for i := range found {
		if r := &found[i]; r.isChanged && (!r.isFailed || r.wasMarked) {
			c.journal.Changed(shardOf(r.keyHash), r.eventID)
		}
	}
	return nil
}

// withoutOpenEvents replaces the settlement with Leave for each event that is still open in the
// journal entry. Only a repeat of the entry can tell whether the broker has such an event, and the
// repeat needs its row unchanged.
func (c *claim) withoutOpenEvents(settlements []event.Settlement) []event.Settlement {
	open := c.entry.OpenEvents()
	if len(open) > 0 {
		settlements = slices.Clone(settlements)
	}
	for _, i := range open {
		settlements[i] = event.Settlement{Action: event.Leave}
	}
	return settlements
}

// finishEntry makes a last attempt to close the claim's journal entry. If that fails, no row counts
// as published any more. The rows then stay out of pendingRemoval, and remain in the table for the
// repeat of the entry.
func (s *Store) finishEntry(ctx context.Context, claim *claim) {
	if claim.entry.Close(ctx, s.journalCommit(claim.session)) != nil {
		for i := range claim.rows {
			claim.rows[i].published = false
		}
	}
	claim.entry.Finish()
}

// signalJournal wakes the claimer if the journal should be read again for shards that are not
// ready. The entry that they wait for may have been closed, or be due for a repeat.
func (s *Store) signalJournal(session *session) {
	if read, _ := session.journal.ToRead(session.owner.FreeShards()); len(read) > 0 {
		s.signal()
	}
}

// countInDoubt queues the query for the number of events in doubt in the transaction of a backlog
// sample.
func (s *Store) countInDoubt(tx *pgx.Batch, stmts *sqlstore.Statements, count *int64) {
	if s.config.ExactlyOnce {
		tx.Queue(stmts.Get("journal_in_doubt").SQL).QueryRow(func(row pgx.Row) error { return row.Scan(count) })
	}
}
