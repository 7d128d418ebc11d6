//go:build verify

//verify:check ecosystem/debezium

package debezium

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/apicurio"
	"github.com/relayfleet/relayfleet/test/kit/connect"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// converter is a connector's converter for both keys and values, with the settings that must give
// its bytes.
type converter struct {
	name, class string
	options     map[string]string
	encoding    settings.Encoding
	// routesTombstones sets route.tombstone.on.empty.payload.
	routesTombstones bool
}

const jsonConverter = "org.apache.kafka.connect.json.JsonConverter"

func converters(registryURL string) []converter {
	withSchemas := settings.Encoding{Key: settings.KeyJSONWithSchema, Value: settings.ValueJSONStringWithSchema}
	return []converter{
		{
			name: "string", class: "org.apache.kafka.connect.storage.StringConverter",
			encoding: settings.Encoding{Key: settings.KeyPlain, Value: settings.ValuePlain},
		},
		{
			name: "json", class: jsonConverter, options: map[string]string{"schemas.enable": "false"},
			encoding: settings.Encoding{Key: settings.KeyJSON, Value: settings.ValueJSONString},
		},
		{name: "json_schemas", class: jsonConverter, encoding: withSchemas},
		{name: "json_tombstones", class: jsonConverter, encoding: withSchemas, routesTombstones: true},
		{
			name: "avro", class: "io.apicurio.registry.utils.converter.AvroConverter",
			options: map[string]string{ // These select Confluent's wire format and ids.
				"apicurio.registry.url": strings.Replace(registryURL, "ccompat/v6", "registry/v2", 1), "apicurio.registry.auto-register": "true",
				"apicurio.registry.as-confluent": "true", "apicurio.registry.use-id": "contentId", "apicurio.registry.headers.enabled": "false",
			},
			encoding: settings.Encoding{Key: settings.KeyAvro, Value: settings.ValueAvroString},
		},
	}
}

// typedTable is an outbox with other columns for key and payload. Its name is also the
// aggregatetype of its rows.
type typedTable struct {
	name, key, payload string
	// rows are pairs of a key and a payload, in SQL.
	rows [][2]string
}

const everyControl = `(SELECT string_agg(chr(n), '') FROM generate_series(1, 160) AS n) || U&'\2028\FFFD\+10FFFF'`

var typedTables = []typedTable{
	{"usual", "varchar(255) NOT NULL", "jsonb", [][2]string{
		{`'order-7'`, `'{"a":1,"b":[1.10,null]}'`},
		{`'a "quoted" \ key </>&'''`, `'{"text": "\" \\ / \n <&>"}'`},
		{`'Schlüssel-日本-🙂'`, `'{"text": "äöü 日本語 🙂"}'`},
		{`''`, `'null'`},
		{`'7'`, `'""'`},
		{`'long'`, `to_jsonb(repeat('x🙂', 9000))`},
		{`'deleted'`, `NULL`},
	}},
	{"texts", "text", "text NOT NULL", [][2]string{{everyControl, everyControl}, {`NULL`, `'no key'`}}},
	{"uuids", "uuid NOT NULL", "json NOT NULL", [][2]string{{`'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'`, `' { "a" : 1 } '`}}},
	{"bigints", "bigint NOT NULL", "varchar(8000)", [][2]string{{`7`, `'a'`}, {`-9223372036854775808`, `'b'`}, {`9007199254740993`, `'c'`}}},
	{"integers", "integer DEFAULT -1", "text DEFAULT 'it''s \"🙂\"'", [][2]string{{`0`, `'a'`}, {`2147483647`, `'b'`}}},
	{"computed", "uuid NOT NULL DEFAULT gen_random_uuid()", "jsonb NOT NULL DEFAULT '{\"a\":1}'", [][2]string{{`DEFAULT`, `DEFAULT`}}},
	{"bytes", "smallserial", "bytea", [][2]string{{`-300`, `'\x0000000001fffe'`}}},
}

// Each converter runs behind the real router, all in one worker. Relays then publish the same rows
// to the same topics.
func TestEncodingsMatchConverters(t *testing.T) {
	binary, err := relays.Build(t.Context(), t.TempDir(), relays.WithoutManager)
	require.NoError(t, err)
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Settings: map[string]string{"wal_level": "logical"}})
	require.NoError(t, server.CreateRole(t.Context(), "relay"))
	conn, err := server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer conn.Close(t.Context())
	run := &converterRun{t: t, binary: binary, server: server, conn: conn, cluster: kafka.StartForTest(t, kafka.Options{}), registryURL: apicurio.Start(t)}
	run.converters = converters(run.registryURL)
	run.createTablesAndTopics()
	fromConnectors := run.route()
	for _, c := range run.converters {
		fromRelays := run.publish(c)
		t.Run(c.name, func(t *testing.T) {
			for _, table := range typedTables {
				for i := range table.rows {
					at := recordOf{c.topic(table), eventID(i)}
					c.requireSame(t, table, table.rows[i], fromConnectors[at], fromRelays[at])
				}
			}
		})
	}
}

func (c converter) topic(table typedTable) string { return c.name + "." + table.name }

func eventID(row int) string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", row) }

// requireSame allows only the differences that the guide names.
func (c converter) requireSame(t *testing.T, table typedTable, row [2]string, want, got *kgo.Record) {
	t.Helper()
	name := fmt.Sprintf("table %s, key %.40s", table.name, row[0])
	require.NotNil(t, want, name)
	require.NotNil(t, got, name)
	same := func(inSQL string, writesNull bool, want, got []byte) {
		if inSQL == "NULL" && writesNull {
			assert.Regexp(t, `^null$|"payload":null}$`, string(want), name)
			want = nil
		}
		assert.Equal(t, string(want), string(got), name)
		assert.Equal(t, want == nil, got == nil, name)
	}
	same(row[0], c.class == jsonConverter, want.Key, got.Key)
	if table.payload != "bytea" || c.encoding.Value != settings.ValuePlain { // StringConverter prints the name of a Java object.
		same(row[1], c.class == jsonConverter && !c.routesTombstones, want.Value, got.Value)
	}
	if row[0] != "NULL" {
		assert.Equal(t, want.Partition, got.Partition, name)
	}
	assert.Equal(t, want.Headers, got.Headers, name)
}

type converterRun struct {
	t                   *testing.T
	binary, registryURL string
	server              *pgserver.Server
	conn                *pgx.Conn
	cluster             *kafka.Cluster
	converters          []converter
	consumer            *kgo.Client
	// rows counts those of all tables.
	rows int
}

type recordOf struct{ topic, eventID string }

func (r *converterRun) exec(statements string) {
	r.t.Helper()
	_, err := r.conn.Exec(r.t.Context(), statements)
	require.NoError(r.t, err, statements)
}

func (r *converterRun) createTablesAndTopics() {
	var topics []string
	for _, table := range typedTables {
		recording := Recording{Name: table.name, PayloadType: "jsonb"}
		require.NoError(r.t, recording.CreateTable(r.t.Context(), r.conn))
		r.exec(fmt.Sprintf("ALTER TABLE %s DROP aggregateid, DROP payload, ADD aggregateid %s, ADD payload %s;", table.name, table.key, table.payload) +
			tablesql.Grants(recording.Table(), settings.PresetDebezium.Mapping(), "relay"))
		r.rows += len(table.rows)
		for _, c := range r.converters {
			topics = append(topics, c.topic(table))
			require.NoError(r.t, r.cluster.Admin().CreateTopic(r.t.Context(), admin.Topic{Name: c.topic(table), Partitions: 5, Replicas: 1}))
		}
	}
	var err error
	r.consumer, err = kgo.NewClient(kgo.SeedBrokers(r.cluster.Addresses()...), kgo.ConsumeTopics(topics...), kgo.FetchMaxWait(100*time.Millisecond))
	require.NoError(r.t, err)
	r.t.Cleanup(r.consumer.Close)
}

// route inserts the rows under running connectors, and returns their records.
func (r *converterRun) route() map[recordOf]*kgo.Record {
	ctx, steps := r.t.Context(), service.Steps{Out: r.t.Output()}
	libraries, err := connect.Libraries(ctx, steps)
	require.NoError(r.t, err)
	avro, err := connect.AvroConverter(ctx, steps)
	require.NoError(r.t, err)
	worker, err := connect.Start(ctx, connect.Options{
		Libraries: libraries, Converters: avro, Dir: r.t.TempDir(), Bootstrap: r.cluster.Addresses()[0],
		Java: []string{"-Xmx512m", "-XX:TieredStopAtLevel=1"}, Worker: "key.converter=" + jsonConverter + "\nvalue.converter=" + jsonConverter + "\n",
	})
	require.NoError(r.t, err)
	defer func() {
		if r.t.Failed() {
			r.t.Log(strings.Join(worker.Log(), "\n"))
		}
		require.NoError(r.t, worker.Stop(context.WithoutCancel(ctx)))
	}()
	r.exec("CREATE PUBLICATION dbz_publication FOR ALL TABLES")
	for _, c := range r.converters {
		require.NoError(r.t, worker.Call(ctx, http.MethodPut, "/connectors/"+c.name+"/config", r.connector(c)))
	}
	require.NoError(r.t, worker.Await(ctx, "all connectors follow changes", func() (all bool, err error) {
		err = r.conn.QueryRow(ctx, "SELECT count(*) = $1 FROM pg_stat_replication WHERE state = 'streaming'", len(r.converters)).Scan(&all)
		return all, err
	}))
	for _, table := range typedTables {
		for i, row := range table.rows {
			r.exec(fmt.Sprintf("INSERT INTO %[1]s (id, aggregatetype, type, aggregateid, payload) VALUES ('%[2]s', '%[1]s', 'Created', %[3]s, %[4]s)",
				table.name, eventID(i), row[0], row[1]))
		}
	}
	return r.read(r.rows * len(r.converters))
}

func (r *converterRun) connector(c converter) map[string]string {
	host, port, _ := net.SplitHostPort(r.server.Address())
	config := map[string]string{
		"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
		"database.hostname": host, "database.port": port, "database.sslmode": "require",
		"database.user": "postgres", "database.password": r.server.Password("postgres"), "database.dbname": "postgres",
		"topic.prefix": c.name, "slot.name": c.name, "snapshot.mode": "no_data", "extended.headers.enabled": "false",
		"transforms": "outbox", "transforms.outbox.type": "io.debezium.transforms.outbox.EventRouter",
		"transforms.outbox.route.topic.replacement":          c.name + ".${routedByValue}",
		"transforms.outbox.route.tombstone.on.empty.payload": fmt.Sprint(c.routesTombstones),
	}
	for _, part := range []string{"key.converter", "value.converter"} {
		config[part] = c.class
		for name, value := range c.options {
			config[part+"."+name] = value
		}
	}
	return config
}

// publish publishes all rows once more, with a relay for each table, and returns their records.
func (r *converterRun) publish(c converter) map[recordOf]*kgo.Record {
	var processes []*relays.Relay
	hadFailed := r.t.Failed()
	defer func() {
		for _, process := range processes {
			require.NoError(r.t, process.Signal(syscall.SIGTERM))
			_, err := process.Wait(r.t.Context())
			require.NoError(r.t, err)
			if output, _ := process.Output(); r.t.Failed() && !hadFailed {
				r.t.Log(output)
			}
		}
	}()
	for _, table := range typedTables {
		r.exec("UPDATE " + table.name + " SET status = 'READY'")
		s := Recording{Name: table.name}.settings(r.t, r.server, r.cluster)
		s.TopicFrom.Template, s.Encoding = c.name+".{aggregatetype}", c.encoding
		if c.encoding.Key == settings.KeyAvro {
			s.SchemaRegistry = &settings.SchemaRegistry{URL: r.registryURL}
		}
		process, err := relays.Start(relays.Options{Binary: r.binary, Dir: r.t.TempDir(), Name: "relay", Settings: s})
		require.NoError(r.t, err)
		processes = append(processes, process)
	}
	return r.read(r.rows)
}

func (r *converterRun) read(count int) map[recordOf]*kgo.Record {
	ctx, cancel := context.WithTimeout(r.t.Context(), waitTimeout)
	defer cancel()
	records := map[recordOf]*kgo.Record{}
	for len(records) < count {
		fetches := r.consumer.PollFetches(ctx)
		require.NoError(r.t, fetches.Err(), "%d of %d records came", len(records), count)
		for _, record := range fetches.Records() {
			records[recordOf{record.Topic, messageOf(record).id()}] = record
		}
	}
	return records
}
