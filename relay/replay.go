package relay

import (
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/replay"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// searchTimeout bounds a search for rows.
	searchTimeout = time.Minute
	// longSearchTimeout applies to a search that may scan the whole table or return more than manyRows.
	longSearchTimeout = 30 * time.Minute
	manyRows          = 1_000_000
)

// OpenFailed returns a store for listing FAILED rows. It does not connect yet.
func OpenFailed(s settings.Settings) (store *sqlstore.Table, closeAll func(), err error) {
	return openRows(s, searchTimeout)
}

// OpenReplay prepares one run of a replay. It does not connect yet.
func OpenReplay(s settings.Settings, r settings.Replay, onRetry func(error)) (run *replay.Run, closeAll func(), err error) {
	timeout := searchTimeout
	if r.Republish || r.Selection.EffectiveLimit() > manyRows {
		timeout = longSearchTimeout
	}
	store, closeAll, err := openRows(s, timeout)
	if err != nil {
		return nil, nil, err
	}
	return replay.New(replay.Config{
		Store: store,
		Replay: sqlstore.Replay{
			Selection: SelectionOf(r), Request: r.Request(s.Fleet), Reason: r.Reason, RequestedBy: r.RequestedBy, Discard: r.Discard,
		},
		Limit: r.Selection.EffectiveLimit(), RowsPerSecond: r.EffectiveRate(), Execute: r.Execute, OnRetry: onRetry,
	}), closeAll, nil
}

func openRows(s settings.Settings, timeout time.Duration) (*sqlstore.Table, func(), error) {
	mapping := s.TableMapping()
	config := databaseConfig(s, "replay")
	config.StatementTimeout, config.MaxConnections = timeout, 2
	db, err := postgres.Open(config)
	if err != nil {
		return nil, nil, fmt.Errorf("open database: %w", err)
	}
	table := outbox.Table(s.Table)
	_, store, err := newStore(db, sqlstore.Config{Table: table, Mapping: mapping, Lease: s.Lease(), Order: orderOf(s)})
	if err != nil {
		db.Close()
		return nil, nil, fmt.Errorf("open store: %w", err)
	}
	return store, db.Close, nil
}

// SelectionOf returns the row filter of a replay.
func SelectionOf(r settings.Replay) sqlstore.Selection {
	s := r.Selection
	selection := sqlstore.Selection{Before: s.FailedBefore, ErrorPattern: s.ErrorPattern, Republish: r.Republish}
	if len(s.IDs) > 0 {
		selection.IDs = s.IDs
	}
	if len(s.Keys) > 0 {
		selection.Keys = s.Keys
	}
	return selection
}
