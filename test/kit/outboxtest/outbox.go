package outboxtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// Lease is the lease of the stores under test. It is so long that only a test ends it.
const Lease = 10 * time.Minute

// Outbox is a table named outbox. Its events have names such as a1: the name is the payload, and
// its letter is the key. Lists of names are separated by spaces.
type Outbox struct {
	database.Database
	// StoreConfig applies to stores that are opened later.
	StoreConfig sqlstore.Config
	t           *testing.T
}

// NewOutbox creates a preset's table for ordering by key, with Halt.
func NewOutbox(t *testing.T, preset settings.Preset) *Outbox {
	return NewOutboxOn(t, database.Server(t), preset)
}

// NewOutboxOn is NewOutbox on a server of the test's own.
func NewOutboxOn(t *testing.T, server *pgserver.Server, preset settings.Preset) *Outbox {
	o := &Outbox{Database: database.NewEmptyOn(t, server, outbox.Table{Schema: "public", Name: "outbox"}), t: t}
	o.StoreConfig = sqlstore.Config{
		Table: o.Table, Mapping: preset.Mapping(), Lease: Lease,
		Order: sqlstore.Order{ByKey: true, Halt: true}, Retention: &sqlstore.Retention{},
	}
	ddl, err := tablesql.Print(string(preset), o.Table, o.Role, schema.Use{Order: o.StoreConfig.Order})
	require.NoError(t, err)
	o.Exec(ddl + "ALTER TABLE outbox SET (autovacuum_enabled = off), ALTER event_id SET DEFAULT gen_random_uuid()")
	return o
}

// For returns the same table for a subtest.
func (o *Outbox) For(t *testing.T) *Outbox {
	shared := *o
	shared.t = t
	return &shared
}

// Partition replaces the table with one that spreads each key over three partitions.
func (o *Outbox) Partition() {
	indexes := database.Query[string](o.t, o.Owner,
		"SELECT string_agg(pg_get_indexdef(indexrelid), ';') FROM pg_index WHERE indrelid = 'outbox'::regclass AND NOT indisunique")
	o.Exec(`ALTER TABLE outbox RENAME TO whole;
		CREATE TABLE outbox (LIKE whole INCLUDING DEFAULTS, PRIMARY KEY (id, event_id)) PARTITION BY HASH (event_id); DROP TABLE whole;
		CREATE SEQUENCE outbox_id_seq OWNED BY outbox.id; ALTER TABLE outbox ALTER id SET DEFAULT nextval('outbox_id_seq')`)
	for n := range 3 {
		o.Exec(fmt.Sprintf("CREATE TABLE part%d PARTITION OF outbox FOR VALUES WITH (MODULUS 3, REMAINDER %[1]d)", n))
	}
	o.Exec(indexes + "; GRANT SELECT, UPDATE, DELETE ON outbox TO " + o.Role + "; GRANT SELECT ON outbox_id_seq TO " + o.Role)
	o.StoreConfig.Mapping.PartitionKey = "event_id"
}

// Exec runs statements as the table's owner.
func (o *Outbox) Exec(sql string, args ...any) { database.Exec(o.t, o.Owner, sql, args...) }

// InsertSQL inserts events in the order of their names.
func InsertSQL(names string) string {
	return "INSERT INTO outbox (key, payload) SELECT left(n, 1), n::bytea FROM string_to_table('" + names + "', ' ') AS n"
}

// InsertWithIDSQL inserts one event without drawing its id.
func InsertWithIDSQL(id int, name string) string {
	return fmt.Sprintf("INSERT INTO outbox (id, key, payload) OVERRIDING SYSTEM VALUE VALUES (%d, '%s', '%s')", id, name[:1], name)
}

// Insert commits events.
func (o *Outbox) Insert(names string) { o.Exec(InsertSQL(names)) }

// Begin runs sql in a transaction that stays open on the returned connection.
func (o *Outbox) Begin(sql string) *pgx.Conn {
	conn := o.Connect(o.t, database.Owner)
	database.Exec(o.t, conn, "BEGIN; "+sql)
	return conn
}

// Lock locks the row of an event until unlock is called.
func (o *Outbox) Lock(name string) (unlock func()) {
	conn := o.Begin("SELECT FROM outbox WHERE payload = '" + name + "' FOR UPDATE")
	return func() { database.Exec(o.t, conn, "ROLLBACK") }
}

// Where lists the events whose rows meet a condition.
func (o *Outbox) Where(condition string) string {
	return database.Query[string](o.t, o.Owner,
		"SELECT coalesce(string_agg(rtrim(encode(payload, 'escape')), ' ' ORDER BY id), '') FROM outbox WHERE "+condition)
}

// Unsent lists the events that are not recorded as published.
func (o *Outbox) Unsent() string { return o.Where("sent_at IS NULL") }

// Versions changes with every write to the table.
func (o *Outbox) Versions() []string {
	return database.Query[[]string](o.t, o.Owner, "SELECT ARRAY(SELECT concat_ws(' ', id, xmin, ctid) FROM outbox ORDER BY id)")
}

// Disconnect ends all sessions of the relays.
func (o *Outbox) Disconnect() {
	super := o.Connect(o.t, "postgres")
	Eventually(o.t, "the sessions end", func() bool {
		return database.Query[int](o.t, super, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = $1", o.Role) == 0
	})
}

// Eventually repeats done on the test's own goroutine, so that it may use require.
func Eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		require.True(t, time.Now().Before(end), "timeout: %s", what)
	}
}
