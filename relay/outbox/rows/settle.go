package rows

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// errForeignBatch is a bug of the caller.
var errForeignBatch = errors.New("the batch is not of this store, or lengths differ")

func claimOf(b event.Batch) (*claim, error) {
	if b.Claim == nil && len(b.Events) == 0 {
		return &claim{}, nil
	}
	c, ok := b.Claim.(*claim)
	if !ok || len(c.ids) != len(b.Events) {
		return nil, errForeignBatch
	}
	return c, nil
}

// args returns the guard's arguments for some rows, merged with the statement's own.
func (c *claim) args(rows []int, stmts *sqlstore.Statements, more pgx.NamedArgs) pgx.NamedArgs {
	if c.tableOID != "" && c.tableOID != stmts.TableOID() {
		rows = nil
	}
	ids, generations, partitions := make([]string, len(rows)), make([]int64, len(rows)), make([]string, len(rows))
	for i, row := range rows {
		ids[i], generations[i], partitions[i] = c.ids[row], c.generations[row], c.partitions[row]
	}
	args := pgx.NamedArgs{"fence": c.fence, "ids": stmts.IDs(ids), "generations": generations, "partitions": partitions}
	maps.Copy(args, more)
	return args
}

func allOf(c *claim) []int { return c.rowsWhere(func(int) bool { return true }) }

func (c *claim) rowsWhere(keep func(row int) bool) []int {
	rows := make([]int, 0, len(c.ids))
	for row := range c.ids {
		if keep(row) {
			rows = append(rows, row)
		}
	}
	return rows
}

// Settle records one outcome per event, in one transaction per kind. Published events come first,
// so that a failure of another kind cannot undo them. After an error the counts cover the finished
// kinds, and the call is safe to repeat.
func (s *Store) Settle(ctx context.Context, b event.Batch, settlements []event.Settlement) (event.RowCounts, error) {
	c, err := claimOf(b)
	if err == nil && len(settlements) != len(b.Events) {
		err = errForeignBatch
	}
	if err != nil {
		return event.RowCounts{}, fmt.Errorf("settle: %w", err)
	}
	var settled event.RowCounts
	for _, action := range []event.Action{event.Sent, event.Retry, event.Fail} {
		rows := c.rowsWhere(func(row int) bool { return settlements[row].Action == action })
		update := s.settlement(action, c, rows, settlements)
		update.isSettle = true
		done, err := s.runGuarded(ctx, c, rows, update)
		if err != nil {
			return settled, s.recordError(ctx, "settle", err)
		}
		settled = settled.Add(done)
	}
	return settled, nil
}

// settlement is the statement that records an action.
func (s *Store) settlement(action event.Action, c *claim, rows []int, settlements []event.Settlement) guardedUpdate {
	m := s.config.Mapping
	switch action {
	case event.Retry:
		return guardedUpdate{
			statement: "settle_retry",
			args:      pgx.NamedArgs{"delays": c.delays(rows, settlements), "reasons": c.reasons(rows, settlements)},
			count:     func(n int) event.RowCounts { return event.RowCounts{Retried: n} }, isAlreadyApplied: s.isReleased,
		}
	case event.Fail:
		return guardedUpdate{
			statement: "settle_failed",
			args:      pgx.NamedArgs{"reasons": c.reasons(rows, settlements)},
			count:     func(n int) event.RowCounts { return event.RowCounts{Failed: n} }, isAlreadyApplied: endedAs(m.Failed),
		}
	case event.Sent, event.Leave:
	}
	return guardedUpdate{
		statement: "settle_sent", isSent: true,
		count: func(n int) event.RowCounts { return event.RowCounts{Sent: n} }, isAlreadyApplied: endedAs(m.Sent),
	}
}

// delays are by id, in microseconds, the unit of PostgreSQL's intervals.
func (c *claim) delays(rows []int, settlements []event.Settlement) map[string]int64 {
	values := make(map[string]int64, len(rows))
	for _, row := range rows {
		values[c.ids[row]] = max(0, settlements[row].Delay.Microseconds())
	}
	return values
}

func (c *claim) reasons(rows []int, settlements []event.Settlement) map[string]string {
	values := make(map[string]string, len(rows))
	for _, row := range rows {
		values[c.ids[row]] = sqlstore.PrintableASCII(settlements[row].Reason)
	}
	return values
}

// Release returns events, by index, to the queue and refunds their attempt. Repeated indexes count
// once. With RefundOnly the rows stay claimed.
func (s *Store) Release(
	ctx context.Context, b event.Batch, events []int, mode event.ReleaseMode,
) (event.RowCounts, error) {
	c, err := claimOf(b)
	if err != nil {
		return event.RowCounts{}, fmt.Errorf("release: %w", err)
	}
	listed := make([]bool, len(b.Events))
	for _, i := range events {
		if i < 0 || i >= len(listed) {
			return event.RowCounts{}, fmt.Errorf("release: no event %d in a batch of %d", i, len(listed))
		}
		listed[i] = true
	}
	rows := c.rowsWhere(func(row int) bool { return listed[row] })
	if mode == event.RefundOnly && s.config.Mapping.Attempts == "" {
		return event.RowCounts{Released: len(rows)}, nil // There is no attempt to give back.
	}
	settled, err := s.runGuarded(ctx, c, rows, s.releaseChange(mode, c, rows))
	if mode == event.KeepDueTime {
		s.rescanFrom(c.oldest)
	}
	return settled, s.recordError(ctx, "release", err)
}

// releaseChange releases rows, or only refunds their attempt if their outcome is unknown.
func (s *Store) releaseChange(mode event.ReleaseMode, c *claim, rows []int) guardedUpdate {
	count := func(n int) event.RowCounts { return event.RowCounts{Released: n} }
	if mode == event.RefundOnly {
		attempts := make(map[string]string, len(rows))
		for _, row := range rows {
			attempts[c.ids[row]] = strconv.FormatInt(c.attempts[row], 10)
		}
		return guardedUpdate{
			statement: "refund_attempt", args: pgx.NamedArgs{"attempts": attempts}, count: count,
			isAlreadyApplied: func(r rowAfterUpdate) bool { return r.isOurs() && r.current.Attempts < r.attempts },
		}
	}
	dueNow := mode == event.DueNow
	return guardedUpdate{
		statement: "release", args: pgx.NamedArgs{"due_now": dueNow}, count: count,
		isAlreadyApplied: s.isReleased,
	}
}

// Renew extends the leases of b, and counts the rows that the claim has lost.
func (s *Store) Renew(ctx context.Context, b event.Batch) (event.RowCounts, error) {
	c, err := claimOf(b)
	if err != nil {
		return event.RowCounts{}, fmt.Errorf("renew: %w", err)
	}
	renewed, err := s.runGuarded(ctx, c, allOf(c), guardedUpdate{
		statement: "renew", args: pgx.NamedArgs{"lease": s.config.Lease}, isRenewal: true,
		count:            func(n int) event.RowCounts { return event.RowCounts{Renewed: n} },
		isAlreadyApplied: func(r rowAfterUpdate) bool { return endedAs(s.config.Mapping.Sent)(r) || s.isReleased(r) },
	})
	return renewed, s.recordError(ctx, "renew", err)
}

// guardedUpdate is a guarded statement over some rows of a claim.
type guardedUpdate struct {
	statement string
	// args are those beyond the guard's.
	args pgx.NamedArgs
	// count turns the number of changed rows into a result.
	count func(n int) event.RowCounts
	// isAlreadyApplied tells whether a row looks as this statement leaves it.
	isAlreadyApplied func(rowAfterUpdate) bool
	// isRenewal is set if the statement makes claims last longer, which only the owner of the table
	// may do.
	isRenewal bool
	// isSettle is set if the statement ends the claim on each row that it changes. If the guard still
	// holds for a row afterwards, the write was skipped; see errSkipped.
	isSettle bool
	// isSent is set if the statement records events as published.
	isSent bool
}

// errSkipped is the error of a settle whose UPDATE has left a row unchanged although the guard
// holds. If the row were only counted as stale, its event would be published again each time its
// lease expires.
var errSkipped = errors.New("a trigger or a row security policy skips the UPDATE that records the outcome of an event")

// runGuarded runs a guarded statement. Rows that the guard refuses are only counted (guarantee I2).
func (s *Store) runGuarded(ctx context.Context, c *claim, rows []int, update guardedUpdate) (event.RowCounts, error) {
	if len(rows) == 0 {
		return event.RowCounts{}, nil
	}
	changed, err := s.execAndReportChanges(ctx, c, rows, update)
	if update.isSent {
		defer c.setMayBeGone(rows)
	}
	if err != nil {
		return event.RowCounts{}, err
	}
	settled := update.count(changed)
	if changed == len(rows) {
		return settled, nil
	}
	why, err := s.countUnchanged(ctx, c, rows, changed, update)
	return settled.Add(why), err
}

// state is a row of row_states.sql.
type state struct {
	ID         sqlstore.TextID
	Partition  pgtype.Text
	Status     pgtype.Text
	Generation int64
	Token      pgtype.Text
	Attempts   int64
	IsHeld     bool
}

// rowAfterUpdate pairs a row's current state with the values that the claim expected.
type rowAfterUpdate struct {
	current    state
	generation int64
	attempts   int64
	// token is that of the claim; empty where the table has none.
	token string
}

// isOurs says whether this relay's claim is still the row's latest.
func (r rowAfterUpdate) isOurs() bool {
	hasOurToken := r.current.Token.Valid && r.current.Token.String == r.token
	return r.current.Generation == r.generation && (r.token == "" || hasOurToken)
}

// isReleased says whether this claim has already made the row READY again. It relies on the rule
// that only the claim's owner makes a row READY without a new generation.
func (s *Store) isReleased(r rowAfterUpdate) bool {
	if r.current.Status.String != s.config.Mapping.Ready || r.current.Token.Valid {
		return false
	}
	// Without a generation, another claim may have taken and released the row.
	return s.config.Mapping.Generation != "" && r.current.Generation == r.generation
}

// endedAs returns a test for whether this claim has given a row that status.
func endedAs(status string) func(rowAfterUpdate) bool {
	return func(r rowAfterUpdate) bool { return r.current.Status.String == status && r.isOurs() }
}

// countUnchanged reads the rows of a partly refused statement and counts the refusals by cause. A
// deleted row is stale.
func (s *Store) countUnchanged(ctx context.Context, c *claim, rows []int, changed int, update guardedUpdate) (event.RowCounts, error) {
	states, err := s.states(ctx, c, rows)
	if err != nil {
		return event.RowCounts{}, err
	}
	var seen event.RowCounts
	var missing []int
	for _, row := range rows {
		now, there := states[c.rowKey(row)]
		if !there {
			missing = append(missing, row)
		}
		found := rowAfterUpdate{current: now, generation: c.generations[row], attempts: c.attempts[row]}
		if s.config.Mapping.ClaimToken != "" {
			found.token = c.fence
		}
		switch {
		case now.IsHeld && update.isSettle:
			return event.RowCounts{}, errSkipped
		case there && update.isAlreadyApplied(found):
			seen.AlreadyRecorded++
		case there && s.isMovedByConsumer(found):
			seen.MovedByConsumer++
		default:
			seen.Stale++
		}
	}
	refused := len(rows) - changed
	s.reportVanished(c, missing, refused)
	// The loop above has also counted the rows that the statement did change. A renewed row has no
	// mark of its renewal and was counted as stale, so the counts are limited to the number of refused
	// rows.
	stale := min(seen.Stale, refused)
	if update.isRenewal {
		stale = max(0, refused-seen.AlreadyRecorded-seen.MovedByConsumer)
	}
	moved := min(seen.MovedByConsumer, refused-stale)
	return event.RowCounts{Stale: stale, MovedByConsumer: moved, AlreadyRecorded: refused - stale - moved}, nil
}

// isMovedByConsumer says whether a consumer moved a row that was still ours to a status of its own.
func (s *Store) isMovedByConsumer(r rowAfterUpdate) bool {
	m := s.config.Mapping
	switch r.current.Status.String {
	case m.Ready, m.InProgress, m.Sent, m.Failed:
		return false
	}
	return r.isOurs()
}

func (s *Store) states(ctx context.Context, c *claim, rows []int) (map[sqlstore.RowKey]state, error) {
	states := map[sqlstore.RowKey]state{}
	err := s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		list, err := sqlstore.QueryAll(ctx, s.Table, conn, pgx.RowToStructByName[state], stmts.Get("row_states"), c.args(rows, stmts, nil))
		for _, st := range list {
			states[sqlstore.RowKey{ID: st.ID.String(), Partition: st.Partition.String}] = st
		}
		return err
	})
	return states, err
}
