package rows

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// read returns the batch of a committed claim. No transaction is open between the chunks, and none
// of them holds a lock. A row that is not ours any more, or not there any more, is left out. Rows
// that do not fit are released.
func (s *Store) read(ctx context.Context, pending *pendingClaim) (event.Batch, error) {
	b, all := pending.batch(s.config.Lease), s.claimOfRows(pending, pending.taken)
	if len(pending.taken) == 0 {
		return b, nil
	}
	reader := sqlstore.Reader{
		Table: s.Table, Rows: make([]sqlstore.ClaimedRow, len(pending.taken)), MaxBytes: pending.request.Bytes, Now: pending.now,
		Query: func(ctx context.Context, q sqlstore.RowQuery) error { return s.queryRows(ctx, all, q) },
	}
	for i, row := range pending.taken {
		reader.Rows[i] = sqlstore.ClaimedRow{Key: all.rowKey(i), Bytes: int64(row.bytes)}
	}
	stop := s.renewWhileReading(ctx, all, &b)
	err := reader.Read(ctx)
	stop()
	pending.lastWrite = all.lastWrite.Load()
	if err != nil {
		s.rememberForRelease(pending)
		s.shrinkNextClaim(len(reader.Rows))
		return event.Batch{}, fmt.Errorf("read claimed rows: %w", err)
	}
	if err := s.releaseSurplus(ctx, pending, len(reader.Rows)); err != nil {
		s.rememberForRelease(pending)
		return event.Batch{}, fmt.Errorf("give back rows beyond %d bytes: %w", pending.request.Bytes, err)
	}
	s.fill(&b, pending, reader.Rows)
	return b, nil
}

func (s *Store) fill(b *event.Batch, pending *pendingClaim, rows []sqlstore.ClaimedRow) {
	found := make([]claimedRow, 0, len(rows))
	b.Events = make([]event.Event, 0, len(rows))
	for i := range rows {
		if e, row := &rows[i].Event, pending.taken[i]; rows[i].IsRead {
			e.Generation, e.Attempts, e.Reclaimed = row.generation, int(row.attempts), row.reclaimed
			b.Events, found = append(b.Events, *e), append(found, row)
			if row.reclaimed {
				b.Reclaimed++
			}
		}
	}
	b.Claim = s.claimOfRows(pending, found)
	b.More = b.More || len(rows) < len(pending.taken)
}

func (s *Store) claimOfRows(pending *pendingClaim, rows []claimedRow) *claim {
	c := newClaim(s.fence(pending), rows)
	c.lastWrite.Store(pending.lastWrite)
	if s.config.Mapping.ClaimToken == "" {
		c.tableOID = pending.tableOID
	}
	return c
}

func (s *Store) queryRows(ctx context.Context, c *claim, q sqlstore.RowQuery) error {
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		tx, stmt := &pgx.Batch{}, stmts.Get(q.Statement)
		tx.Queue(stmt.SQL, stmt.Args(c.args(q.Rows, stmts, pgx.NamedArgs{"max_bytes": q.MaxBytes}))...).Query(q.Scan)
		return s.CommitIfSameTable(ctx, conn, tx, stmts)
	})
}

// renewWhileReading renews the lease in the background, so that a slow row does not use up the
// lease of its batch. It writes to b, which the caller must not use until stop has returned.
func (s *Store) renewWhileReading(ctx context.Context, c *claim, b *event.Batch) (stop func()) {
	var renewing sync.WaitGroup
	stopped := make(chan struct{})
	renewing.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(s.config.Lease / 3):
			}
			begun := time.Now()
			counts, err := s.Renew(ctx, event.Batch{Claim: c, Events: make([]event.Event, len(c.ids))})
			if err == nil && counts.Stale == 0 {
				b.Started = begun
			}
		}
	})
	return func() {
		close(stopped)
		renewing.Wait()
	}
}
