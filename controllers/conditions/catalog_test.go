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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/declared"
)

var rewritePage = flag.Bool("rewrite", false, "write the page of conditions instead of comparing with it")

func TestConditionsPageIsCurrent(t *testing.T) {
	t.Parallel()
	const path = "../../docs/reference/conditions.md"
	if *rewritePage {
		require.NoError(t, os.WriteFile(path, []byte(conditionsPage()), 0o644))
	}
	require.Equal(t, conditionsPage(), string(must(os.ReadFile(path))), "edit conditions/catalog.go or the row in relay/problem, then run this test with -rewrite")
}

func TestPageOfStatesListsEveryReasonForAWarning(t *testing.T) {
	t.Parallel()
	_, section, _ := strings.Cut(string(must(os.ReadFile("../../docs/reference/plugin.md"))), "### Reasons for a warning")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, c := range conditions.Catalog {
		for _, r := range c.Reasons {
			if conditions.IsWarning(&metav1.Condition{Status: r.Status, Reason: r.Name}) {
				require.Regexp(t, " "+r.Name+"[, ]", section)
			}
		}
	}
}

func conditionsPage() string {
	var index, sections strings.Builder
	for _, c := range conditions.Catalog {
		fmt.Fprintf(&index, "| [%s](#%s) | %s | %s |\n", c.Name, strings.ToLower(c.Name), cmp.Or(c.Healthy, "-"), cmp.Or(c.Present, "always"))
		fmt.Fprintf(&sections, "## %s\n\n%s\n\n%s\n", c.Name, c.Summary, reasonTable(c.Reasons))
	}
	return strings.NewReplacer("{index}\n", index.String(), "{conditions}\n", sections.String(), "{replay}\n", reasonTable(conditions.ReplayReasons)).
		Replace(string(must(os.ReadFile("testdata/conditions.tmpl"))))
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

// The suite's fixture checks that each reason which a reconcile writes is listed under its
// condition and status.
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
	covered := []problem.Code{problem.OK, problem.Unchecked}
	for condition, dependency := range map[string]problem.Dependency{
		v1beta1.ConditionDatabaseReachable: problem.Database, v1beta1.ConditionSchemaValid: problem.Schema,
		v1beta1.ConditionTableOwned: problem.Ownership, v1beta1.ConditionBrokerReachable: problem.Broker,
		v1beta1.ConditionSchemaRegistryReachable: problem.Registry,
	} {
		for _, row := range dependency.Rows() {
			covered = append(covered, row.Code)
			shownIn := condition
			if row.Code == problem.RelaysOfBefore { // The fleet owns the table meanwhile.
				shownIn = v1beta1.ConditionReconciling
			}
			require.Contains(t, reasonsOf(shownIn), row.Reason)
			require.NotEmpty(t, conditions.Action(shownIn, row.Reason), row.Reason)
			require.Equal(t, row.Recovery == problem.NeedsUser, slices.Contains(reasonsOf(v1beta1.ConditionStalled), row.Reason), row.Reason)
		}
	}
	for _, row := range problem.Replay.Rows() {
		covered = append(covered, row.Code)
		require.Contains(t, namesOf(conditions.ReplayReasons), row.Reason)
		require.NotEmpty(t, conditions.ReplayAction(row.Reason), row.Reason)
	}
	require.ElementsMatch(t, problem.HealthCodes(), slices.Compact(slices.Sorted(slices.Values(covered))))
}

func TestCatalogHasEveryLimit(t *testing.T) {
	t.Parallel()
	want := []string{conditions.ReasonWithinLimits}
	for _, limit := range declared.Constants[scaling.Limit](t, "../scaling") {
		want = append(want, string(limit))
	}
	require.ElementsMatch(t, want, reasonsOf(v1beta1.ConditionScalingLimited))
}

func TestScalingGuideListsEveryReason(t *testing.T) {
	t.Parallel()
	text := string(must(os.ReadFile("../../docs/guides/scaling.md")))
	for _, reason := range declared.Constants[scaling.Reason](t, "../scaling") {
		require.Contains(t, text, "| "+string(reason)+" |")
	}
	for _, limit := range declared.Constants[scaling.Limit](t, "../scaling") {
		require.Contains(t, text, "| "+string(limit)+" |")
	}
}

func must[T any](data T, err error) T {
	if err != nil {
		panic(err)
	}
	return data
}
