package hack

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

func TestRefusedWorkflowIsShownBesideTheSigner(t *testing.T) {
	c := newCheckout(t)
	c.write("config/release.env", "VERSION=v1.0.0 REGISTRY=registry.invalid SIGNER=https://git.invalid/acme")
	c.write("config/install/kustomization.yaml", "  newName: registry.invalid/relayfleet\n  newTag: v1.0.0\n")
	c.fake("bin/git", `[ "$1" = status ] || echo v1.0.0`)
	c.fails("PUBLISH=1 GITHUB_SERVER_URL=https://git.invalid GITHUB_WORKFLOW_REF=Acme@refs/tags/v1.0.0 hack/release/run v1.0.0",
		"'https://git.invalid/acme@refs/tags/v1.0.0', in the same letter case, and is 'https://git.invalid/Acme@refs/tags/v1.0.0'")
}

// The linker ignores a flag -X that has the old module path, so the program would lose its version.
func TestDocumentedRenameReachesEveryAddress(t *testing.T) {
	c := newCheckout(t)
	const versionFlag = "-X github.com/Example/relayfleet/cmd.version="
	renamed := map[string]string{
		"go.mod":           "module github.com/Example/relayfleet\n",
		"Makefile":         versionFlag,
		"Dockerfile":       versionFlag,
		".goreleaser.yaml": versionFlag,
		"hack/image/build": versionFlag,
		"config/release.env": strings.Join([]string{
			"REGISTRY=ghcr.io/example",
			"REPOSITORY=https://github.com/Example/relayfleet",
			"SIGNER=https://github.com/Example/relayfleet/.github/",
		}, "\n"),
	}
	for file := range renamed {
		c.write(file, read(t, file))
	}
	blocks, err := docs.NamedBlocks("..")
	require.NoError(t, err)
	rename := exec.CommandContext(t.Context(), "bash", "-ec", "git init; git add .\n"+blocks["releasing/rename"].Code)
	rename.Dir = c.root
	output, err := rename.CombinedOutput()
	require.NoError(t, err, string(output))
	for file, want := range renamed {
		c.succeeds("cat "+file, want)
	}
}
