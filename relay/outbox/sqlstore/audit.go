package sqlstore

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
)

// rescanPace spaces the scans from the start of an index. They are slow while an old snapshot keeps
// dead rows, because they step over each of them.
var rescanPace = job.Pace{Factor: 100}

// After a statement timeout, probes leave the table's rows alone for a while, and read only the
// catalog. That pause doubles with each timeout.
const firstTimeoutPause, maxTimeoutPause = 15 * time.Second, 8 * time.Minute

// Prober runs and paces the probes of the audit. It is not safe for concurrent use.
type Prober struct {
	Table *Table
	// ShardKey is the first half of the advisory locks of shards.
	ShardKey int32

	readAt, rescanAt time.Time
	timeoutPause     time.Duration
}

// HeadsQuery queues a store's statement that reads the oldest eligible row of each of its queues.
// With rescan it starts at the beginning of the index, and otherwise where the previous probe
// ended. Its result is valid only if Look sets HasOldestRows.
type HeadsQuery func(tx *pgx.Batch, stmts *Statements, rescan bool)

// Look probes the table in one round trip.
func (p *Prober) Look(ctx context.Context, queueHeads HeadsQuery) (snapshot event.QueueSnapshot, err error) {
	began := time.Now()
	read, rescan := !began.Before(p.readAt), !began.Before(p.rescanAt)
	err = p.Table.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) error {
		tx, access := &pgx.Batch{}, stmts.Get("audit_access")
		began = time.Now()
		if read {
			queueHeads(tx, stmts, rescan)
		}
		tx.Queue(access.SQL, access.Args(pgx.NamedArgs{"shard_key": p.ShardKey})...).
			Query(ScanTargets{"rows_hidden": &snapshot.RowsHidden, "free_shards": &snapshot.FreeShards}.ScanOne)
		return p.Table.CommitIfSameTable(ctx, conn, tx, stmts)
	})
	timedOut := read && isStatementTimeout(err)
	triedRescan := read && rescan
	if triedRescan && (err == nil || timedOut) {
		p.rescanAt = began.Add(rescanPace.After(time.Since(began)))
	}
	switch {
	case timedOut:
		p.timeoutPause = min(max(2*p.timeoutPause, firstTimeoutPause), maxTimeoutPause)
		p.readAt = time.Now().Add(p.timeoutPause)
		return p.Look(ctx, queueHeads)
	case err != nil:
		return event.QueueSnapshot{}, p.Table.HandleError("probe the table", err)
	case read:
		snapshot.HasOldestRows = true
		p.timeoutPause /= 2
	}
	return snapshot, nil
}

func isStatementTimeout(err error) bool {
	const queryCanceled = "57014"
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && server.Code == queryCanceled
}
