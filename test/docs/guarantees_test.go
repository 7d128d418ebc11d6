package docs

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each test must be in the folder that its row names. A test of hack/testplan checks that
// `make test` shows each promise.
func TestEveryPromiseNamesItsTests(t *testing.T) {
	tests, page := testFiles(t), text(t, "docs/contributing/invariants.md")
	var numbers []string
	for i := range 18 {
		numbers = append(numbers, fmt.Sprint("I", i+1))
	}
	require.Equal(t, numbers, captures(`(?m)^## (I\d+)\. `, page))

	for _, row := range captures(`(?m)^\| (I\d+ \|.*)`, page) {
		cells := strings.Split(row, " | ")
		require.Len(t, cells, 3, row)
		number, folder := cells[0], strings.Trim(cells[1], "`")
		require.Contains(t, numbers, number)
		info, err := os.Stat(path.Join(root, folder))
		require.NoError(t, err, row)
		require.True(t, info.IsDir(), row)
		for _, name := range captures("`(Test\\w+)`", cells[2]) {
			i := slices.IndexFunc(tests[name], func(file string) bool { return path.Dir(file) == folder })
			require.GreaterOrEqual(t, i, 0, "%s is not in %s", name, folder)
		}
	}
}
