package schema_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	dropTrigger = "DROP TRIGGER relayfleet_wake ON outbox;"
	hasTrigger  = "SELECT EXISTS (SELECT FROM pg_trigger WHERE tgname = 'relayfleet_wake')"

	triggersWithoutOwnFunction = `SELECT count(*)::int FROM pg_trigger AS t JOIN pg_proc AS p ON p.oid = t.tgfoid
		WHERE t.tgname = 'relayfleet_wake' AND p.pronamespace = 'pg_catalog'::regnamespace`
)

var woken = schema.Use{Preset: "Queue", WakeTrigger: true}

func (d wakeDatabase) findings(t *testing.T, use schema.Use) []schema.Finding {
	t.Helper()
	return checkAll(t, schema.New(d.Open(t), d.Table, d.Mapping, use)).Findings
}

// requireRelaysPoll returns the statements of the only finding.
func requireRelaysPoll(t *testing.T, d wakeDatabase, cause string) string {
	t.Helper()
	found := d.findings(t, woken)
	require.Len(t, found, 1)
	require.Equal(t, problem.RelaysPoll, found[0].Code)
	require.Equal(t, schema.Info, found[0].Severity)
	require.Contains(t, found[0].Message, cause)
	return strings.Join(found[0].Statements, "")
}

func testApplyAddsTrigger(t *testing.T, d wakeDatabase) {
	require.Empty(t, d.findings(t, woken))
	database.Exec(t, d.Owner, dropTrigger)
	require.Empty(t, d.findings(t, schema.Use{}))
	fix := requireRelaysPoll(t, d, "has no trigger")
	database.Exec(t, d.Owner, fix+fix)
	require.Empty(t, d.findings(t, woken))

	database.Exec(t, d.Owner, dropTrigger)
	owner := ownerChecker(t, d.Database, woken)
	requireApplied(t, ownerChecker(t, d.Database, schema.Use{}), schema.Changes{})
	_, err := owner.Apply(t.Context(), schema.Changes{KeepTriggers: true, Show: func(string) {}})
	require.NoError(t, err)
	require.Contains(t, applyNotes(t, relayRoleChecker(t, d.Database, woken)), "it needs TRIGGER on the table")
	require.False(t, database.Query[bool](t, d.Owner, hasTrigger))
	requireApplied(t, owner, schema.Changes{})
	require.True(t, database.Query[bool](t, d.Owner, hasTrigger))

	for _, change := range []string{"DISABLE", "ENABLE REPLICA"} {
		database.Exec(t, d.Owner, "ALTER TABLE outbox "+change+" TRIGGER relayfleet_wake")
		shown, _ := apply(t, owner, false, "")
		require.Empty(t, shown)
		database.Exec(t, d.Owner, requireRelaysPoll(t, d, "is disabled"))
		require.Empty(t, d.findings(t, woken))
	}
}

func testApplyReplacesEarlierTrigger(t *testing.T, d wakeDatabase) {
	owner, w := ownerChecker(t, d.Database, woken), d.wait(t, "outbox")
	database.Exec(t, d.Owner, database.EarlierWakeTrigger)
	require.Empty(t, d.findings(t, woken))
	_, err := owner.Apply(t.Context(), schema.Changes{KeepTriggers: true, Show: func(string) {}})
	require.NoError(t, err)
	require.Empty(t, applyNotes(t, relayRoleChecker(t, d.Database, woken)))
	database.Exec(t, d.Owner, "ALTER TABLE outbox DISABLE TRIGGER relayfleet_wake")
	apply(t, owner, false, "")
	require.Zero(t, database.Query[int](t, d.Owner, triggersWithoutOwnFunction))

	database.Exec(t, d.Owner, "ALTER TABLE outbox ENABLE TRIGGER relayfleet_wake")
	requireApplied(t, owner, schema.Changes{})
	require.Equal(t, 1, database.Query[int](t, d.Owner, triggersWithoutOwnFunction))
	database.Exec(t, d.app, insertEvent)
	require.Equal(t, 1, w.heard())
}

func testFindingNamesWritersWithALockTimeout(t *testing.T, d wakeDatabase) {
	database.Exec(t, d.super, "ALTER ROLE "+d.Role+" SET lock_timeout = '8s'; ALTER ROLE "+d.appRole+" SET lock_timeout = '0s'")
	require.Empty(t, d.findings(t, woken), "the relays' role inserts nothing, and 0 is no timeout")
	database.Exec(t, d.super, "ALTER ROLE "+d.appRole+" SET lock_timeout = '8s'")
	requireRelaysPoll(t, d, "lock_timeout is set for role "+d.appRole+",")
	database.Exec(t, d.super, "ALTER DATABASE "+d.Name+" SET lock_timeout = 500")
	requireRelaysPoll(t, d, "all roles")
}

// The server sees a Unix socket behind Cloud SQL's proxy too.
func TestFindingNamesAUnixSocketAndASynchronousStandby(t *testing.T) {
	t.Parallel()
	sockets, err := os.MkdirTemp("/tmp", "sockets") //nolint:usetesting // The path must be short, and open to the server's user.
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(sockets) })
	require.NoError(t, service.Unprivileged().Chown(sockets))
	server := pgserver.StartForTest(t, pgserver.Options{
		NotDurable: true, WithoutTLS: true, HBA: []string{"local all all scram-sha-256"},
		Settings: map[string]string{"unix_socket_directories": sockets, "synchronous_commit": "local"},
	})
	require.NoError(t, server.CreateRole(t.Context(), database.Owner))
	d := newWakeDatabase(t, server)
	whyRelaysPoll := func() string {
		config := d.Config()
		config.TLS = settings.TLS{Mode: settings.TLSDisable}
		var messages []string
		for _, f := range checkAll(t, schema.New(database.Open(t, config), d.Table, d.Mapping, woken)).Findings {
			if f.Code == problem.RelaysPoll {
				messages = append(messages, f.Message)
			}
		}
		return strings.Join(messages, "")
	}
	require.Empty(t, whyRelaysPoll())

	d.WriteURI(t, fmt.Sprintf("postgres://%s:%s@/%s?host=%s&port=%d", d.Role, server.Password(d.Role), d.Name, sockets, server.Port()))
	require.Contains(t, whyRelaysPoll(), "Unix socket")

	database.Exec(t, d.super, "ALTER SYSTEM SET synchronous_standby_names = 'standby'")
	database.Exec(t, d.super, "SELECT pg_reload_conf()")
	require.Eventually(t, func() bool { return strings.Contains(whyRelaysPoll(), "synchronous_standby_names") }, time.Minute, 100*time.Millisecond)
}

func testApplyGivesUpOnLongWriter(t *testing.T, d wakeDatabase) {
	owner := ownerChecker(t, d.Database, woken)
	requireApplied(t, owner, schema.Changes{})
	database.Exec(t, d.Owner, dropTrigger)
	database.Exec(t, d.app, "BEGIN; "+insertEvent)
	require.Contains(t, applyNotes(t, owner), "lock timeout")
	database.Exec(t, d.app, "COMMIT")
	requireRelaysPoll(t, d, "has no trigger")
}

func applyNotes(t *testing.T, checker *schema.Checker) (notes string) {
	t.Helper()
	_, err := checker.Apply(t.Context(), schema.Changes{Show: func(string) {}, Note: func(sentence string) { notes += sentence }})
	require.NoError(t, err)
	return notes
}

func testWriterWithoutExecute(t *testing.T, d wakeDatabase) {
	d.wait(t, "outbox")
	owner := ownerChecker(t, d.Database, woken)
	for function, insert := range map[string]struct{ grant, statement string }{
		"pg_try_advisory_xact_lock_shared(integer, integer)": {"GRANT INSERT ON outbox TO ", insertEvent},
		"pg_notify(text, text)":                              {"GRANT INSERT (key) ON outbox TO ", insertEvent},
		"current_setting(text)": {
			"CREATE VIEW front AS SELECT key FROM outbox; GRANT INSERT ON front TO ", "INSERT INTO front VALUES ('a')",
		},
		`concat("any")`: {
			"CREATE TABLE orders (); CREATE RULE gone AS ON DELETE TO orders DO ALSO " + insertEvent + "; GRANT DELETE ON orders TO ", "DELETE FROM orders",
		},
	} {
		database.Exec(t, d.Owner, "REVOKE ALL ON ALL TABLES IN SCHEMA public FROM "+d.appRole+";"+insert.grant+d.appRole)
		database.Exec(t, d.super, "REVOKE EXECUTE ON FUNCTION "+function+" FROM PUBLIC; GRANT EXECUTE ON FUNCTION "+function+" TO shop, "+d.Role)
		_, err := d.Connect(t, d.appRole).Exec(t.Context(), insert.statement)
		require.ErrorContains(t, err, "permission denied for function")
		cause := function + " is not granted to " + d.appRole
		found := d.findings(t, schema.Use{})
		require.Equal(t, []problem.Code{problem.WakeUpDenied}, schema.Codes(found, schema.Warning))
		require.Contains(t, found[0].Message, cause)

		database.Exec(t, d.Owner, dropTrigger)
		require.Contains(t, applyNotes(t, owner), cause)
		database.Exec(t, d.app, insert.statement)
		database.Exec(t, d.super, requireRelaysPoll(t, d, cause))
		requireApplied(t, owner, schema.Changes{})
		database.Exec(t, d.app, insert.statement)
	}
}

func testNewTableWithoutExecute(t *testing.T, d wakeDatabase) {
	const function = " EXECUTE ON FUNCTION pg_notify(text, text) "
	database.Exec(t, d.super, "DROP TABLE outbox; REVOKE"+function+"FROM PUBLIC; GRANT"+function+"TO shop")
	require.Contains(t, applyNotes(t, ownerChecker(t, d.Database, woken)), "is not granted to PUBLIC")
	require.False(t, database.Query[bool](t, d.Owner, hasTrigger))
}
