package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestEventsInDoubtAreTheNewestKnownTotal(t *testing.T) {
	t.Parallel()
	counted := func(total int64, ageSeconds float64) report.Report {
		return reporting(func(r *report.Report) { r.Backlog.EventsInDoubt, r.Backlog.AgeSeconds = &total, ageSeconds })
	}
	o := outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Delivery = v1beta1.DeliveryExactlyOnce })
	require.Nil(t, scopeWith(o, healthy()).status(o.Status).EventsInDoubt, "only a relay of the previous configuration reports")

	s := scopeWith(o, counted(3, 9), counted(5, 2), healthy())
	written := s.status(o.Status)
	require.Equal(t, new(int64(5)), written.EventsInDoubt)
	s.observation.Responses = nil
	require.Equal(t, new(int64(5)), s.status(o.Status).EventsInDoubt, "the relays have gone before the write")
	require.Equal(t, new(int64(5)), scopeWith(o).status(written).EventsInDoubt, "the operator has restarted")
	require.Equal(t, new(int64(0)), scopeWith(o, counted(0, 1)).status(written).EventsInDoubt, "the journal is new")
	require.Nil(t, scopeWith(outbox(), counted(5, 1)).status(written).EventsInDoubt, "AtLeastOnce")
}
