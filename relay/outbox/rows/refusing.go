package rows

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

const (
	// maxRefusing bounds the set that every claim compares its rows with.
	maxRefusing = 2000
	// A review tries again to claim up to reviewRows refusing rows. Each refusal is an error in
	// PostgreSQL's log, so reviews are rare.
	reviewRows  = 20
	reviewEvery = 5 * time.Second
)

// listedRow is a row of "listCandidates".
type listedRow struct{ TID, Version, ID string }

// refusingRow is a row that cannot be claimed: a claim fails even if it takes only this row.
type refusingRow struct {
	listedRow
	err error
	// isBlamed is set if the fault is known to be the row's and not the table's.
	isBlamed bool
	isLogged bool
}

// refusingRows are the rows that claims pass over. It is safe for concurrent use.
type refusingRows struct {
	mu sync.Mutex
	// rows are in the order of their next review.
	rows     []refusingRow
	reviewAt time.Time
	// inARow counts the refusing rows that were found since a claim last took any row.
	inARow int
}

// add reports false if the set is full.
func (r *refusingRows) add(row refusingRow) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.rows) >= maxRefusing {
		return false
	}
	r.remove(row.Version)
	r.inARow++
	r.rows = slices.Insert(r.rows, 0, row)
	r.reviewAt = time.Time{}
	return true
}

func (r *refusingRows) remove(version string) {
	r.rows = slices.DeleteFunc(r.rows, func(row refusingRow) bool { return row.Version == version })
}

// versions returns the refusing rows as a JSON object whose keys are the rows' versions. It returns
// the empty string if there are no such rows.
func (r *refusingRows) versions() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.rows) == 0 {
		return ""
	}
	set := make(map[string]int, len(r.rows))
	for _, row := range r.rows {
		set[row.Version] = 0
	}
	text, _ := json.Marshal(set) //nolint:errchkjson // Strings and numbers cannot fail.
	return string(text)
}

// due returns the rows to review now, if any. othersWork says that the claim has just taken other
// rows. Reviews normally wait for reviewEvery. But rows that are not blamed yet are reviewed at
// once in two cases: with othersWork, which is the chance to blame them, and if several were found
// since a claim last took a row, which suggests that the whole table refuses.
func (r *refusingRows) due(othersWork bool) []refusingRow {
	r.mu.Lock()
	defer r.mu.Unlock()
	if othersWork || len(r.rows) == 0 {
		r.inARow = 0
	}
	if len(r.rows) == 0 {
		return nil
	}
	due := r.unblamed()
	canBlame := othersWork && len(due) > 0
	wholeTableMayRefuse := min(len(due), r.inARow) >= 2
	if !canBlame && !wholeTableMayRefuse {
		if time.Now().Before(r.reviewAt) {
			return nil
		}
		due = r.rows
	}
	r.reviewAt = time.Now().Add(reviewEvery)
	return slices.Clone(due[:min(len(due), reviewRows)])
}

func (r *refusingRows) unblamed() []refusingRow {
	return slices.DeleteFunc(slices.Clone(r.rows), func(row refusingRow) bool { return row.isBlamed })
}

// reviewed records the result of a review of all. The rows in left still refuse, and go to the end
// of the queue; the others leave the set. If none is left, the cause may be gone, and the next
// review is due at once.
func (r *refusingRows) reviewed(all, left []refusingRow) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, row := range all {
		r.remove(row.Version)
	}
	r.rows = append(r.rows, left...)
	if len(left) == 0 {
		r.reviewAt = time.Time{}
	}
}

// tableError returns the error of a refusing row if several unblamed ones were found since a claim
// last took a row. The fault is then probably the table's.
func (r *refusingRows) tableError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if unblamed := r.unblamed(); min(len(unblamed), r.inARow) > 1 {
		return unblamed[0].err
	}
	return nil
}

// reason leaves out the server's message, which may quote the row. The message of a trigger is
// returned apart.
func (row refusingRow) reason() (reason, message string) {
	server, ok := errors.AsType[*pgconn.PgError](row.err)
	cause := "PostgreSQL fails to update it"
	switch {
	case !ok:
		return problem.WhyUnclaimable, ""
	case server.ConstraintName != "":
		cause = fmt.Sprintf("it violates the constraint %q", server.ConstraintName)
	case sqlstore.IsCausedByTrigger(row.err):
		cause, message = "a trigger or function refuses its update", ": "+server.Message
	case sqlstore.IsEncodingError(row.err):
		cause = "its id or partition key cannot be converted to the encoding UTF-8"
	}
	return fmt.Sprintf(problem.WhyUnclaimable+": %s (SQLSTATE %s)", cause, server.Code), message
}

// searchTime is how long one Claim searches for refusing rows. It may exceed that to find the first
// one. The next Claim continues the search.
const searchTime = time.Second

var errSearchEnded = errors.New("the search for refusing rows has ended early")

// mayBeRefusal says whether one row can cause the error of a claim.
func mayBeRefusal(err error) bool {
	return (sqlstore.IsCausedByRow(err) || sqlstore.IsCausedByTrigger(err)) && postgres.GuardReason(err) == ""
}

// claimPastRefusing runs a claim. If rows make it fail, it finds those rows and repeats the claim
// without them, until the claim succeeds or searchTime is over.
func (s *Store) claimPastRefusing(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, request event.ClaimRequest,
) (*pendingClaim, error) {
	for end := time.Now().Add(searchTime); ; {
		pending := s.newPendingClaim(request)
		err := s.commitClaim(ctx, conn, stmts, pending)
		switch {
		case err == nil:
			return pending, nil
		case !mayBeRefusal(err) || maybeCommitted(err) || !s.findRefusing(ctx, conn, stmts, pending, end):
			s.recordFailedScan(pending, pending.plan.scanRange, err)
			return pending, err
		case time.Now().After(end):
			unsent := s.newPendingClaim(request)
			unsent.more = true
			return unsent, nil
		}
	}
}

// findRefusing searches the rows of a failed claim for those that refuse, and adds them to the set
// that claims skip. It reports whether it has added any.
func (s *Store) findRefusing(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, failed *pendingClaim, end time.Time,
) (found bool) {
	if s.tryClaim(ctx, conn, stmts, failed, nil) != nil { // The statement fails without any row.
		return false
	}
	var list sqlstore.Query
	if failed.request.SuspectedPoison {
		list = stmts.Get("refusing_suspects", failed.flags...)
	} else {
		flags := append([]string{listsOnly}, failed.flags...)
		list = stmts.Limited(claimStatement(s.config.Order, failed.plan.scanRange), failed.request.Rows, flags...)
	}
	listed, err := sqlstore.QueryAll(ctx, s.Table, conn, pgx.RowToStructByName[listedRow], list, s.claimArgs(failed))
	if err != nil {
		return false
	}
	candidates := make([]refusingRow, len(listed))
	for i, row := range listed {
		candidates[i].listedRow = row
	}
	// The rows that bisect has found count even if it ends with an error.
	_ = s.bisect(ctx, conn, stmts, failed, candidates, func(row refusingRow) bool {
		isAdded := s.refusing.add(row)
		found = found || isAdded
		return isAdded && time.Now().Before(end)
	})
	return found
}

// bisect yields the rows that cannot be claimed alone, each with its error, until yield returns
// false.
func (s *Store) bisect(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements,
	like *pendingClaim, rows []refusingRow, yield func(refusingRow) bool,
) error {
	_, err := sqlstore.NarrowDown(rows, mayBeRefusal, func(some []refusingRow) error {
		err := s.tryClaim(ctx, conn, stmts, like, some)
		if len(some) == 1 && mayBeRefusal(err) {
			some[0].err = err
			if !yield(some[0]) {
				return errSearchEnded
			}
		}
		return err
	})
	return err
}

// tryClaim claims the rows and rolls back.
func (s *Store) tryClaim(
	ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, like *pendingClaim, rows []refusingRow,
) error {
	trial := stmts.Get("refusing_trial")
	_, err := s.DB().Reader(conn.Conn()).Try(ctx,
		postgres.NewRead(stmts.Get("refusing_constraints").SQL),
		postgres.NewRead(trial.SQL, trial.Args(withListed(s.claimArgs(like), rows...))...))
	return err
}

// withListed adds the arguments of "listedRows".
func withListed(args pgx.NamedArgs, rows ...refusingRow) pgx.NamedArgs {
	tids, versions := make([]string, len(rows)), make([]string, len(rows))
	for i, row := range rows {
		tids[i], versions[i] = row.TID, row.Version
	}
	args["tids"], args["versions"] = tids, versions
	return args
}

// reviewRefusing runs after a claim, and tries some refusing rows again. A constraint or trigger
// may refuse every row of the table. So a row is marked FAILED only if it refuses right after other
// rows were claimed, or if its id cannot be converted to UTF-8. If several rows refuse and none can
// be claimed, reviewRefusing returns their error, and the claim fails.
func (s *Store) reviewRefusing(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, pending *pendingClaim) error {
	if pending.more { // No claim has run.
		return nil
	}
	othersWork := len(pending.taken) > 0
	due := s.refusing.due(othersWork)
	if len(due) == 0 {
		return nil
	}
	var left []refusingRow
	err := s.bisect(ctx, conn, stmts, pending, due, func(row refusingRow) bool {
		isBadlyEncoded := sqlstore.IsEncodingError(row.err) && !sqlstore.IsCausedByTrigger(row.err)
		isCertain := othersWork || isBadlyEncoded
		isFailed := false
		if isCertain {
			isFailed = s.failRefusing(ctx, conn, stmts, row)
		}
		isNewlyBlamed := isCertain && !row.isBlamed
		if reason, _ := row.reason(); isFailed || !row.isLogged || isNewlyBlamed {
			pending.unclaimable = append(pending.unclaimable, event.UnclaimableRow{Row: row.ID, Reason: reason, IsFailed: isFailed})
		}
		row.isBlamed = row.isBlamed || isCertain
		row.isLogged = true
		if !isFailed {
			left = append(left, row)
		}
		return true
	})
	if err != nil {
		return nil //nolint:nilerr // The claim has committed, and must go on. The rows stay passed over.
	}
	s.refusing.reviewed(due, left)
	if len(left) < len(due) { // These rows, or later ones of their keys, lie below the watermark.
		pending.more = true
		s.rescanFrom(time.Time{})
	}
	if othersWork || pending.more || len(pending.poisonFailed) > 0 {
		return nil
	}
	return s.refusing.tableError()
}

// failRefusing reports whether the row has become FAILED.
func (s *Store) failRefusing(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, row refusingRow) bool {
	if !s.config.Mapping.RecordsFailed() {
		return false
	}
	reason, message := row.reason()
	tx := &pgx.Batch{}
	s.QueueOwnershipCheck(tx)
	args := withListed(pgx.NamedArgs{"reason": sqlstore.PrintableASCII(reason + message)}, row)
	tag, err := s.RunIn(ctx, conn, tx, stmts.Get("refusing_fail"), args)
	return err == nil && tag.RowsAffected() > 0
}
