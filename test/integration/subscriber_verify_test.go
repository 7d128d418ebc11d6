//go:build verify

//verify:check exactly_once/selftest

package integration

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// replication is a database that publishes all tables, and a subscriber on the same server.
type replication struct{ source, subscriber *laptop }

func newReplication(t *testing.T) replication {
	t.Helper()
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{
		"wal_level": "logical", "wal_retrieve_retry_interval": "200ms",
	}})
	r := replication{newLaptopOn(t, server), newLaptopOn(t, server)}
	asSuperuser := func(l *laptop, sql string) {
		conn, err := server.Connect(t.Context(), l.topic)
		require.NoError(t, err)
		defer conn.Close(t.Context())
		_, err = conn.Exec(t.Context(), sql)
		require.NoError(t, err)
	}
	r.source.exec("CREATE TABLE orders (id serial PRIMARY KEY)")
	r.subscriber.exec("CREATE TABLE orders (id serial PRIMARY KEY)")
	asSuperuser(r.source, "CREATE PUBLICATION report FOR ALL TABLES")
	asSuperuser(r.source, "SELECT pg_create_logical_replication_slot('report', 'pgoutput')")
	asSuperuser(r.subscriber, "CREATE SUBSCRIPTION report CONNECTION "+postgres.Literal(server.URL(r.source.topic, "postgres"))+
		" PUBLICATION report WITH (create_slot = false, copy_data = false)")
	r.requireOrderArrives()
	return r
}

func (r replication) requireOrderArrives() {
	r.source.t.Helper()
	r.source.exec("INSERT INTO orders DEFAULT VALUES")
	const count = "SELECT count(*) FROM orders"
	hasArrived := func() bool { return r.subscriber.value(count) == r.source.value(count) }
	require.Eventually(r.source.t, hasArrived, soon, often, "the subscriber has stopped")
}

func (r replication) awaitSubscriberError() {
	r.source.t.Helper()
	require.Eventually(r.source.t, func() bool {
		return r.subscriber.value("SELECT apply_error_count > 0 FROM pg_stat_subscription_stats") == "true"
	}, soon, often)
}

func TestSelftestLeavesASubscriberRunning(t *testing.T) {
	t.Parallel()
	r := newReplication(t)
	l := r.source
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: l.topic, Partitions: 1, Replicas: 1}))
	command := []string{
		binary, "selftest", "--database-url", l.url, "--brokers", broker.Addresses()[0], "--scratch-topic", l.topic, "--kills=1",
	}
	refused := l.start(nil, command...)
	<-refused.ended
	r.requireOrderArrives()
	refused.requireExit(1, "nothing was made", `publication "report"`, "--ignore-publications")

	l.start(nil, append(command, "--ignore-publications")...).requireExit(0, "Passed")
	r.awaitSubscriberError() // This is the harm that the refusal prevents.
}

func TestSubscriberResumesWithTheTablesThatCreateNames(t *testing.T) {
	t.Parallel()
	r := newReplication(t)
	plan := r.source.start(nil, binary, "schema", "apply", "--database-url", r.source.url, "--delivery=ExactlyOnce",
		"--own-schema", "--dry-run")
	plan.requireExit(0)
	warning := regexp.MustCompile(`publication "report".*`).FindString(plan.log())
	for _, table := range []string{"outbox", "crashes", "replay", "journal", "destination"} {
		require.Contains(t, warning, table+`"`)
	}

	relay := r.source.relay("--create", "--delivery=ExactlyOnce")
	relay.awaitLog("relay ready")
	before, _, _ := strings.Cut(relay.log(), "changing the database")
	require.Contains(t, before, `"level":"WARN","msg":"subscribers need the same DDL"`)
	require.Contains(t, before, strings.ReplaceAll(warning, `"`, `\"`))
	r.source.exec(`INSERT INTO outbox (payload) VALUES ('1')`)
	r.awaitSubscriberError()

	r.subscriber.exec(plan.log())
	r.requireOrderArrives()
}
