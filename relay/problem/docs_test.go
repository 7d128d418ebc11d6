package problem

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var rewrite = flag.Bool("rewrite", false, "write the derived parts of the docs instead of comparing with them")

func TestFindingsPageIsCurrent(t *testing.T) {
	const path = "../../docs/reference/findings.md"
	rows := map[Severity]string{}
	var onlyInRows []string
	for _, r := range table {
		if r.Meaning == "" {
			onlyInRows = append(onlyInRows, string(r.Code))
			continue
		}
		rows[r.Severity] += fmt.Sprintf("| %s | %s |\n", r.Code, strings.ReplaceAll(r.Meaning, "(findings.md#", "(#"))
	}
	for severity, column := range map[Severity]string{Blocking: "blocking finding", Warning: "warning", Info: "suggestion"} {
		requireCurrent(t, path, `\| `+column+` \| meaning \|\n.*\n((?:\|.*\n)+)`, rows[severity])
	}
	requireCurrent(t, path, `only on such a table: ([^.]+)\.`, strings.Join(onlyInRows, ", "))
}

func TestFindingsOfClaimsInRowsAreCurrent(t *testing.T) {
	var rows strings.Builder
	for _, r := range table {
		if r.InRows != "" {
			fmt.Fprintf(&rows, "| %s | %s | %s |\n", r.Code, r.Severity, r.InRows)
		}
	}
	requireCurrent(t, "../../docs/reference/findings.md", `\| code \| severity \| with claims in rows \|\n.*\n((?:\|.*\n)+)`, rows.String())
}

func TestMetricsPageListsEveryWarning(t *testing.T) {
	labels := strings.Join(strings.Fields(strings.Trim(fmt.Sprint(WarningCodes()), "[]")), ", ")
	requireCurrent(t, "../../docs/reference/metrics.md", "`relayfleet_table_findings` \\| gauge \\| `code`: ([^|]+) \\|", labels)
}

// requireCurrent compares the part of a page that the pattern's group matches.
func requireCurrent(t *testing.T, path, pattern, want string) {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	page := string(data)
	match := regexp.MustCompile(pattern).FindStringSubmatchIndex(page)
	require.NotNil(t, match, "%s has lost its derived part", path)
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(page[:match[2]]+want+page[match[3]:]), 0o644))
		return
	}
	require.Equal(t, want, page[match[2]:match[3]], "edit the row, then run this test with -rewrite")
}
