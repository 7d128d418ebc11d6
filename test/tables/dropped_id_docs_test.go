package tables

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// dropUndeclaredColumns drops every column that the guide's model leaves out, as Alembic does.
const dropUndeclaredColumns = `ALTER TABLE outbox DROP id, DROP topic, DROP headers, DROP created_at, DROP attempts,
	DROP next_attempt_at, DROP last_error, DROP failed_at, DROP sent_at;`

// After a migration has dropped id, the waiting events get the ids of published ones, and must
// still be sent. Alembic leaves the table without a primary key, which a publication needs, while
// TypeORM and MikroORM move it to event_id.
func TestGuideRestoresADroppedID(t *testing.T) {
	buildProgram(t)
	server := startServer(t, pgserver.Options{})
	for name, c := range map[string]struct{ migration, constraint string }{
		"no primary key":          {dropUndeclaredColumns, "PRIMARY KEY (id)"},
		"primary key on event_id": {dropUndeclaredColumns + "ALTER TABLE outbox ADD PRIMARY KEY (event_id)", "UNIQUE (id)"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServedSite(t, server)
			s.sql(c.migration)
			const repair = `relayfleet schema apply --database-url "$DATABASE_URL" --delivery ExactlyOnce --own-schema --existing-rows publish`
			_, said, err := s.try(repair)
			require.Error(t, err)
			require.Regexp(t, `leave the mapping alone and follow docs/guides/migrations-recovery.md; otherwise .*must fill "id"`, said)

			s.sql(guideBlocks(t)("tables/restore-id"))
			require.Contains(t, database.Query[[]string](t, s.db,
				"SELECT array_agg(pg_get_constraintdef(oid)) FROM pg_constraint WHERE conrelid = 'outbox'::regclass"), c.constraint)
			s.run(repair)
			s.commit(5, 6)
			s.run(drainOnce)
			require.ElementsMatch(t, []string{"k 1", "k 2", "k 3", "k 4", "k 5", "k 6"}, s.records())
		})
	}
}

// The guide's commands mark the rows whose events are in the topic, and no row that may be waiting.
func TestGuideMarksTheRowsThatAreInTheTopic(t *testing.T) {
	buildProgram(t)
	code, u := guideBlocks(t), newUser(t)
	u.configure(keepRows)
	u.run(provision)
	u.sql(`INSERT INTO outbox (key, payload) VALUES ('k', 'sent'), ('k', 'shared');
		INSERT INTO outbox (key, payload, headers) VALUES ('k', 'cause', '{"causation-event-id": "6f1c0a52-8d3e-4b7a-9c41-2e5d7f0b9a13"}')`)
	u.run(drain)
	u.sql(`INSERT INTO outbox (event_id, key, payload) VALUES ('6f1c0a52-8d3e-4b7a-9c41-2e5d7f0b9a13', 'k', 'waiting');
		INSERT INTO outbox (event_id, key, payload) SELECT event_id, key, 'same id' FROM outbox WHERE payload = 'shared';` + dropUndeclaredColumns)
	u.sql(code("tables/restore-id"))

	// Without the file, sent_at must stay missing, because the Job accepts an empty one.
	_, said, err := u.try(code("tables/mark-published"))
	require.Error(t, err)
	require.Contains(t, said, "published.txt")
	require.Contains(t, u.refused(provision+publishRows), "Replace POINT")

	// The UPDATE may take long, so it must not hold the lock of the ALTER TABLE, which blocks inserts.
	u.sql(`CREATE FUNCTION require_weak_lock() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			ASSERT NOT EXISTS (SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND relation = TG_RELID AND mode = 'AccessExclusiveLock');
			RETURN NULL;
		END $$;
		CREATE TRIGGER weak_lock AFTER UPDATE ON outbox EXECUTE FUNCTION require_weak_lock()`)
	u.run(code("tables/published-ids"))
	out, _ := u.run(code("tables/mark-published"))
	require.Regexp(t, `will_be_published\s+-+\s+3\n`, out)
	u.sql("DROP FUNCTION require_weak_lock CASCADE")
	u.run(provision + publishRows)
	u.run(drain)
	require.ElementsMatch(t, []string{"k shared", "k waiting", "k same id"}, u.records()[3:])
}

// An empty sent_at would end the Job's refusal, and relays would send the kept rows again.
func TestGuideMarksNothingWithoutTheEventIDs(t *testing.T) {
	buildProgram(t)
	code, u := guideBlocks(t), newUser(t)
	u.configure(keepRows)
	u.run(provision)
	u.sql("INSERT INTO outbox (key, payload) VALUES ('k', 'sent')")
	u.run(drain)
	u.sql("INSERT INTO outbox (key, payload) VALUES ('k', 'waiting');" + dropUndeclaredColumns + "ALTER TABLE outbox DROP event_id")
	u.sql(code("tables/restore-id"))
	u.run(code("tables/published-ids"))
	requireMarkingFails := func(cause string) {
		_, said, err := u.try(code("tables/mark-published"))
		require.Error(t, err)
		require.Zero(t, database.Query[int](t, u.db, "SELECT count(*) FROM pg_attribute WHERE attrelid = 'outbox'::regclass AND attname = 'sent_at'"))
		require.Contains(t, said, cause)
	}
	requireMarkingFails("outbox.event_id does not exist")
	u.sql(code("tables/restore-event-id"))
	requireMarkingFails("no row has the event_id")

	said := u.refused(provision + publishRows)
	require.Contains(t, said, "Replace POINT")
	u.sql(strings.ReplaceAll(restoreMarkSQL.FindString(said), "POINT", "0"))
	u.run(provision + publishRows)
	u.sql("INSERT INTO outbox (key, payload) VALUES ('k', 'later')")
	u.run(drain)
	require.Equal(t, []string{"k sent", "k sent", "k waiting", "k later"}, u.records(), "the point 0 repeats an event, and loses none")
}

// A column that is added again is filled in the rows' physical order, and VACUUM frees earlier
// places for later events. A point at the oldest waiting event would then mark a newer one as sent.
func TestLostMarkIsRestoredUpToTheLowestWaitingValue(t *testing.T) {
	buildProgram(t)
	for column, restoreColumns := range map[string]string{
		"id":         guideBlocks(t)("tables/restore-id"),
		"created_at": guideBlocks(t)("tables/restore-id") + "ALTER TABLE outbox ADD created_at timestamptz DEFAULT clock_timestamp()",
	} {
		t.Run(column, func(t *testing.T) {
			u := newUser(t)
			u.serve(keepRows, "")
			u.sql("INSERT INTO outbox (payload) VALUES ('older')")
			u.sql("VACUUM (INDEX_CLEANUP ON) outbox")
			u.sql("INSERT INTO outbox (payload) VALUES ('newer')")
			u.sql(dropOtherColumns + dropMark + "ALTER TABLE outbox DROP id, DROP created_at")
			require.Contains(t, u.refused(apply), "Replace POINT with a condition that holds for no row that was waiting or FAILED.")
			u.sql(restoreColumns)
			require.Equal(t, "newer", database.Query[string](t, u.db, "SELECT payload FROM outbox ORDER BY "+column+" LIMIT 1"))

			said := u.refused(apply)
			require.Contains(t, said, `Replace POINT with the lowest "`+column+`" of all rows that were waiting or FAILED.`)
			require.Equal(t, column == "id", strings.Contains(said, "the safe answer is 0"), said)
			point := database.Query[string](t, u.db, "SELECT min("+column+")::text FROM outbox WHERE payload IN ('older', 'newer')")
			u.sql(strings.ReplaceAll(restoreMarkSQL.FindString(said), "POINT", point))
			u.run(apply)
			u.run(drain)
			require.Subset(t, u.records(), []string{"k older", "k newer"})
		})
	}
}
