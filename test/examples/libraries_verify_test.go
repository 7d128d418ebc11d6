//go:build verify

//verify:check ecosystem/libraries

package examples

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// The applications write numbered events in three runs. The old publisher has sent the history, so
// relays must send the 200 others: a backlog, and those that are written while they run.
var (
	history = numbers{1, 20}
	backlog = numbers{21, 70}
	live    = numbers{71, 220}
)

type numbers struct{ first, last int }

// longNote makes an event longer than the part of a value that `schema suggest` samples.
var longNote = strings.Repeat(escapes, 100)

func (n numbers) writtenBy(app program) program {
	return app.with(strconv.Itoa(n.first), strconv.Itoa(n.last)).withEnv("NOTE=" + longNote)
}

func TestSpringModulith(t *testing.T) {
	m := newTakeover(t)
	m.execAs("owner", printed(t, block(t, tableBlock))+block(t, grantBlock)+"GRANT CREATE ON SCHEMA public TO app")
	app := m.springApp("app", sources+"modulith")
	backlog.writtenBy(app).run(t)

	relay := m.shell(`relayfleet relay --database-url "$DATABASE_URL" --brokers "$BROKERS" --topic orders --delivery ExactlyOnce`)
	records := m.publishWithTwo(m.as("relay", relay), app, "TABLE outbox")
	checkEvents(t, records)
	assert.Len(t, m.column("SELECT id FROM event_publication"), len(records), "Modulith still serves the other listener")
}

func TestNamastackOutbox(t *testing.T) {
	m := newTakeover(t)
	app := m.springApp("owner", "testdata/namastack")
	require.Equal(t, history.last, strings.Count(history.writtenBy(app).run(t), "handled "))
	write(t, filepath.Join(app.dir, "application.properties"), block(t, "libraries/namastack-off"))
	require.NotContains(t, backlog.writtenBy(app).run(t), "handled ")

	relay := m.suggestAndApply("outbox_record", block(t, "libraries/namastack-mapping"))
	records := m.publishWithTwo(relay, app, "SELECT FROM outbox_record WHERE status <> 'COMPLETED'")
	checkEvents(t, records)
	assert.Equal(t, "shop", records[0].header("source"))
}

// The CDC service does not run here. When it reads the WAL, it leaves no trace in the table.
func TestEventuateTram(t *testing.T) {
	m := newTakeover(t)
	// The library makes its ids from a MAC address, which a container may lack.
	app := m.springApp("owner", "testdata/eventuate").withEnv("EVENTUATE_MAC_ADDRESS=1", "SPRING_DATASOURCE_DRIVER_CLASS_NAME=org.postgresql.Driver")
	history.writtenBy(app).run(t)
	stopped := m.column("SELECT now()")[0]
	backlog.writtenBy(app).run(t)
	m.execAs("owner", block(t, "libraries/eventuate-columns"))
	m.execAs("owner", strings.Replace(block(t, "libraries/eventuate-history"), "YOUR POINT IN TIME", "'"+stopped+"'", 1))

	records := m.publishWithTwo(m.suggestAndApply("eventuate.message", ""), app, "SELECT FROM eventuate.message WHERE published <> 1")
	for i, r := range records {
		var message struct {
			Payload string
			Headers map[string]string
		}
		require.NoError(t, json.Unmarshal([]byte(r.Payload), &message))
		require.NotEmpty(t, message.Headers["ID"])
		records[i].Payload = message.Payload
		if message.Headers["PARTITION_ID"] == "" {
			require.Equal(t, message.Headers["ID"], r.Key)
		}
	}
	checkEvents(t, records, "order-0")
}

func TestWatermill(t *testing.T) {
	needServers(t)
	built := filepath.Join(t.TempDir(), "watermill")
	command("go", "-C", "testdata/watermill", "build", "-o", built).run(t)
	for _, c := range []struct{ topic, columns, uuidColumn string }{
		{"forwarder_topic", block(t, "libraries/watermill-columns"), "message_uuid"},
		{"orders", "ALTER TABLE watermill_orders ADD relay_key text GENERATED ALWAYS AS (metadata ->> 'key') STORED", "uuid"},
	} {
		t.Run(c.topic, func(t *testing.T) {
			m := newTakeover(t)
			app, table, offsets := m.as("owner", command(built, c.topic)), "watermill_"+c.topic, "watermill_offsets_"+c.topic
			history.writtenBy(app).run(t)
			subscriber := app.with("1", "0").withEnv("SUBSCRIBE=1").start(t)
			subscriber.await("the history is acknowledged",
				m.returnsRows(fmt.Sprintf(`SELECT true FROM %s WHERE offset_acked = (SELECT max("offset") FROM %s)`, offsets, table)))
			subscriber.kill()
			backlog.writtenBy(app).run(t)
			edits := strings.NewReplacer("forwarder_topic", c.topic, "YOUR CONSUMER GROUP", "''")
			m.execAs("owner", edits.Replace(block(t, "libraries/watermill-history"))+c.columns)

			headers := strings.Replace(block(t, "libraries/watermill-headers"), "column: message_uuid", "column: "+c.uuidColumn, 1)
			records := m.publishWithTwo(m.suggestAndApply(table, headers), app, "SELECT FROM "+table+" WHERE published_at IS NULL")
			for i, n := range checkEvents(t, records) {
				require.Equal(t, fmt.Sprint("message-", n), records[i].header("_watermill_message_uuid"))
				require.Equal(t, records[i].Key, records[i].header("key"))
			}
		})
	}
}

// takeover is a shop whose user follows the guides. They all name the topic "orders", so only one
// takeover can run at a time.
type takeover struct {
	*shop
	dir string
}

func newTakeover(t *testing.T) takeover {
	t.Helper()
	needServers(t)
	require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: "orders", Partitions: 3, Replicas: 1}))
	t.Cleanup(func() { assert.NoError(t, broker.Admin().DeleteTopic(context.WithoutCancel(t.Context()), "orders")) })
	return takeover{shop: emptyShop(t), dir: t.TempDir()}
}

// springApp compiles a project, and gives it no settings but those of the database.
func (m takeover) springApp(role, project string) program {
	return javaProject(m.t, project).with("shop.Shop").withEnv("SPRING_DATASOURCE_URL=jdbc:postgresql://"+database.Address()+"/"+m.name,
		"SPRING_DATASOURCE_USERNAME="+role, "SPRING_DATASOURCE_PASSWORD="+database.Password(role))
}

// shell runs one command of a guide as the table's owner, and passes further arguments on to it.
func (m takeover) shell(line string) program {
	sh := program{dir: m.dir, args: []string{"sh", "-c", "exec " + strings.TrimSpace(line) + ` "$@"`, "sh"}}
	return m.as("owner", sh).withEnv("PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"), "BROKERS="+brokers())
}

// suggestAndApply follows the first two steps for an existing table, and returns the third. The
// lines of mapping replace the suggested ones.
func (m takeover) suggestAndApply(table, mapping string) program {
	t, file := m.t, filepath.Join(m.dir, "relay.yaml")
	m.shell(strings.Replace(block(t, "existing-tables/suggest"), "OutboxEvent", table, 1)).run(t)
	settings := read(t, file)
	for _, line := range lines(strings.TrimPrefix(mapping, "mapping:")) {
		key, _, _ := strings.Cut(line, ":")
		settings = regexp.MustCompile(`(?m)^`+key+`: .*$`).ReplaceAllLiteralString(settings, line)
		require.Contains(t, settings, line)
	}
	write(t, file, settings)
	m.shell(block(t, "existing-tables/apply")).run(t)
	return m.shell(block(t, "existing-tables/relay"))
}

// publishWithTwo writes the live events beside two relays, and reads the topic once the query finds
// no unpublished row.
func (m takeover) publishWithTwo(relay, app program, unpublished string) []record {
	var running *process
	for range 2 {
		running = relay.with("--listen", service.Loopback+":0", "--metrics-listen=").start(m.t)
		running.await("the relay is ready", func() bool { return strings.Contains(running.stderr(), "relay ready") })
	}
	live.writtenBy(app).run(m.t)
	running.await("all rows are published", m.returnsRows("SELECT true WHERE NOT EXISTS ("+unpublished+")"))
	return readTopic(m.t, "orders")
}

// checkEvents requires the backlog and the live events once each and nothing else, and returns the
// records' numbers. The events of an order must have it as their key and be in sequence, unless
// they were written without a key.
func checkEvents(t *testing.T, records []record, ordersWithoutKey ...string) (got []int) {
	t.Helper()
	latest := map[string]int{}
	for _, r := range records {
		var event struct {
			Order, Note string
			N           int
		}
		require.NoError(t, json.Unmarshal([]byte(r.Payload), &event))
		require.Positive(t, event.N, "the event was rolled back")
		require.Equal(t, longNote, event.Note)
		if !slices.Contains(ordersWithoutKey, event.Order) {
			require.Equal(t, event.Order, r.Key)
			require.Greater(t, event.N, latest[r.Key], "the order of %s", r.Key)
			latest[r.Key] = event.N
		}
		got = append(got, event.N)
	}
	var want []int
	for n := backlog.first; n <= live.last; n++ {
		want = append(want, n)
	}
	require.Equal(t, want, slices.Sorted(slices.Values(got)))
	return got
}

func (r record) header(name string) string {
	for pair := range slices.Chunk(r.Headers, 2) {
		if pair[0] == name {
			return pair[1]
		}
	}
	return ""
}
