package publish_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
)

func TestReaderWorksAfterAnInterruptedCall(t *testing.T) {
	cluster := newCluster(t)
	reader, err := publish.NewReader(publish.Config{Kafka: settings.Kafka{BootstrapServers: cluster.ListenAddrs()}})
	require.NoError(t, err)
	defer reader.Close()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cluster.ControlKey(kmsg.ListOffsets.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		cancel()
		return nil, nil, true // The request gets no response.
	})
	_, err = reader.Newest(ctx, fleetTopic, 0, 1)
	require.Error(t, err)

	_, err = reader.Newest(t.Context(), fleetTopic, 0, 1)
	require.NoError(t, err)
}

// newReaderOfThree returns a reader whose partition 0 has three records. They are so large that
// each needs a fetch of its own.
func newReaderOfThree(t *testing.T) (*kfake.Cluster, *publish.Reader) {
	t.Helper()
	cluster := newCluster(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	defer client.Close()
	for range 3 {
		require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: fleetTopic, Value: noise(600_000)}).FirstErr())
	}
	reader, err := publish.NewReader(publish.Config{Kafka: settings.Kafka{BootstrapServers: cluster.ListenAddrs()}})
	require.NoError(t, err)
	t.Cleanup(reader.Close)
	return cluster, reader
}

// requireOffsets reads partition 0 in both ways that compare uses.
func requireOffsets(t *testing.T, reader *publish.Reader, want []int64) {
	t.Helper()
	var newest, scanned []int64
	records, err := reader.Newest(t.Context(), fleetTopic, 0, 10)
	require.NoError(t, err)
	for _, r := range records {
		newest = append(newest, r.Offset)
	}
	require.Equal(t, want, newest)
	_, err = reader.Scan(t.Context(), fleetTopic, 0, 0, func(r event.Record) error {
		scanned = append(scanned, r.Offset)
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, want, scanned)
}

func TestReaderGivesTheBrokerTimeToLoadRecords(t *testing.T) {
	t.Parallel()
	cluster, reader := newReaderOfThree(t)
	cluster.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		fetch := r.(*kmsg.FetchRequest)
		if fetch.MinBytes > 0 {
			t.Error("a broker would hold this request at the end of a partition")
		}
		return kafka.EmptyFetch(r, kafka.UnknownOffset), nil, fetch.MaxWaitMillis < 1000
	})
	requireOffsets(t, reader, []int64{0, 1, 2})
}

func TestReaderRepeatsAnEmptyFetchTwice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// isEmpty gets the offset of a fetch, and the number of fetches before it.
		isEmpty    func(offset, earlier int64) bool
		lastStable int64
		offsets    []int64
		// emptyFetches is the number of empty responses in each of the two reads.
		emptyFetches int64
	}{
		"each third fetch has records": {func(_, earlier int64) bool { return earlier%3 < 2 }, 3, []int64{0, 1, 2}, 6},
		"no last stable offset":        {func(_, earlier int64) bool { return earlier%3 < 2 }, kafka.UnknownOffset, []int64{0, 1, 2}, 6},
		"an offset that stays empty":   {func(offset, _ int64) bool { return offset == 0 }, 3, []int64{1, 2}, 3},
		"an open transaction":          {func(offset, _ int64) bool { return offset == 2 }, 2, []int64{0, 1}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster, reader := newReaderOfThree(t)
			var fetches, emptyFetches atomic.Int64
			cluster.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				cluster.KeepControl()
				if !c.isEmpty(r.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset, fetches.Add(1)-1) {
					return nil, nil, false
				}
				emptyFetches.Add(1)
				return kafka.EmptyFetch(r, c.lastStable), nil, true
			})
			requireOffsets(t, reader, c.offsets)
			require.Equal(t, 2*c.emptyFetches, emptyFetches.Load())
		})
	}
}
