package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/test/kit/connect"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	debeziumName     = "Debezium " + connect.Newest
	debeziumOnceName = "Debezium, exactly once"

	connector = "bench"
	// routedTopics is what the router puts before a row's aggregate type to get its topic.
	routedTopics = "outbox.event."
	// routerTable has the columns that the router expects by default.
	routerTable = `CREATE TABLE outbox (
		id            uuid PRIMARY KEY,
		aggregatetype varchar(255) NOT NULL DEFAULT '%s',
		aggregateid   varchar(255) NOT NULL,
		type          varchar(255) NOT NULL,
		payload       text)`
)

// exactlyOnceWorker commits a Kafka transaction for each poll. The next one often has to wait for
// the markers of the last, so the backoff is short. An open transaction of a killed worker can
// delay the next worker's start until its timeout.
const exactlyOnceWorker = `exactly.once.source.support=enabled
producer.retry.backoff.ms=1
producer.transaction.timeout.ms=15000
`

// transactionSettings shorten the same backoff in the broker, which is 20 ms by default. Only
// transactions are affected.
var transactionSettings = map[string]string{"add.partitions.to.txn.retry.backoff.ms": "1"}

// debezium is Debezium's outbox event router on Kafka Connect. Its virtual machine is started and
// warmed up once, and start and pause only resume and stop the connector.
type debezium struct {
	libraries string
	// warmUp is the number of events that it publishes before the measurement, for the JIT compiler.
	warmUp int
	// isExactlyOnce needs a distributed worker. Otherwise the worker is standalone.
	isExactlyOnce bool
	worker        *connect.Connect
}

func newDebezium(ctx context.Context, steps service.Steps) (*debezium, error) {
	libraries, err := connect.LibrariesOf(ctx, steps, connect.Newest)
	return &debezium{libraries: libraries, warmUp: 500_000}, err
}

func (d *debezium) name() string {
	if d.isExactlyOnce {
		return debeziumOnceName
	}
	return debeziumName
}

// isolation is what its consumers have to set.
func (d *debezium) isolation() sarama.IsolationLevel {
	if d.isExactlyOnce {
		return sarama.ReadCommitted
	}
	return sarama.ReadUncommitted
}

// serverSettings let the server decode a backlog of one transaction without spilling it to disk.
func (*debezium) serverSettings() map[string]string {
	return map[string]string{"wal_level": "logical", "logical_decoding_work_mem": "2GB"}
}

func (*debezium) insert() string {
	return `INSERT INTO outbox (id, aggregateid, type, payload)
		SELECT e.id, e.key, 'OrderPlaced', convert_from(e.payload, 'UTF8')
		FROM unnest($1::uuid[], $2::text[], $3::bytea[]) AS e (id, key, payload)`
}

func (d *debezium) prepare(ctx context.Context, s *services) (int, error) {
	if err := s.exec(ctx, fmt.Sprintf(routerTable, strings.TrimPrefix(s.topic, routedTopics))); err != nil {
		return 0, err
	}
	if err := d.launch(ctx, s); err != nil {
		return 0, err
	}
	if err := d.register(ctx, s); err != nil {
		return 0, err
	}
	if err := d.awaitSlot(ctx, s, true); err != nil {
		return 0, err
	}
	if err := s.fill(ctx, d.insert(), d.warmUp); err != nil {
		return 0, err
	}
	reader, err := openTopicWith(s.cluster, s.topic, d.isolation())
	if err != nil {
		return 0, err
	}
	defer reader.close()
	if _, _, err := reader.measureRate(ctx, 0, d.warmUp); err != nil {
		return 0, err
	}
	return d.warmUp, d.pause(ctx, s)
}

func (d *debezium) register(ctx context.Context, s *services) error {
	return d.worker.Call(ctx, http.MethodPost, "/connectors", map[string]any{"name": connector, "config": d.config(s)})
}

func (d *debezium) killAndRestart(ctx context.Context, s *services) error {
	if err := d.worker.Process.End(ctx, syscall.SIGKILL, progressTimeout); err != nil {
		return err
	}
	if err := d.launch(ctx, s); err != nil || d.isExactlyOnce { // A distributed worker remembers the connector.
		return err
	}
	return d.register(ctx, s)
}

func (d *debezium) pause(ctx context.Context, s *services) error {
	if err := d.worker.Call(ctx, http.MethodPut, "/connectors/"+connector+"/stop", nil); err != nil {
		return err
	}
	return d.awaitSlot(ctx, s, false)
}

func (*debezium) reset(ctx context.Context, s *services) error { return s.exec(ctx, "TRUNCATE outbox") }

func (d *debezium) start(ctx context.Context, _ *services) error {
	return d.worker.Call(ctx, http.MethodPut, "/connectors/"+connector+"/resume", nil)
}

func (*debezium) settled(context.Context, *services) error { return nil }

func (d *debezium) processes() []service.Process { return []service.Process{d.worker.Process} }

func (d *debezium) stop(ctx context.Context) error {
	if d.worker == nil {
		return nil
	}
	return d.worker.Stop(ctx)
}

// launch tunes Connect as far as its documentation goes: large producer batches,
// and a linger of 1 ms.
func (d *debezium) launch(ctx context.Context, s *services) error {
	options := connect.Options{
		Libraries: d.libraries, Dir: s.dir, Bootstrap: s.cluster.Addresses()[0], Java: []string{"-Xms256m", "-Xmx2g", "-Dlog4j2.level=WARN"},
		Worker: `key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
offset.flush.interval.ms=1000
producer.linger.ms=1
producer.batch.size=262144
producer.buffer.memory=67108864
producer.compression.type=` + strings.ToLower(string(codec)) + `
`,
	}
	if d.isExactlyOnce {
		options.Group = connector
		options.Worker += exactlyOnceWorker
	}
	worker, err := connect.Start(ctx, options)
	if worker != nil {
		d.worker = worker
	}
	return err
}

func (d *debezium) config(s *services) map[string]string {
	host, port, _ := net.SplitHostPort(s.server.Address())
	config := map[string]string{
		"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "tasks.max": "1",
		"database.hostname": host, "database.port": port, "database.sslmode": "require",
		"database.user": "postgres", "database.password": s.server.Password("postgres"), "database.dbname": database,
		"topic.prefix": "bench", "table.include.list": "public.outbox", "plugin.name": "pgoutput",
		"publication.autocreate.mode": "filtered", "snapshot.mode": "no_data", "slot.name": connector,
		"tombstones.on.delete": "false", "skipped.operations": "u,d,t",
		"poll.interval.ms": "5", "max.batch.size": "8192", "max.queue.size": "65536",
		"transforms": "outbox", "transforms.outbox.type": "io.debezium.transforms.outbox.EventRouter",
	}
	if d.isExactlyOnce {
		config["exactly.once.support"], config["transaction.boundary"] = "required", "poll"
	}
	return config
}

// awaitSlot waits until changes are followed, or no longer: the connector does not see what
// was committed before its first start, and must not begin on the measured events early.
func (d *debezium) awaitSlot(ctx context.Context, s *services, followed bool) error {
	return d.worker.Await(ctx, "the connector has started or stopped", func() (active bool, err error) {
		err = s.pool.QueryRow(ctx, "SELECT EXISTS (SELECT 1 FROM pg_replication_slots WHERE slot_name = $1 AND active)", connector).Scan(&active)
		return active == followed, err
	})
}
