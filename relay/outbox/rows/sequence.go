package rows

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Sequence is a row of sequence_source.sql. The zero value stands for no sequence, or several.
type Sequence struct {
	OID uint32
	// Name and Schema are quoted; Name includes the schema.
	Name, Schema string
	// Readable: the role may read its position.
	Readable bool
	// OfRoot: it belongs to the table itself, not to a partition.
	OfRoot bool
	// Automatic: it is the column's identity or default.
	Automatic bool
	// Computed: the default is an expression over the sequence, so its position says nothing of the rows.
	Computed         bool
	Cache, Increment int64
	Cycles           bool
}

// IsWatched says whether relays compare its position with the numbers of the rows.
func (s Sequence) IsWatched() bool { return s.Readable && !s.Computed }

// onlySequence is the one sequence that the table and all its partitions draw from.
func onlySequence(found []Sequence) Sequence {
	if slices.ContainsFunc(found, func(s Sequence) bool { return s.Automatic }) {
		found = slices.DeleteFunc(found, func(s Sequence) bool { return !s.Automatic })
	}
	root := slices.IndexFunc(found, func(s Sequence) bool { return s.OfRoot })
	if root < 0 || slices.ContainsFunc(found, func(s Sequence) bool { return s.OID != found[root].OID }) {
		return Sequence{}
	}
	return found[root]
}

// SequenceQueries are sequence_position.sql and sequence_behind.sql for a table.
func (c Config) SequenceQueries(l Layout) (sequencePosition, behind string) {
	r := c.sqlValues(l)
	return r.render("sequence_position").sql, r.render("sequence_behind").sql
}

// SequenceBehind is the problem that sequence_behind.sql finds.
func (c Config) SequenceBehind() *outbox.Problem {
	return &outbox.Problem{Code: outbox.SequenceBehind, Details: []string{"sequence"}, Err: fmt.Errorf(
		"the sequence of column %q is below the numbers of unpublished rows, so new events would overtake older ones of their key: "+
			"it was restarted or not restored, or rows were inserted with numbers of their own", c.Mapping.Order())}
}

// compareEvery is how often the sequence is compared with all unpublished rows without a
// sign of trouble. Where the column has no index of its own that reads a whole index.
const compareEvery = 15 * time.Second

// sequenceWatch is the sequence's position at the last claim, and the time of the last comparison.
type sequenceWatch struct {
	sequencePosition int64
	comparedAt       time.Time
}

func (w sequenceWatch) needsComparison(t *pendingClaim) bool {
	isAbove := func(row claimedRow) bool { return row.ordinal.Valid && row.ordinal.Int64 > t.sequencePosition }
	return t.sequencePosition < w.sequencePosition || slices.ContainsFunc(t.taken, isAbove) || t.started.Sub(w.comparedAt) >= compareEvery
}

// checkSequence runs between a claim and the reading of its rows.
func (s *Store) checkSequence(ctx context.Context, conn *pgxpool.Conn, stmts *statements, t *pendingClaim) error {
	if !stmts.watchesSequence {
		return nil
	}
	s.mu.Lock()
	watch := s.mu.sequence
	s.mu.sequence = sequenceWatch{} // Unless this check passes, the next claim compares.
	s.mu.Unlock()
	if watch.needsComparison(t) {
		behind, err := queryOne(ctx, s, conn, pgx.RowTo[bool], stmts.get("sequence_behind"), nil)
		// A search that times out has found nothing, and must not stop a large backlog.
		if err != nil && !outbox.Classify(err).Overload {
			return err
		}
		if behind {
			return s.config.SequenceBehind()
		}
		watch.comparedAt = time.Now()
	}
	watch.sequencePosition = t.sequencePosition
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.sequence = watch
	return nil
}
