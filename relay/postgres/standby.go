package postgres

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// No timeout of the server ends a commit that waits for a synchronous standby, and neither does
// closing its connection. The relay stops waiting for the response, but does not cancel the commit
// (see cancelGuard in transaction.go). It sends no further transaction until the wait has ended,
// because each one could leave another waiting session behind.

const (
	// standbyPatience is how long a commit must have waited before its standby counts as missing and
	// not merely distant. It is shorter than the shortest lease.
	standbyPatience = 3 * time.Second
	// standbyTimeout bounds the query that asks whether a commit is waiting. If the server does not
	// respond at all, the error is reported this much later.
	standbyTimeout = 2 * time.Second
	// maxNamedSessions bounds the process ids in a message.
	maxNamedSessions = 5
)

// Standbys is the state of synchronous replication, as far as the role may see it.
type Standbys struct {
	// Wanted is the setting synchronous_standby_names, or empty if the server ignores it.
	Wanted string
	// Connected names the WAL senders, if a standby is wanted. A name that the role cannot see is nil.
	Connected []*string
	// Waiting are the process ids of commits that have waited longer than standbyPatience.
	// WaitingRelays are those among them that relays have sent.
	Waiting, WaitingRelays []int32
}

// StandbyAdvice says what to do about a missing standby.
const StandbyAdvice = "bring the standby back, or remove it from synchronous_standby_names; " +
	"do not cancel the waiting sessions, whose commits would then count although no standby has them"

// StandbysRead returns the query that ReadStandbys runs, so that a caller can prefetch it.
func StandbysRead() Read {
	return NewRead(templates.Render("standby_waits", nil), pgx.StrictNamedArgs{"patience_ms": standbyPatience.Milliseconds()})
}

// ReadStandbys reads the state of synchronous replication. It needs no grant, unless the statistics
// views are revoked from PUBLIC.
func ReadStandbys(ctx context.Context, q Querier) (Standbys, error) {
	result, err := StandbysRead().From(ctx, q)
	if err != nil {
		return Standbys{}, err
	}
	return pgx.CollectExactlyOneRow(result, pgx.RowToStructByName[Standbys])
}

// AreMissing says whether a synchronous standby is missing: commits already wait for one, or too
// few are connected.
func (s Standbys) AreMissing() bool { return len(s.Waiting) > 0 || s.tooFewAreConnected() }

// These patterns parse synchronous_standby_names: a list of names, either alone or as in FIRST 2
// (a, b, c).
var (
	countedStandbys = regexp.MustCompile(`(?is)^\s*(?:first\s+|any\s+)?(\d+)\s*\((.*)\)\s*$`)
	standbyName     = regexp.MustCompile(`"(?:[^"]|"")*"|[^,\s]+`)
)

func (s Standbys) tooFewAreConnected() bool {
	needed, list := 1, s.Wanted
	if parts := countedStandbys.FindStringSubmatch(list); parts != nil {
		needed, _ = strconv.Atoi(parts[1]) // The server has accepted the number.
		list = parts[2]
	}
	names := standbyName.FindAllString(list, -1)
	for _, connected := range s.Connected {
		// A sender whose name is hidden counts as a wanted standby. If it is not one, commits will wait,
		// and AreMissing sees those.
		if connected == nil || listsStandby(names, *connected) {
			needed--
		}
	}
	return len(names) > 0 && needed > 0
}

func listsStandby(names []string, standby string) bool {
	quoted := pgx.Identifier{standby}.Sanitize()
	return slices.ContainsFunc(names, func(name string) bool {
		isWildcard := name == "*" || name == `"*"`
		return isWildcard || strings.EqualFold(name, standby) || strings.EqualFold(name, quoted)
	})
}

// Describe returns a message that says whether the standby is disconnected or does not confirm
// commits, and which sessions wait for it.
func (s Standbys) Describe() string {
	text := "commits wait for a synchronous standby that does not confirm them"
	if s.tooFewAreConnected() {
		text = "commits wait for a synchronous standby that is not connected"
	}
	text += " (synchronous_standby_names is " + Literal(s.Wanted)
	if len(s.Waiting) > 0 {
		text += fmt.Sprintf(", waiting pids %v", s.Waiting[:min(len(s.Waiting), maxNamedSessions)])
	}
	return text + ")"
}

// Details returns the process ids of the waiting relay sessions, formatted for Problem.Details.
func (s Standbys) Details() (details []string) {
	for _, pid := range s.WaitingRelays[:min(len(s.WaitingRelays), problem.MaxSessions)] {
		details = append(details, problem.SessionDetail(pid, ""))
	}
	return details
}

// standbyError is the error of a transaction whose commit waits, or of one that was not sent
// because an earlier commit waits.
type standbyError struct {
	standbys Standbys
	// cause is nil if the transaction was not sent.
	cause error
}

func (e standbyError) Error() string { return e.standbys.Describe() + "; " + StandbyAdvice }
func (e standbyError) Unwrap() error { return e.cause }

// SafeToRetry is how pgconn.SafeToRetry learns that the server has received nothing.
func (e standbyError) SafeToRetry() bool { return e.cause == nil }

func standbyProblem(standbys Standbys, cause error) error {
	return &problem.Problem{Code: problem.StandbyMissing, Details: standbys.Details(), Err: standbyError{standbys, cause}}
}

// explainUnanswered checks, on another connection, why a transaction got no response. It returns
// StandbyMissing if a relay's commit waits for a standby, and otherwise err.
func (db *DB) explainUnanswered(ctx context.Context, err error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), standbyTimeout)
	defer cancel()
	conn, failed := db.pool.Acquire(ctx)
	if failed != nil {
		return err
	}
	defer conn.Release()
	standbys, failed := ReadStandbys(ctx, db.Reader(conn.Conn()))
	if failed != nil || len(standbys.WaitingRelays) == 0 {
		return err
	}
	db.commitWaits.Store(true)
	return standbyProblem(standbys, err)
}

// requireNoWaitingCommit fails while a relay's commit still waits for a standby. It asks the server
// only while commitWaits is set, so it normally costs no round trip.
func (db *DB) requireNoWaitingCommit(ctx context.Context, conn *pgx.Conn) error {
	if !db.commitWaits.Load() {
		return nil
	}
	standbys, err := ReadStandbys(ctx, db.Reader(conn))
	if err == nil && len(standbys.WaitingRelays) > 0 {
		return standbyProblem(standbys, nil)
	}
	if err == nil || Classify(err).Code == problem.PermissionDenied {
		db.commitWaits.Store(false)
	}
	return err
}
