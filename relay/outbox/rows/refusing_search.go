package rows

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// searchTime is how long one Claim searches on after its first find. The next one continues.
const searchTime = time.Second

var errSearchEnded = errors.New("the search for refusing rows has ended early")

// mayBeRefusal says whether one row can cause the error of a claim.
func mayBeRefusal(err error) bool {
	return (sqlstore.IsCausedByRow(err) || sqlstore.IsCausedByTrigger(err)) && outbox.GuardReason(err) == ""
}

// claimPastRefusing repeats a claim for as long as it finds rows that have made it fail.
func (s *Store) claimPastRefusing(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, request event.ClaimRequest) (*pendingClaim, error) {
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

// findRefusing reports whether claims pass over more rows than the failed one did.
func (s *Store) findRefusing(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, failed *pendingClaim, end time.Time) (found bool) {
	if s.tryClaim(ctx, conn, stmts, failed, nil) != nil { // The statement fails without any row.
		return false
	}
	var list sqlstore.Query
	if failed.request.SuspectedPoison {
		list = stmts.Get("refusing_suspects", failed.flags...)
	} else {
		list = stmts.Limited(claimStatement(s.config.Order, failed.plan.scanRange), failed.request.Rows, append([]string{listsOnly}, failed.flags...)...)
	}
	listed, err := sqlstore.QueryAll(ctx, s.Table, conn, pgx.RowToStructByName[listedRow], list, s.claimArgs(failed))
	if err != nil {
		return false
	}
	candidates := make([]refusingRow, len(listed))
	for i, row := range listed {
		candidates[i].listedRow = row
	}
	_ = s.bisect(ctx, conn, stmts, failed, candidates, func(row refusingRow) bool { // What it has found counts after an error too.
		isAdded := s.refusing.add(row)
		found = found || isAdded
		return isAdded && time.Now().Before(end)
	})
	return found
}

// bisect yields the rows that cannot be claimed alone, each with its error, until yield returns false.
func (s *Store) bisect(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, like *pendingClaim, rows []refusingRow, yield func(refusingRow) bool) error {
	_, err := sqlstore.NarrowDown(rows, mayBeRefusal, func(some []refusingRow) error {
		err := s.tryClaim(ctx, conn, stmts, like, some)
		if len(some) == 1 && mayBeRefusal(err) {
			if some[0].err = err; !yield(some[0]) {
				return errSearchEnded
			}
		}
		return err
	})
	return err
}

// tryClaim claims the rows and rolls back.
func (s *Store) tryClaim(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements, like *pendingClaim, rows []refusingRow) error {
	trial := stmts.Get("refusing_trial")
	_, err := s.DB().Reader(conn.Conn()).Try(ctx,
		outbox.NewRead(stmts.Get("refusing_constraints").SQL), outbox.NewRead(trial.SQL, trial.Args(withListed(s.claimArgs(like), rows...))...))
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
