package integration

import (
	"crypto/rand"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// onceFleet is a fleet with delivery ExactlyOnce. It knows each committed event, and reads its
// topics with kcat.
type onceFleet struct {
	*fleet
	topics []string
	// events are in the order of their commits.
	events []*onceEvent
}

type onceEvent struct {
	// name starts the payload. Unlike id, it never comes again.
	name, id, key, topic string
	// padding is the number of random bytes after the name.
	padding int
	// isOptional: the row or its topic was deleted, or the event has failed.
	isOptional bool
	replays    int
	// inTableOrder events must be in order among each other within a partition, whatever their keys.
	inTableOrder bool
}

const eventNamePrefix = "event-no-"

func newOnceFleet(t *testing.T, changes ...func(*onceFleet)) *onceFleet {
	t.Helper()
	return newOnceFleetOn(t, sharedDatabase(t), changes...)
}

// newOnceFleetOn applies the changes, and then lets schema apply make the journal.
func newOnceFleetOn(t *testing.T, server *pgserver.Server, changes ...func(*onceFleet)) *onceFleet {
	t.Helper()
	f := &onceFleet{fleet: newFleetOf(t, server, settings.PresetQueue)}
	f.topics = []string{f.Name}
	f.Settings.Delivery, f.Settings.BatchSize = settings.ExactlyOnce, 1000
	f.Settings.Kafka.Compression = settings.CompressionNone // Proxies have to find events.
	f.useLongLease()
	for _, change := range changes {
		change(f)
	}
	config, err := settings.Render(f.Settings)
	require.NoError(t, err)
	f.write("owner-uri", server.URL(f.Name, "postgres"))
	f.write("settings.yaml", string(config))
	f.runProgram(binary, "schema", "apply", "--config", filepath.Join(f.Dir, "settings.yaml"), "--uri-file", filepath.Join(f.Dir, "owner-uri"), "--role", f.Role)
	return f
}

func (f *onceFleet) runProgram(program string, args ...string) string {
	f.t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(f.t.Context(), program, args...)
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	require.NoError(f.t, err, "%s: %s", program, &stderr)
	return string(output)
}

// onAllShards returns two events for each of enough keys to reach nearly every shard.
func (f *onceFleet) onAllShards() []*onceEvent {
	const keys = 3 * shards.Count
	events := make([]*onceEvent, 2*keys)
	for i := range events {
		events[i] = &onceEvent{key: "key-" + strconv.Itoa(i%keys), topic: f.topics[i%keys%len(f.topics)]}
	}
	return events
}

// commitEvents commits one transaction, which an idle relay claims as one batch.
func (f *onceFleet) commitEvents(events []*onceEvent) []*onceEvent {
	f.t.Helper()
	var keys, topics, payloads []string
	for _, e := range events {
		e.name = fmt.Sprintf("%s%06d", eventNamePrefix, len(f.events))
		payload := []byte(e.name + " ")
		for len(payload) <= e.padding {
			payload = append(payload, rand.Text()...)
		}
		f.events, keys, topics, payloads = append(f.events, e), append(keys, e.key), append(topics, e.topic), append(payloads, string(payload))
	}
	rows, err := f.Owner.Query(f.t.Context(), `INSERT INTO outbox (key, topic, payload)
		SELECT NULLIF(key, ''), NULLIF(NULLIF(topic, ''), $4), convert_to(payload, 'UTF8') FROM unnest($1::text[], $2::text[], $3::text[]) AS e (key, topic, payload)
		RETURNING event_id::text`, keys, topics, payloads, f.Name)
	require.NoError(f.t, err)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(f.t, err)
	for i, id := range ids {
		events[i].id = id
	}
	return events
}

// awaitDrained waits until each row is published, FAILED or blocked, and no entry is left. A
// restored dump also has records under the former oid of the outbox, which no relay changes.
func (f *onceFleet) awaitDrained() {
	f.t.Helper()
	if f.becomesTrue(`SELECT NOT EXISTS (SELECT FROM relayfleet_journal WHERE outbox = 'outbox'::regclass AND entry IS NOT NULL) AND NOT EXISTS (
		SELECT FROM outbox WHERE sent_at IS NULL AND failed_at IS NULL AND next_attempt_at IS DISTINCT FROM 'infinity')`, 2*soon) {
		return
	}
	var entries int
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT count(entry) FROM relayfleet_journal").Scan(&entries))
	f.t.Fatalf("the outbox is not drained: it has %d rows, and the journal %d entries", f.count("true"), entries)
}

// publishMore commits newer events of all keys, and waits for them.
func (f *onceFleet) publishMore() {
	f.t.Helper()
	f.commitEvents(f.onAllShards())
	f.awaitDrained()
}

type onceRecord struct {
	partition int
	payload   string
}

// readTopics returns the records of each event as an outside consumer with default settings sees
// them, and requires the order: in a partition, the events of a key first appear in the order of
// their commits, and the newest comes last.
func (f *onceFleet) readTopics() map[*onceEvent][]onceRecord {
	f.t.Helper()
	byName, records := map[string]*onceEvent{}, map[*onceEvent][]onceRecord{}
	for _, e := range f.events {
		byName[e.name] = e
	}
	for _, topic := range f.topics {
		newest, last := map[string]string{}, map[string]string{}
		newestOfAnyKey := map[int]string{}
		for line := range strings.Lines(f.runProgram("kcat", "-C", "-e", "-q", "-b", f.Settings.Kafka.BootstrapServers[0], "-t", topic,
			"-X", "isolation.level=read_uncommitted", "-X", "fetch.wait.max.ms=10", "-f", `%p\t%k\t%h\t%s\n`)) {
			fields := strings.Split(strings.TrimSpace(line), "\t")
			if fields[1] == probeKey {
				continue
			}
			partition, err := strconv.Atoi(fields[0])
			require.NoError(f.t, err)
			name, _, _ := strings.Cut(fields[3], " ")
			e, stream := byName[name], fields[1]+" in partition "+fields[0]
			require.NotNil(f.t, e, "%s was never committed", name)
			require.Equal(f.t, []string{e.topic, e.key}, []string{topic, fields[1]})
			require.Contains(f.t, strings.Split(fields[2], ","), "event-id="+e.id)
			if len(records[e]) == 0 {
				require.Greater(f.t, name, newest[stream], "%s is out of order", stream)
			}
			if len(records[e]) == 0 && e.inTableOrder {
				require.Greater(f.t, name, newestOfAnyKey[partition], "partition %d of %s is out of order", partition, topic)
				newestOfAnyKey[partition] = name
			}
			newest[stream], last[stream] = max(newest[stream], name), name
			records[e] = append(records[e], onceRecord{partition, fields[3]})
		}
		require.Equal(f.t, newest, last, "an older event was appended last")
	}
	return records
}

// probeKey marks the records that a test produces itself.
const probeKey = "probe"

// loggedInDoubt counts how often the relays have warned of each event id.
func (f *onceFleet) loggedInDoubt() (times map[string]int, total int) {
	f.t.Helper()
	doubts, err := f.Faults.Doubts()
	require.NoError(f.t, err)
	times = map[string]int{}
	for _, d := range doubts {
		require.NotEmpty(f.t, d.Cause)
		require.Len(f.t, d.EventIDs, d.Count)
		for _, id := range d.EventIDs {
			times[id]++
		}
		total += d.Count
	}
	return times, total
}

// requireExactlyOnce is the verdict without an event in doubt.
func (f *onceFleet) requireExactlyOnce() {
	f.t.Helper()
	f.requireInDoubt(nil)
}

// requireInDoubt requires that no event is lost or out of order, and that just these were logged
// and counted, each once. It returns the number of duplicates.
func (f *onceFleet) requireInDoubt(events []*onceEvent) (duplicates int) {
	f.t.Helper()
	duplicates, logged := f.requireDuplicatesCounted()
	wanted := map[string]int{}
	for _, e := range events {
		wanted[e.id]++
	}
	require.Equal(f.t, wanted, logged, "the events in doubt")
	return duplicates
}

// requireDuplicatesCounted requires that no event is lost or out of order, and that each duplicate
// was logged and counted.
func (f *onceFleet) requireDuplicatesCounted() (duplicates int, logged map[string]int) {
	f.t.Helper()
	f.awaitDrained()
	records := f.readTopics()
	logged, total := f.loggedInDoubt()
	for _, e := range f.events {
		extra := len(records[e]) - 1 - e.replays
		require.True(f.t, extra >= 0 || e.isOptional, "%s is lost", e.name)
		require.LessOrEqual(f.t, extra, logged[e.id], "%s has a duplicate that was not logged", e.name)
		duplicates += max(extra, 0)
	}
	var counted int
	require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), "SELECT sum(in_doubt) FROM relayfleet_journal").Scan(&counted))
	require.Equal(f.t, total, counted, "the durable count differs from the log")
	f.t.Logf("%d events, %d duplicates, %d in doubt", len(f.events), duplicates, counted)
	return duplicates, logged
}

// inPartitionOf returns the events whose keys have so far been published to the same partition as
// the key of one.
func (f *onceFleet) inPartitionOf(one *onceEvent, events []*onceEvent) []*onceEvent {
	f.t.Helper()
	partitionOf := map[string]int{}
	for e, records := range f.readTopics() {
		partitionOf[e.key] = records[0].partition
	}
	require.Contains(f.t, slices.Collect(maps.Keys(partitionOf)), one.key)
	return slices.DeleteFunc(slices.Clone(events), func(e *onceEvent) bool { return partitionOf[e.key] != partitionOf[one.key] })
}
