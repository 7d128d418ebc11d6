//go:build verify

package release

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

// documented returns the block of docs/operations/install.md that begins with these words.
func documented(t *testing.T, start string) string {
	t.Helper()
	pages, err := docs.Read(root)
	require.NoError(t, err)
	for _, page := range pages {
		for _, block := range page.Blocks {
			if page.Path == "docs/operations/install.md" && strings.HasPrefix(block.Code, start) {
				return block.Code
			}
		}
	}
	require.FailNow(t, "no block begins with "+start)
	return ""
}

// A snapshot's key replaces the workflow's identity. Only the workflow can run the keyless form.
func (r release) testSignatures(t *testing.T) {
	const identity = `identity=(--key "$KEY" --trusted-root "$CLONE/dist/build/trusted-root.json" --insecure-ignore-tlog); `
	inRegistry, downloads := documented(t, "cosign verify "), documented(t, "cosign verify-blob ")
	user := r.in(t.TempDir()).with("KEY=" + r.source.dir + "/dist/build/snapshot.pub")
	user.run(t, `cp "$CLONE"/dist/release/{checksums.txt*,install.yaml} .`)
	user.run(t, identity+inRegistry)
	require.Equal(t, "install.yaml: OK", user.run(t, identity+downloads))

	const rejected = "(?i)signature|no matching attestations"
	user.run(t, "COSIGN_PASSWORD= cosign generate-key-pair")
	for command := range strings.Lines(inRegistry) {
		user.with("KEY=cosign.pub").fails(t, identity+command, rejected)
	}
	user.with("KEY=cosign.pub").fails(t, identity+downloads, rejected)

	user.fails(t, "echo >>install.yaml; "+identity+downloads, "install.yaml: FAILED")
	user.fails(t, "sha256sum install.yaml >checksums.txt; "+identity+downloads, rejected)
	user.run(t, `crane mutate "$REGISTRY/relayfleet:$VERSION-amd64" --user 0 --tag "$REGISTRY/relayfleet:changed"`)
	user.with("VERSION=changed").fails(t, identity+inRegistry, "no signatures found")
}
