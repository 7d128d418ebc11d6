package cmd

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestGCIsTunedOnlyByShardAndWithoutGOGC(t *testing.T) {
	const untouched = 120
	defer debug.SetGCPercent(debug.SetGCPercent(untouched))
	for _, c := range []struct {
		preset settings.Preset
		gogc   string
		want   int
	}{
		{settings.PresetQueue, "", shardGCPercent},
		{settings.PresetQueue, "120", untouched},
		{settings.PresetRelayfleet, "", untouched},
	} {
		t.Setenv("GOGC", c.gogc)
		tuneGC(settings.Settings{Mapping: settings.Mapping{Preset: c.preset}})
		require.Equal(t, c.want, debug.SetGCPercent(untouched), "%+v", c)
	}
}
