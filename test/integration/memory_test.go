package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

const mebibyte = 1 << 20

// Without the byte budget, one batch of such rows could be 1 GiB.
func TestPayloadsInMemoryAreBoundedHoweverLargeTheBatch(t *testing.T) {
	runParallelWith(t, bothWays, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset)
		require.NoError(t, broker.Admin().ConfigureTopic(f.Name, map[string]string{"max.message.bytes": "2000000"}))
		f.Settings.BatchSize, f.Settings.MaxBytesInFlight = 1000, 16*mebibyte
		f.memory = memoryFor(f.Settings.MaxBytesInFlight)
		producer := load.NewProducer(f.Tables, load.Plan{})
		for range effort.Pick(150, 300) { // Both are more than the limit.
			require.NoError(t, producer.Commit(t.Context(), load.NewEvent("large", mebibyte)))
		}
		f.produce(3000)
		f.consume()
		r := f.start()
		f.requireDelivered()
		r.requireWithinMemory()
	})
}

// memoryFor returns the memory limit that the documentation of maxBytesInFlight recommends.
func memoryFor(bytesInFlight int64) int64 { return 3*bytesInFlight + 64*mebibyte }

func (r *relay) requireWithinMemory() {
	r.f.t.Helper()
	peak, err := r.MaxMemory()
	require.NoError(r.f.t, err)
	r.f.t.Logf("%s had at most %d MiB of %d", r.Name, peak/mebibyte, r.f.memory/mebibyte)
	require.Less(r.f.t, peak, r.f.memory)
}
