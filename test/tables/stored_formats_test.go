package tables

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// storedFormat is a file of testdata/formats. It holds the tables of a fleet whose relay was killed
// during a send. The key of each row names its state:
//
//	old, published  must not be published again
//	discarded       is only in the audit table
//	replayed        was replayed once, and is FAILED again, because its topic is invalid
//	unwanted        is FAILED for the same reason
//	in flight       was being sent
//	waiting         was committed after the kill
type storedFormat struct {
	settings string
	// lacksDiscardedRow is true if a discard needs schema apply to add that column.
	lacksDiscardedRow bool
	hasOpenEntry      bool
	hasTrigger        bool
	isProtected       bool
	// isHalted is true if the row "replayed" blocks the table, so only "waiting" follows it.
	isHalted bool
}

const (
	ownFleet     = "fleet: {namespace: shop, name: orders, uid: uid-of-orders}\n"
	notProtected = "destination: {protect: false}\n"
	exactlyOnce  = "delivery: ExactlyOnce\n"
)

var storedFormats = map[string]storedFormat{
	"claims_in_rows": {settings: notProtected + "mapping: {preset: Relayfleet}\nordering: {mode: Key}", lacksDiscardedRow: true},
	"queue":          {settings: notProtected, lacksDiscardedRow: true},
	"journal":        {settings: notProtected + exactlyOnce, hasOpenEntry: true, hasTrigger: true},
	"destination":    {settings: exactlyOnce, hasOpenEntry: true, hasTrigger: true, isProtected: true},
	"table_order":    {settings: exactlyOnce + "ordering: {mode: Table}", hasTrigger: true, isProtected: true, isHalted: true},
	"shared_number":  {settings: keepRows + "\nmapping: {columns: {sequence: relay_seq}}", isProtected: true},
	"two_marks":      {settings: markedByDoneAt, isProtected: true},
}

// The test has a server of its own, because relays ignore the trigger on the shared one, which
// allows prepared transactions.
func TestStoredFormatsOpen(t *testing.T) {
	buildProgram(t)
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	for name, format := range storedFormats {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUserOn(t, server)
			u.loadFormat(name)
			format.open(u)
		})
	}
}

func (u *user) loadFormat(name string) {
	text, err := os.ReadFile(filepath.Join("testdata", "formats", name+".sql"))
	require.NoError(u.t, err)
	u.run(`psql -Xq -v ON_ERROR_STOP=1 "$DATABASE_URL" <<<"$1"`, strings.ReplaceAll(string(text), "relay_role", u.role))
}

// open works as the relays' role, which has only the stored grants and can run no DDL.
func (f storedFormat) open(u *user) {
	t, ownerURL := u.t, u.url
	applyAsOwner := func() { u.run(`DATABASE_URL=$1; `+apply+` --role "$2"`, ownerURL, u.role) }
	u.url = u.roleURL
	u.configure(ownFleet + f.settings)
	u.sql("SET search_path = public, relayfleet")
	count := func(rows string) int { return database.Query[int](t, u.db, "SELECT count(*) FROM "+rows) }
	records := func() []string {
		return u.recordsWithout("event-id", "row-id", "created-at", "content-type", "generation")
	}
	const oldRows = "SELECT COALESCE(string_agg(xmin::text || ctid, ' ' ORDER BY id), '') FROM outbox WHERE key = 'old'"
	oldVersions := database.Query[string](t, u.db, oldRows)

	if f.isProtected {
		u.edit("fleet: {namespace: shop, name: copy, uid: uid-of-copy}")
		u.edit("topic: outbox.event.order")
		require.Contains(t, u.refused(drain), problem.DestinationProtected)
		u.configure(ownFleet + f.settings)
	}

	if f.hasOpenEntry {
		// Relays would otherwise notice a restore, and drop the entry without reading it.
		u.sql("UPDATE relayfleet_journal SET written_by = pg_current_xact_id()::xid")
		require.Equal(t, 1, count("relayfleet_journal WHERE entry IS NOT NULL"))
	}
	published := []string{"in flight {}", "waiting {}"}
	if f.isHalted {
		published = nil
	}
	require.Contains(t, u.refused(drain), "FAILED")
	require.ElementsMatch(t, published, records())
	if f.hasOpenEntry { // The entry names the id of another topic, so its event is in doubt.
		require.Zero(t, count("relayfleet_journal WHERE entry IS NOT NULL"))
		require.Equal(t, 1, database.Query[int](t, u.db, "SELECT sum(in_doubt)::int FROM relayfleet_journal"))
	}

	// The audit table has the hash of the replay with the reason "stored", so that one is done
	// already.
	const selection = " --config relay.yaml --failed-before 2020-01-03T00:00:00Z --requested-by test --execute --key "
	const failedAgain = "outbox WHERE key = 'replayed' AND failed_at IS NOT NULL"
	audited := count("relayfleet_replay")
	u.sql("UPDATE outbox SET topic = NULL WHERE key = 'replayed'")
	u.run("relayfleet failed replay" + selection + "replayed --reason stored")
	require.Equal(t, 1, count(failedAgain))
	u.run("relayfleet failed replay" + selection + "replayed --reason another")
	require.Zero(t, count(failedAgain))
	require.Equal(t, audited+1, count("relayfleet_replay"))

	if f.isHalted {
		u.sql("INSERT INTO outbox (key, topic, payload) VALUES ('unwanted', 'no topic!', '{}')")
		published = []string{"waiting {}"}
	}
	published = append(published, "replayed {}")
	require.Contains(t, u.refused(drain), "FAILED")
	require.ElementsMatch(t, published, records())

	const discard = `relayfleet failed discard --config relay.yaml --failed-before "$(date -u +%FT%T.%NZ)" --key unwanted --reason test --requested-by test --execute`
	discarded := []string{"discarded", "unwanted"}
	if f.lacksDiscardedRow {
		require.Contains(t, u.refused(discard), "lacks the column discarded_row")
		applyAsOwner()
		discarded = []string{"unwanted"}
	}
	u.sql("GRANT DELETE ON outbox TO " + u.role) // The relays of a table that keeps its rows lack it.
	u.run(discard)
	require.Zero(t, count("outbox WHERE key = 'unwanted'"))
	require.ElementsMatch(t, discarded, database.Query[[]string](t, u.db,
		"SELECT array_agg(discarded_row ->> 'key') FROM relayfleet_replay WHERE discarded_row IS NOT NULL"))

	if f.hasTrigger {
		u.awaitRelayThatUsesTheTrigger()
	}

	indexes := u.indexDefinitions()
	applyAsOwner()
	require.Subset(t, u.indexDefinitions(), indexes)
	require.Zero(t, count("pg_trigger WHERE tgname = 'relayfleet_wake' AND tgfoid <> 'suppress_redundant_updates_trigger'::regproc"))
	u.run(check)
	u.sql("INSERT INTO outbox (event_id, key, payload) VALUES (gen_random_uuid(), 'new', '{}')")
	u.run(drain)
	require.ElementsMatch(t, append(published, "new {}"), records())
	require.Equal(t, oldVersions, database.Query[string](t, u.db, oldRows), "old rows were written")
}

// awaitRelayThatUsesTheTrigger runs a relay until it holds the lock that makes the trigger notify.
func (u *user) awaitRelayThatUsesTheTrigger() {
	const isWaiting = "SELECT 'yes' FROM pg_locks WHERE locktype = 'advisory' AND classid = 1919249505 AND granted " +
		"AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
	u.run(`timeout 50 relayfleet relay --config relay.yaml --listen= --metrics-listen= &
		until psql -XAt "$DATABASE_URL" -c "$1" | grep -q yes; do kill -0 $!; sleep 0.1; done
		kill $!; wait`, isWaiting)
}

// changedMark is a file of testdata/formats, whose fleet has changed its mark, so that the row
// "waiting" looks published by its first mapping.
type changedMark struct {
	settings string
	// needsStep is true if the table has no indexes for the second mapping.
	needsStep bool
}

func TestStoredTablesWithAChangedMarkOpen(t *testing.T) {
	buildProgram(t)
	const byStatuses = "ordering: {mode: None}\n" +
		"mapping: {preset: Relayfleet, columns: {status: phase, nextAttemptAt: due_at, attempts: tries}, statuses: {ready: OPEN}}"
	for name, f := range map[string]changedMark{
		"mark_new_column":         {},
		"mark_statuses_to_shards": {},
		"mark_existing_column":    {settings: "mapping: {columns: {sentAt: done_at}}", needsStep: true},
		"mark_other_ready":        {settings: byStatuses, needsStep: true},
		"mark_first_in_progress":  {settings: byStatuses, needsStep: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUser(t)
			u.loadFormat(name)
			u.configure(f.settings)
			if f.needsStep {
				require.Contains(t, u.refused(drain), "what marks a row as published")
				require.True(t, u.runSQLOfChangedMark(wasWrong))
				u.run(apply)
			}
			u.publish("after", drain)
			require.ElementsMatch(t, []string{"k waiting", "k after"}, withoutHeaders(u.records()))
		})
	}
}
