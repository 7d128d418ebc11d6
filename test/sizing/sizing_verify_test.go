//go:build verify

//verify:check measurements/sizing

package sizing

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
)

// These constants describe the setup and the load.
const (
	relaysPerFleet   = 2
	partitions       = 12
	commitsPerSecond = 2
	backlogEvents    = 2000
	patience         = 5 * time.Minute
)

// These are what docs/guides/sizing.md tells users to plan for.
const (
	connectionsPerRelay = 8
	memoryPerRelay      = 128 << 20
	bytesPerEntry       = 600
)

// site is one PostgreSQL server and one broker, with all fleets.
type site struct {
	t           *testing.T
	dir, binary string
	server      *pgserver.Server
	admin       *pgx.Conn
	broker      *kafka.Cluster
	fleets      []*fleet
	relays      []*relays.Relay
}

// fleet has a topic with the name of its database.
type fleet struct {
	database.Database
	settingsFile string
	committed    int64
}

func TestManyFleets(t *testing.T) {
	count, err := strconv.Atoi(cmp.Or(os.Getenv("FLEETS"), "60"))
	require.NoError(t, err)
	// Most full collections leave megabytes of gaps in the broker's heap, which count as live arrays.
	t.Setenv("JDK_JAVA_OPTIONS", "-XX:MarkSweepAlwaysCompactCount=1")
	s := newSite(t, count)
	s.startRelays()
	time.Sleep(15 * time.Second) // Relays check their tables, and slow their heartbeats down.

	s.measure("idle", func() { time.Sleep(15 * time.Second) })
	s.measure("steady", func() { s.commitSteadily(30 * time.Second) })
	s.measure("backlog", func() {
		for _, f := range s.fleets {
			s.commit(f, backlogEvents)
		}
		s.awaitEvents()
	})

	for _, r := range s.relays {
		require.NoError(t, r.Signal(syscall.SIGKILL))
	}
	bytes := s.measureEntry()
	t.Logf("an entry takes %d bytes of the broker's heap", bytes)
	require.InEpsilon(t, bytesPerEntry, bytes, 0.5)
}

// plainAllocator undoes the tuning of test servers, which would raise the memory of each backend.
var plainAllocator = []string{"GLIBC_TUNABLES="}

func newSite(t *testing.T, fleets int) *site {
	t.Helper()
	dir := t.TempDir()
	binary, err := relays.Build(t.Context(), dir, relays.WithoutManager)
	require.NoError(t, err)
	s := &site{t: t, dir: dir, binary: binary, broker: kafka.StartForTest(t, kafka.Options{})}
	s.server = pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Environment: plainAllocator, Settings: map[string]string{
		"max_connections":          strconv.Itoa(100 + fleets*(1+relaysPerFleet*connectionsPerRelay)),
		"shared_preload_libraries": "pg_stat_statements", "pg_stat_statements.max": strconv.Itoa(200 * fleets),
	}})
	require.NoError(t, s.server.CreateRole(t.Context(), database.Owner))
	for range fleets {
		s.fleets = append(s.fleets, s.newFleet())
	}
	s.admin = s.fleets[0].Connect(t, "postgres")
	database.Exec(t, s.admin, "CREATE EXTENSION pg_stat_statements")
	return s
}

// newFleet makes the database, the tables and the topic, and starts no relay.
func (s *site) newFleet() *fleet {
	f := &fleet{Database: database.NewEmptyOn(s.t, s.server, outbox.Table{Schema: "public", Name: "outbox"})}
	config := settings.Settings{
		Table: settings.Table(f.Table), Topic: f.Name, Mapping: settings.Mapping{Preset: settings.PresetQueue}, Delivery: settings.ExactlyOnce,
		Database: f.Config().Database, Kafka: settings.Kafka{BootstrapServers: s.broker.Addresses()},
	}
	text, err := settings.Render(config)
	require.NoError(s.t, err)
	f.settingsFile = filepath.Join(s.dir, f.Name+".yaml")
	require.NoError(s.t, os.WriteFile(f.settingsFile, text, 0o600))

	ddl, err := exec.CommandContext(s.t.Context(), s.binary, "schema", "print", "--config", f.settingsFile, "--role", f.Role, "--payload", "json").Output()
	require.NoError(s.t, err)
	database.Exec(s.t, f.Owner, string(ddl))
	require.NoError(s.t, s.broker.Admin().CreateTopic(s.t.Context(), admin.Topic{Name: f.Name, Partitions: partitions, Replicas: 1}))
	return f
}

// startRelays starts one fleet after another, so that a small machine is not overrun.
func (s *site) startRelays() {
	for _, f := range s.fleets {
		for n := range relaysPerFleet {
			r, err := relays.Start(relays.Options{Binary: s.binary, Dir: s.dir, Name: fmt.Sprintf("%s-%d", f.Name, n), Config: f.settingsFile})
			require.NoError(s.t, err)
			s.t.Cleanup(func() { _ = r.Signal(syscall.SIGKILL) })
			s.relays = append(s.relays, r)
		}
		s.awaitReady(s.relays[len(s.relays)-relaysPerFleet])
	}
	for _, r := range s.relays {
		s.awaitReady(r)
	}
}

func (s *site) awaitReady(r *relays.Relay) {
	s.await(r.Name+" is ready", func() bool {
		if !r.Running() {
			output, _ := r.Output()
			require.Fail(s.t, r.Name+" has exited", output)
		}
		isReady, _ := r.Ready(s.t.Context())
		return isReady
	})
}

func (s *site) await(what string, done func() bool) {
	for end := time.Now().Add(patience); !done(); time.Sleep(50 * time.Millisecond) {
		require.True(s.t, time.Now().Before(end), "timeout: %s", what)
	}
}

func (s *site) commit(f *fleet, events int) {
	database.Exec(s.t, f.Owner, `INSERT INTO outbox (key, payload)
		SELECT gen_random_uuid(), to_json(repeat('x', 510)) FROM generate_series(1, $1::int)`, events)
	f.committed += int64(events)
}

// commitSteadily lets the fleets take turns.
func (s *site) commitSteadily(duration time.Duration) {
	begin, interval := time.Now(), time.Second/time.Duration(commitsPerSecond*len(s.fleets))
	for n := range int(duration / interval) {
		time.Sleep(time.Until(begin.Add(time.Duration(n) * interval)))
		s.commit(s.fleets[n%len(s.fleets)], 1)
	}
}

func (s *site) awaitEvents() {
	for _, f := range s.fleets {
		s.await(f.Name+" has published its events", func() bool { return database.Query[bool](s.t, f.Owner, "SELECT NOT EXISTS (SELECT FROM outbox)") })
	}
}

// measure logs the rate of statements during load, and everything else at its end.
func (s *site) measure(name string, load func()) {
	const ofRelays = ` WHERE userid::regrole::text LIKE 'relay\_%'`
	statements := func() int64 {
		return database.Query[int64](s.t, s.admin, "SELECT sum(calls)::int8 FROM pg_stat_statements(false)"+ofRelays)
	}
	before, begin := statements(), time.Now()
	load()
	sent, took := statements()-before, time.Since(begin)
	backends := database.Query[[]int](s.t, s.admin, `SELECT array_agg(pid) FROM pg_stat_activity WHERE usename LIKE 'relay\_%'`)
	require.LessOrEqual(s.t, len(backends), connectionsPerRelay*len(s.relays))

	var ofAllRelays, ofBackends int64
	for _, r := range s.relays {
		peak, err := r.MaxResident()
		require.NoError(s.t, err)
		require.Less(s.t, peak, int64(memoryPerRelay), r.Name)
		ofAllRelays += peak
	}
	for _, pid := range backends {
		ofBackends += privateMemory(pid)
	}
	s.awaitEvents()
	for _, f := range s.fleets {
		records, err := s.broker.Admin().Records(f.Name)
		require.NoError(s.t, err)
		require.Equal(s.t, f.committed, records, f.Name)
	}
	ids, entries := s.countProducers()
	s.t.Logf("%s, %.0f s: %d relays with %d MiB, %d connections with %d MiB, %.0f statements/s, %d producer ids with %d entries",
		name, took.Seconds(), len(s.relays), ofAllRelays>>20, len(backends), ofBackends>>20, float64(sent)/took.Seconds(), ids, entries)
}

// privateMemory leaves out the shared buffers and the program. It is 0 for a process that has
// ended.
func privateMemory(pid int) (bytes int64) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	_, _ = fmt.Sscan(rest, &bytes)
	return bytes << 10
}
