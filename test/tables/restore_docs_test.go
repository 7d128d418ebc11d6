package tables

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

const (
	relayOnce = `relayfleet relay --database-url "$DATABASE_URL" --brokers "$BROKERS" --topic orders --delivery ExactlyOnce --listen '' --metrics-listen ''`
	drainOnce = "exec " + relayOnce + " --drain"
)

// site is one database with its own broker.
type site struct {
	*user
	database database.Database
}

func startServer(t *testing.T, options pgserver.Options) *pgserver.Server {
	t.Helper()
	options.NotDurable, options.WithoutTLS = true, true
	server := pgserver.StartForTest(t, options)
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	return server
}

func newSite(t *testing.T, server *pgserver.Server) site {
	t.Helper()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	d := database.NewEmptyOn(t, server, outbox.Table{Schema: "public"})
	return site{&user{t: t, dir: t.TempDir(), url: server.URL(d.Name, database.Owner), topic: "orders", db: d.Owner, brokers: broker.ListenAddrs()}, d}
}

// newServedSite has published the events 1 and 2, and each own table has rows. The events 3 and 4
// wait.
func newServedSite(t *testing.T, server *pgserver.Server) site {
	t.Helper()
	s := newSite(t, server)
	s.run(drainOnce + " --create")
	s.sql("CREATE TABLE orders (id serial PRIMARY KEY); GRANT ALL ON ALL TABLES IN SCHEMA public, relayfleet TO PUBLIC")
	s.commit(1, 2)
	s.sql("INSERT INTO outbox (key, failed_at) VALUES ('bad', '2020-01-01')")
	s.run(`relayfleet failed discard --database-url "$DATABASE_URL" --failed-before 2020-01-02T00:00:00Z --reason 'not needed' --execute`)
	s.run(drainOnce)
	s.commit(3, 4)
	return s
}

func (s site) commit(first, last int) {
	s.sql(fmt.Sprintf("INSERT INTO outbox (key, payload) SELECT 'k', to_json(n) FROM generate_series(%d, %d) AS n", first, last))
}

func (s site) superuserURL() string { return s.database.Server.URL(s.database.Name, "postgres") }

func (s site) inDoubt(journal string) int {
	return database.Query[int](s.t, s.db, "SELECT sum(in_doubt)::int FROM "+journal)
}

// requirePublished compares the whole topic, in order.
func (s site) requirePublished(first, last int) {
	var want []string
	for n := first; n <= last; n++ {
		want = append(want, fmt.Sprint("k ", n))
	}
	require.Equal(s.t, want, s.records())
}

// copyTo runs commands of the guide from s to another site.
func (s site) copyTo(other site, commands string) {
	other.run(`PATH=`+s.database.Server.ClientPrograms()+`:$PATH DATABASE_URL=$1 OLD_URL=$1 COPY_URL=$2 NEW_URL=$2; set -o pipefail; `+commands, s.superuserURL(), other.superuserURL())
}

const ownJournal = "relayfleet.relayfleet_journal"

// guideBlocks returns the code of the docs' blocks by name.
func guideBlocks(t *testing.T) func(name string) string {
	t.Helper()
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	return func(name string) string {
		require.NotEmpty(t, blocks[name].Code, name)
		return blocks[name].Code
	}
}

func TestRestoreGuide(t *testing.T) {
	buildProgram(t)
	code, server := guideBlocks(t), startServer(t, pgserver.Options{Version: pgserver.OldestAvailable()})
	original := newServedSite(t, server)
	// firstEvent is the first that the copy publishes: 3 if it has the waiting events.
	for option, firstEvent := range effort.Only(map[string]int{
		"--no-comments": 3, "--table=public.outbox": 3, "--schema=public": 3, "--exclude-schema=relayfleet": 3,
		"--exclude-table-data=public.outbox": 5, "--schema-only": 5, "--exclude-table=public.outbox": 5, "--schema=relayfleet": 5,
	}, "--no-comments", "--exclude-schema=relayfleet", "--schema-only") {
		t.Run(option, func(t *testing.T) {
			t.Parallel()
			restored := newSite(t, server)
			if option == "--schema=public" {
				restored.sql("DROP SCHEMA public") // Such a dump creates it.
			}
			original.copyTo(restored, strings.Replace(code("restore/dump"), "pg_dump", "pg_dump "+option, 1))
			restored.sql(code("restore/mark"))
			restored.run(drainOnce + " --create")
			restored.commit(5, 6)
			restored.run(drainOnce)
			restored.requirePublished(firstEvent, 6)
			require.True(t, database.Query[bool](t, restored.db, "SELECT EXISTS (SELECT FROM pg_trigger WHERE tgname = 'relayfleet_wake')"))
		})
	}
	t.Run("staging from a dump", func(t *testing.T) {
		t.Parallel()
		staging := newSite(t, server)
		original.copyTo(staging, code("restore/staging"))
		staging.requireOnlyItsOwnEvents()
	})
	for name, test := range map[string]func(*testing.T, *pgserver.Server, func(string) string){
		"staging from a clone": testStagingFromAClone, "objects of earlier versions": testDumpsOfEarlierVersions, "marking the journal": testMarkingTheJournal,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, server, code)
		})
	}
}

func (s site) requireOnlyItsOwnEvents() {
	s.run(drainOnce)
	s.commit(5, 6)
	s.run(drainOnce)
	s.requirePublished(5, 6)
	require.Zero(s.t, s.inDoubt(ownJournal))
}

// CREATE DATABASE copies the pages of its template, as a snapshot does.
func testStagingFromAClone(t *testing.T, server *pgserver.Server, code func(string) string) {
	t.Helper()
	original, staging := newServedSite(t, server), newSite(t, server)
	require.NoError(t, original.db.Close(t.Context()))
	require.NoError(t, server.DropDatabase(t.Context(), staging.database.Name))
	super, err := server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer super.Close(context.WithoutCancel(t.Context()))
	database.Exec(t, super, "CREATE DATABASE "+staging.database.Name+" OWNER "+database.Owner+" TEMPLATE "+original.database.Name)
	staging.db = staging.database.Connect(t, database.Owner)
	original.copyTo(staging, code("restore/empty-clone"))
	staging.requireOnlyItsOwnEvents()
	original.run(drainOnce)
	original.requirePublished(1, 4)
}

func testDumpsOfEarlierVersions(t *testing.T, server *pgserver.Server, code func(string) string) {
	t.Helper()
	original := newServedSite(t, server)
	original.sql(database.EarlierWakeTrigger)
	for _, table := range []string{"journal", "crashes", "replay"} {
		original.sql("ALTER TABLE relayfleet.relayfleet_" + table + " ALTER outbox TYPE regclass")
	}
	// A regclass refers to the outbox, so a dump without the outbox has to leave those rows out too.
	const withoutOutbox = "pg_dump --exclude-table=public.outbox --exclude-table-data='*.relayfleet_*'"
	original.copyTo(newSite(t, server), code("restore/dump"))
	original.copyTo(newSite(t, server), strings.Replace(code("restore/dump"), "pg_dump", withoutOutbox, 1))
	original.run(`relayfleet schema apply --database-url "$DATABASE_URL"`)
	original.copyTo(newSite(t, server), strings.Replace(code("restore/dump"), "pg_dump", "pg_dump --table=public.outbox", 1))
}

// To a relay, a database that it has left is the same as a snapshot of its disk.
func testMarkingTheJournal(t *testing.T, server *pgserver.Server, code func(string) string) {
	t.Helper()
	s := newServedSite(t, server)
	require.Zero(t, s.inDoubt(ownJournal))
	s.sql(code("restore/mark"))
	s.run(drainOnce)
	require.Equal(t, 2, s.inDoubt(ownJournal))

	s.sql("ALTER TABLE " + ownJournal + " SET SCHEMA public")
	s.run(drainOnce)
	s.commit(5, 7)
	s.sql("SET search_path = ''; " + code("restore/mark") + "RESET search_path")
	s.run(drainOnce)
	require.Equal(t, 5, s.inDoubt("public.relayfleet_journal"))
}
