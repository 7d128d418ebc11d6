package shards

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// This file lets the pipeline find out cheaply whether a claim could find anything, so that an idle
// relay can peek at the sequence instead of claiming.

// HasDrawnSince says whether the sequence has moved from lastDrawn, the position that a claim has
// seen. That takes one statement, where a claim takes four and an index lookup per shard. It
// reports true if it cannot tell.
func (s *Store) HasDrawnSince(ctx context.Context, lastDrawn int64) (hasDrawn bool, err error) {
	if s.liveSession() == nil {
		return true, nil
	}
	err = s.WithConnection(ctx, func(ctx context.Context, conn *pgxpool.Conn, stmts *sqlstore.Statements) error {
		if !stmts.Layout.Sequence.HasPosition() {
			hasDrawn = true
			return nil
		}
		var position int64
		err := conn.QueryRow(ctx, stmts.Get("peek").SQL).Scan(&position)
		hasDrawn = position != lastDrawn
		return err
	})
	return hasDrawn, s.HandleError("peek at the sequence", err)
}

// IsDrained says whether a claim can find nothing until the sequence moves: every transaction that
// has drawn a number has ended, and the relay's shards have no row left.
func (s *Store) IsDrained() bool {
	session := s.liveSession()
	if session == nil {
		return false
	}
	return session.planner.isDrained()
}
