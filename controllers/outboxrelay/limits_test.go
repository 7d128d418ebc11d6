package outboxrelay

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// fleetLister lists the given fleets, and counts how often it is asked.
type fleetLister struct {
	client.Client
	fleets []v1beta1.OutboxRelay
	lists  int
}

func (l *fleetLister) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	l.lists++
	list.(*v1beta1.OutboxRelayList).Items = l.fleets
	return nil
}

func TestAdmittedFleetStopsCountingTheOthers(t *testing.T) {
	t.Parallel()
	s := scopeWith(outbox())
	cached := &fleetLister{fleets: []v1beta1.OutboxRelay{*s.relay}}
	r := &reconciler{client: cached, limits: Limits{Fleets: 1}}
	checkAfter := func(d time.Duration) error {
		s.now = s.now.Add(d)
		return r.checkFleetLimit(t.Context(), s)
	}
	require.NoError(t, checkAfter(0))
	cached.fleets = append(cached.fleets, *outbox(func(o *v1beta1.OutboxRelay) { o.Name = "billing" }))
	require.Error(t, checkAfter(time.Hour), "a fleet of the same second comes first by its name")
	cached.fleets, cached.lists = cached.fleets[:1], 0
	for range 5 {
		require.NoError(t, checkAfter(time.Second))
	}
	require.Equal(t, 1, cached.lists)
}
