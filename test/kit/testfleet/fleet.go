// Package testfleet has the fleet that the suites with kills and outages share: an outbox with its
// role and topic, the settings and processes of its relays, a load, and the checker of that load.
//
// A suite embeds Fleet in a type of its own, which adds the suite's way of injecting faults.
package testfleet

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/relays"
)

// Config says where a fleet runs.
type Config struct {
	// Name is the name of the fleet and of its topic.
	Name string
	// Role is the database role of the relays.
	Role string
	// Binary is the program that the next relay runs.
	Binary string
	// Dir takes the settings and logs of the relays.
	Dir     string
	Brokers admin.Cluster
}

// Fleet is an outbox, its topic and its relays.
type Fleet struct {
	Config
	// Settings are those of the next relay.
	Settings settings.Settings
	// Owner is the application's connection pool. UseOwner sets it, and Tables too.
	Owner  *pgxpool.Pool
	Tables load.Tables
	// Faults explains duplicates. It reads the logs of all relays that StartRelay has started.
	Faults load.Faults

	preset settings.Preset

	mu     sync.Mutex
	relays []*relays.Relay
}

var names atomic.Int64

// NewName returns the prefix with a number that no other call in this process gets.
func NewName(prefix string) string { return prefix + strconv.FormatInt(names.Add(1), 10) }

// New returns a fleet whose table is called outbox. It creates nothing on any server. The preset
// must be Queue or Relayfleet, and the caller has to add the database to Settings.
func New(c Config, schema string, preset settings.Preset) *Fleet {
	f := &Fleet{Config: c, preset: preset, Settings: settings.Settings{
		Fleet:                settings.Fleet{Namespace: "shop", Name: c.Name, UID: "uid-of-" + c.Name},
		Table:                settings.Table{Schema: schema, Name: "outbox"},
		Mapping:              settings.Mapping{Preset: preset},
		Topic:                c.Name,
		LeaseDurationSeconds: int(settings.MinLease.Seconds()),
		BatchSize:            100,
		Kafka:                settings.Kafka{BootstrapServers: c.Brokers.Addresses, Compression: settings.LZ4},
		Destination:          settings.Destination{Protect: new(false)},
	}}
	if preset != settings.PresetQueue {
		f.Settings.Ordering.Mode = settings.OrderNone
	}
	return f
}

// SetLease sets the lease of the next relays, in whole seconds.
func (f *Fleet) SetLease(lease time.Duration) { f.Settings.LeaseDurationSeconds = int(lease.Seconds()) }

// UseOwner makes the load and all queries use this pool, which the caller closes.
func (f *Fleet) UseOwner(pool *pgxpool.Pool) {
	newTables := load.NewTables
	if f.preset == settings.PresetQueue {
		newTables = load.NewQueueTables
	}
	f.Owner, f.Tables = pool, newTables(pool, outbox.Table(f.Settings.Table))
}

// CreateTables creates the outbox and the tables of the load. It gives Role, which must exist, the
// grants that the manual lists.
func (f *Fleet) CreateTables(ctx context.Context) error {
	if err := f.Tables.Create(ctx); err != nil {
		return err
	}
	if _, err := f.Owner.Exec(ctx, f.Tables.Grants(f.Role)); err != nil {
		return fmt.Errorf("grant the outbox to %s: %w", f.Role, err)
	}
	return nil
}

// CreateOrderIndexes creates the indexes that claims in rows need for an ordering. Without them a
// claim takes seconds as soon as there is a backlog. Claims by shard need none.
func (f *Fleet) CreateOrderIndexes(ctx context.Context, order sqlstore.Order) error {
	if f.Tables.ByShard() {
		return nil
	}
	for _, index := range tablesql.OrderIndexes(f.Tables.Outbox(), f.preset.Mapping(), order) {
		if _, err := f.Owner.Exec(ctx, index.Create); err != nil {
			return fmt.Errorf("create an index for the ordering: %w", err)
		}
	}
	return nil
}

// CreateTopic creates the fleet's topic with a replica on each broker.
func (f *Fleet) CreateTopic(ctx context.Context, partitions int32, config map[string]string) error {
	replicas := int16(len(f.Brokers.Addresses))
	return f.Brokers.CreateTopic(ctx, admin.Topic{Name: f.Name, Partitions: partitions, Replicas: replicas, Config: config})
}

// Count counts rows of the outbox. The condition may use the column status with either preset.
func (f *Fleet) Count(ctx context.Context, where string, args ...any) (n int64, err error) {
	err = f.Owner.QueryRow(ctx, "SELECT count(*) FROM "+f.Tables.WithStatus()+" AS outbox WHERE "+where, args...).Scan(&n)
	return n, err
}
