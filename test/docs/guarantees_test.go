package docs

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each test must be in the folder that the promise names last ahead of it.
func TestEveryPromiseNamesItsTests(t *testing.T) {
	tests := testFolders(t)
	promises := regexp.MustCompile(`(?m)^\*\*I\d+\.`).Split(text(t, "docs/guarantees.md"), -1)[1:]
	require.Len(t, promises, 12)
	for i, promise := range promises {
		promise, _, _ = strings.Cut(promise, "\n## ")
		require.Regexp(t, "`Test[A-Za-z]+`", promise, "promise I%d names no test", i+1)
		require.NotContains(t, strings.ToLower(promise), "not yet shown", "promise I%d", i+1)
		folder := ""
		for _, word := range captures("`([A-Za-z0-9/]+)`", promise) {
			if info, err := os.Stat(path.Join(root, word)); err == nil && info.IsDir() {
				folder = word
			} else if strings.HasPrefix(word, "Test") {
				assert.Contains(t, tests[word], folder, "folder of %s", word)
			}
		}
	}
}
