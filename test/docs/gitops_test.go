package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGitOpsGuideShowsTheExampleApplication(t *testing.T) {
	blocks, err := NamedBlocks(root)
	require.NoError(t, err)
	applications := strings.Split(text(t, "config/examples/argocd.yaml"), "---\n")
	require.Len(t, applications, 2)
	require.Equal(t, applications[1], blocks["gitops/application"].Code)
}
