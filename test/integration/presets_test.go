package integration

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

var (
	// bothWays has a preset with claims in rows and one with claims by shard.
	bothWays = []settings.Preset{settings.PresetRelayfleet, settings.PresetQueue}
	// These are for expensive tests, which have one way in a quick run and both in a full one.
	inRowsOrBoth  = effort.Pick(bothWays[:1], bothWays)
	byShardOrBoth = effort.Pick(bothWays[1:], bothWays)
)

// sampleOf returns the named cases in a quick run, and all in a full one.
func sampleOf[T any](all map[string]T, names ...string) map[string]T {
	sample := map[string]T{}
	for _, name := range names {
		c, exists := all[name]
		if !exists {
			panic("there is no case " + name)
		}
		sample[name] = c
	}
	return effort.Pick(sample, all)
}

// everyNth returns the first case and every nth after it in a quick run, and all in a full one.
func everyNth[T any](n int, all []T) (sample []T) {
	for chunk := range slices.Chunk(all, effort.Pick(n, 1)) {
		sample = append(sample, chunk[0])
	}
	return sample
}

func runWith(t *testing.T, presets []settings.Preset, test func(*testing.T, settings.Preset)) {
	t.Helper()
	for _, preset := range presets {
		t.Run(string(preset), func(t *testing.T) { test(t, preset) })
	}
}

func runParallelWith(t *testing.T, presets []settings.Preset, test func(*testing.T, settings.Preset)) {
	t.Helper()
	t.Parallel()
	runWith(t, presets, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		t.Parallel()
		test(t, preset)
	})
}

// keepingRows lets a test count SENT rows and their attempts in a Queue table too.
func (f *fleet) keepingRows() *fleet {
	f.Settings.Retention.Policy = settings.RetentionKeep
	return f
}

// requireAttemptsAtMost allows none by shard, where only a refusal counts as an attempt. It needs
// keepingRows.
func (f *fleet) requireAttemptsAtMost(claims int) {
	f.t.Helper()
	if f.Tables.ByShard() {
		claims = 0
	}
	require.Positive(f.t, f.count("status = 'SENT'"))
	require.Zero(f.t, f.count("attempts > $1", claims), "an outage costs no attempt")
}
