package relay

import (
	"fmt"
	"slices"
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
	// longSearchTimeout applies to a search that may scan the whole table or return more than
	// manyRows.
	longSearchTimeout = 30 * time.Minute
	manyRows          = 1_000_000
	// outcomeTimeout is how long a replay waits for relays to publish or fail another of the events
	// that it has requeued. Relays find due rows within a second or two.
	outcomeTimeout = 3 * time.Second
)

// OpenFailed returns a store for listing FAILED rows. It does not connect yet.
func OpenFailed(s settings.Settings) (store *sqlstore.Table, closeAll func(), err error) {
	store, db, err := openRows(s, searchTimeout)
	if err != nil {
		return nil, nil, err
	}
	return store, db.Close, nil
}

// OpenReplay prepares one run of a replay. It does not connect yet.
func OpenReplay(s settings.Settings, r settings.Replay, onRetry func(error)) (run *replay.Run, closeAll func(), err error) {
	timeout := searchTimeout
	maySearchManyRows := r.Republish || r.MarkFailed || r.Selection.EffectiveLimit() > manyRows
	if maySearchManyRows {
		timeout = longSearchTimeout
	}
	store, db, err := openRows(s, timeout)
	if err != nil {
		return nil, nil, err
	}
	config := replay.Config{
		Store: store,
		Replay: sqlstore.Replay{
			Selection: SelectionOf(s, r), Request: r.Request(s.Fleet), Reason: r.Reason, RequestedBy: r.RequestedBy, Discard: r.Discard,
		},
		Limit: r.Selection.EffectiveLimit(), RowsPerSecond: r.EffectiveRate(), Execute: r.Execute, OnRetry: onRetry,
		Check: newChecker(s, db, s.TableMapping()).CheckPreset, QuietFor: outcomeTimeout,
	}
	if r.MarkFailed {
		config.HeldFor = s.Lease() + outcomeTimeout // The claims of a relay that has died end with its lease.
	}
	return replay.New(config), db.Close, nil
}

func openRows(s settings.Settings, timeout time.Duration) (*sqlstore.Table, *postgres.DB, error) {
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
	return store, db, nil
}

// SelectionOf returns the row filter of a replay.
func SelectionOf(fleet settings.Settings, r settings.Replay) sqlstore.Selection {
	s := r.Selection
	selection := sqlstore.Selection{
		Since:        s.Since,
		Before:       s.FailedBefore,
		ErrorPattern: s.ErrorPattern,
		Republish:    r.Republish,
		Waiting:      r.MarkFailed,
	}
	if len(s.IDs) > 0 {
		selection.IDs = s.IDs
	}
	if len(s.Keys) > 0 {
		selection.Keys = s.Keys
	}
	if len(s.Topics) > 0 {
		selection.Topics = s.Topics
	}
	if fleet.Topic != "" && slices.Contains(s.Topics, fleet.Topic) {
		selection.Topics = slices.Concat(s.Topics, []string{""})
	}
	return selection
}
