package outboxrelay

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

// watch triggers a reconcile on a changed spec, a changed child, a new report or a turn to upgrade.
func (r *reconciler) watch(m manager.Manager, o Options) error {
	options := o.Controller()
	options.EnableWarmup = new(true) // A standby manager fills its cache, so that it takes over quickly.
	err := builder.ControllerManagedBy(m).
		Named("outboxrelay").
		For(&v1alpha1.OutboxRelay{}, builder.WithPredicates(reconciling.SpecChanged())).
		Owns(&appsv1.Deployment{}, builder.WithPredicates(deploymentChanged())).
		Owns(&batchv1.Job{}).
		Owns(&corev1.ConfigMap{}).
		Owns(&corev1.ServiceAccount{}).
		Owns(&policyv1.PodDisruptionBudget{}, builder.WithPredicates(specOrLabelsChanged())).
		Owns(&networkingv1.NetworkPolicy{}).
		Watches(&v1alpha1.OutboxReplay{}, handler.Funcs{UpdateFunc: r.pollAfterReplay}).
		WatchesRawSource(source.TypedChannel(r.poller.Triggers(), toRequest())).
		WatchesRawSource(source.TypedChannel(r.upgrades.Triggers(), toRequest())).
		WithOptions(options).
		Complete(r)
	if err != nil {
		return fmt.Errorf("set up the controller: %w", err)
	}
	return nil
}

// pollAfterReplay spares the user, who waits for the result, most of a poll interval.
func (r *reconciler) pollAfterReplay(ctx context.Context, e event.UpdateEvent, _ workqueue.TypedRateLimitingInterface[reconcile.Request]) {
	isComplete := func(object client.Object) bool {
		return meta.IsStatusConditionTrue(object.(*v1alpha1.OutboxReplay).Status.Conditions, v1alpha1.ConditionComplete)
	}
	var relay v1alpha1.OutboxRelay
	key := client.ObjectKey{Namespace: e.ObjectNew.GetNamespace(), Name: e.ObjectNew.(*v1alpha1.OutboxReplay).Spec.Relay.Name}
	if isComplete(e.ObjectNew) && !isComplete(e.ObjectOld) && r.client.Get(ctx, key, &relay) == nil {
		r.poller.PollAfterNextSample(relay.UID)
	}
}

func toRequest() handler.TypedEventHandler[types.NamespacedName, reconcile.Request] {
	return handler.TypedEnqueueRequestsFromMapFunc(
		func(_ context.Context, name types.NamespacedName) []reconcile.Request {
			return []reconcile.Request{{NamespacedName: name}}
		})
}

func specOrLabelsChanged() predicate.Predicate {
	return predicate.Or(predicate.GenerationChangedPredicate{}, predicate.LabelChangedPredicate{})
}

// deploymentChanged accepts changes that affect the fleet's status. The generation alone would miss pods that become
// ready.
func deploymentChanged() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, isDeployment := e.ObjectOld.(*appsv1.Deployment)
		after, isDeploymentToo := e.ObjectNew.(*appsv1.Deployment)
		if !isDeployment || !isDeploymentToo {
			return true
		}
		return before.Generation != after.Generation ||
			before.DeletionTimestamp.IsZero() != after.DeletionTimestamp.IsZero() ||
			before.Status.ObservedGeneration != after.Status.ObservedGeneration ||
			before.Status.Replicas != after.Status.Replicas ||
			before.Status.ReadyReplicas != after.Status.ReadyReplicas ||
			before.Status.UpdatedReplicas != after.Status.UpdatedReplicas ||
			isStuck(before) != isStuck(after) ||
			arePodsRefused(before) != arePodsRefused(after) ||
			!equality.Semantic.DeepEqual(before.Labels, after.Labels) ||
			!equality.Semantic.DeepEqual(before.OwnerReferences, after.OwnerReferences)
	}}
}
