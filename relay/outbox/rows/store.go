package rows

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Config says which table a Store keeps claims in, and how.
type Config sqlstore.Config

// Store keeps claims in the rows of one table. It may be used by several
// goroutines, but a batch by one at a time.
type Store struct {
	*sqlstore.Table
	config     Config
	configHash uint32
	refusing   refusingRows

	mu struct {
		sync.Mutex
		watermark watermark
		outages   outages
		sequence  sequenceWatch
		lost      []lostClaim
		survived  []survival
		nextKey   *string // see pendingClaim
		rowsFit   int     // limits the next claim after large or slow rows; 0: no limit
	}
}

// New validates the mapping without connecting.
func New(db *postgres.DB, config Config) (s *Store, err error) {
	s = &Store{config: config, configHash: config.ConfigHash()}
	s.Table, err = sqlstore.NewTable(db, sqlstore.Config(config), config.dialect(), s.forgetPositions)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Store) forgetPositions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.nextKey, s.mu.watermark, s.mu.sequence = nil, watermark{}, sequenceWatch{}
}

// recordError names the operation in an error, and records an outage.
func (s *Store) recordError(ctx context.Context, operation string, err error) error {
	if err == nil {
		return nil
	}
	problem := s.HandleError(operation, err)
	code := postgres.Classify(problem).Code
	s.mu.Lock()
	defer s.mu.Unlock()
	// Claims skip locked rows, so their lock timeout means that the whole table is locked.
	isTableLocked := operation == claiming && postgres.IsLockTimeout(err)
	// The caller's own timeout is no outage: a slow row may be its cause.
	if (isOutage(code) || isTableLocked) && ctx.Err() == nil {
		s.mu.outages.ongoing = true
	}
	return problem
}

// exec runs a guarded statement. Unless since is nil, a renewal or settle_sent.sql leaves out the
// rows that have changed since then. It retries after a deadlock with another session.
func (s *Store) exec(ctx context.Context, c *claim, rows []int, update guardedUpdate, since *ownWrite) (write ownWrite, err error) {
	err = sqlstore.RetryOnConflict(func() error {
		return s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
			tx := &pgx.Batch{}
			if update.isRenewal {
				s.QueueOwnershipCheck(tx)
			}
			stmt, args := stmts.Get(update.statement), c.args(rows, stmts, update.args)
			args["version"], write = since.versionFor(stmts), ownWrite{stmts: stmts, began: time.Now()}
			tx.Queue(stmt.SQL, stmt.Args(args)...).Query(write.scan)
			return s.CommitIfSameTable(ctx, conn, tx, stmts)
		})
	})
	return write, err
}
