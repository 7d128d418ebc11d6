package cost

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

const (
	topic = "events"
	// patience bounds every wait, with a wide margin for a busy machine.
	patience = 2 * time.Minute
)

func startServer(t *testing.T) *pgserver.Server {
	t.Helper()
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{
		"shared_preload_libraries": "pg_stat_statements", "autovacuum": "off",
	}})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	return server
}

// fixture is a preset's table with its own broker.
type fixture struct {
	database.Database
	t        *testing.T
	budget   budget
	broker   *kfake.Cluster
	admin    *pgx.Conn
	settings settings.Settings
}

func newFixture(t *testing.T, server *pgserver.Server, b budget) *fixture {
	t.Helper()
	f := newFixtureWithoutTable(t, server, b)
	ddl, err := tablesql.Print(string(b.preset), f.Table, f.Role, schema.Use{ExactlyOnce: b.delivery == settings.ExactlyOnce})
	require.NoError(t, err)
	database.Exec(t, f.Owner, ddl)
	return f
}

func newFixtureWithoutTable(t *testing.T, server *pgserver.Server, b budget) *fixture {
	t.Helper()
	f := &fixture{Database: database.NewEmptyOn(t, server, outbox.Table{Schema: "public", Name: "outbox"}), t: t, budget: b}
	f.admin = f.Connect(t, "postgres")
	database.Exec(t, f.admin, "CREATE EXTENSION pg_stat_statements")
	var err error
	f.broker, err = kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(4, topic))
	require.NoError(t, err)
	t.Cleanup(f.broker.Close)
	f.settings = settings.Settings{
		Table: settings.Table(f.Table), Topic: topic, Mapping: settings.Mapping{Preset: b.preset}, Delivery: b.delivery,
		Database: f.Config().Database, Kafka: settings.Kafka{BootstrapServers: f.broker.ListenAddrs(), Compression: settings.LZ4},
		Destination:          settings.Destination{Protect: new(false)},
		LeaseDurationSeconds: 300, // The drain holds its batches for a while.
	}
	if !f.settings.Mapping.ByShard() {
		f.settings.Ordering.Mode = settings.OrderNone
	}
	return f
}

// insert commits events over 1,000 keys. The rows are so wide that those of one shard rarely share
// a page.
func (f *fixture) insert(events int) {
	database.Exec(f.t, f.Owner, `INSERT INTO outbox (event_id, key, payload)
		SELECT md5(n::text)::uuid, n % 1000, rpad(n::text, 200)::bytea FROM generate_series(1, $1::int) AS n`, events)
}

// start runs a relay until the test ends.
func (f *fixture) start(observer pipeline.Observer) {
	file, err := settings.Render(f.settings)
	require.NoError(f.t, err)
	withDefaults, err := settings.Parse(file)
	require.NoError(f.t, err)
	r, err := relay.Open(withDefaults, relay.Options{Observer: pipeline.Observers(observer, f.logFailure), Log: slog.New(slog.NewTextHandler(f.t.Output(), nil))})
	require.NoError(f.t, err)
	ctx, cancel := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	f.t.Cleanup(func() { cancel(); running.Wait(); r.Close() })
}

func (f *fixture) logFailure(notice pipeline.Notice) {
	if _, ok := notice.(pipeline.BreakerTripped); ok {
		f.t.Logf("%T%+[1]v", notice)
	}
}

func (f *fixture) await(what string, done func() bool) {
	f.t.Helper()
	f.awaitEvery(50*time.Millisecond, what, done)
}

func (f *fixture) awaitEvery(interval time.Duration, what string, done func() bool) {
	f.t.Helper()
	for end := time.Now().Add(patience); !done(); time.Sleep(interval) {
		require.True(f.t, time.Now().Before(end), "timeout: %s", what)
	}
}

// isBackground says whether a statement follows the clock. Any other is counted as part of claims
// and settles.
var isBackground = regexp.MustCompile(
	`^(audit_|backlog|search|survey_|check_|table_columns|writers|wake_trigger|shards_(heartbeat|owners)|ownership_(heartbeat|locks|hung|other_fleet)|destination_|journal_in_doubt)`).MatchString

// usage is what pg_stat_statements has counted, by the names of statements.
type usage map[string]counts

type counts struct{ calls, buffers int }

func (c counts) perCall() float64 { return float64(c.buffers) / float64(max(c.calls, 1)) }

var statementName = regexp.MustCompile(`relayfleet:(\w+)`)

// resetUsage follows the schema check, which tries the settles. pg_stat_statements would keep them
// under the text of that trial.
func (f *fixture) resetUsage() {
	database.Exec(f.t, f.admin, "SELECT pg_stat_statements_reset($1::text::regrole)", f.Role)
}

func (f *fixture) usage() usage {
	rows, err := f.admin.Query(f.t.Context(),
		"SELECT query, calls, shared_blks_hit + shared_blks_read FROM pg_stat_statements WHERE userid = $1::text::regrole", f.Role)
	require.NoError(f.t, err)
	var query string
	var calls, buffers int
	all := usage{}
	_, err = pgx.ForEachRow(rows, []any{&query, &calls, &buffers}, func() error {
		name, _, _ := strings.Cut(query, " ")
		if match := statementName.FindStringSubmatch(query); match != nil {
			name = match[1]
		}
		sum := all[name]
		sum.calls, sum.buffers = sum.calls+calls, sum.buffers+buffers
		all[name] = sum
		return nil
	})
	require.NoError(f.t, err)
	return all
}

func (u usage) since(before usage) usage {
	added := usage{}
	for name, now := range u {
		now.calls, now.buffers = now.calls-before[name].calls, now.buffers-before[name].buffers
		if now.calls > 0 {
			added[name] = now
		}
	}
	return added
}

func (u usage) buffersOfWork() (buffers int) {
	for name, used := range u {
		if !isBackground(name) {
			buffers += used.buffers
		}
	}
	return buffers
}

func (u usage) buffersOfOneCallEach() (buffers int) {
	for _, used := range u {
		buffers += used.buffers / used.calls
	}
	return buffers
}

func (u usage) buffers() (buffers int) {
	for _, used := range u {
		buffers += used.buffers
	}
	return buffers
}

// mostRead returns the names of the few statements that have read most.
func (u usage) mostRead() []string {
	names := slices.SortedFunc(maps.Keys(u), func(a, b string) int { return cmp.Compare(u[b].buffers, u[a].buffers) })
	return names[:min(len(names), 6)]
}

// describe gives the calls of a statement, and its buffers per call.
func (u usage) describe(name string) string {
	return fmt.Sprintf("%d x %.0f", u[name].calls, u[name].perCall())
}

// table has a line for each statement that has read most.
func (u usage) table() string {
	var text strings.Builder
	for _, name := range u.mostRead() {
		fmt.Fprintf(&text, "\n    %-20s %s", name, u.describe(name))
	}
	return text.String()
}
