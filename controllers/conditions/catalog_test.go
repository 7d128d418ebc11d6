package conditions_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
)

var rewritePage = flag.Bool("rewrite", false, "write the troubleshooting page instead of comparing with it")

func TestTroubleshootingPageIsCurrent(t *testing.T) {
	t.Parallel()
	const path = "../../docs/operations/troubleshooting.md"
	if *rewritePage {
		require.NoError(t, os.WriteFile(path, []byte(troubleshootingPage()), 0o644))
	}
	require.Equal(t, troubleshootingPage(), string(must(os.ReadFile(path))), "edit conditions/catalog.go, then run this test with -rewrite")
}

func troubleshootingPage() string {
	var index, sections strings.Builder
	for _, c := range conditions.Catalog {
		fmt.Fprintf(&index, "| [%s](#%s) | %s | %s |\n", c.Name, strings.ToLower(c.Name), cmp.Or(c.Healthy, "-"), cmp.Or(c.Present, "always"))
		fmt.Fprintf(&sections, "## %s\n\n%s\n\n%s\n", c.Name, c.Summary, reasonTable(c.Reasons))
	}
	return strings.NewReplacer("{index}\n", index.String(), "{conditions}\n", sections.String(), "{replay}\n", reasonTable(conditions.ReplayReasons)).
		Replace(string(must(os.ReadFile("testdata/troubleshooting.tmpl"))))
}

func reasonTable(reasons []conditions.Reason) string {
	var table strings.Builder
	table.WriteString("| reason | status | meaning | what to do |\n| --- | --- | --- | --- |\n")
	for _, r := range reasons {
		fmt.Fprintf(&table, "| %s | %s | %s | %s |\n", r.Name, r.Status, r.Meaning, cmp.Or(r.Action, "Nothing."))
	}
	return table.String()
}

func reasonsOf(condition string) []string {
	i := slices.IndexFunc(conditions.Catalog, func(c conditions.Condition) bool { return c.Name == condition })
	return namesOf(conditions.Catalog[i].Reasons)
}

func namesOf(reasons []conditions.Reason) (names []string) {
	for _, r := range reasons {
		names = append(names, r.Name)
	}
	return names
}

// The suite's fixture checks that each reason which a reconcile writes is listed under its condition and status.
func TestCatalogHasEveryDeclaredReason(t *testing.T) {
	t.Parallel()
	listed := namesOf(conditions.ReplayReasons)
	for _, c := range conditions.Catalog {
		listed = append(listed, namesOf(c.Reasons)...)
	}
	require.NotEmpty(t, conditions.Declared())
	require.Subset(t, listed, conditions.Declared())
}

func TestEveryCodeHasARemedyAndAdvice(t *testing.T) {
	t.Parallel()
	covered := []report.Code{report.OK, report.Unchecked}
	for condition, table := range map[string]remedies.Table{
		v1alpha1.ConditionDatabaseReachable: remedies.Database, v1alpha1.ConditionSchemaValid: remedies.Schema,
		v1alpha1.ConditionTableOwned: remedies.Ownership, v1alpha1.ConditionBrokerReachable: remedies.Broker,
		v1alpha1.ConditionSchemaRegistryReachable: remedies.Registry,
	} {
		for code := range table {
			covered = append(covered, code)
			remedy, shownIn := table.For(code), condition
			if code == report.RelaysOfBefore { // The fleet owns the table meanwhile.
				shownIn = v1alpha1.ConditionReconciling
			}
			require.Contains(t, reasonsOf(shownIn), remedy.Reason)
			require.NotEmpty(t, conditions.Action(shownIn, remedy.Reason), remedy.Reason)
			require.Equal(t, remedy.Severity == remedies.NeedsUser, slices.Contains(reasonsOf(v1alpha1.ConditionStalled), remedy.Reason), remedy.Reason)
		}
	}
	for code := range remedies.Replay {
		covered = append(covered, code)
		reason := remedies.Replay.For(code).Reason
		require.Contains(t, namesOf(conditions.ReplayReasons), reason)
		require.NotEmpty(t, conditions.ReplayAction(reason), reason)
	}
	require.ElementsMatch(t, report.Codes(), slices.Compact(slices.Sorted(slices.Values(covered))))
}

func TestCatalogHasEveryLimit(t *testing.T) {
	t.Parallel()
	want := []string{conditions.ReasonWithinLimits}
	for _, limit := range scaling.Limits() {
		want = append(want, string(limit))
	}
	require.ElementsMatch(t, want, reasonsOf(v1alpha1.ConditionScalingLimited))
}

func TestScalingGuideListsEveryReason(t *testing.T) {
	t.Parallel()
	text := string(must(os.ReadFile("../../docs/guides/scaling.md")))
	require.NotEmpty(t, scaling.Reasons())
	for _, reason := range scaling.Reasons() {
		require.Contains(t, text, "| "+string(reason)+" |")
	}
	for _, limit := range scaling.Limits() {
		require.Contains(t, text, "| "+string(limit)+" |")
	}
}

func must[T any](data T, err error) T {
	if err != nil {
		panic(err)
	}
	return data
}
