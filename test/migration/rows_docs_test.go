package migration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

func TestFromRowsToShards(t *testing.T) {
	const (
		intoRows  = `INSERT INTO outbox (event_id, key, payload) VALUES (:id, :key, '{"total": 12}')`
		intoQueue = `INSERT INTO event_queue (event_id, key, payload) VALUES (:id, :key, '{"total": 12}')`
	)
	broker, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	g := newGuide(t, pgserver.StartForTest(t, pgserver.Options{NotDurable: true}), admin.Cluster{Addresses: broker.ListenAddrs()})
	rows := g.writeSettings("relay.yaml", "mapping: {preset: Relayfleet}\n"+g.code("ordering/spec"))
	g.run("tables/apply")
	g.sql("GRANT INSERT ON outbox TO app")
	stopRows := g.startRelay("rows", rows)
	moving, received := g.startWriter(1, intoRows), g.newConsumer("event-id")

	queue := g.writeSettings("queue.yaml", g.code("rows-to-shards/settings"))
	g.run("rows-to-shards/table")
	g.sql("GRANT INSERT ON event_queue TO app")
	stopQueue := g.startRelay("queue", queue)
	moved := g.startWriter(2, intoQueue)
	received.await(moved.awaitMore(1), 1)
	received.await(moving.awaitMore(300), 1)

	stopQueue()
	stopRows() // Every key gets a backlog in the old table, which the new table's events could overtake.
	moving.awaitMore(100)
	g.run("rows-to-shards/redirect")
	unpublished := g.code("rows-to-shards/unpublished")
	backlog := g.count(unpublished)
	require.Positive(t, backlog)
	moving.awaitMore(100)
	require.Equal(t, backlog, g.count(unpublished), "the old table gets no more events")
	stopRows = g.startRelay("rows", rows)
	g.awaitCount(unpublished, 0)
	g.startRelay("queue", queue)

	moving.use(intoRows, intoQueue)
	received.await(moving.awaitMore(200), 1)
	moving.use(intoQueue)
	moving.awaitMore(2)
	stopRows()
	g.run("rows-to-shards/drop")
	moving.awaitMore(50)

	received.awaitAll(moving, moved)
	require.Zero(t, received.duplicates())
	g.awaitCount("SELECT count(*) FROM event_queue", 0)
}
