// Package database gives each test a database of its own on one real PostgreSQL
// server per test binary.
package database

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/volume"
)

// Owner is the role that owns the databases; it is not the relay's.
const Owner = "shop"

var (
	sharedOptions pgserver.Options
	shared        *pgserver.Server
	needShared    = service.Shared(startShared)
)

// databases numbers the databases of parallel tests.
var databases atomic.Int64

// Main is the TestMain of a package whose tests share a server.
func Main(m *testing.M) {
	MainWith(m, pgserver.Options{NotDurable: true, Settings: map[string]string{"max_prepared_transactions": "2"}})
}

// MainWith is Main for a server with other options.
func MainWith(m *testing.M, options pgserver.Options) {
	sharedOptions = options
	sharedOptions.DieWithCaller = true
	service.Main(m)
}

// Server returns the server that the tests of the binary share. The first call starts it.
func Server(t testing.TB) *pgserver.Server {
	t.Helper()
	needShared(t)
	return shared
}

func startShared(ctx context.Context) (err error) {
	shared, err = pgserver.Start(ctx, sharedOptions)
	if err != nil {
		return fmt.Errorf("start PostgreSQL: %w", err)
	}
	service.AtExit(shared.Remove)
	return shared.CreateRole(ctx, Owner)
}

// Database belongs to one test. It has an empty outbox and a relay role with only the grants of
// package schema.
type Database struct {
	// Server has the database.
	Server *pgserver.Server
	Name   string
	// Role is the relay's.
	Role string
	// Table is the outbox, Mapping says what its columns mean.
	Table   outbox.Table
	Mapping outbox.Mapping
	// URIFile holds the connection URI of Role.
	URIFile string
	// Owner is a connection as the owner of the database.
	Owner *pgx.Conn
}

// New makes a database with an outbox of the default name.
func New(t testing.TB) Database { return NewNamed(t, outbox.Table{Schema: "public", Name: "outbox"}) }

// NewNamed makes a database with a Relayfleet table of that name.
func NewNamed(t testing.TB, table outbox.Table) Database { return NewPreset(t, "Relayfleet", table) }

// NewPreset makes a database with a preset's table of that name.
func NewPreset(t testing.TB, preset string, table outbox.Table) Database {
	t.Helper()
	d := NewEmpty(t, table)
	mapping, ok := settings.LookupPreset(preset)
	require.True(t, ok, preset)
	d.Mapping = mapping
	ddl, err := tablesql.Print(preset, table, d.Role, schema.Use{})
	require.NoError(t, err)
	Exec(t, d.Owner, ddl)
	return d
}

// NewEmpty makes a database that has the table's schema and no table.
func NewEmpty(t testing.TB, table outbox.Table) Database { return NewEmptyOn(t, Server(t), table) }

// NewEmptyOn is NewEmpty on a server of the test's own, which has the role Owner.
func NewEmptyOn(t testing.TB, server *pgserver.Server, table outbox.Table) Database {
	t.Helper()
	name := "test" + strconv.FormatInt(databases.Add(1), 10)
	d := Database{Server: server, Name: name, Role: "relay_" + name, Table: table, URIFile: filepath.Join(t.TempDir(), "uri")}
	require.NoError(t, server.CreateRole(t.Context(), d.Role))
	require.NoError(t, server.CreateDatabase(t.Context(), name, Owner))
	// Hundreds of leftover databases would be flushed to disk and take half a minute to delete.
	t.Cleanup(func() { _ = server.DropDatabase(context.Background(), name) })
	d.Owner = d.Connect(t, Owner)
	d.revokePublic(t)
	Exec(t, d.Owner, "CREATE SCHEMA IF NOT EXISTS "+pgx.Identifier{table.Schema}.Sanitize())
	d.WriteURI(t, d.URI(d.Role))
	return d
}

// revokePublic ensures that the relay's role has only its explicit grants.
func (d Database) revokePublic(t testing.TB) {
	t.Helper()
	Exec(t, d.Owner, "REVOKE ALL ON DATABASE "+d.Name+" FROM PUBLIC")
	Exec(t, d.Owner, "GRANT CONNECT ON DATABASE "+d.Name+" TO "+d.Role)
	Exec(t, d.Owner, "REVOKE ALL ON SCHEMA public FROM PUBLIC")
}

// URI is a role's connection URI, as a Secret has it: without TLS parameters.
func (d Database) URI(role string) string {
	uri, _, _ := strings.Cut(d.Server.URL(d.Name, role), "?")
	return uri
}

// WriteURI replaces the content of URIFile.
func (d Database) WriteURI(t testing.TB, uri string) {
	t.Helper()
	require.NoError(t, volume.Write(filepath.Dir(d.URIFile), filepath.Base(d.URIFile), uri+"\n"))
}

// Connect opens a connection of a role that ends with the test.
func (d Database) Connect(t testing.TB, role string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), d.Server.URL(d.Name, role))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// Config is the relay's configuration for this database.
func (d Database) Config() postgres.Config {
	return postgres.Config{Database: settings.Database{URIFile: d.URIFile, TLS: settings.TLS{CAFile: d.Server.CAFile()}}}
}

// Open opens it as the relay does, until the test ends.
func (d Database) Open(t testing.TB) *postgres.DB { return Open(t, d.Config()) }

// Open opens a database until the test ends.
func Open(t testing.TB, config postgres.Config) *postgres.DB {
	t.Helper()
	db, err := postgres.Open(config)
	require.NoError(t, err)
	t.Cleanup(db.Close)
	return db
}

// Exec runs statements.
func Exec(t testing.TB, conn *pgx.Conn, sql string, args ...any) {
	t.Helper()
	_, err := conn.Exec(t.Context(), sql, args...)
	require.NoError(t, err)
}

// Query returns the only value of the only row.
func Query[T any](t testing.TB, conn *pgx.Conn, sql string, args ...any) T {
	t.Helper()
	rows, err := conn.Query(t.Context(), sql, args...)
	require.NoError(t, err)
	value, err := pgx.CollectExactlyOneRow(rows, pgx.RowTo[T])
	require.NoError(t, err)
	return value
}

// HasVirtualColumns says whether the server is PostgreSQL 18 or newer.
func (d Database) HasVirtualColumns(t testing.TB) bool {
	t.Helper()
	return Query[bool](t, d.Owner, "SELECT current_setting('server_version_num')::int >= 180000")
}

// lockHolders selects the sessions that hold a table's ownership lock.
const lockHolders = `WITH holders AS MATERIALIZED (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 2 AND mode = 'ExclusiveLock'
	AND database = (SELECT oid FROM pg_database WHERE datname = current_database())) `

// LockHolders counts the relays that hold an ownership lock in this database.
func (d Database) LockHolders(t testing.TB) int {
	t.Helper()
	return Query[int](t, d.Owner, lockHolders+"SELECT count(DISTINCT pid)::int FROM holders")
}

// TerminateLockHolders terminates the sessions that hold an ownership lock, as a failover does.
func (d Database) TerminateLockHolders(t testing.TB) {
	t.Helper()
	super, err := d.Server.Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	ended := Query[[]int32](t, super, lockHolders+"SELECT coalesce(array_agg(pid), '{}') FROM holders WHERE pg_terminate_backend(pid)")
	const timeout, interval = 30 * time.Second, time.Millisecond
	require.Eventually(t, func() bool {
		return Query[int](t, super, lockHolders+"SELECT count(*)::int FROM holders WHERE pid = ANY ($1)", ended) == 0
	}, timeout, interval)
}
