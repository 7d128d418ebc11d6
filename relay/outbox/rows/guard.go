package rows

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// guardedUpdate is a guarded statement over some rows of a claim.
type guardedUpdate struct {
	statement string
	// args are those beyond the guard's.
	args pgx.NamedArgs
	// count turns the number of changed rows into a result.
	count func(n int) event.RowCounts
	// isAlreadyApplied tells whether a row looks as this statement leaves it.
	isAlreadyApplied func(rowAfterUpdate) bool
	// isRenewal is set if the statement makes claims last longer, which only the owner of the table may do.
	isRenewal bool
	// isSettle is set if the guard holds for no row that the statement has changed.
	isSettle bool
}

// errSkipped makes a write without effect a failure. Counted as stale, its event would be published again with every lease.
var errSkipped = errors.New("a trigger or a row security policy skips the UPDATE that records the outcome of an event")

// runGuarded runs a guarded statement. Rows that the guard refuses are only counted (guarantee I2).
func (s *Store) runGuarded(ctx context.Context, c *claim, rows []int, update guardedUpdate) (event.RowCounts, error) {
	if len(rows) == 0 {
		return event.RowCounts{}, nil
	}
	changed, err := s.exec(ctx, update, func(stmts *sqlstore.Statements) pgx.NamedArgs { return c.args(rows, stmts, update.args) })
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
	return r.current.Generation == r.generation && (r.token == "" || r.current.Token.Valid && r.current.Token.String == r.token)
}

// isReleased relies on the rule that only the claim's owner makes a row READY without a new generation.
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

// countUnchanged reads the rows of a partly refused statement and counts the refusals by cause. A deleted row is stale.
func (s *Store) countUnchanged(ctx context.Context, c *claim, rows []int, changed int, update guardedUpdate) (event.RowCounts, error) {
	states, err := s.states(ctx, c, rows)
	if err != nil {
		return event.RowCounts{}, err
	}
	var seen event.RowCounts
	for _, row := range rows {
		now, there := states[c.rowKey(row)]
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
	// A renewed row looks unchanged, so the loop above has counted it as stale.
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
