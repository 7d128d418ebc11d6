package docs

import (
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

func TestInlineMakeTargetsExist(t *testing.T) {
	service.Need(t)
	help, err := exec.CommandContext(t.Context(), "make", "-C", root, "help").Output()
	require.NoError(t, err)
	targets := captures(`(?m)^  make (\S+)`, string(help))
	for _, page := range pages(t) {
		for _, code := range page.InlineCode() {
			for _, target := range captures(`^(?:\w+=\S+ )*make ([a-z-]+)`, code) {
				assert.Contains(t, targets, target, page.Path)
			}
		}
	}
}

func TestInlineVerifyAreasExist(t *testing.T) {
	service.Need(t)
	list, err := exec.CommandContext(t.Context(), path.Join(root, "hack/verify"), "--list").Output()
	require.NoError(t, err)
	checks := string(list)
	names := slices.Concat(strings.Fields(checks), captures(`(\w+)/`, checks), captures(`(\w+)_\d/`, checks))
	for _, page := range pages(t) {
		for _, named := range captures(`(?:hack/verify |AREAS="?)([a-z0-9_/ ]+)`, strings.Join(page.InlineCode(), "\n")) {
			assert.Subset(t, names, strings.Fields(named), page.Path)
		}
	}
}
