package plugin

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/plugintest"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

func TestKubectlAndThePluginReadEachOthersNames(t *testing.T) {
	shop, depot := labelledFleets(t)
	programs, err := service.KubernetesPrograms(t.Context())
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)
	home, kubeconfig := t.TempDir(), plugintest.Kubeconfig(t, "admin", "system:masters")
	require.NoError(t, os.Symlink(self, filepath.Join(home, "kubectl-relayfleet")))
	kubectl := func(args string) string {
		var stderr strings.Builder
		command := exec.CommandContext(t.Context(), filepath.Join(programs, "kubectl"), strings.Fields(args)...)
		command.Env, command.Stderr = []string{"PATH=" + home, "HOME=" + home, "KUBECONFIG=" + kubeconfig}, &stderr
		stdout, err := command.Output()
		require.NoError(t, err, "kubectl %s: %s", args, &stderr)
		return string(stdout)
	}

	selected := " -o name -l team=" + shop + " -n " + shop
	name := kubectl("get obr" + selected)
	assert.Equal(t, name, kubectl("relayfleet status"+selected))
	assert.Equal(t, shop+"/orders would be suspended (dry run).\n", kubectl("relayfleet suspend --dry-run=client -n "+shop+" "+name))
	assert.False(t, storedFleet(t, shop, "orders").Spec.Suspend)
	kubectl("relayfleet suspend " + depot + "/stock")
	assert.True(t, storedFleet(t, depot, "stock").Spec.Suspend)
	assert.Equal(t, "v0.0.0-test\n", kubectl("relayfleet version --client"))
}

func TestShellCompletion(t *testing.T) {
	for want, words := range map[string][]string{
		"version\t":                    {"ver"},
		"--all-namespaces\t":           {"status", "--all"},
		"text\nwide\nname\njson\nyaml": {"failed", "list", "orders", "-o", ""},
		"client\nserver\nnone":         {"replay", "orders", "--dry-run="},
	} {
		stdout, _, err := runWith(t, os.DevNull, append([]string{"__complete"}, words...)...)
		require.NoError(t, err)
		assert.Contains(t, stdout, want)
	}
}
