package schema_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

const insertEvent = "INSERT INTO public.outbox (key) VALUES ('a')"

// TestWakeTrigger has a server of its own, because the shared one allows prepared transactions.
func TestWakeTrigger(t *testing.T) {
	t.Parallel()
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	for name, test := range map[string]func(*testing.T, wakeDatabase){
		"notifies only while a relay waits": testNotifiesOnlyWhileLocked,
		"every kind of insert":              testEveryInsertWakes,
		"rename, restore and drop":          testTriggerFollowsTable,
		"several owners":                    testTriggersOfSeveralOwners,
		"apply":                             testApplyAddsTrigger,
		"trigger of an earlier version":     testApplyReplacesEarlierTrigger,
		"lock_timeout":                      testFindingNamesWritersWithALockTimeout,
		"apply beside a long writer":        testApplyGivesUpOnLongWriter,
		"writer without EXECUTE":            testWriterWithoutExecute,
		"new table without EXECUTE":         testNewTableWithoutExecute,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newWakeDatabase(t, server))
		})
	}
}

// wakeDatabase has a Queue table, a superuser, and an application that may only insert.
type wakeDatabase struct {
	database.Database
	super, app *pgx.Conn
	appRole    string
}

func newWakeDatabase(t *testing.T, server *pgserver.Server) wakeDatabase {
	t.Helper()
	d := wakeDatabase{Database: database.NewEmptyOn(t, server, outbox.Table{Schema: "public", Name: "outbox"})}
	d.Mapping, d.appRole = settings.PresetQueue.Mapping(), "app_"+d.Name
	ddl, err := tablesql.Print("Queue", d.Table, d.Role, schema.Use{})
	require.NoError(t, err)
	require.NoError(t, server.CreateRole(t.Context(), d.appRole))
	database.Exec(t, d.Owner, ddl+fmt.Sprintf(
		"GRANT CONNECT ON DATABASE %s TO %s; GRANT USAGE ON SCHEMA public TO %[2]s; GRANT INSERT ON outbox TO %[2]s", d.Name, d.appRole))
	d.super, err = server.Connect(t.Context(), d.Name)
	require.NoError(t, err)
	t.Cleanup(func() { _ = d.super.Close(context.Background()) })
	d.app = d.Connect(t, d.appRole)
	return d
}

// waiter does what a relay does: it listens on a table's channel, and takes its lock.
type waiter struct {
	t    *testing.T
	conn *pgx.Conn
	oid  uint32
}

func (d wakeDatabase) listen(t *testing.T, table string) waiter {
	t.Helper()
	w := waiter{t, d.Connect(t, d.Role), database.Query[uint32](t, d.super, "SELECT $1::text::regclass::oid", table)}
	database.Exec(t, w.conn, fmt.Sprintf("LISTEN relayfleet_%d", w.oid))
	return w
}

func (w waiter) tryLock() bool {
	return database.Query[bool](w.t, w.conn, "SELECT pg_try_advisory_lock(1919249505, $1::oid::int4)", w.oid)
}

func (d wakeDatabase) wait(t *testing.T, table string) waiter {
	t.Helper()
	w := d.listen(t, table)
	require.True(t, w.tryLock())
	return w
}

// heard counts the notifications up to one of its own, since they arrive in the order of their
// commits.
func (w waiter) heard() (count int) {
	database.Exec(w.t, w.conn, fmt.Sprintf("NOTIFY relayfleet_%d, 'end'", w.oid))
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	for ; ; count++ {
		n, err := w.conn.WaitForNotification(ctx)
		require.NoError(w.t, err)
		if n.Payload == "end" {
			return count
		}
		require.Empty(w.t, n.Payload)
	}
}

func testNotifiesOnlyWhileLocked(t *testing.T, d wakeDatabase) {
	w := d.listen(t, "outbox")
	database.Exec(t, d.app, "BEGIN; "+insertEvent)
	require.False(t, w.tryLock(), "the relay would miss this commit")
	database.Exec(t, d.app, "COMMIT")
	require.Zero(t, w.heard())

	require.True(t, w.tryLock())
	database.Exec(t, d.app, "BEGIN; "+insertEvent+"; "+insertEvent+"; COMMIT")
	require.Equal(t, 1, w.heard())
	database.Exec(t, d.app, "BEGIN; "+insertEvent+"; ROLLBACK")
	database.Exec(t, d.Owner, "UPDATE outbox SET attempts = 1; DELETE FROM outbox")
	require.Zero(t, w.heard())

	database.Exec(t, w.conn, "SELECT pg_advisory_unlock_all()")
	database.Exec(t, d.app, insertEvent)
	require.Zero(t, w.heard())
}

func testEveryInsertWakes(t *testing.T, d wakeDatabase) {
	w := d.wait(t, "outbox")
	_, err := d.app.CopyFrom(t.Context(), pgx.Identifier{"outbox"}, []string{"key"}, pgx.CopyFromRows([][]any{{"a"}, {"b"}}))
	require.NoError(t, err)
	require.Equal(t, 1, w.heard(), "COPY")

	database.Exec(t, d.Owner, `CREATE FUNCTION pg_notify(text, text) RETURNS int LANGUAGE sql AS 'SELECT 1/0';
		CREATE FUNCTION concat(text, oid) RETURNS text LANGUAGE sql AS 'SELECT ''other'''`)
	for _, path := range []string{"''", "public, pg_catalog"} {
		database.Exec(t, d.Connect(t, d.appRole), "SET search_path = "+path+"; "+insertEvent)
		require.Equal(t, 1, w.heard(), path)
	}

	d.Table.Name = "parted"
	database.Exec(t, d.Owner, `CREATE TABLE parted (LIKE outbox INCLUDING ALL) PARTITION BY RANGE (id);
		CREATE TABLE part PARTITION OF parted DEFAULT`)
	apply(t, ownerChecker(t, d.Database, woken), false, d.Role)
	w = d.wait(t, "parted")
	database.Exec(t, d.Owner, "INSERT INTO parted (key) VALUES ('a')")
	require.Equal(t, 1, w.heard(), "a partitioned table")
	database.Exec(t, d.Owner, "INSERT INTO part (id) OVERRIDING SYSTEM VALUE VALUES (100)")
	require.Zero(t, w.heard(), "straight into a partition")
}

func testTriggerFollowsTable(t *testing.T, d wakeDatabase) {
	w := d.wait(t, "outbox")
	database.Exec(t, d.Owner, "ALTER TABLE outbox RENAME TO renamed; INSERT INTO renamed DEFAULT VALUES")
	require.Equal(t, 1, w.heard())

	// pg_dump writes this definition, and the restored table has another oid.
	dumped := database.Query[string](t, d.Owner, "SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'relayfleet_wake'")
	database.Exec(t, d.Owner, "DROP TABLE renamed; CREATE TABLE renamed (key text); "+dumped)
	w = d.wait(t, "renamed")
	database.Exec(t, d.Owner, "INSERT INTO renamed DEFAULT VALUES")
	require.Equal(t, 1, w.heard())

	ddl, err := tablesql.Essentials("Queue", d.Table)
	require.NoError(t, err)
	database.Exec(t, d.Owner, ddl+"DROP TABLE outbox;"+ddl) // Nothing of the trigger outlives its table.
}

// No owner's code runs as the writer of another's table.
func testTriggersOfSeveralOwners(t *testing.T, d wakeDatabase) {
	database.Exec(t, d.Owner, "GRANT CREATE ON SCHEMA public TO "+d.Role+"; GRANT ALL ON relayfleet_crashes, relayfleet_replay TO "+d.Role)
	for _, owner := range []string{database.Owner, d.Role} {
		d.Table.Name = `it's "$$" @a; \` + strings.Repeat("x", 32) + owner
		checker := ownerChecker(t, d.Database, woken)
		if owner == d.Role {
			checker = relayRoleChecker(t, d.Database, woken)
		}
		apply(t, checker, false, "")
		w := d.wait(t, d.Table.SQL())
		database.Exec(t, d.app, insertEvent)
		database.Exec(t, d.Connect(t, owner), "INSERT INTO "+d.Table.SQL()+" DEFAULT VALUES")
		require.Equal(t, 1, w.heard())
	}
	require.Equal(t, 3, database.Query[int](t, d.Owner, triggersWithoutOwnFunction))
}

func TestWakeTriggerAllowsPreparedTransactions(t *testing.T) {
	t.Parallel()
	d := newWakeDatabase(t, database.Server(t))
	w := d.wait(t, "outbox")
	database.Exec(t, d.app, "BEGIN; "+insertEvent+"; PREPARE TRANSACTION 'order'")
	database.Exec(t, d.app, "COMMIT PREPARED 'order'")
	require.Zero(t, w.heard())
	requireRelaysPoll(t, d, "max_prepared_transactions is above 0")

	database.Exec(t, d.Owner, dropTrigger)
	shown, _ := apply(t, ownerChecker(t, d.Database, woken), false, "")
	require.NotContains(t, strings.Join(shown, ""), "TRIGGER")
}
