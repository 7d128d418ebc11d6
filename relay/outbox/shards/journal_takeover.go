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
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// followJournal reads the journal for the relay's shards that are not ready, and makes those ready
// that no open entry names. If one of them is the home of an open entry, it returns the batch that
// repeats that entry.
func (c *connection) followJournal(ctx context.Context, request event.ClaimRequest) (repeat event.Batch, err error) {
	if err := c.journal.Failure(); err != nil {
		return repeat, err
	}
	shards, untaken := c.journal.ToRead(c.owner.FreeShards())
	if len(shards) == 0 || request.SuspectedPoison {
		return repeat, nil
	}
	claim := &claim{plan: c.planner.planRepeat(shards), session: c.session}
	defer func() {
		if len(repeat.Events) == 0 {
			claim.free(claim.scans)
		}
	}()
	shards = claim.shards()
	table, taken, err := c.readJournal(ctx, claim, slices.DeleteFunc(untaken, func(id int64) bool { return !slices.Contains(shards, id) }))
	if err == nil && len(taken) > 0 {
		err = c.doubtRowsNamedElsewhere(ctx, table, taken)
	}
	if err != nil {
		return repeat, err
	}
	free, home := c.journal.Read(table, shards, taken)
	if err := c.rememberPublished(ctx, free); err != nil {
		return repeat, err
	}
	c.journal.SetReady(free)
	if home == nil {
		return repeat, nil
	}
	claim.free(slices.DeleteFunc(slices.Clone(claim.scans), func(s *scan) bool { return s.shard == home.Shard }))
	repeat, err = c.claimRepeat(ctx, claim, table, home)
	if errors.Is(err, journal.ErrOvertaken) {
		return event.Batch{More: true}, nil
	}
	return repeat, err
}

// readJournal raises the generations of untaken shards, and then reads all records.
func (c *connection) readJournal(ctx context.Context, claim *claim, untaken []int64) (table []journal.Record, taken []int64, err error) {
	tx, args := c.begin(), pgx.NamedArgs{"shards": untaken, "known": c.store.history.Generations()}
	c.store.QueueOwnershipCheck(&tx.batch)
	if len(untaken) > 0 {
		if err := c.store.ConfirmOwnTables(ctx, c.conn.Conn(), c.stmts); err != nil {
			return nil, nil, err
		}
		var shard int64
		tx.queue("journal_rewound", args)
		tx.queue("journal_create", args)
		tx.queue("journal_take", args).Query(func(result pgx.Rows) error {
			return sqlstore.ScanTargets{"shard": &shard, "synchronous_commit": nil}.ForEach(result, func() error {
				taken = append(taken, shardOf(shard))
				return nil
			})
		})
	}
	table, claim.table.Now, err = tx.commitWithRecords(ctx, c.stmts.Get("journal_read"))
	claim.tableReadAt = time.Now()
	return table, taken, err
}

// commitWithRecords appends read to tx, commits, and returns the records with the database's time.
// read is journal_read.sql, rendered for the relay's own journal table or for a second one.
func (tx *transaction) commitWithRecords(ctx context.Context, read sqlstore.Query) (table []journal.Record, now time.Time, err error) {
	type record struct {
		journal.Record
		Now time.Time
	}
	var found []record
	tx.batch.Queue(read.SQL).Query(func(result pgx.Rows) (err error) {
		found, err = pgx.CollectRows(result, pgx.RowToStructByName[record])
		return err
	})
	if err := tx.commit(ctx); err != nil {
		return nil, now, err
	}
	for i := range found {
		table, now = append(table, found[i].Record), found[i].Now
	}
	return table, now, nil
}

// storedRow is the current state of an outbox row that the journal names. It has the same primary
// key, and is either unchanged or seems to hold the same event.
type storedRow struct {
	row
	isChanged, hasSameKey, isFailed, isReplayed, isWaiting bool
	// wasMarked is set if the row's last failure came from a user who marked the rows of its topic as
	// FAILED (mark_failed.sql). It stays set after a replay.
	wasMarked bool
}

// hasLaterOutcome says whether the row has failed or was replayed after the publication that the
// journal names. Its next publication is then an intended one, and no duplicate. A row that a user
// has marked as FAILED does not count, because it may have been marked while its event was being
// sent.
func (r *storedRow) hasLaterOutcome() bool {
	if r.wasMarked {
		return false
	}
	return r.isFailed || (r.isChanged && r.isReplayed)
}

// findRows looks up rows that the journal names, and returns those that are still unpublished in
// the outbox, in the given order. It leaves out a row whose primary key another event has taken.
// writtenAt has, for each row, the time at which the record that names it was written.
func (c *connection) findRows(ctx context.Context, rows []journal.Row, writtenAt []time.Time) (found []storedRow, err error) {
	ids, partitions := make([]string, len(rows)), make([]string, len(rows))
	for i, r := range rows {
		ids[i], partitions[i] = r.ID, r.Partition
	}
	r, ordinal := storedRow{row: row{epoch: c.cursor.View().Epoch()}}, 0
	columns := sqlstore.ScanTargets{
		"ordinal": &ordinal, "event_id": &r.eventID, "number": &r.number, "key_hash": &r.keyHash, "version": &r.xmin, "bytes": &r.bytes,
		"is_failed": &r.isFailed, "is_replayed": &r.isReplayed, "is_waiting": &r.isWaiting, "was_marked": &r.wasMarked,
	}
	tx := c.begin()
	args := pgx.NamedArgs{"ids": c.stmts.IDs(ids), "partitions": partitions, "written_at": writtenAt}
	tx.queue("journal_rows", args).Query(func(result pgx.Rows) error {
		return columns.ForEach(result, func() error {
			if ordinal < 1 || ordinal > len(rows) {
				return sqlstore.ErrUnexpectedResult
			}
			named := rows[ordinal-1]
			r.key, r.isChanged = sqlstore.RowKey{ID: named.ID, Partition: named.Partition}, r.xmin != named.Version
			current := c.store.inJournal(&r.row)
			r.hasSameKey = current.HasSameKeyHash(named)
			if !r.isChanged || current.MayBeSameEvent(named) {
				found = append(found, r)
			}
			return nil
		})
	})
	err = tx.commit(ctx)
	return found, err
}

// rememberPublished puts the rows that the records list as published into pendingRemoval, so that
// they are removed and not sent again. A row that has changed since is counted as in doubt and
// published again. With ordering by key, so are the later rows of its key.
func (c *connection) rememberPublished(ctx context.Context, records []journal.Record) error {
	var named []journal.Row
	var writtenAt []time.Time
	for i := range records {
		rows, err := journal.DecodeRows(records[i].Published)
		if err != nil {
			return err
		}
		named, writtenAt = append(named, rows...), append(writtenAt, slices.Repeat([]time.Time{records[i].WrittenAt}, len(rows))...)
	}
	if len(named) == 0 {
		return nil
	}
	found, err := c.findRows(ctx, named, writtenAt)
	if err != nil {
		return err
	}
	isKnown := map[sqlstore.RowKey]bool{}
	for _, r := range c.planner.pendingRows() {
		isKnown[r.key] = true
	}
	found = slices.DeleteFunc(found, func(r storedRow) bool { return isKnown[r.key] || (r.isChanged && r.hasLaterOutcome()) })
	isTouched := map[int64]bool{}
	for _, r := range byNumber(found) {
		if r.isChanged || isTouched[r.keyHash] {
			isTouched[r.keyHash] = c.store.config.Order.ByKey
			c.journal.Changed(shardOf(r.keyHash), r.eventID)
			continue
		}
		r.published = true
		c.planner.removeLater(r.row)
	}
	_ = c.removePending(ctx) // Claims and a background task meet the same error.
	if !slices.ContainsFunc(found, func(r storedRow) bool { return !r.hasSameKey }) {
		return nil
	}
	return c.doubtMovedRows(ctx, records[0].Shard, namedRows{named, writtenAt})
}

// doubtMovedRows counts as in doubt the published rows that are still in the table and that another
// key or ordering mode may have moved to another shard. That shard's record does not list them, so
// its next owner could publish them again. The next write of countIn stores the count.
func (c *connection) doubtMovedRows(ctx context.Context, countIn int64, published namedRows) error {
	left, err := c.findRows(ctx, published.rows, published.writtenAt)
	var eventIDs []string
	for i := range left {
		if r := &left[i]; !r.hasSameKey && !r.isChanged {
			eventIDs = append(eventIDs, r.eventID)
		}
	}
	c.journal.Doubt(journal.CauseOtherKey, countIn, eventIDs...)
	return err
}

func byNumber(rows []storedRow) []storedRow {
	slices.SortStableFunc(rows, func(a, b storedRow) int { return cmp.Compare(a.number, b.number) })
	return rows
}

// claimRepeat returns the batch that repeats the entry in the record home. If none of its events
// can be sent, it closes the entry instead.
func (c *connection) claimRepeat(ctx context.Context, claim *claim, table []journal.Record, home *journal.Record) (event.Batch, error) {
	entry, err := journal.DecodeEntry(home.Entry)
	if err != nil {
		return event.Batch{}, err
	}
	named := slices.Concat(entry.Rows...)
	found, err := c.findRows(ctx, named, slices.Repeat([]time.Time{home.WrittenAt}, len(named)))
	if err != nil {
		return event.Batch{}, err
	}
	journalClaim := journal.Claim{Now: claim.table.Now, Commit: c.store.journalCommit(c.session)}
	claim.entry, err = c.journal.Adopt(ctx, table, home, journalClaim, c.tryJournalWrite)
	if err != nil {
		return event.Batch{}, err
	}
	if claim.entry.MayRepeat() {
		err = c.readRepeat(ctx, claim, byNumber(found))
	}
	if errors.Is(err, errRescan) {
		// Adopt has counted this repeat as failed, and that count stays. The entry of a row that is
		// always too slow to read is thus given up in the end, and does not block its shards forever.
		claim.entry.Finish()
		return event.Batch{}, err
	}
	if err == nil {
		withOtherKey, others := leftOut(found, claim.rows)
		claim.entry.DoubtOtherKeys(withOtherKey)
		claim.entry.SetRows(entry, c.journalRows(claim), others)
	}
	if err != nil || len(claim.rows) == 0 {
		err = errors.Join(err, c.closeEntry(ctx, claim))
		claim.entry.Finish()
		return event.Batch{More: true}, err
	}
	batch := claim.batch(c.store.config.Order)
	batch.More = true
	return batch, nil
}

// readRepeat reads the content of the entry's rows that may be sent again. It leaves out a row that
// has another key now, is invalid, or has changed and is FAILED or not yet due. With integer event
// ids it leaves out every changed row: such a row may hold another event, which must not overtake
// the earlier events of its key. With ordering by key, the later rows of these keys are left out
// too.
func (c *connection) readRepeat(ctx context.Context, claim *claim, found []storedRow) error {
	isBlocked := map[int64]bool{}
	for _, r := range found {
		isNoLongerDue := r.isChanged && (r.isFailed || r.isWaiting)
		mayBeAnotherEvent := r.isChanged && c.store.config.hasReusableEventIDs(c.stmts.Layout)
		mayRepeat := r.hasSameKey && !isNoLongerDue && !mayBeAnotherEvent
		if isBlocked[r.keyHash] || !mayRepeat {
			isBlocked[r.keyHash] = c.store.config.Order.ByKey
			continue
		}
		claim.append(r.row, event.Event{})
	}
	listed := len(claim.rows)
	if err := c.read(ctx, claim); err != nil {
		return err
	}
	if len(claim.rows) < listed || slices.ContainsFunc(claim.events, func(e event.Event) bool { return e.TooSlow }) {
		return errRescan
	}
	clear(isBlocked)
	for i := range claim.rows {
		r := &claim.rows[i]
		r.hasContent = claim.events[i].Invalid == "" && !isBlocked[r.keyHash]
		if !r.hasContent {
			isBlocked[r.keyHash] = c.store.config.Order.ByKey
		}
	}
	claim.remove(func(r *row) bool { return !r.hasContent })
	return nil
}

// leftOut returns the event ids of the rows that a repeat does not send: those whose key has
// changed, and all others.
func leftOut(found []storedRow, sent []row) (withOtherKey, others []string) {
	isSent := make(map[sqlstore.RowKey]bool, len(sent))
	for i := range sent {
		isSent[sent[i].key] = true
	}
	for i := range found {
		switch r := &found[i]; {
		case !r.hasSameKey:
			withOtherKey = append(withOtherKey, r.eventID)
		case !isSent[r.key]:
			others = append(others, r.eventID)
		}
	}
	return withOtherKey, others
}

// countRepeated takes the place of the settle for a batch that repeats an entry. It only counts the
// published events, because the owner of each shard removes their rows later.
func countRepeated(settlements []event.Settlement) (counts event.RowCounts) {
	for _, s := range settlements {
		if s.Action == event.Sent {
			counts.Sent++
		}
	}
	return counts
}

// Two rules normally prevent duplicates when a shard is taken: it waits for the entries that name
// it, and the published rows in its own record are not sent again. Both rules miss a row that only
// some other record names. The functions below count such rows as in doubt, because their events
// may already be in Kafka.

// doubtRowsNamedElsewhere counts two kinds of rows of newly taken shards as in doubt: rows that a
// second journal table names, and rows that the record of another shard names because their key was
// different when they were sent.
func (c *connection) doubtRowsNamedElsewhere(ctx context.Context, table []journal.Record, taken []int64) error {
	var others namedRows
	for i := range table {
		if r := &table[i]; !slices.Contains(taken, r.Shard) {
			// followJournal handles the records of taken shards.
			others.addEntry(r)
			// The lists of published rows are long, so only those from before this relay started are
			// checked. A change of the key column needs a restart.
			if r.WrittenAt.Before(c.firstStarted) {
				others.addPublished(r)
			}
		}
	}
	if err := c.doubtRows(ctx, journal.CauseOtherKey, others, taken, func(r *storedRow) bool { return !r.hasSameKey }); err != nil {
		return err
	}
	if c.stmts.Layout.SecondJournal == "" {
		return nil
	}
	second, _, err := c.begin().commitWithRecords(ctx, c.stmts.Get("journal_read", "OfSecondJournal"))
	if err != nil {
		return err
	}
	others = namedRows{}
	for i := range second {
		others.addEntry(&second[i])
		others.addPublished(&second[i])
	}
	return c.doubtRows(ctx, journal.CauseSecondJournal, others, taken, func(*storedRow) bool { return true })
}

// namedRows collects the rows that journal records name, each with the time at which its record was
// written. A list that cannot be decoded is skipped, because the owner of that record reports the
// error.
type namedRows struct {
	rows      []journal.Row
	writtenAt []time.Time
}

func (n *namedRows) add(r *journal.Record, rows []journal.Row) {
	n.rows, n.writtenAt = append(n.rows, rows...), append(n.writtenAt, slices.Repeat([]time.Time{r.WrittenAt}, len(rows))...)
}

func (n *namedRows) addEntry(r *journal.Record) {
	if r.Entry == nil {
		return
	}
	if entry, err := journal.DecodeEntry(r.Entry); err == nil {
		n.add(r, slices.Concat(entry.Rows...))
	}
}

func (n *namedRows) addPublished(r *journal.Record) {
	if rows, err := journal.DecodeRows(r.Published); err == nil {
		n.add(r, rows)
	}
}

// doubtRows counts a named row as in doubt if it is still unpublished in one of the given shards,
// has no later outcome, and satisfies isAffected.
func (c *connection) doubtRows(ctx context.Context, cause string, named namedRows, shards []int64, isAffected func(*storedRow) bool) error {
	if len(named.rows) == 0 {
		return nil
	}
	found, err := c.findRows(ctx, named.rows, named.writtenAt)
	if err != nil {
		return err
	}
	var eventIDs [Count][]string
	for i := range found {
		if r := &found[i]; isAffected(r) && !r.hasLaterOutcome() {
			eventIDs[shardOf(r.keyHash)] = append(eventIDs[shardOf(r.keyHash)], r.eventID)
		}
	}
	for _, shard := range shards {
		c.journal.Doubt(cause, shard, eventIDs[shard]...)
	}
	return nil
}
