package rows

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// To other relays, an expired lease looks like a crash. Only the relay that held the lease knows that it has survived,
// so it takes back the one kind of claim that can make an event FAILED: that of an isolated event (guarantee I3).

// survival is an isolated claim that has ended, perhaps without a recorded outcome.
type survival struct {
	token   uuid.UUID
	started time.Time
}

// Survived follows the last write for an isolated batch, unless that was to mark its event FAILED. After an error, the next
// claim tries again.
func (s *Store) Survived(ctx context.Context, b event.Batch) {
	s.rememberSurvival(survival{b.Token, b.Started})
	_ = s.WithConnection(ctx, s.takeBack)
}

func (s *Store) rememberSurvival(claims ...survival) {
	if canFailPoison(s.config.Mapping) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.mu.survived = append(s.mu.survived, claims...)
	}
}

func (s *Store) takeSurvivals() (claims []survival) {
	s.mu.Lock()
	defer s.mu.Unlock()
	claims, s.mu.survived = s.mu.survived, nil
	return claims
}

// takeBackSlack covers a step of either clock. It only bounds the search among FAILED rows.
const takeBackSlack = time.Hour

func (s *Store) takeBack(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
	claims := s.takeSurvivals()
	for i, c := range claims {
		args := pgx.NamedArgs{
			"isolated_token": c.token.String(), "token": withVersion(c.token, ordinaryVersion).String(), "age": time.Since(c.started) + takeBackSlack,
		}
		tx, first := &pgx.Batch{}, stmts.Get("take_back")
		tx.Queue(first.SQL, first.Args(args)...)
		// A row that rejects updates cannot become FAILED either.
		if _, err := s.RunIn(ctx, conn, tx, stmts.Get("unfail_poison"), args); err != nil && !sqlstore.IsCausedByRow(err) {
			s.rememberSurvival(claims[i:]...)
			return err
		}
	}
	return nil
}
