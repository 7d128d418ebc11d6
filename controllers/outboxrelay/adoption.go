package outboxrelay

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// The database identifies a fleet by its OutboxRelay's UID, which changes in a restore from backup.
// Pods that the restored resource adopts still have the old UID, so they count as another fleet.
// New relays cannot become ready until those pods have stopped and released the table.

// handoverWindow is how long new relays may take to get the table from adopted ones. It covers the
// 30 s until a relay takes over a free table, and the polls around them.
const handoverWindow = 90 * time.Second

// examinePods looks for three kinds of pods with this fleet's labels: those left by an earlier
// OutboxRelay of the same name, those that run outside its Deployment, and those without a node.
func (r *reconciler) examinePods(ctx context.Context, s *relayScope) error {
	var list corev1.PodList
	err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace),
		client.MatchingLabels(resources.Selector(s.relay)), client.UnsafeDisableDeepCopy)
	if err != nil {
		return fmt.Errorf("list pods: %w", err)
	}
	for i := range list.Items {
		switch pod := &list.Items[i]; {
		case pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded:
		case s.deployment == nil || metav1.GetControllerOfNoCopy(pod) == nil:
			s.unmanagedPod = max(s.unmanagedPod, pod.Name) // max keeps the message stable, whatever the order of the list.
		case !resources.IsCreatedFor(s.relay, pod.Labels) && pod.DeletionTimestamp == nil:
			s.hasAdoptedRelays, s.state.adoptedRelaysSeen = true, s.now
		default:
			_, obstacle := scheduling(pod)
			s.schedulingObstacle = max(s.schedulingObstacle, obstacle)
		}
	}
	return nil
}

// isInHandover reports whether adopted relays ran recently. If another fleet seems to own the table
// during that time, it is assumed to be those relays.
func (s *relayScope) isInHandover() bool {
	return s.now.Sub(s.state.adoptedRelaysSeen) < handoverWindow
}

func (s *relayScope) unmanagedPodMessage() string {
	return fmt.Sprintf("relay pod %q is not controlled by this resource and may be publishing: delete the pod or its owner", s.unmanagedPod)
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
