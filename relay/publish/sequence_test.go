package publish

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Before a partition's sequence numbers or the epochs run out, the session takes a new producer id.
func TestSequenceNumbersRunOut(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))
	require.NoError(t, err)
	defer cluster.Close()
	p, err := New(Config{Kafka: settings.Kafka{BootstrapServers: cluster.ListenAddrs()}, Topic: "t"})
	require.NoError(t, err)
	defer p.Close()
	batch := event.Batch{Events: []event.Event{{ID: "1"}, {ID: "2"}}}
	send := func() {
		outcomes, err := p.Publish(t.Context(), batch, event.NewDeadline(time.Now().Add(30*time.Second)))
		require.NoError(t, err)
		require.Equal(t, []event.Outcome{{Kind: event.Published}, {Kind: event.Published}}, outcomes)
	}
	send()
	first, to := p.session.producer, wire.TopicPartition{Topic: "t", Partition: 0}
	require.EqualValues(t, 2, p.session.nextSequence[to])
	send()
	require.EqualValues(t, 4, p.session.nextSequence[to])
	require.Equal(t, first, p.session.producer)

	p.session.nextSequence[to] = math.MaxInt32 - 1
	send()
	require.NotEqual(t, first, p.session.producer)
	require.EqualValues(t, 2, p.session.nextSequence[to])

	second := p.session.producer
	p.session.producer.Epoch, p.session.isEpochSpent = math.MaxInt16, true
	send()
	require.NotEqual(t, second.ID, p.session.producer.ID)
}

func TestBackoff(t *testing.T) {
	require.Equal(t, minBackoff, backoff(0))
	require.Equal(t, minBackoff, backoff(1))
	require.Equal(t, 2*minBackoff, backoff(2))
	require.Equal(t, maxBackoff, backoff(1000))
}
