package suite

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

// gathered are the values of the operator's metrics of the fleet "orders", by name.
func gathered(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)
	values := map[string]float64{}
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			if labels := metric.GetLabel(); len(labels) == 2 && labels[0].GetValue() == "orders" {
				values[family.GetName()] = metric.GetGauge().GetValue()
			}
		}
	}
	return values
}

func TestMetricsOfAFleet(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling)
	f.create(o)
	pod := f.pod(o, backlogAge(90))
	registry := prometheus.NewRegistry()
	f.startOperator(func(o *manager.Options) { o.Metrics = registry })
	f.markDeployed(1)
	f.waitForDesired(2)
	f.markDeployed(1)
	require.Eventually(t, func() bool {
		m := gathered(t, registry)
		return m["relayfleet_fleet_backlog_age_seconds"] == 90 && m["relayfleet_fleet_desired_relays"] == 2 &&
			m["relayfleet_fleet_ready_relays"] == 1 && m["relayfleet_fleet_ready"] == 1
	}, waitTimeout, waitInterval)
	m := gathered(t, registry)
	require.Contains(t, m, "relayfleet_fleet_backlog_within_target")
	require.Zero(t, m["relayfleet_fleet_backlog_within_target"])
	require.NotContains(t, m, "relayfleet_fleet_key_order_kept", "ordering is off")

	// The status would say so ten minutes later.
	f.setReport(o, pod, backlogAge(91))
	require.Eventually(t, func() bool { return gathered(t, registry)["relayfleet_fleet_backlog_age_seconds"] == 91 }, waitTimeout, waitInterval)

	// The alert RelayfleetSuspended needs a series with the value 0, not an absent one.
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Suspend = true })
	require.Eventually(t, func() bool {
		desired, isExported := gathered(t, registry)["relayfleet_fleet_desired_relays"]
		return isExported && desired == 0
	}, waitTimeout, waitInterval)
	require.NoError(t, admin.Delete(t.Context(), f.get()))
	require.Eventually(t, func() bool { return len(gathered(t, registry)) == 0 }, waitTimeout, waitInterval, "a fleet that is gone has no metrics")
}

func TestTheReferenceListsEveryMetricOfTheOperator(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/reference/metrics.md")
	require.NoError(t, err)
	_, section, found := strings.Cut(string(page), "\n# Metrics of the operator\n")
	require.True(t, found)
	var documented, described []string
	for _, condition := range conditions.Catalog {
		name := strings.ToLower(regexp.MustCompile(`\B[A-Z]`).ReplaceAllString(condition.Name, "_$0"))
		require.Contains(t, section, "`relayfleet_fleet_"+name+"`", "each condition is a metric")
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `(relayfleet_[a-z_]+)` \\|").FindAllStringSubmatch(section, -1) {
		documented = append(documented, row[1])
	}
	descriptions := make(chan *prometheus.Desc, 100)
	registry := prometheus.NewRegistry()
	require.NoError(t, buildOperator(t, func(o *manager.Options) { o.Metrics = registry }))
	registry.Describe(descriptions)
	close(descriptions)
	for d := range descriptions {
		described = append(described, regexp.MustCompile(`relayfleet_[a-z_]+`).FindString(d.String()))
		if !regexp.MustCompile("relayfleet_undecodable_object|relayfleet_fleet_blocked_by|relayfleet_fleet_wrong_topic").MatchString(d.String()) {
			require.Contains(t, d.String(), "variableLabels: {namespace,name}")
		}
	}
	slices.Sort(documented)
	slices.Sort(described)
	require.Equal(t, described, documented)
}
