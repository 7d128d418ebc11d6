package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// inRowsWithoutOrder returns a fleet with claims in rows whose owner has not chosen an order.
func (f *fixture) inRowsWithoutOrder() *v1beta1.OutboxRelay {
	o := f.outbox()
	o.Spec.Mapping.Preset, o.Spec.Ordering.Mode = v1beta1.PresetRelayfleet, ""
	return o
}

func TestAPIServerAsksClaimsInRowsForAnOrder(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, ofSettings := resources.RenderSettings(f.inRowsWithoutOrder())
	require.Error(t, ofSettings)
	question := ofSettings.Error()[len("settings: ordering.mode: "):]
	require.ErrorContains(t, admin.Create(t.Context(), f.inRowsWithoutOrder()), question)

	for name, change := range map[string]func(*v1beta1.OutboxRelaySpec){
		"by key":         func(s *v1beta1.OutboxRelaySpec) { s.Ordering.Mode = v1beta1.OrderingKey },
		"no order":       func(s *v1beta1.OutboxRelaySpec) { s.Ordering.Mode = v1beta1.OrderingNone },
		"priorities":     func(s *v1beta1.OutboxRelaySpec) { s.Priority.Enabled = true },
		"no key":         func(s *v1beta1.OutboxRelaySpec) { s.Mapping.Columns.Key = new("") },
		"without status": func(s *v1beta1.OutboxRelaySpec) { s.Mapping.Columns.Status = new("") },
	} {
		o := f.inRowsWithoutOrder()
		change(&o.Spec)
		require.NoError(t, admin.Create(t.Context(), o, client.DryRunAll), name)
	}

	// A move to claims in rows must not lose the order without a word.
	o := f.outbox(byShard)
	f.create(o)
	o.Spec.Mapping.Preset = v1beta1.PresetRelayfleet
	require.ErrorContains(t, admin.Update(t.Context(), o), question)
}
