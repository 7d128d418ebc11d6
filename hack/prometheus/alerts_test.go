package prometheus

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

const addons = "../../config/addons"

// alertCase has series that fire an alert and similar ones (Quiet) that do not, in promtool
// notation with one sample a minute.
type alertCase struct {
	Alert  string
	Series string
	// Fires is the first minute in which the alert fires.
	Fires int
	// For holds the alert's expected labels.
	For   map[string]string
	Quiet string
	// Describes is a part of its description.
	Describes string
}

// minutes is how long the rules are evaluated: two hours, or more for an alert that fires late.
func (s alertCase) minutes() int { return max(120, s.Fires+30) }

func alerts(t *testing.T) monitoring.PrometheusRule {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(addons, "prometheus/alerts.yaml"))
	require.NoError(t, err)
	var rule monitoring.PrometheusRule
	require.NoError(t, yaml.UnmarshalStrict(data, &rule))
	return rule
}

func TestAlertsFireOnlyOnTheirSeries(t *testing.T) {
	data, err := os.ReadFile("testdata/alerts.yaml")
	require.NoError(t, err)
	var cases []alertCase
	require.NoError(t, yaml.UnmarshalStrict(data, &cases))
	var tested, all []string
	for _, s := range cases {
		tested = append(tested, s.Alert)
		t.Run(s.Alert, func(t *testing.T) {
			tests := []object{firing(s.minutes(), s.Series, s), firing(s.minutes(), s.Quiet)}
			if relabelled := onOpenShift(s.Series); relabelled != s.Series {
				tests = append(tests, firing(s.minutes(), relabelled, s))
			}
			output, err := promtool(t, tests...)
			require.NoError(t, err, output)
			requireSummary(t, s)
		})
	}
	for _, group := range alerts(t).Spec.Groups {
		for _, rule := range group.Rules {
			all = append(all, rule.Alert)
		}
	}
	require.Equal(t, all, slices.Compact(tested), "every alert has its test cases, in the order of the rules")
}

// onOpenShift labels the operator's series as overrideHonorLabels and enforcedNamespaceLabel do.
func onOpenShift(series string) string {
	return regexp.MustCompile(`(relayfleet_fleet_\w+\{)namespace=`).ReplaceAllString(series, `${1}namespace="relayfleet-system", exported_namespace=`)
}

type object = map[string]any

// firstMinutes gives every alert that has fired, with the minute in which it first did.
const firstMinutes = `min without (alertstate, severity, exported_namespace) (min_over_time(timestamp(ALERTS{alertstate="firing"})[%dm:1m])) / 60`

// firing is a test for promtool: over these series exactly those alerts fire.
func firing(minutes int, series string, expected ...alertCase) object {
	samples := []object{}
	for _, s := range expected {
		labels := []string{fmt.Sprintf("alertname=%q", s.Alert)}
		for name, value := range s.For {
			labels = append(labels, fmt.Sprintf("%s=%q", name, value))
		}
		samples = append(samples, object{"labels": "{" + strings.Join(labels, ", ") + "}", "value": s.Fires})
	}
	return ruleTest(series, "promql_expr_test", object{
		"expr": fmt.Sprintf(firstMinutes, minutes), "eval_time": fmt.Sprintf("%dm", minutes-1), "exp_samples": samples,
	})
}

// requireSummary checks the alert's templates. promtool prints annotations only of an alert that is
// not expected.
func requireSummary(t *testing.T, s alertCase) {
	t.Helper()
	output, _ := promtool(t, ruleTest(s.Series, "alert_rule_test", object{"alertname": s.Alert, "eval_time": fmt.Sprintf("%dm", s.Fires)}))
	_, summary, found := strings.Cut(output, "summary=")
	require.True(t, found, output)
	require.NotContains(t, summary, "error")
	require.Contains(t, output, s.Describes)
}

func ruleTest(series, kind string, test object) object {
	if !strings.Contains(series, "leader_election") {
		series += "\n" + `leader_election_master_status{name="relayfleet-controller"} 1x400`
	}
	var input []object
	for line := range strings.Lines(series) {
		line = strings.TrimSpace(line)
		if line != "" {
			end := max(strings.LastIndex(line, "}")+1, strings.Index(line, " "))
			input = append(input, object{"series": line[:end], "values": line[end:]})
		}
	}
	return object{"interval": "1m", "input_series": input, kind: []object{test}}
}

// promtool runs tests against all alerts.
func promtool(t *testing.T, tests ...object) (string, error) {
	t.Helper()
	// This is service.Need, which a module of its own cannot import.
	if os.Getenv("RELAYFLEET_TEST_SERVERS") != "1" {
		t.Skip("needs promtool: run `make test-all`, or set RELAYFLEET_TEST_SERVERS=1")
	}
	fetch := exec.Command("../fetch", "promtool")
	fetch.Stderr = t.Output()
	folder, err := fetch.Output()
	require.NoError(t, err)
	file := yamlFile(t, object{"rule_files": []string{yamlFile(t, alerts(t).Spec)}, "tests": tests})
	output, err := exec.Command(filepath.Join(strings.TrimSpace(string(folder)), "promtool"), "test", "rules", file).CombinedOutput()
	return string(output), err
}

func yamlFile(t *testing.T, content any) string {
	t.Helper()
	data, err := yaml.Marshal(content)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "file.yaml")
	require.NoError(t, os.WriteFile(path, data, 0o600))
	return path
}
