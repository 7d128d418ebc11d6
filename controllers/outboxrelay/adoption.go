package outboxrelay

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// The database identifies a fleet by its OutboxRelay's UID, which changes in a restore from backup.
// Pods that the restored resource adopts still have the old UID, so they count as another fleet.
// New relays cannot become ready until those pods have stopped and released the table.

// handoverWindow is how long new relays may take to get the table from adopted ones. It covers the
// 30 s until a relay takes over a free table, and the polls around them.
const handoverWindow = 90 * time.Second

// isInHandover reports whether adopted relays ran recently. If another fleet seems to own the table
// during that time, it is assumed to be those relays.
func (s *relayScope) isInHandover() bool {
	return s.now.Sub(s.state.adoptedRelaysSeen) < handoverWindow
}

// adoptChildren adopts the resource's orphaned children. That includes those which this reconcile
// does not apply, so that deleting the resource removes them all.
func (r *reconciler) adoptChildren(ctx context.Context, s *relayScope) error {
	name := resources.Name(s.relay)
	for _, object := range []client.Object{
		&appsv1.Deployment{}, &corev1.ServiceAccount{}, &policyv1.PodDisruptionBudget{}, &networkingv1.NetworkPolicy{},
	} {
		if err := r.applier.AdoptNamed(ctx, s.relay, name, object); err != nil {
			return err
		}
	}
	return r.applier.AdoptSettings(ctx, s.relay, name+"-")
}
