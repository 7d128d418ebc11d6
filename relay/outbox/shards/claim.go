package shards

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/cursor"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// claim is the store's side of one batch, from the reservation of its shards until Finish. One
// goroutine has it at a time.
type claim struct {
	plan
	session *session

	// stmts are the statements that listed the rows. The store gets new statements when the table is
	// altered or rewritten, so a settle compares the two to notice such a change.
	stmts *sqlstore.Statements
	// isListing is set once the guard and the ownership check have passed, and the result of the
	// listing is being read. isListed is set once the scans have run to their end and table is filled.
	isListing, isListed bool
	table               tableState
	// tableReadAt is when table.Now arrived, on the local clock.
	tableReadAt time.Time
	// sawLastDrawn is set if a listed row has the last number that the sequence has given out.
	sawLastDrawn bool
	// writers are the open transactions that may have drawn a number. They are read only if the view
	// has a long writer without an XID, whose end no snapshot would show.
	writers []cursor.Writer
	// rows and events belong together by index.
	rows   []row
	events []event.Event
	memory reusedMemory

	// blocked counts the rows that the claim has marked as blocked. poisonFailed has the poison event
	// that it has marked as FAILED, if any.
	blocked      int
	poisonFailed []event.Event
	// entries is set while the crash table may say that the batch is being sent.
	entries *crashEntries
	// entry is the batch's entry in the journal. It is nil unless delivery is exactly once.
	entry *journal.Batch
	// settledBeforeFallback counts the rows that settle_sent.sql removed although it missed others.
	settledBeforeFallback int
}

// tableState is the result of claim_state.sql.
type tableState struct {
	Now                   time.Time
	ReadOnly              bool
	HasDelayed, HasHalted bool
	SequencePosition      *int64
	OpenWriters           []uint32
	// Assertion is always 0, because the statement fails on another version of the table.
	Assertion int32
}

// row identifies a claimed row.
type row struct {
	key     sqlstore.RowKey
	eventID string
	// number is the value of the ordering column. It identifies the row only within epoch, which is
	// the cursor's epoch at the time of the claim.
	number, keyHash int64
	epoch           int
	tid             pgtype.TID
	xmin            uint32
	attempts, bytes int64
	hasContent      bool
	// published is set once the broker has the event. recorded is set once the table has the event's
	// outcome, or says that the row is blocked.
	published, recorded bool
	// isStuck is set if the database has refused to remove the published row.
	isStuck bool
	// mayBeRemoved is set if a settle of this relay has removed the row, or may have.
	mayBeRemoved bool
}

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

// collect reads the result of a claim statement.
func (c *claim) collect(result pgx.Rows, m *outbox.Mapping, types *event.ColumnTypes) error {
	c.isListing = true
	content := sqlstore.Content{Payloads: c.memory.payloads}
	defer func() { c.memory.payloads = content.Payloads }()
	var (
		r               = row{epoch: c.view.Epoch()}
		attempts, bytes pgtype.Int8
	)
	columns := content.ScanTargets()
	if c.needsCrashEntry {
		columns = sqlstore.ScanTargets{"id": columns["id"], "partition": columns["partition"], "event_id": columns["event_id"]}
	}
	maps.Copy(columns, sqlstore.ScanTargets{
		"number": &r.number, "key_hash": &r.keyHash, "tid": &r.tid, "version": &r.xmin, "attempts": &attempts, "bytes": &bytes,
	})
	return columns.ForEach(result, func() error {
		e, fits := event.Event{}, true
		if !c.needsCrashEntry {
			e, fits = content.Event(m, types, time.Time{})
		}
		if !fits || len(c.rows) == c.limit || c.scanOf(r.keyHash) == nil {
			return sqlstore.ErrUnexpectedResult
		}
		r.key, r.eventID, r.attempts, r.bytes = content.RowKey(), content.EventID(), attempts.Int64, max(bytes.Int64, int64(len(e.Payload)))
		r.hasContent = !c.needsCrashEntry && r.bytes <= c.inlineBytes()
		c.append(r, e)
		return nil
	})
}

// fewRows is the size up to which the slices of a batch grow by append. A larger batch is likely to
// reach its limit, so room for that is then allocated at once.
const fewRows = 64

func (c *claim) append(r row, e event.Event) {
	if len(c.rows) == fewRows && c.limit > fewRows {
		c.rows, c.events = slices.Grow(c.rows, c.limit-fewRows), slices.Grow(c.events, c.limit-fewRows)
	}
	c.rows, c.events = append(c.rows, r), append(c.events, e)
}

// reusedMemory spares the garbage collector work under a backlog.
type reusedMemory struct {
	payloads sqlstore.PayloadBuffer
	// These slices are those of the previous batch.
	previousRows   []row
	previousEvents []event.Event
}

// reuseMemoryOf takes over the payload buffer of previous, which is free because that batch is
// published. The rows and events of previous are still needed to settle it, so c only keeps those
// slices for the claim after it, and uses the slices of the batch before previous.
func (c *claim) reuseMemoryOf(previous *claim) {
	c.rows, c.events = previous.memory.previousRows[:0], previous.memory.previousEvents[:0]
	c.memory = reusedMemory{previous.memory.payloads.Reuse(), previous.rows, previous.events}
}

// maxClaimBytes bounds the payloads of one claim.sql.
const maxClaimBytes = 8 << 20

// inlineBytes is the size up to which claim.sql returns a payload.
func (c *claim) inlineBytes() int64 {
	return min(cmp.Or(c.request.ReadBytes, c.request.Bytes, maxClaimBytes), maxClaimBytes) / int64(c.limit)
}

// limitBytes drops the rows that exceed the request's limit of bytes. The first row always stays,
// however large it is.
func (c *claim) limitBytes() {
	listed, bytes := len(c.rows), int64(0)
	c.remove(func(r *row) bool {
		bytes += r.bytes
		return c.request.Bytes > 0 && bytes > c.request.Bytes && r != &c.rows[0]
	})
	c.resize(listed, len(c.rows))
}

// resize tells the planner how many rows were listed, and how many of them had room in the batch.
// The planner shrinks or enlarges the next claims, and the shards that were cut off keep their
// turn.
func (c *claim) resize(listed, fit int) {
	c.session.planner.resize(listed, fit, c.request.Rows)
	if 0 < fit && fit < listed {
		c.session.planner.keepTurn(&c.plan, c.scansAfter(&c.rows[fit-1]))
	}
}

// scansAfter are the scans that follow the one which has listed r.
func (c *claim) scansAfter(r *row) []*scan {
	return c.scans[slices.Index(c.scans, c.scanOf(r.keyHash))+1:]
}

// remove takes rows out of the batch. Those without a recorded outcome are claimed again.
func (c *claim) remove(matches func(*row) bool) {
	kept := 0
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case !matches(r):
			if kept < i {
				c.rows[kept], c.events[kept] = *r, c.events[i]
			}
			kept++
		case !r.recorded:
			c.keepForNextScan(r)
		}
	}
	clear(c.events[kept:])
	c.rows, c.events = c.rows[:kept], c.events[:kept]
}

// keepForNextScan notes that a row is still queued, so that the position of its shard does not move
// past it.
func (c *claim) keepForNextScan(r *row) {
	if scan := c.scanOf(r.keyHash); scan != nil {
		// A journal repeat also has rows of unreserved shards.
		scan.resumeAt = min(scan.resumeAt, r.number)
	}
}

func (c *claim) numbers(yield func(int64) bool) {
	for i := range c.rows {
		if !yield(c.rows[i].number) {
			return
		}
	}
}

func (c *claim) isIsolated() bool { return c.request.SuspectedPoison && len(c.rows) == 1 }

// wholeTable is the OrderKey of all events with ordering mode Table.
var wholeTable = []byte("table")

// batch hands the events to the pipeline.
func (c *claim) batch(order sqlstore.Order) event.Batch {
	b := event.Batch{
		Started:      time.Now(),
		AgedAt:       c.tableReadAt,
		Events:       c.events,
		Claim:        c,
		Isolated:     c.isIsolated(),
		PoisonFailed: c.poisonFailed,
	}
	b.Lease = c.session.owner.LeaseLeft(b.Started)
	if c.entry != nil {
		b.Journal = c.entry
	}
	b.LastDrawn, b.SawLastDrawn = c.table.SequencePosition, c.sawLastDrawn
	b.More, b.PoisonWaiting = c.session.planner.waiting()
	for i := range b.Events {
		e := &b.Events[i]
		e.Attempts = int(c.rows[i].attempts) + 1
		if order.OrdersTable {
			e.OrderedBy = wholeTable
		}
		if b.Isolated {
			e.Attempts += c.scans[0].crashes.FailuresInARow()
		}
		if !e.CreatedAt.IsZero() {
			e.Age = max(0, c.table.Now.Sub(e.CreatedAt))
		}
	}
	return b
}

// splitScans divides the scans into those that have rows in the batch and those that have none.
func (c *claim) splitScans() (used, empty []*scan) {
	var hasRows [Count]bool
	for i := range c.rows {
		hasRows[shardOf(c.rows[i].keyHash)] = true
	}
	for _, scan := range c.scans {
		if hasRows[scan.shard] {
			used = append(used, scan)
		} else {
			empty = append(empty, scan)
		}
	}
	return used, empty
}

// endScans moves the positions of the scans' shards past the rows that have an outcome, and updates
// their poison records. Published rows that are still in the table go to pendingRemoval. It must be
// called before free.
func (c *claim) endScans(scans []*scan, unacked bool) {
	var left [Count]int
	for i := range c.rows {
		switch r := &c.rows[i]; {
		case r.recorded || !slices.Contains(scans, c.scanOf(r.keyHash)):
		case r.published:
			c.session.planner.removeLater(*r)
		default:
			c.keepForNextScan(r)
			left[shardOf(r.keyHash)]++
		}
	}
	for _, scan := range scans {
		if c.isRetry {
			c.session.planner.setRetriesDue(scan.shard, len(c.rows)+c.blocked > 0 || c.onlyBlocks)
		} else {
			c.session.cursor.Advance(c.view, c.progress(scan))
		}
		hasBlockedRetries := c.isRetry && c.blocked > 0
		hasRowsAfterBlocked := scan.hasBlocked && scan.resumeAt != cursor.End
		if hasBlockedRetries || hasRowsAfterBlocked {
			c.session.planner.mayBlockMore(scan.shard, c.isRetry)
		}
		if unacked && left[scan.shard] > 0 {
			scan.crashes.Failed(c.passed(scan), left[scan.shard])
		} else if c.needsCrashEntry && !c.onlyBlocks {
			scan.crashes.Survived(c.survivedBatch(scan))
		}
	}
}

func (c *claim) progress(s *scan) cursor.Progress {
	return cursor.Progress{Shard: s.shard, ResumeAt: s.resumeAt, FoundRows: len(c.rows) > 0}
}

// free ends the reservation of some scans, and reports whether their shards are worth another
// claim.
func (c *claim) free(scans []*scan) (again bool) { return c.session.planner.free(&c.plan, scans) }

func rowsWhere(all []row, matches func(i int) bool) (found []*row) {
	for i := range all {
		if matches(i) {
			found = append(slices.Grow(found, len(all)-i), &all[i])
		}
	}
	return found
}

func setRecorded(some []*row, recorded bool) {
	for _, r := range some {
		r.recorded = recorded
	}
}

// ctidArgs returns the arguments of the template "unchangedRows" in shared_rows.sql, which needs
// the rows sorted by ctid.
func ctidArgs(some []*row) pgx.NamedArgs {
	sorted := slices.Clone(some)
	slices.SortFunc(sorted, func(a, b *row) int {
		return cmp.Or(cmp.Compare(a.tid.BlockNumber, b.tid.BlockNumber), cmp.Compare(a.tid.OffsetNumber, b.tid.OffsetNumber))
	})
	n := len(sorted)
	tids, versions := make(pgtype.FlatArray[*pgtype.TID], n), make(pgtype.FlatArray[*pgtype.Uint32], n)
	// The driver converts each element to an interface. That allocates for a value but not for a
	// pointer, so the arrays hold pointers.
	values := make([]pgtype.Uint32, n)
	for i, r := range sorted {
		values[i] = pgtype.Uint32{Uint32: r.xmin, Valid: true}
		tids[i], versions[i] = &r.tid, &values[i]
	}
	return pgx.NamedArgs{"tids": tids, "versions": versions}
}

// rowArgs returns the arguments of the template "fromClaimedRows" in shared_rows.sql.
func (c *connection) rowArgs(some []*row) pgx.NamedArgs {
	n := len(some)
	ids, partitions, events, versions := make([]string, n), make([]string, n), make([]string, n), make([]uint32, n)
	for i, r := range some {
		ids[i], partitions[i], events[i], versions[i] = r.key.ID, r.key.Partition, r.eventID, r.xmin
	}
	return pgx.NamedArgs{"ids": c.stmts.IDs(ids), "partitions": partitions, "events": events, "versions": versions}
}

// byOrdinal maps a result row back to one of some. The result's column ordinal is the row's place
// in the arrays of rowArgs, counted from 1.
func byOrdinal(some []*row) pgx.RowToFunc[*row] {
	return func(result pgx.CollectableRow) (*row, error) {
		ordinal, err := pgx.RowTo[int](result)
		if err != nil || ordinal < 1 || ordinal > len(some) {
			return nil, cmp.Or(err, sqlstore.ErrUnexpectedResult)
		}
		return some[ordinal-1], nil
	}
}

// read fetches the content that the claim has left out. A row that has changed meanwhile is left to
// the next claim, together with the later rows of its key.
func (c *connection) read(ctx context.Context, claim *claim) error {
	reader := sqlstore.Reader{
		Table: c.store.Table, Rows: make([]sqlstore.ClaimedRow, len(claim.rows)), MaxBytes: claim.request.Bytes,
		Query: func(ctx context.Context, q sqlstore.RowQuery) error { return c.queryRows(ctx, claim, q) },
	}
	for i := range claim.rows {
		r := &claim.rows[i]
		reader.Rows[i] = sqlstore.ClaimedRow{Key: r.key, Bytes: r.bytes, Event: claim.events[i], IsRead: r.hasContent}
		r.hasContent = false
	}
	if err := reader.Read(ctx); err != nil {
		return err
	}
	for i := range reader.Rows {
		claim.events[i], claim.rows[i].hasContent = reader.Rows[i].Event, reader.Rows[i].IsRead
		claim.events[i].ID = cmp.Or(claim.events[i].ID, claim.rows[i].eventID)
	}
	if len(reader.Rows) < len(claim.rows) {
		claim.resize(len(claim.rows), len(reader.Rows))
	}
	changed := map[int64]bool{}
	claim.remove(func(r *row) bool {
		if !r.hasContent {
			changed[r.keyHash] = true
		}
		return changed[r.keyHash]
	})
	return nil
}

// queryRows runs one query of the reader, normally on the claim's own connection. It takes another
// connection from the pool if the query may overlap with others, or if an unreadable row has closed
// the claim's connection or used up its time.
func (c *connection) queryRows(ctx context.Context, claim *claim, q sqlstore.RowQuery) error {
	some := make([]*row, len(q.Rows))
	for place, i := range q.Rows {
		some[place] = &claim.rows[i]
	}
	query := func(ctx context.Context, c *connection) error {
		args, tx := c.rowArgs(some), c.begin()
		args["max_bytes"] = q.MaxBytes
		tx.queue(q.Statement, args).Query(q.Scan)
		return tx.commit(ctx)
	}
	if !q.MayOverlap && !c.conn.Conn().IsClosed() && c.hasTimeForStatement(ctx) {
		return query(ctx, c)
	}
	return c.store.withConnection(context.WithoutCancel(ctx), c.session, query)
}

// abandon ends a claim that has failed, and makes the next one avoid the cause. It returns the
// error to report.
func (c *connection) abandon(ctx context.Context, claim *claim, err error) error {
	if claim.needsCrashEntry && !claim.isListed {
		if hasMarked := c.failUnreadableIDs(ctx, claim, err); hasMarked {
			err = errRescan
		}
	}
	timedOut, mayBeRow := sqlstore.IsTimeout(err), sqlstore.MayBeUnreadable(err)
	// When claim.sql fails on the content of a row, it cannot tell which row that was. The shards are
	// therefore put on probation: their next rows are listed without content, and read.sql can then
	// single out the row.
	wasListingContent := !claim.needsCrashEntry && !claim.isListed
	mayBeContent := wasListingContent && (timedOut || mayBeRow)
	for _, scan := range claim.scans {
		if timedOut && !claim.isListed {
			// The server may have sent some rows before it met too many dead ones.
			c.cursor.TimedOut(scan.shard)
		}
		switch {
		case mayBeContent:
			scan.crashes.Distrust(claim.request.Rows)
		case mayBeRow: // Suspected shards are claimed one by one, so the others go on.
			scan.crashes.Failed(claim.passed(scan), claim.limit)
		default:
			scan.crashes.Abandoned(claim.passed(scan))
		}
	}
	if timedOut {
		c.planner.timedOut(claim.limit, c.stmts.Layout.Sequence.HasPosition())
	}
	_ = c.clearEntries(ctx, claim) // The next claim of these shards writes them again.
	c.store.survived(claim)
	claim.free(claim.scans)
	// isListing shows that the guard and the ownership check have passed, so the error is about a row.
	// A response that is too large hides their results as well, and leaves isListing unset.
	hasReachedRows := claim.isListing || errors.Is(err, postgres.ErrResponseTooLarge)
	if mayBeContent && mayBeRow && hasReachedRows {
		return errRescan
	}
	return err
}

// failUnreadableIDs looks for rows whose ids cannot be read, and marks them as FAILED. It reports
// whether it has marked any, and so removed the cause of err. It returns no error, because the next
// claim would fail in the same way and call it again.
func (c *connection) failUnreadableIDs(ctx context.Context, claim *claim, err error) bool {
	rows := c.store.FindUnreadableIDs(ctx, c.conn, c.stmts, err, claim.listArgs())
	if rows == nil {
		return false
	}
	tx, failed := c.begin(), 0
	tx.queueExec("unreadable_fail", rows, &failed)
	return tx.commit(ctx) == nil && failed > 0
}
