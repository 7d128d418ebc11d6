package rows

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// SequenceQueries are sequence_position.sql and sequence_behind.sql for a table.
func (c Config) SequenceQueries(l sqlstore.Layout) (sequencePosition, behind string) {
	return c.dialect().Render("sequence_position", l).SQL, c.dialect().Render("sequence_behind", l).SQL
}

// compareEvery is how often the sequence is compared with all unpublished rows while nothing
// suggests that it has fallen behind. If the ordering column has no index of its own, that
// comparison reads a whole index.
const compareEvery = 15 * time.Second

// sequenceWatch is the sequence's position at the last claim, and the time of the last comparison.
type sequenceWatch struct {
	sequencePosition int64
	comparedAt       time.Time
}

func (w sequenceWatch) needsComparison(pending *pendingClaim) bool {
	isAbove := func(row claimedRow) bool { return row.ordinal.Valid && row.ordinal.Int64 > pending.sequencePosition }
	wasSetBack := pending.sequencePosition < w.sequencePosition
	return wasSetBack || slices.ContainsFunc(pending.taken, isAbove) || pending.started.Sub(w.comparedAt) >= compareEvery
}

// checkSequence runs between a claim and the reading of its rows.
func (s *Store) checkSequence(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, pending *pendingClaim) error {
	if !stmts.Layout.Sequence.HasPosition() || pending.more { // If more is set, no claim was sent.
		return nil
	}
	s.mu.Lock()
	watch := s.mu.sequence
	s.mu.sequence = sequenceWatch{} // Unless this check passes, the next claim compares.
	s.mu.Unlock()
	if watch.needsComparison(pending) {
		behind, err := sqlstore.QueryOne(ctx, s.Table, conn, pgx.RowTo[bool], stmts.Get("sequence_behind"), nil)
		// A comparison that times out is treated as if the sequence were not behind. Otherwise the
		// timeouts would keep a large backlog from being published.
		if err != nil && !postgres.Classify(err).Overload {
			return err
		}
		if behind {
			return sqlstore.Config(s.config).SequenceBehind()
		}
		watch.comparedAt = time.Now()
	}
	watch.sequencePosition = pending.sequencePosition
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.sequence = watch
	return nil
}
