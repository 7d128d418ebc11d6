//go:build verify

package examples

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// All tests share the servers and the binary.
var (
	database *pgserver.Server
	broker   *kafka.Cluster
	binary   string
)

var needServers = service.Shared(startServers)

func TestMain(m *testing.M) { service.Main(m) }

func startServers(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "examples")
	if err != nil {
		return err
	}
	service.AtExit(func(context.Context) error { return os.RemoveAll(dir) })
	binary, err = relays.Build(ctx, dir, relays.WithoutManager)
	if err != nil {
		return err
	}
	database, err = pgserver.Start(ctx, pgserver.Options{WithoutTLS: true, NotDurable: true, DieWithCaller: true})
	if err != nil {
		return err
	}
	service.AtExit(database.Remove)
	for _, role := range []string{"owner", "app", "relay"} {
		if err := database.CreateRole(ctx, role); err != nil {
			return err
		}
	}
	broker, err = kafka.Start(ctx, kafka.Options{DieWithCaller: true})
	if err != nil {
		return err
	}
	service.AtExit(broker.Remove)
	return nil
}

// shop is a database and a topic of one name.
type shop struct {
	t    *testing.T
	name string
	conn *pgx.Conn // the superuser's
}

var shops int

func emptyShop(t *testing.T) *shop {
	t.Helper()
	shops++
	s := &shop{t: t, name: fmt.Sprint("shop", shops)}
	require.NoError(t, database.CreateDatabase(t.Context(), s.name, "owner"))
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: s.name, Partitions: 3, Replicas: 1}))
	s.conn = s.connect("postgres")
	return s
}

// newShop has the outbox that the guide prints.
func newShop(t *testing.T) *shop {
	t.Helper()
	s := emptyShop(t)
	s.execAs("owner", printed(t, block(t, tableBlock)))
	return s
}

// printed runs a command line with the binary under test.
func printed(t *testing.T, line string) string {
	t.Helper()
	return command("sh", "-c", line).withEnv("PATH=" + filepath.Dir(binary) + ":" + os.Getenv("PATH")).run(t)
}

func (s *shop) connect(role string) *pgx.Conn {
	conn, err := pgx.Connect(s.t.Context(), database.URL(s.name, role))
	require.NoError(s.t, err)
	s.t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

func (s *shop) exec(sql string, args ...any) {
	s.t.Helper()
	_, err := s.conn.Exec(s.t.Context(), sql, args...)
	require.NoError(s.t, err)
}

// execAs returns its session, which may hold locks.
func (s *shop) execAs(role, sql string) *shop {
	s.t.Helper()
	session := &shop{t: s.t, name: s.name, conn: s.connect(role)}
	session.exec(sql)
	return session
}

// column returns the values of a query with one column, as PostgreSQL prints them.
func (s *shop) column(sql string) []string {
	s.t.Helper()
	rows, _ := s.conn.Query(s.t.Context(), sql, pgx.QueryExecModeSimpleProtocol)
	values, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (string, error) { return string(row.RawValues()[0]), nil })
	require.NoError(s.t, err)
	return values
}

// returnsRows is a condition for process.await.
func (s *shop) returnsRows(sql string) func() bool {
	return func() bool { return len(s.column(sql)) > 0 }
}

// as points an example at the database.
func (s *shop) as(role string, p program) program {
	return p.withEnv("DATABASE_URL="+database.URL(s.name, role),
		"JDBC_URL=jdbc:postgresql://"+database.Address()+"/"+s.name, "JDBC_USER="+role, "JDBC_PASSWORD="+database.Password(role))
}

func brokers() string { return strings.Join(broker.Addresses(), ",") }

// relay is a relay that is run by flags, with the grants that `schema print` gave it.
func (s *shop) relay() program {
	return command(binary, "relay", "--database-url", database.URL(s.name, "relay"), "--brokers", brokers(), "--topic", s.name,
		"--listen", service.Loopback+":0", "--metrics-listen=")
}

// publish runs a relay until the outbox is empty.
func (s *shop) publish(flags ...string) {
	s.t.Helper()
	relay := s.relay().with(flags...).start(s.t)
	relay.await("the outbox is empty", s.returnsRows("SELECT true WHERE NOT EXISTS (TABLE outbox)"))
	relay.kill()
}

type record struct {
	Partition    int
	Key, Payload string
	// Headers are names and values in turn.
	Headers []string
}

func (s *shop) records() []record { return readTopic(s.t, s.name) }

// readTopic reads a topic with kcat.
func readTopic(t *testing.T, topic string) (records []record) {
	t.Helper()
	for _, line := range lines(command("kcat", "-b", brokers(), "-C", "-t", topic, "-e", "-q", "-J").run(t)) {
		var r record
		require.NoError(t, json.Unmarshal([]byte(line), &r))
		records = append(records, r)
	}
	return records
}
