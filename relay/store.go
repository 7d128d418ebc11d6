package relay

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/outbox/wakeup"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// store is the interface to the outbox table. shards.Store implements it by locking shards, and
// rows.Store by writing claims into the rows.
type store interface {
	pipeline.Store
	NewProbe() event.Probe
	Purge(ctx context.Context) (deleted int, more bool, err error)
}

// openStore sets up the store, the table's ownership and the schema checker. The store claims by
// shard if the table has no status column, and otherwise in rows.
func (r *Relay) openStore() error {
	mapping := r.settings.TableMapping()
	config := storeConfig(r.settings, mapping)
	config.UsesSpares = true
	config.Link = func() event.Link { return r.kafkaCluster.Link() }
	config.Outpaced = func() { r.log.Warn("link to the broker is too slow, leaving the shards to other relays") }
	r.destination = destination.New(r.db, r.settings)
	owner := ownership.Config{
		Table:     config.Table,
		Fleet:     r.settings.FleetTag(),
		FleetName: r.settings.Fleet.String(),
		Lease:     config.Lease,
		Absence:   takeoverDelay,
		Admit:     r.destination.Admit,
		Log:       r.log,
	}
	if mapping.ByShard() {
		owner.ConfigHash, owner.Claims = shards.Config(config).ConfigHash(), shards.Config(config).ClaimedUntil
	} else {
		owner.ConfigHash, owner.Claims = rows.Config(config).ConfigHash(), rows.Config(config).ClaimedUntil
	}
	if r.settings.UsesWakeTrigger() {
		r.waker = r.newWaker(config)
		owner.OnNotification = r.waker.Receive
	}
	r.ownership, r.checker = ownership.New(r.db, owner), newChecker(r.settings, r.db, mapping)
	config.QueueOwnershipCheck, config.Check = r.ownership.QueueCheck, checkAndSignal(r.checker, r.tableChanged)
	config.InDoubt = func(cause string, eventIDs []string) {
		observe.LogInDoubt(r.log, cause, eventIDs)
	}
	config.Interfered = observe.LogInterference(r.log)
	var err error
	r.store, r.table, err = newStore(r.db, config)
	return err
}

func (r *Relay) newWaker(config sqlstore.Config) *wakeup.Waker {
	return wakeup.New(wakeup.Config{
		Table: config.Table, IdleTimeout: settings.MinLease, HasWork: r.hasWork,
		Listening: func(err error) { r.observe(pipeline.ListenerChanged{Err: err}) },
	})
}

// hasWork is false for a relay that claims by shard and owns no shard.
func (r *Relay) hasWork() bool {
	store, isByShard := r.store.(*shards.Store)
	return !isByShard || store.HasShards()
}

// afterHandOver returns the context whose end stops the relay's claims. With claims by shard, it
// ends later than ctx: when another relay is ready to take over the shards, or none is expected.
// Events thus keep flowing during a shutdown.
func (r *Relay) afterHandOver(ctx context.Context) (context.Context, context.CancelFunc) {
	store, isByShard := r.store.(*shards.Store)
	if !isByShard {
		return context.WithCancel(ctx)
	}
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		store.HandOver(later)
		cancel()
	})
	return later, func() { stop(); cancel() }
}

func newStore(db *postgres.DB, config sqlstore.Config) (store, *sqlstore.Table, error) {
	if config.Mapping.ByShard() {
		store, err := shards.New(db, shards.Config(config))
		if err != nil {
			return nil, nil, err
		}
		return store, store.Table, nil
	}
	store, err := rows.New(db, rows.Config(config))
	if err != nil {
		return nil, nil, err
	}
	return store, store.Table, nil
}

// countInDoubt passes each backlog sample's count of possible duplicates on to the observers, but
// only with exactly-once delivery. Otherwise duplicates are not counted, and a zero would wrongly
// suggest that there are none.
func (r *Relay) countInDoubt(notice pipeline.Notice) {
	if n, ok := notice.(pipeline.BacklogSampled); ok && r.settings.Delivery == settings.ExactlyOnce {
		r.observe(pipeline.InDoubtCounted{Total: n.Backlog.InDoubt})
	}
}
