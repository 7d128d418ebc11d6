package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/effort"
	"github.com/relayfleet/relayfleet/test/load"
)

const mebibyte = 1 << 20

// A thousand such rows are a gigabyte: without its budget a relay would hold several
// batches of that. The limit is what the reference of maxBytesInFlight asks for.
func TestPayloadsInMemoryAreBoundedHoweverLargeTheBatch(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	require.NoError(t, broker.Admin().ConfigureTopic(f.name, map[string]string{"max.message.bytes": "2000000"}))
	f.settings.BatchSize, f.settings.MaxBytesInFlight = 1000, 16*mebibyte
	f.memory = memoryFor(f.settings.MaxBytesInFlight)
	producer := load.NewProducer(f.tables, load.Plan{})
	for range effort.Pick(150, 300) { // Both are more than the limit.
		require.NoError(t, producer.Commit(t.Context(), load.NewEvent("large", mebibyte)))
	}
	f.produce(3000)
	f.consume()
	r := f.start()
	f.verdict()
	r.requireWithinMemory()
}

// memoryFor is the limit that a relay needs, by the reference of maxBytesInFlight.
func memoryFor(bytesInFlight int64) int64 { return 3*bytesInFlight + 64*mebibyte }

// requireWithinMemory: the process has never had as much as its limit.
func (r *relay) requireWithinMemory() {
	r.f.t.Helper()
	peak, err := r.MaxMemory()
	require.NoError(r.f.t, err)
	r.f.t.Logf("%s had at most %d MiB of %d", r.Name, peak/mebibyte, r.f.memory/mebibyte)
	require.Less(r.f.t, peak, r.f.memory)
}
