package outbox

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Flush sends a batch as one transaction and returns when the commit is confirmed. Behind a pooler in transaction
// mode it applies the session settings inside the transaction.
//
// If ctx ends first, the transaction may still commit. While such a commit waits for a synchronous standby, Flush fails with
// problem.StandbyMissing and sends nothing.
func (db *DB) Flush(ctx context.Context, conn *pgxpool.Conn, statements *pgx.Batch) error {
	if err := db.requireNoWaitingCommit(ctx, conn.Conn()); err != nil {
		return err
	}
	began, session := time.Now(), conn.Conn().PgConn()
	withholdCancels(ctx, session)
	defer allowCancels(session)
	err := db.sendTransaction(ctx, conn, statements)
	if err != nil && session.IsClosed() && time.Since(began) >= standbyPatience {
		return db.explainUnanswered(ctx, err)
	}
	return err
}

func (db *DB) sendTransaction(ctx context.Context, conn *pgxpool.Conn, statements *pgx.Batch) error {
	if db.config.Pooling != settings.PoolingTransaction {
		// Without an explicit begin the batch is one implicit transaction.
		return conn.SendBatch(ctx, statements).Close()
	}
	transaction := &pgx.Batch{}
	transaction.Queue(BeginSQL)
	transaction.Queue(db.settingsSQL)
	transaction.QueuedQueries = append(transaction.QueuedQueries, statements.QueuedQueries...)
	transaction.Queue(CommitSQL)
	err := conn.SendBatch(ctx, transaction).Close()
	if err != nil {
		rollBack(ctx, conn.Conn())
	}
	return err
}

// AsynchronousBatch starts a transaction whose loss in a crash does no harm. Its commit does not wait for a standby.
func AsynchronousBatch() *pgx.Batch {
	batch := &pgx.Batch{}
	batch.Queue(asynchronousSQL)
	return batch
}

var asynchronousSQL = templates.Render("commit_asynchronously", nil)

// rollBack ends a transaction whose COMMIT an error has skipped. If ROLLBACK fails too, the pool closes the connection.
func rollBack(ctx context.Context, conn *pgx.Conn) {
	if conn.PgConn().TxStatus() != txIdle {
		_, _ = conn.Exec(ctx, RollbackSQL, pgx.QueryExecModeSimpleProtocol)
	}
}

// txIdle is the protocol's status of a session outside a transaction.
const txIdle = 'I'
