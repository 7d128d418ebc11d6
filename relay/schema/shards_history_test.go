package schema_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestMarkersAreFoundByTypeAndData(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, threeEvents+"CREATE TYPE zustand AS ENUM ('neu', 'fertig')")
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	for column, isMarker := range map[string]bool{
		`"processedAt" timestamp(3) DEFAULT now()`: true, `"ProcessedOnUtc" timestamptz NOT NULL DEFAULT now()`: true, "gesendet date DEFAULT now()": true,
		"erledigt boolean DEFAULT true": true, `"StatusName" text DEFAULT 'Succeeded'`: true, "status integer DEFAULT 2": true,
		"z zustand NOT NULL DEFAULT 'fertig'": true, "flag smallint NOT NULL DEFAULT 1": true, "published_ms bigint DEFAULT 1790000000000": true,

		"processed_on timestamptz": false, "is_published boolean NOT NULL DEFAULT false": false, "status text DEFAULT 'Pending'": false,
		"retries integer NOT NULL DEFAULT 0": false, `"eventType" text DEFAULT 'OrderPlaced'`: false, "tenant_id integer DEFAULT 7": false,
		"updated_at timestamp DEFAULT now()": false, "vt timestamptz NOT NULL DEFAULT now()": false, "metadata jsonb DEFAULT '{}'": false,
	} {
		name := strings.Fields(column)[0]
		database.Exec(t, d.Owner, "ALTER TABLE outbox ADD "+column)
		found := find(checkAll(t, checker), problem.StatusUnmapped)
		require.Equal(t, isMarker, found != nil, column)
		if isMarker {
			require.Contains(t, found.Message, name)
			requireProblem(t, checker.Check(t.Context()), problem.StatusUnmapped, "status", "candidate_"+strings.Trim(name, `"`))
		}
		database.Exec(t, d.Owner, "ALTER TABLE outbox DROP "+name)
	}
}

// newPolled makes a table of which a poller has published the first of two rows.
func newPolled(t *testing.T) database.Database {
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	d.Mapping.EventID, d.Mapping.Sequence = "id", "seq"
	database.Exec(t, d.Owner, `CREATE TABLE outbox (id text PRIMARY KEY, key text DEFAULT 'k', payload text, created_at timestamp, "doneAt" timestamp, lane text);
		INSERT INTO outbox (id, payload, created_at, "doneAt") VALUES ('a', '1', '2020-01-02 03:04:05', now()), ('b', '2', '2021-01-01', NULL)`)
	return d
}

const thirdEvent = `INSERT INTO outbox (id, payload, "doneAt", lane) VALUES ('c', '3', now(), 'fast')`

func TestExistingRowsNeedAChoiceThatLasts(t *testing.T) {
	t.Parallel()
	const rows = "2 existing rows (inserted from 2020-01-02 03:04:05 to 2021-01-01 00:00:00 UTC)"
	for choice, want := range map[string]struct {
		note string
		sent []string
		kept int
	}{
		schema.PublishRows: {"will publish " + rows + " and then delete them", []string{"1", "2", "3"}, 0},
		schema.SkipRows:    {"will not publish " + rows + `: schema apply marks them in "sent_at", and they stay`, []string{"3"}, 2},
	} {
		t.Run(choice, func(t *testing.T) {
			d := newPolled(t)
			checker := ownerChecker(t, d, byShard)
			refused := requireRefusal(t, d, byShard)
			require.Contains(t, find(refused, problem.StatusUnmapped).Message, rows+" and then delete them")

			changes := schema.Changes{Role: d.Role, ExistingRows: choice}
			require.Contains(t, requireApplied(t, checker, changes), want.note)
			database.Exec(t, d.Owner, thirdEvent)
			require.Contains(t, requireApplied(t, checker, changes), "has no effect")
			relay := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
			require.NoError(t, relay.Check(t.Context()))
			require.Empty(t, checkAll(t, relay).Findings)
			require.Equal(t, want.sent, drain(t, d)["k"])
			require.Equal(t, want.kept, database.Query[int](t, d.Owner, "SELECT count(*) FROM outbox"))
		})
	}
}

func TestChoiceFollowsTheTableThroughRenamesAndRestores(t *testing.T) {
	t.Parallel()
	d := newPolled(t)
	requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role, ExistingRows: schema.PublishRows})
	// A restore writes the records after it has made the table, with the oid that the table had in the
	// dump.
	const restore = "UPDATE relayfleet_crashes SET outbox = (outbox::int8 + 1000000)::oid"
	requireServed := func(after string) {
		t.Helper()
		require.NoError(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard).Check(t.Context()), after)
	}
	database.Exec(t, d.Owner, restore)
	database.Exec(t, d.Connect(t, "postgres"), "ALTER TABLE outbox OWNER TO postgres; ALTER TABLE outbox OWNER TO "+d.Owner.Config().User)
	requireServed("a restore and a new owner")

	database.Exec(t, d.Owner, "ALTER TABLE outbox RENAME TO events")
	d.Table.Name = "events"
	requireServed("a rename")

	database.Exec(t, d.Owner, restore)
	requireServed("another restore")
}

func TestSkipSaysThatRetentionDeletesTheRows(t *testing.T) {
	t.Parallel()
	d, use := newPolled(t), byShard
	use.Retention = &sqlstore.Retention{Window: time.Hour}
	notes := requireApplied(t, ownerChecker(t, d, use), schema.Changes{ExistingRows: schema.SkipRows})
	require.Contains(t, notes, `relays will DELETE them 1h0m0s after their "sent_at"`)
}

func TestMappingTheMarkerNeedsNoChoice(t *testing.T) {
	t.Parallel()
	d := newPolled(t)
	database.Exec(t, d.Owner, "UPDATE outbox SET lane = 'fast'")
	d.Mapping.SentAt = "doneAt"
	notes := requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role})
	require.Regexp(t, `will publish 1 existing row .* Marked in "doneAt" already: 1 row; they stay`, notes)
}

func TestHistoryThatGrowsAfterApplyIsNotPublished(t *testing.T) {
	t.Parallel()
	d := newPolled(t)
	database.Exec(t, d.Owner, `UPDATE outbox SET "doneAt" = NULL`)
	require.Contains(t, requireApplied(t, ownerChecker(t, d, byShard), schema.Changes{Role: d.Role}), "will publish 2 existing rows")
	relay := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	database.Exec(t, d.Owner, "UPDATE outbox SET lane = 'fast'")
	require.Empty(t, checkAll(t, relay).Findings, "a backlog with ordinary values")
	database.Exec(t, d.Owner, thirdEvent)
	requireProblem(t, relay.Check(t.Context()), problem.StatusUnmapped, "status", "candidate_doneAt")
}

// publishAfterIdleStart publishes three events and leaves no record of a batch, as a relay does
// that finds its shards empty.
func publishAfterIdleStart(t *testing.T, d database.Database) {
	database.Exec(t, d.Owner, threeEvents)
	drain(t, d)
	db := d.Open(t)
	store, err := shards.New(db, shards.Config{Table: d.Table, Mapping: d.Mapping, Lease: time.Minute, Order: byShard.Order})
	require.NoError(t, err)
	_, err = store.Backlog(t.Context())
	require.NoError(t, err)
	db.Close() // A session hands its statistics in when it ends.
	database.Exec(t, d.Owner, "DELETE FROM relayfleet_crashes")
	require.Eventually(t, func() bool {
		return database.Query[bool](t, d.Owner, "SELECT pg_stat_get_numscans('outbox_due'::regclass) > 0 AND pg_stat_get_tuples_deleted('outbox'::regclass) = 3")
	}, time.Minute, 10*time.Millisecond)
}

func TestDeletesOfARelayWithoutARecordedBatchAreNoFinding(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	checker := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	checkAll(t, checker)
	publishAfterIdleStart(t, d)
	require.Eventually(t, func() bool {
		database.Exec(t, d.Owner, "SELECT pg_stat_force_next_flush()")
		return database.Query[bool](t, d.Owner, "SELECT pg_stat_get_tuples_inserted('outbox'::regclass) = 3")
	}, time.Minute, 10*time.Millisecond)
	require.Empty(t, checkAll(t, checker).Findings)
}
