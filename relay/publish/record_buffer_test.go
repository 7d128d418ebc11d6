package publish_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestProducerKeepsOnlyASmallEmptyRecordBuffer(t *testing.T) {
	p := newProducer(t, newCluster(t).ListenAddrs())
	for _, idBytes := range []int{36, 100_000} {
		batch := numbered(20)
		for i := range batch.Events {
			batch.Events[i].ID = strings.Repeat("a", idBytes)
		}
		outcomes, err := publishBatch(t, p, batch)
		require.NoError(t, err)
		requireAll(t, event.Published, outcomes)
		used, headerBytes := p.RecordBufferSize()
		require.Zero(t, used)
		require.LessOrEqual(t, headerBytes, 1<<20)
	}
}
