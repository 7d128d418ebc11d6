package docs

import (
	"fmt"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each test must be in the folder that its row names last ahead of it.
func TestEveryPromiseNamesItsTests(t *testing.T) {
	tests, page := testFolders(t), text(t, "docs/guarantees.md")
	stated, rows := captures(`(?m)^\*\*(I\d+)\.`, page), captures(`(?m)^\| (I\d+ \|.*)`, page)
	require.Len(t, stated, 15)
	require.Len(t, rows, 15)
	for i, promise := range rows {
		number := fmt.Sprint("I", i+1)
		require.Contains(t, stated, number)
		require.True(t, strings.HasPrefix(promise, number+" |"), "row of %s", number)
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
