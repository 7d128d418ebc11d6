package outboxrelay

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

// fleetMetrics exports the result of each fleet's last reconcile, on the leader only. The status
// can be ten minutes older. See docs/reference/metrics.md.
type fleetMetrics struct {
	mu     sync.Mutex
	fleets map[types.NamespacedName]fleetSnapshot
}

type fleetSnapshot struct {
	v1beta1.OutboxRelayStatus
	// outdated is set while the fleet waits in the upgrade queue.
	outdated bool
	// wrongTopics lists the missing or forbidden topics that rows refer to.
	wrongTopics []report.RefusingTopic
}

func newFleetMetrics() *fleetMetrics {
	return &fleetMetrics{fleets: map[types.NamespacedName]fleetSnapshot{}}
}

func (m *fleetMetrics) set(key types.NamespacedName, state fleetSnapshot) {
	m.mu.Lock()
	defer m.mu.Unlock()
	state.OutboxRelayStatus = *state.DeepCopy()
	m.fleets[key] = state
}

func (m *fleetMetrics) forget(key types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.fleets, key)
}

// fleetGauge is one metric of a fleet. An unknown value has no series, never a zero.
type fleetGauge struct {
	description *prometheus.Desc
	value       func(fleetSnapshot) (value float64, known bool)
}

func gaugeOf(name, help string, value func(fleetSnapshot) (float64, bool)) fleetGauge {
	return fleetGauge{prometheus.NewDesc("relayfleet_fleet_"+name, help, []string{"namespace", "name"}, nil), value}
}

var fleetGauges = append([]fleetGauge{
	gaugeOf("backlog_age_seconds",
		"How long the oldest event that can be published has waited; the last known value while the backlog is unknown.",
		ofBacklog(func(b *v1beta1.BacklogStatus) *int64 { return b.OldestEligibleAgeSeconds })),
	gaugeOf("backlog_target_seconds", "The age above which the fleet grows.", ofScaling(func(s *v1beta1.ScalingStatus) *int32 {
		if s.Effective == nil {
			return nil
		}
		return &s.Effective.TargetBacklogAgeSeconds
	})),
	gaugeOf("eligible_rows", "Rows that could be claimed; counting stops at a cap.",
		ofBacklog(func(b *v1beta1.BacklogStatus) *int64 { return b.Eligible })),
	gaugeOf("failed_rows", "Rows that are FAILED; counting stops at a cap.",
		ofBacklog(func(b *v1beta1.BacklogStatus) *int64 { return b.Failed })),
	gaugeOf("blocked_rows", "Rows that wait for an earlier event; counting stops at a cap.",
		ofBacklog(func(b *v1beta1.BacklogStatus) *int64 { return b.Blocked })),
	gaugeOf("estimated_rows", "An estimate of eligible plus blocked rows, while counting has stopped at its cap.",
		ofBacklog(func(b *v1beta1.BacklogStatus) *int64 { return b.EstimatedRows })),
	gaugeOf("oldest_unsent_age_seconds",
		"Age of the oldest row that is neither SENT nor FAILED; the last known value while the backlog is unknown.",
		ofBacklog(func(b *v1beta1.BacklogStatus) *int64 { return b.OldestUnsentAgeSeconds })),
	gaugeOf("events_in_doubt", "Events that delivery ExactlyOnce may have published twice since the table's journal was created.",
		func(s fleetSnapshot) (float64, bool) { return known(s.EventsInDoubt) }),
	gaugeOf("desired_relays", "Desired number of relays.",
		ofScaling(func(s *v1beta1.ScalingStatus) *int32 { return s.DesiredReplicas })),
	gaugeOf("recommended_relays", "Number of relays before limits are applied.",
		ofScaling(func(s *v1beta1.ScalingStatus) *int32 { return s.RecommendedReplicas })),
	gaugeOf("ready_relays", "Number of ready relays.", func(s fleetSnapshot) (float64, bool) {
		return known(s.ReadyReplicas)
	}),
	gaugeOf("spare_relays", "Number of ready relays that have no shards.", func(s fleetSnapshot) (float64, bool) {
		return float64(s.SpareReplicas), conditions.IsSampled(&s.OutboxRelayStatus)
	}),
	gaugeOf("outdated", "Whether the fleet waits in the queue for an upgrade to the operator's version.",
		func(s fleetSnapshot) (float64, bool) {
			if s.outdated {
				return 1, true
			}
			return 0, true
		}),
}, conditionGauges()...)

// blockedBy is the metric for FAILED rows that block others. It has at most ten series for a fleet.
var blockedBy = prometheus.NewDesc("relayfleet_fleet_blocked_by", "1 for a FAILED row that blocks others.",
	[]string{"namespace", "name", "id"}, nil)

// wrongTopic is the metric for missing or forbidden topics. It has at most report.MaxRefusingTopics
// series for a fleet.
var wrongTopic = prometheus.NewDesc("relayfleet_fleet_wrong_topic", "1 for a missing or forbidden topic that rows refer to.",
	[]string{"namespace", "name", "topic"}, nil)

// conditionGauges returns a gauge for every condition: 1 is True, 0 is False.
func conditionGauges() (gauges []fleetGauge) {
	for _, c := range conditions.Catalog {
		gauges = append(gauges, gaugeOf(snakeCase(c.Name), "Whether condition "+c.Name+" is True.",
			func(s fleetSnapshot) (float64, bool) { return isTrue(s.Conditions, c.Name) }))
	}
	return gauges
}

func isTrue(conditions []metav1.Condition, condition string) (value float64, known bool) {
	c := meta.FindStatusCondition(conditions, condition)
	switch {
	case c == nil: // For Reconciling and Stalled, an absent condition means False.
		return 0, condition == v1beta1.ConditionReconciling || condition == v1beta1.ConditionStalled
	case c.Status == metav1.ConditionTrue:
		return 1, true
	default:
		return 0, c.Status == metav1.ConditionFalse
	}
}

func snakeCase(name string) string {
	var b strings.Builder
	for i, letter := range name {
		if unicode.IsUpper(letter) && i > 0 {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(letter))
	}
	return b.String()
}

func ofBacklog(pick func(*v1beta1.BacklogStatus) *int64) func(fleetSnapshot) (float64, bool) {
	return func(s fleetSnapshot) (float64, bool) {
		if s.Backlog == nil {
			return 0, false
		}
		return known(pick(s.Backlog))
	}
}

func ofScaling(pick func(*v1beta1.ScalingStatus) *int32) func(fleetSnapshot) (float64, bool) {
	return func(s fleetSnapshot) (float64, bool) {
		if s.Scaling == nil {
			return 0, false
		}
		return known(pick(s.Scaling))
	}
}

func known[N int32 | int64](n *N) (float64, bool) {
	if n == nil {
		return 0, false
	}
	return float64(*n), true
}

// Describe implements prometheus.Collector.
func (m *fleetMetrics) Describe(descriptions chan<- *prometheus.Desc) {
	for _, g := range fleetGauges {
		descriptions <- g.description
	}
	descriptions <- blockedBy
	descriptions <- wrongTopic
}

// Collect implements prometheus.Collector.
func (m *fleetMetrics) Collect(metrics chan<- prometheus.Metric) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for fleet, state := range m.fleets {
		for _, g := range fleetGauges {
			if value, known := g.value(state); known {
				metrics <- prometheus.MustNewConstMetric(g.description, prometheus.GaugeValue, value, fleet.Namespace, fleet.Name)
			}
		}
		for _, id := range slices.Compact(slices.Sorted(slices.Values(valueOf(state.Backlog).BlockedBy))) {
			metrics <- prometheus.MustNewConstMetric(blockedBy, prometheus.GaugeValue, 1, fleet.Namespace, fleet.Name, id)
		}
		for _, topic := range state.wrongTopics {
			metrics <- prometheus.MustNewConstMetric(wrongTopic, prometheus.GaugeValue, 1, fleet.Namespace, fleet.Name, topic.Name)
		}
	}
}
