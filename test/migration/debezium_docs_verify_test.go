//go:build verify

//verify:check ecosystem/debezium

package migration

import (
	"context"
	"maps"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/test/kit/connect"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	routerTable = `CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL,
		aggregateid varchar(255) NOT NULL, type varchar(255) NOT NULL, payload jsonb);
		GRANT SELECT, INSERT, DELETE ON outboxevent TO app`
	insertAndKeep   = `INSERT INTO outboxevent VALUES (:id, 'order', :key, 'OrderPlaced', '{"total": 12}')`
	insertAndDelete = insertAndKeep + "; DELETE FROM outboxevent WHERE id = :id"
	activeSlots     = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
)

func TestFromDebezium(t *testing.T) {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{"wal_level": "logical"}})
	g := newGuide(t, server, kafka.StartForTest(t, kafka.Options{}).Admin())
	g.sql(routerTable)
	worker, received := g.startConnector(), g.newConsumer("id")
	received.value = `{"schema": {"type": "string", "optional": true, "name": "io.debezium.data.Json", "version": 1}, "payload": "{\"total\": 12}"}`
	relay := g.writeSettings("relay.yaml", g.code("from-debezium/settings")+g.code("from-debezium/encoding")+"topic: null")

	deleting, app := g.startWriter(1, insertAndDelete), g.startWriter(2, insertAndKeep)
	received.await(deleting.awaitMore(200), 1)
	deleting.stop()
	g.awaitCount(g.code("from-debezium/deletes"), deleting.count())

	received.await(app.awaitMore(1), 1)
	g.run("from-debezium/compare")

	g.run("from-debezium/apply")
	backfilled := g.count("SELECT count(*) FROM outboxevent WHERE seq < 0")
	require.Positive(t, backfilled)
	g.sql("UPDATE outboxevent SET next_attempt_at = 'infinity' WHERE id = '" + app.id(0) + "'") // As a relay blocks a row.
	beforeDelete := app.count()
	g.sql(strings.Replace(g.code("from-debezium/empty"), "YOUR CONDITION", "true", 1))
	afterDelete := app.count() + 1 // One commit may not be counted yet.
	g.run("from-debezium/wait")

	g.startRelay("relay", relay)
	received.await(app.awaitMore(2), 2)
	forgotten := g.startWriter(3, insertAndDelete)
	app.awaitMore(2000)
	forgotten.stop()
	received.await(forgotten.id(forgotten.count()-1), 1)
	beforeRemoval := app.count()
	for n := afterDelete; n < beforeRemoval; n++ {
		received.await(app.id(n), 2)
	}

	require.NoError(t, worker.Call(t.Context(), http.MethodDelete, "/connectors/outbox", nil))
	g.awaitCount("SELECT count(*) FROM pg_replication_slots WHERE active", 0)
	g.run("from-debezium/drop")
	afterRemoval := app.count() + 1
	app.awaitMore(200)

	received.awaitAll(deleting, forgotten, app)
	received.requireSenders(deleting, 0, deleting.count(), "connector")
	received.requireSenders(forgotten, 0, forgotten.count(), "connector")
	received.requireSenders(app, 0, beforeDelete, "connector")
	received.requireSenders(app, afterDelete, beforeRemoval, "connector", "relay")
	received.requireSenders(app, afterRemoval, app.count(), "relay")
	g.awaitCount("SELECT count(*) FROM outboxevent", 0)
}

// requireSenders requires one copy from each sender of the events from first up to, but excluding,
// end.
func (c *consumer) requireSenders(w *writer, first, end int, want ...string) {
	t := c.guide.t
	require.Less(t, first, end)
	for n := first; n < end; n++ {
		var senders []string
		copies := c.copies[w.id(n)]
		for _, r := range copies {
			senders = append(senders, senderOf(r))
			require.Equal(t, []any{copies[0].Partition, copies[0].Key, copies[0].Value}, []any{r.Partition, r.Key, r.Value})
		}
		require.ElementsMatch(t, want, senders, w.id(n))
	}
}

func senderOf(record *kgo.Record) string {
	if header(record, "__debezium.context.connectorName") != "" {
		return "connector"
	}
	return "relay"
}

// startConnector keeps the defaults of the router, the slot and the publication.
func (g *guide) startConnector() *connect.Connect {
	worker := g.startWorker()
	g.addConnector(worker, "outbox", nil)
	g.awaitCount(activeSlots, 1)
	return worker
}

func (g *guide) startWorker() *connect.Connect {
	ctx := g.t.Context()
	libraries, err := connect.Libraries(ctx, service.Steps{Out: g.t.Output()})
	require.NoError(g.t, err)
	worker, err := connect.Start(ctx, connect.Options{
		Libraries: libraries, Dir: g.dir, Bootstrap: g.brokers[0],
		Java: []string{"-Xmx512m", "-XX:TieredStopAtLevel=1"},
		Worker: `key.converter=org.apache.kafka.connect.json.JsonConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
offset.flush.interval.ms=500
`,
	})
	require.NoError(g.t, err)
	g.t.Cleanup(func() {
		if g.t.Failed() {
			g.t.Log(strings.Join(worker.Log(), "\n"))
		}
		require.NoError(g.t, worker.Stop(context.WithoutCancel(ctx)))
	})
	return worker
}

func (g *guide) addConnector(worker *connect.Connect, name string, changes map[string]string) {
	host, port, err := net.SplitHostPort(g.server.Address())
	require.NoError(g.t, err)
	config := map[string]string{
		"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
		"database.hostname": host, "database.port": port, "database.sslmode": "require",
		"database.user": "postgres", "database.password": g.server.Password("postgres"), "database.dbname": "postgres",
		"topic.prefix": "shop", "table.include.list": "public.outboxevent",
		"transforms": "outbox", "transforms.outbox.type": "io.debezium.transforms.outbox.EventRouter",
	}
	maps.Copy(config, changes)
	require.NoError(g.t, worker.Call(g.t.Context(), http.MethodPut, "/connectors/"+name+"/config", config))
}
