package suite

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEventsInDoubtReachStatusAndMetrics(t *testing.T) {
	t.Parallel()
	const metric = "relayfleet_fleet_events_in_doubt"
	inDoubt := func(total int64) func(*report.Report) {
		return func(r *report.Report) { r.Backlog.EventsInDoubt = &total }
	}
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Mapping.Preset, o.Spec.Delivery = v1beta1.PresetQueue, v1beta1.DeliveryExactlyOnce
	})
	f.create(o)
	pod := f.pod(o, inDoubt(1000))
	registry := prometheus.NewRegistry()
	f.startOperator(func(o *manager.Options) { o.Metrics = registry })
	f.markDeployed(1)
	f.wait("the total", func(o *v1beta1.OutboxRelay) bool {
		return o.Status.EventsInDoubt != nil && *o.Status.EventsInDoubt == 1000
	})

	f.setReport(o, pod, inDoubt(1001))
	require.Eventually(t, func() bool { return gathered(t, registry)[metric] == 1001 }, waitTimeout, waitInterval)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Delivery = "" })
	f.wait("no total", func(o *v1beta1.OutboxRelay) bool { return o.Status.EventsInDoubt == nil })
	require.NotContains(t, gathered(t, registry), metric)
}
