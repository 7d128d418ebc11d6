package integration

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// The poller has sent no ids, and has deleted its rows.
func TestKeysStayInThePartitionsOfAPoller(t *testing.T) {
	t.Parallel()
	for partitioner, poll := range map[settings.Partitioner]func(*onceFleet, []string){
		settings.Murmur2: func(f *onceFleet, keys []string) { f.produceWithKcat(keys, "-X", "partitioner=murmur2_random") },
		settings.CRC32:   func(f *onceFleet, keys []string) { f.produceWithKcat(keys) },
		settings.FNV1a:   (*onceFleet).produceWithSarama,
	} {
		t.Run(string(partitioner), func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t, func(f *onceFleet) { f.Settings.Topic += "-polled" })
			// A power of two would hide what happens to the hash's highest bit.
			require.NoError(t, broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: f.Settings.Topic, Partitions: 7, Replicas: 1}))
			f.Settings.Encoding.Key = settings.KeyJSON
			var keys []string
			for n := range 100 {
				keys = append(keys, fmt.Sprintf(`"Zoë-%d"`, n))
			}
			poll(f, keys)

			for _, configured := range settings.Partitioners() {
				f.Settings.Kafka.Partitioner = configured
				output, err := f.runCommand("compare")
				require.Error(t, err, "no record was compared with a row")
				require.Contains(t, output, fmt.Sprintf("partitioner: %s fits", partitioner))
				require.Equal(t, configured != partitioner, strings.Contains(output, "set kafka.partitioner: "+string(partitioner)), output)
			}
			f.Settings.Kafka.Partitioner, f.Settings.Mapping.Columns.EventID = partitioner, new("not_yet_added")
			output, _ := f.runCommand("compare")
			require.Contains(t, output, "fits, and relays would use it")
			require.Contains(t, output, "columns are missing: not_yet_added")

			f.Settings.Mapping.Columns.EventID = nil
			f.exec("INSERT INTO outbox (key, payload) SELECT 'Zoë-' || n, '{}' FROM generate_series(0, 99) AS n")
			f.start()
			f.awaitDrained()
			copies := map[string]int{}
			for place := range strings.Lines(f.kcat("-C", "-e", "-q", "-X", "fetch.wait.max.ms=10", "-f", `%k in partition %p\n`)) {
				copies[place]++
			}
			require.Len(t, copies, len(keys))
			for place, count := range copies {
				require.Equal(t, 2, count, place)
			}
		})
	}
}

func (f *onceFleet) kcat(args ...string) string {
	return f.runProgram("kcat", append([]string{"-b", broker.Addresses()[0], "-t", f.Settings.Topic}, args...)...)
}

func (f *onceFleet) produceWithKcat(keys []string, flags ...string) {
	f.write("records", strings.Join(keys, "|{}\n")+"|{}\n")
	f.kcat(append(flags, "-P", "-K|", "-l", filepath.Join(f.Dir, "records"))...)
}

func (f *onceFleet) produceWithSarama(keys []string) {
	producer, err := sarama.NewSyncProducer(broker.Addresses(), nil)
	require.NoError(f.t, err)
	defer producer.Close()
	var messages []*sarama.ProducerMessage
	for _, key := range keys {
		messages = append(messages, &sarama.ProducerMessage{Topic: f.Settings.Topic, Key: sarama.StringEncoder(key)})
	}
	require.NoError(f.t, producer.SendMessages(messages))
}

func TestExactlyOnceWhenThePartitionerChanges(t *testing.T) {
	t.Parallel()
	changePartitionerAt(t, answerLost)
}

// changePartitionerAt leaves an open entry to relays with another partitioner.
func changePartitionerAt(t *testing.T, at step) {
	t.Helper()
	f := newOnceFleet(t)
	caught := f.catch(at, f.onAllShards())
	require.True(t, f.becomesTrue("SELECT count(entry) = 1 FROM relayfleet_journal", 0), "one entry is open")
	f.Settings.Kafka.Partitioner = settings.CRC32
	f.killAndTakeOver(caught)

	records, batch := f.readTopics(), len(f.onAllShards())
	partitionsOf := func(events []*onceEvent) (all []int) {
		for _, e := range events {
			all = append(all, records[e][0].partition)
		}
		return all
	}
	before := partitionsOf(f.events[:batch])
	require.Equal(t, before, partitionsOf(f.events[batch:2*batch]), "the entry keeps its partitions")
	require.NotEqual(t, before, partitionsOf(f.events[2*batch:3*batch]), "later events follow the new partitioner")
}
