package plugin

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func TestUIManualStartsThePage(t *testing.T) {
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	flags, isUI := strings.CutPrefix(blocks["ui/start"].Code, "kubectl relayfleet ui")
	require.True(t, isUI)
	address := startUI(t, append(strings.Fields(flags), "--no-browser", "--kubeconfig", plugintest.Kubeconfig(t, "admin", "system:masters"))...)
	response, err := http.Get(address)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, http.StatusOK, response.StatusCode)
}
