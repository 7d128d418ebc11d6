package shards

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// To the next owner of a shard, a relay that froze or lost its session looks like one that crashed. Only the relay itself
// knows that it has survived, so it takes back its entries in the crash table (guarantee I3).

// crashEntries are what a batch has entered in the crash table.
type crashEntries struct {
	session *session
	// enteredAt tells these entries from all others of their shards.
	enteredAt       time.Time
	shards, crashes []int64
	isRetry         bool
	// isolated is the row that was alone in the batch, or nil.
	isolated *sqlstore.RowKey
}

func entriesOf(claim *claim, scans []*scan) *crashEntries {
	e := &crashEntries{session: claim.session, enteredAt: claim.table.Now, isRetry: claim.isRetry}
	for _, scan := range scans {
		e.shards, e.crashes = append(e.shards, scan.shard), append(e.crashes, int64(scan.crashes.Crashes()))
	}
	if claim.isIsolated() {
		e.isolated = new(claim.rows[0].key)
	}
	return e
}

// survivals are the entries of batches that have ended without clearing them. They outlive their session.
type survivals struct {
	mu      sync.Mutex
	entries []*crashEntries
}

func (s *survivals) add(entries ...*crashEntries) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries = append(s.entries, entries...)
}

func (s *survivals) take() (entries []*crashEntries) {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries, s.entries = s.entries, nil
	return entries
}

// survived follows the last write of a claim to the crash table, whether that has worked or not.
func (s *Store) survived(claim *claim) {
	if claim.entries != nil {
		s.survivals.add(claim.entries)
		claim.entries = nil
	}
}

// TakeBackCrashes records that the relay has survived batches whose end it could not record.
func (s *Store) TakeBackCrashes(ctx context.Context) error {
	entries := s.survivals.take()
	for i, e := range entries {
		if err := s.takeBack(ctx, e); err != nil {
			s.survivals.add(entries[i:]...)
			return s.HandleError("take back crashes", err)
		}
	}
	return nil
}

// takeBack has no guard, because the session may have ended. Its commit is asynchronous, like that of the crash it takes back.
func (s *Store) takeBack(ctx context.Context, e *crashEntries) error {
	return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		tx := &transaction{connection: &connection{e.session, s, conn, stmts}, batch: *outbox.AsynchronousBatch()}
		tx.queue("crashes_take_back", pgx.NamedArgs{
			"shards": e.shards, "crashes": e.crashes, "retries": e.isRetry, "entered_at": e.enteredAt, "has_lost_shards": e.session.owner.Ended(),
		})
		if row := e.isolated; row != nil {
			tx.queue("unfail_poison", pgx.NamedArgs{"ids": stmts.IDs([]string{row.ID}), "partitions": []string{row.Partition}, "entered_at": e.enteredAt})
		}
		return tx.commit(ctx)
	})
}
