package rules

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// ShardLocks warns if a session that is not a relay holds the locks of shards. It does not block,
// because relays still work on the other shards.
func ShardLocks(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	shard, session := shards.LockKeys(f.Table)
	holders, err := db.QueryNames(ctx, f.Render("check_shard_locks", nil),
		pgx.StrictNamedArgs{"shard_key": shard, "session_key": session, "shards": shards.Count})
	if len(holders) == 0 {
		return nil, err
	}
	return []Finding{{
		Code: problem.ShardsLocked, Severity: Warning,
		Message: "the events of some shards are not published, because a session that is not a relay holds their locks: " + list(holders),
		Advice: fmt.Sprintf("end the session by pg_terminate_backend, "+
			"and keep its program from taking advisory locks with the first key %d", shard),
	}}, nil
}

// JournalLocks warns of transactions that keep the journal or its records locked. It does not
// block, because relays still work on the shards whose records are free. Of the facts it needs only
// the journal.
func JournalLocks(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	if !f.Journal().IsUsable() {
		return nil, nil
	}
	locks, err := lastingLocks(ctx, db, f)
	if err != nil || len(locks) == 0 {
		return nil, facts.UnlessDenied(err)
	}
	var descriptions []string
	details := []string{problem.DetailJournal}
	for _, lock := range locks[:min(len(locks), problem.MaxSessions)] {
		descriptions, details = append(descriptions, lock.describe()), append(details, lock.detail())
	}
	return []Finding{{
		Code: problem.ShardsLocked, Severity: Warning, Details: details,
		Message: "the events of some shards are not published, because table " + f.Journal().SQL() + " is locked: " + list(descriptions),
		Advice: "commit or roll back the transaction: a session by pg_terminate_backend, " +
			"a prepared transaction by COMMIT PREPARED or ROLLBACK PREPARED. " +
			"Leave a session alone that waits for a synchronous standby, and bring the standby back",
	}}, nil
}

const (
	// lockPatience is how long a lock must last to be reported. Relays lock records all the time,
	// and a healthy settle may itself wait 2 s for a lock.
	lockPatience = 3 * time.Second
	// lockReadInterval is the time between two queries for locks. The locks of healthy relays are
	// usually gone by the second query, which ends the check.
	lockReadInterval = 250 * time.Millisecond
)

// journalLock is a transaction that locks the journal, as read by check_journal_locks.sql. PID is 0
// for a prepared transaction.
type journalLock struct {
	Transaction                     string
	LocksTable, WaitsForStandby     bool
	PID                             int32
	PreparedID                      int64
	Role, Application, PreparedName string
}

// lastingLocks returns the locks on the journal that are held for all of lockPatience. It polls,
// because PostgreSQL hides the age of other roles' transactions.
func lastingLocks(ctx context.Context, db *facts.Session, f facts.Facts) (locks []journalLock, err error) {
	var lockers []string
	var firstReadAt time.Time
	for {
		isFirst := firstReadAt.IsZero()
		isLast := !isFirst && time.Since(firstReadAt) >= lockPatience
		earlierLockers, earlierLocks := lockers, locks
		lockers, err = db.QueryNames(ctx, f.Render("check_journal_lockers", facts.Fragments{"Journal": f.Journal().SQL()}),
			pgx.StrictNamedArgs{"shards": shards.Count})
		if err != nil && !facts.IsExpressionError(err) { // A lock on the table also stops this query, and the next one finds it.
			return nil, err
		}
		lockers = slices.DeleteFunc(lockers, func(xid string) bool { return !isFirst && !slices.Contains(earlierLockers, xid) })
		locks, err = facts.QueryRows[journalLock](ctx, db, f.Render("check_journal_locks", nil),
			pgx.StrictNamedArgs{"journal_oid": f.Journal().OID, "xids": lockers})
		locks = slices.DeleteFunc(locks, func(lock journalLock) bool {
			return !isFirst && !slices.ContainsFunc(earlierLocks, lock.isSameTransaction)
		})
		if err != nil || len(locks) == 0 || isLast {
			return locks, err
		}
		if isFirst {
			firstReadAt = time.Now()
		}
		select {
		case <-time.After(lockReadInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (l journalLock) isSameTransaction(other journalLock) bool {
	return l.Transaction == other.Transaction
}

func (l journalLock) describe() string {
	text := fmt.Sprintf("pid %d (role %s, application %q)", l.PID, l.Role, l.Application)
	if l.PID == 0 {
		text = fmt.Sprintf("prepared transaction %d (role %s, name %q)", l.PreparedID, l.Role, l.PreparedName)
	}
	if l.LocksTable {
		text += " holds or requests a lock on the whole table"
	} else {
		text += " locks records of this outbox"
	}
	if l.WaitsForStandby {
		text += " while its commit waits for a synchronous standby"
	}
	return text
}

func (l journalLock) detail() string {
	if l.PID == 0 {
		return problem.PreparedDetail(l.PreparedID, l.Role)
	}
	return problem.SessionDetail(l.PID, l.Role)
}
