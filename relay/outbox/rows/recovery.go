package rows

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
)

const (
	// searchInterval spaces the searches for a lost claim, which the server may still be running.
	searchInterval = time.Second
	// clockSlack widens the range of lease ends in which the rows of a lost claim are searched. It
	// allows for the time that passes between the relay's reading of its clock and the server's.
	clockSlack = 2 * time.Second
)

// lostClaim is a claim that may hold rows of which the relay knows nothing.
type lostClaim struct {
	token    string
	started  time.Time
	searchAt time.Time
}

// rememberForRelease notes the tokens that the rows of a claim may have, so that the next claim can
// release them. In a table without tokens the rows cannot be found, and wait until their lease
// expires.
func (s *Store) rememberForRelease(pending *pendingClaim) {
	if s.config.Mapping.ClaimToken == "" {
		return
	}
	if pending.request.SuspectedPoison { // The lease may end before the rows can be released.
		s.rememberSurvival(survival{pending.isolatedToken(), pending.started})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.lost = append(s.mu.lost, lostClaim{token: pending.token.String(), started: pending.started})
	if pending.request.SuspectedPoison {
		s.mu.lost = append(s.mu.lost, lostClaim{token: pending.isolatedToken().String(), started: pending.started})
	}
}

// recoverLost releases the rows of claims whose response was lost.
func (s *Store) recoverLost(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
	for _, lost := range s.lostClaimsDue() {
		found, err := s.recoverClaim(ctx, conn, stmts, lost)
		if err != nil {
			return err
		}
		s.recordSearch(lost, found)
		if found {
			s.rescanFrom(time.Time{})
		}
	}
	return nil
}

// lostClaimsDue forgets the claims that are over and returns those to be looked for.
func (s *Store) lostClaimsDue() []lostClaim {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.mu.lost = slices.DeleteFunc(s.mu.lost, func(l lostClaim) bool {
		return now.Sub(l.started) > s.config.Lease+s.ResponseTimeout()
	})
	return slices.DeleteFunc(slices.Clone(s.mu.lost), func(l lostClaim) bool { return now.Before(l.searchAt) })
}

func (s *Store) recoverClaim(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, lost lostClaim) (found bool, err error) {
	earliest := s.config.Lease - time.Since(lost.started) - clockSlack
	args := pgx.NamedArgs{"token": lost.token, "earliest": max(0, earliest), "latest": s.config.Lease + clockSlack}
	names := []string{"release_lost_claim"}
	if s.config.Mapping.Counter() != "" {
		names = append(names, "release_lost_poison_claim")
	}
	for _, name := range names {
		err = sqlstore.RetryOnConflict(func() error {
			tag, err := s.Run(ctx, conn, stmts.Get(name), args)
			found = found || tag.RowsAffected() > 0
			return err
		})
		if err != nil {
			return found, err
		}
	}
	return found, nil
}

func (s *Store) recordSearch(lost lostClaim, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.mu.lost, func(l lostClaim) bool { return l.token == lost.token })
	switch {
	case i < 0:
	case found:
		s.mu.lost = slices.Delete(s.mu.lost, i, i+1)
	default:
		s.mu.lost[i].searchAt = time.Now().Add(searchInterval)
	}
}

// To other relays, an expired lease looks like a crash. Only the relay that held the lease knows
// that it has survived. An expired claim can make an event FAILED only if the event was isolated,
// which means alone in a claim of suspected poison events. So the relay takes such a claim back: it
// replaces the isolated token with an ordinary one, and replays the event if it is FAILED already
// (guarantee I3).

// survival is an isolated claim that has ended, perhaps without a recorded outcome.
type survival struct {
	token   uuid.UUID
	started time.Time
}

// Survived records that the relay did not crash on an isolated batch. Call it after the last write
// for the batch, unless that write was to mark its event FAILED. After an error, the next claim
// tries again.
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

// takeBackSlack is added to the age of a claim, in case the relay's or the database's clock has
// jumped. It can be generous, because that age only limits the search among FAILED rows.
const takeBackSlack = time.Hour

func (s *Store) takeBack(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
	claims := s.takeSurvivals()
	for i, c := range claims {
		args := pgx.NamedArgs{
			"isolated_token": c.token.String(),
			"token":          withVersion(c.token, ordinaryVersion).String(),
			"age":            time.Since(c.started) + takeBackSlack,
		}
		tx, first := &pgx.Batch{}, stmts.Get("take_back")
		tx.Queue(first.SQL, first.Args(args)...)
		// An error that the row has caused is ignored: a row that rejects updates cannot become FAILED
		// either, so there is nothing to take back.
		if _, err := s.RunIn(ctx, conn, tx, stmts.Get("unfail_poison"), args); err != nil && !sqlstore.IsCausedByRow(err) {
			s.rememberSurvival(claims[i:]...)
			return err
		}
	}
	return nil
}

// outages are the periods, on the database's clock, in which this relay could not reach it. A lease
// that expired then costs its events no attempt. A relay that did not see an outage charges the
// attempt.
type outages struct {
	// lastClaimAt is the database's time of the last claim; zero: none yet.
	lastClaimAt time.Time
	// ongoing is set if the database has been unreachable since then.
	ongoing bool
	past    []period
}

// period is a range of time that excludes from and includes to.
type period struct{ from, to time.Time }

// maxPeriods is how many outages are remembered. A few are enough, because rows whose lease expired
// in an outage are claimed soon after it.
const maxPeriods = 16

// isOutage says whether the code means that the database is unavailable. The error of a statement
// is no outage, because a row may have caused it.
func isOutage(code problem.Code) bool {
	switch code {
	case problem.Unreachable, problem.StandbyMissing, problem.ReadOnly,
		problem.TLSFailed, problem.AuthenticationFailed, problem.DatabaseMissing:
		return true
	}
	return false
}

const claiming = "claim"

// recordClaim notes that a claim has succeeded, which ends an ongoing outage. now is the database's
// time.
func (o *outages) recordClaim(now time.Time) {
	if o.ongoing && !o.lastClaimAt.IsZero() && now.After(o.lastClaimAt) {
		o.past = append(o.past, period{o.lastClaimAt, now})
		o.past = slices.Delete(o.past, 0, max(0, len(o.past)-maxPeriods))
	}
	o.lastClaimAt, o.ongoing = now, false
}

// text formats the outages as a tstzmultirange.
func (o *outages) text() string {
	known := slices.Clone(o.past)
	if o.ongoing && !o.lastClaimAt.IsZero() {
		known = append(known, period{from: o.lastClaimAt})
	}
	var texts []string
	for _, p := range known {
		to := ""
		if !p.to.IsZero() {
			to = p.to.UTC().Format(time.RFC3339Nano)
		}
		texts = append(texts, "("+p.from.UTC().Format(time.RFC3339Nano)+","+to+"]")
	}
	return "{" + strings.Join(texts, ",") + "}"
}
