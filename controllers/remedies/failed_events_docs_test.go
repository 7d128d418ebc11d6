package remedies

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// documentedPatterns returns the patterns that the manual lists for a cause, as regular
// expressions.
func documentedPatterns(page, cause string) (patterns []*regexp.Regexp) {
	row := regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(failures[cause].name) + ` \|.*`).FindString(page)
	for _, like := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row, -1) {
		expression := strings.NewReplacer("%", ".*", "_", ".").Replace(regexp.QuoteMeta(like[1]))
		patterns = append(patterns, regexp.MustCompile("^"+expression+"$"))
	}
	return patterns
}

func TestDocumentedPatternsSelectExactlyTheirCause(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/failed-events.md")
	require.NoError(t, err)
	source, err := os.ReadFile("../../relay/problem/failures.go")
	require.NoError(t, err)
	var lastErrors []string
	for _, text := range regexp.MustCompile(`(?m)^\tWhy\w+ += "(.*)"$`).FindAllStringSubmatch(string(source), -1) {
		lastErrors = append(lastErrors, regexp.MustCompile(`%\w`).ReplaceAllString(text[1], "7")+" (and its details)")
	}
	require.Len(t, lastErrors, len(regexp.MustCompile(`(?m)^\tWhy\w+ +=`).FindAll(source, -1)))

	for _, cause := range problem.FailureCauses() {
		patterns := documentedPatterns(string(page), cause)
		if len(patterns) == 0 {
			require.Contains(t, string(page), `"`+failures[cause].name+`"`)
		}
		for _, lastError := range lastErrors {
			isSelected := slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(lastError) })
			require.Equal(t, problem.CauseOfFailure(lastError) == cause, isSelected, "the patterns of %s, for %q", cause, lastError)
		}
		for _, pattern := range patterns {
			require.True(t, slices.ContainsFunc(lastErrors, pattern.MatchString), "%s selects nothing", pattern)
		}
	}
}
