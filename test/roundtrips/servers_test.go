package roundtrips

import (
	"crypto/tls"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testfleet"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// binaryVariable names a program to test in place of this checkout's, such as an earlier release.
const binaryVariable = "ROUND_TRIPS_BINARY"

// relayRole logs in without a password, which would cost more processor time than the rest of a
// connection.
const relayRole = "relay"

// mode is a way of claiming, delivery and ordering.
type mode struct {
	name     string
	preset   settings.Preset
	delivery settings.Delivery
	ordering settings.OrderingMode
}

var (
	exactlyOnce = mode{"ExactlyOnce", settings.PresetQueue, settings.ExactlyOnce, settings.OrderKey}
	atLeastOnce = mode{"AtLeastOnce", settings.PresetQueue, settings.AtLeastOnce, settings.OrderKey}
	inRows      = mode{"Rows", settings.PresetRelayfleet, settings.AtLeastOnce, settings.OrderKey}
	wholeTable  = mode{"Table", settings.PresetQueue, settings.ExactlyOnce, settings.OrderTable}
	modes       = []mode{exactlyOnce, atLeastOnce, inRows, wholeTable}
)

func (m mode) String() string { return m.name }

// site is what the fleets of one mode on one PostgreSQL server share.
type site struct {
	binary string
	// proxyTLS has the certificate of all proxies, whose authority is in caFile.
	proxyTLS *tls.Config
	caFile   string

	brokerAddress string
	broker        *kgo.Client

	server *pgserver.Server
	// admin makes and drops the fleets' databases.
	admin *pgxpool.Pool

	mode mode
}

// newSite still needs withPostgres and withMode.
func newSite(t *testing.T, brokerAddress string) site {
	t.Helper()
	service.Need(t)
	dir := t.TempDir()
	s := site{binary: os.Getenv(binaryVariable), caFile: filepath.Join(dir, "ca.crt"), brokerAddress: brokerAddress}
	ca, err := authority.New("proxies")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.caFile, ca.PEM(), 0o600))
	s.proxyTLS = testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{service.Loopback}})
	s.proxyTLS.CurvePreferences, s.proxyTLS.SessionTicketsDisabled = []tls.CurveID{tls.X25519}, true
	s.broker, err = kgo.NewClient(kgo.SeedBrokers(brokerAddress))
	require.NoError(t, err)
	t.Cleanup(s.broker.Close)
	if s.binary == "" {
		s.binary, err = relays.Build(t.Context(), dir, relays.WithoutManager)
		require.NoError(t, err)
	}
	return s
}

// withPostgres starts a server of that major version, or of the default one for 0.
func (s site) withPostgres(t *testing.T, version int) site {
	t.Helper()
	s.server = pgserver.StartForTest(t, pgserver.Options{
		Version: version, WithoutTLS: true, NotDurable: true,
		HBA:      []string{"host all all " + service.Loopback + "/32 trust"},
		Settings: map[string]string{"max_connections": "1000", "autovacuum_naptime": "1h", "wal_level": "minimal", "max_wal_senders": "0"},
	})
	require.NoError(t, s.server.CreateRole(t.Context(), relayRole))
	var err error
	s.admin, err = pgxpool.New(t.Context(), s.server.URL("postgres", "postgres"))
	require.NoError(t, err)
	t.Cleanup(s.admin.Close)
	return s
}

// withMode makes the database that each fleet copies. It has the name of the mode.
func (s site) withMode(t *testing.T, m mode) *site {
	t.Helper()
	s.mode = m
	ctx, dir := t.Context(), t.TempDir()
	require.NoError(t, s.server.CreateDatabase(ctx, m.name, "postgres"))
	conn, err := s.server.Connect(ctx, m.name)
	require.NoError(t, err)
	defer conn.Close(ctx)
	config := s.configure("template").Settings
	table, err := tablesql.Essentials(string(m.preset), outbox.Table(config.Table))
	require.NoError(t, err)
	_, err = conn.Exec(ctx, table)
	require.NoError(t, err)

	config.Database.URIFile = filepath.Join(dir, "uri")
	require.NoError(t, os.WriteFile(config.Database.URIFile, []byte(databaseURI("postgres", s.server.Address(), m.name)), 0o600))
	text, err := settings.Render(config)
	require.NoError(t, err)
	file := filepath.Join(dir, "settings.yaml")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	output, err := exec.CommandContext(ctx, s.binary, "schema", "apply", "--config", file, "--uri-file", config.Database.URIFile, "--role", relayRole).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return &s
}

// configure returns a fleet whose settings lead past the proxies, and lack the file with the
// database's URI.
func (s site) configure(name string) *testfleet.Fleet {
	brokers := admin.Cluster{Addresses: []string{s.brokerAddress}}
	f := testfleet.New(testfleet.Config{Name: name, Role: relayRole, Binary: s.binary, Brokers: brokers}, "public", s.mode.preset)
	f.SetLease(lease)
	f.Settings.Destination.Protect = new(true)
	f.Settings.Delivery, f.Settings.Ordering.Mode, f.Settings.BatchSize = s.mode.delivery, s.mode.ordering, batchSize
	// The default is a sixth of the default lease.
	f.Settings.Retry.BackoffSeconds = int(lease.Seconds()) / 6
	f.Settings.Database.TLS.Mode = settings.TLSDisable
	// Without compression the proxy finds the events in a request.
	f.Settings.Kafka.Compression = settings.CompressionNone
	return f
}

func databaseURI(role, address, database string) string {
	return "postgres://" + role + ":unused@" + address + "/" + database
}
