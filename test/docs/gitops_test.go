package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGitOpsGuideShowsTheExampleApplications(t *testing.T) {
	blocks, err := NamedBlocks(root)
	require.NoError(t, err)
	applications := strings.Split(text(t, "config/examples/argocd.yaml"), "---\n")
	require.Len(t, applications, 2)
	require.Equal(t, applications[1], blocks["gitops/application"].Code)

	// The guide replaces the operator's source with a development build.
	commentsAndSource := regexp.MustCompile(`(?m)^#.*\n|^  source:\n( {4}.*\n)+`)
	require.Equal(t,
		commentsAndSource.ReplaceAllString(applications[0], ""),
		commentsAndSource.ReplaceAllString(blocks["gitops/operator"].Code, ""))
}
