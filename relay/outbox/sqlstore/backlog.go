package sqlstore

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// BacklogCap is where counting stops: 10,000 rows are counted in milliseconds.
const BacklogCap = 10_000

// SampleBacklog appends a store's backlog.sql and backlog_capacity.sql to tx, and commits it.
func (s *Table) SampleBacklog(
	ctx context.Context, conn *pgxpool.Conn, tx *pgx.Batch, stmts *Statements, scan pgx.RowToFunc[event.Backlog], args pgx.NamedArgs,
) (b event.Backlog, err error) {
	sample := stmts.Get("backlog")
	tx.Queue(sample.SQL, sample.Args(args)...).Query(func(result pgx.Rows) (err error) {
		b, err = pgx.CollectExactlyOneRow(result, scan)
		return err
	})
	tx.Queue(stmts.Get("backlog_capacity").SQL).
		Query(ScanTargets{"table_bytes": &b.TableBytes, "spare_connections": &b.SpareConnections}.ScanOne)
	err = s.CommitIfSameTable(ctx, conn, tx, stmts)
	return b, err
}

// ExplainBacklog adds what only some samples need: an estimate where counting has stopped, the
// rows that block others, and the causes of FAILED rows. After an error the sample is still right
// without them. args are those of SampleBacklog.
func (s *Table) ExplainBacklog(ctx context.Context, conn *pgxpool.Conn, stmts *Statements, b *event.Backlog, args pgx.NamedArgs) {
	if counted := b.Eligible + b.Blocked; counted >= b.Cap {
		if rows, err := s.estimateRows(ctx, conn, stmts, args); err == nil {
			b.EstimatedRows = max(twoDigits(rows), int64(counted))
		}
	}
	if b.Failed > 0 && b.Blocked > 0 && s.config.Order.Halt {
		limited := pgx.NamedArgs{"limit": report.MaxBlockedBy}
		maps.Copy(limited, args)
		b.BlockedBy, _ = QueryAll(ctx, s, conn, pgx.RowTo[string], stmts.Get("backlog_blockers"), limited)
	}
	if b.Failed > 0 {
		b.FailureCauses = s.failureCauses(ctx, conn, stmts, args)
	}
}

// explainedFailures is the number of FAILED rows whose errors a sample reads.
const explainedFailures = 10

// failureCauses returns the distinct causes of the oldest FAILED rows, or nil after an error.
func (s *Table) failureCauses(ctx context.Context, conn *pgxpool.Conn, stmts *Statements, args pgx.NamedArgs) (causes []string) {
	if s.config.Mapping.LastError == "" {
		return []string{problem.FailedUnrecorded}
	}
	lastErrors, _ := QueryAll(ctx, s, conn, pgx.RowTo[string], stmts.Get("backlog_failures"), args)
	for _, lastError := range lastErrors {
		causes = append(causes, problem.CauseOfFailure(lastError))
	}
	slices.Sort(causes)
	return slices.Compact(causes)
}

const (
	// recountLimit is where the second, longer count of the backlog stops. That many rows are counted
	// in tens of milliseconds, although with claims by shard the count fetches a page for each row.
	recountLimit = 100_000
	// A backlog that is estimated at cheapRecount rows or fewer is counted, however reliable the
	// estimate is.
	cheapRecount = 3 * BacklogCap
	// An estimate is accurate to about a tenth if the sample has found the backlog in at least
	// enoughPages pages.
	enoughPages = 100
)

// pageSample is what backlog_estimate.sql returns.
type pageSample struct{ Found, Pages, Estimate int64 }

func (s pageSample) needsRecount() bool {
	if s.Found >= BacklogCap {
		return false
	}
	isInaccurate := s.Pages < enoughPages
	return s.Estimate <= cheapRecount || (isInaccurate && s.Estimate <= 2*recountLimit)
}

// estimateRows estimates the backlog from a sample of the table's pages. If the backlog seems small
// and the sample holds little of it, estimateRows counts the rows instead: among many published
// rows that are kept, a sample can miss the backlog altogether.
func (s *Table) estimateRows(ctx context.Context, conn *pgxpool.Conn, stmts *Statements, args pgx.NamedArgs) (int64, error) {
	sample, err := QueryOne(ctx, s, conn, pgx.RowToStructByName[pageSample], stmts.Get("backlog_estimate"), nil)
	if err != nil || !sample.needsRecount() {
		return sample.Estimate, err
	}
	counted, err := QueryOne(ctx, s, conn, pgx.RowTo[int64], stmts.Get("backlog_recount"), args)
	if counted < recountLimit {
		return counted, err
	}
	return max(counted, sample.Estimate), err
}

// twoDigits rounds, so that an estimate does not look exact.
func twoDigits(n int64) int64 {
	unit := int64(1)
	for n/unit >= 100 {
		unit *= 10
	}
	return (n + unit/2) / unit * unit
}

// DrainStart records the moment at which a drain began. It lets drain_left.sql tell the rows that
// were committed by then from most later ones, without holding a snapshot.
type DrainStart struct {
	Time            time.Time
	NextTransaction uint32
	// Highest is nil if the table is empty, or its ordering column is no integer.
	Highest *int64
}

// drainUsages name the indexes of both stores.
var drainUsages = []Usage{
	Use("drain_start", true, PrimaryKey, "shards", "due", "queue", "suspects"),
	Use("drain_left", true, "shards", "delayed", "queue", "suspects", "ordered", "halted"),
}

// StartDrain returns the DrainStart of the current moment. It writes nothing.
func (s *Table) StartDrain(ctx context.Context) (start DrainStart, err error) {
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) (err error) {
		start, err = QueryOne(ctx, s, conn, pgx.RowToStructByName[DrainStart], stmts.Get("drain_start"), nil)
		return err
	})
	return start, s.HandleError("mark the start of the drain", err)
}

// WaitingRow is a row of drain_left.sql. ID is like event.Event.Row. A row in flight is due.
type WaitingRow struct {
	ID    string
	IsDue bool
}

// RowsLeft lists up to BacklogCap due rows that may have been committed at start. If there are
// fewer than that, it adds up to BacklogCap rows that are due later. published are the ordering
// numbers of rows that do not count, because the store that claims by shard has published them and
// could not remove them.
func (s *Table) RowsLeft(ctx context.Context, start DrainStart, published []int64) (rows []WaitingRow, err error) {
	args := pgx.NamedArgs{
		"start":            start.Time,
		"next_transaction": start.NextTransaction,
		"highest":          start.Highest,
		"pending_removal":  append([]int64{}, published...),
	}
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *Statements) (err error) {
		rows, err = QueryAll(ctx, s, conn, pgx.RowToStructByName[WaitingRow], stmts.Get("drain_left"), args)
		return err
	})
	return rows, s.HandleError("list the rows that are left to drain", err)
}
