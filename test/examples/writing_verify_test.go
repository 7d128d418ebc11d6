//go:build verify

//verify:check manual/examples

package examples

import (
	"encoding/json"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const escapes = "a 27\" screen in C:\\temp\\new, App\\Events\\Placed, \\x41 \\\\ \\u0041 'it''s' %s $1 ? </b> &\n\t\r\x01 é 日本 😀 \u2028"

// The commit of order 2 fails, after its event has been inserted.
const orders = `
CREATE TABLE orders (id bigint PRIMARY KEY, note text);
INSERT INTO orders VALUES (1), (2);
GRANT SELECT, UPDATE ON orders TO app;
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'the order is closed'; END $$;
CREATE CONSTRAINT TRIGGER refuse AFTER UPDATE ON orders INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.id = 2) EXECUTE FUNCTION refuse();`

func TestWriters(t *testing.T) {
	needServers(t)
	t.Run("pgx", func(t *testing.T) { checkWriter(t, golang(t), asJSON) })
	t.Run("Hibernate", func(t *testing.T) { checkWriter(t, java(t).with("shop.SetNote"), asJSONB) })
	t.Run("SQLAlchemy", func(t *testing.T) { checkWriter(t, python(t).with("sqlalchemy_shop.py"), asJSON) })
	t.Run("Django", func(t *testing.T) { checkWriter(t, python(t).with("-m", "django_shop"), asJSONB) })
	t.Run("pg", func(t *testing.T) { checkWriter(t, typeScript(t, "pg.ts"), asJSON) })
	t.Run("postgres.js", func(t *testing.T) { checkWriter(t, typeScript(t, "postgres.ts"), asJSON) })
	t.Run("Drizzle", func(t *testing.T) { checkWriter(t, typeScript(t, "drizzle.ts"), asJSON) })
}

// Whether a library sends its JSON as jsonb, which PostgreSQL formats anew. The guide names those
// that do.
const asJSON, asJSONB = false, true

func checkWriter(t *testing.T, writer program, reformatted bool) {
	t.Helper()
	s := newShop(t)
	s.execAs("owner", orders+block(t, grantBlock))
	writer = s.as("app", writer)

	require.Contains(t, writer.with("2", "rolled back").fail(t), "the order is closed")
	require.Equal(t, []string{"t"}, s.column("SELECT is_called FROM outbox_id_seq"), "the transaction had inserted its event")
	require.Empty(t, s.column("SELECT id FROM outbox"))

	// A writer that inserted its event before it waits for the order would overtake the rival's.
	rival := s.execAs("app", "BEGIN; UPDATE orders SET note = 'first' WHERE id = 1")
	running := writer.with("1", escapes).start(t)
	running.await("the writer waits for the order",
		s.returnsRows("SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"))
	rival.exec(`INSERT INTO outbox (key, payload) VALUES ('1', '{"note": "first"}'); COMMIT`)
	require.NoError(t, running.wait())

	require.Equal(t, []string{escapes}, s.column("SELECT note FROM orders JOIN outbox ON orders.xmin = outbox.xmin"),
		"one transaction wrote the order and its event")
	assert.Equal(t, reformatted, len(s.column("SELECT id FROM outbox WHERE payload::text = payload::jsonb::text")) == 2)
	payloads, ids := s.column("SELECT payload FROM outbox ORDER BY id"), s.column("SELECT event_id FROM outbox ORDER BY id")
	s.publish()

	records := s.records()
	require.Len(t, records, 2)
	for i, note := range []string{"first", escapes} {
		want, err := json.Marshal(map[string]string{"note": note})
		require.NoError(t, err)
		assert.JSONEq(t, string(want), records[i].Payload)
		assert.Equal(t, payloads[i], records[i].Payload)
		assert.Equal(t, "1", records[i].Key)
		assert.Equal(t, []string{"event-id", ids[i]}, records[i].Headers[:2])
	}
}

func TestKafkaJSReadsABurst(t *testing.T) {
	needServers(t)
	const count = 500
	reader := typeScript(t, "read.ts")
	burst := func(flags ...string) (program, []string) {
		s := newShop(t)
		s.exec("INSERT INTO outbox (key, payload) SELECT 'k', json_build_object('n', n, 'note', $1::text) FROM generate_series(1, $2) AS n",
			escapes, count)
		payloads := s.column("SELECT payload FROM outbox ORDER BY id")
		s.publish(flags...)
		return reader.with(brokers(), s.name, strconv.Itoa(count)), payloads
	}
	plain, payloads := burst()
	require.Equal(t, payloads, lines(plain.run(t)))

	// The same burst is large enough to be compressed where a codec is set.
	settings := filepath.Join(t.TempDir(), "relay.yaml")
	write(t, settings, "version: 2\ndestination: {protect: false}\ntable: {schema: public, name: outbox}\nmapping: {preset: Queue}\nkafka: {compression: LZ4}\n")
	compressed, _ := burst("--config", settings)
	require.Contains(t, compressed.fail(t), "LZ4 compression not implemented")
}

// kcat produces with librdkafka.
func TestLibrdkafkaNeedsMurmur2(t *testing.T) {
	needServers(t)
	const setting = "partitioner=murmur2_random"
	s := newShop(t)
	s.exec("INSERT INTO outbox (key, payload) SELECT 'order-' || n, '\"relay\"' FROM generate_series(1, 60) AS n")
	keys := s.column("SELECT key FROM outbox")
	s.publish()
	for value, flags := range map[string][]string{"default": nil, "murmur2": {"-X", setting}} {
		input := filepath.Join(t.TempDir(), "records")
		write(t, input, strings.Join(keys, ":"+value+"\n")+":"+value+"\n")
		command("kcat", "-b", brokers(), "-P", "-t", s.name, "-K:").with(flags...).with("-l", input).run(t)
	}

	partitions := map[string]map[string]int{`"relay"`: {}, "default": {}, "murmur2": {}}
	for _, r := range s.records() {
		partitions[r.Payload][r.Key] = r.Partition
	}
	for _, byKey := range partitions {
		require.Len(t, byKey, len(keys))
	}
	assert.Equal(t, partitions[`"relay"`], partitions["murmur2"])
	assert.NotEqual(t, partitions[`"relay"`], partitions["default"])
}
