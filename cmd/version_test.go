package cmd

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheVersionIsTheModulesAfterGoInstall(t *testing.T) {
	for recorded, want := range map[string]string{"v1.2.3": "v1.2.3", "(devel)": "v0.0.0-dev", "": "v0.0.0-dev"} {
		require.Equal(t, want, moduleVersion(&debug.BuildInfo{Main: debug.Module{Version: recorded}}, true))
	}
	require.Equal(t, "v0.0.0-dev", moduleVersion(nil, false))
}

func TestVersionIsPrinted(t *testing.T) {
	text, err := run(t, "version")
	require.NoError(t, err)
	require.Equal(t, version+"\n", text)
}
