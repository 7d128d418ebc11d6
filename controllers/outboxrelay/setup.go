package outboxrelay

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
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
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
)

// Options configure the controller.
type Options struct {
	reconciling.Options
	// Namespace is the namespace in which the operator runs.
	Namespace string
	Limits    Limits
	// Upgrades is how many fleets roll out a new operator version at once.
	Upgrades int
	Metrics  prometheus.Registerer
}

// Add adds the controller and its poller to the manager.
func Add(ctx context.Context, m manager.Manager, o Options) error {
	if o.Upgrades < 1 {
		return fmt.Errorf("%d upgrades at once: the minimum is 1", o.Upgrades)
	}
	if err := o.Limits.check(); err != nil {
		return err
	}
	poller, err := backlog.New(backlog.Options{
		Client: m.GetClient(), Reader: o.Reader, Interval: o.PollInterval, Log: m.GetLogger().WithName("backlog"),
	})
	if err != nil {
		return err
	}
	if err := m.Add(poller); err != nil {
		return fmt.Errorf("add the poller: %w", err)
	}
	// The poller reads these from the cache, whether or not the controller has
	// begun to watch them.
	for _, object := range []client.Object{&v1beta1.OutboxRelay{}, &corev1.Pod{}} {
		if _, err := m.GetCache().GetInformer(ctx, object, cache.BlockUntilSynced(false)); err != nil {
			return fmt.Errorf("start the poller's informers: %w", err)
		}
	}
	if err := m.GetFieldIndexer().IndexField(ctx, &v1beta1.OutboxRelay{}, tagIndex, indexByTag); err != nil {
		return fmt.Errorf("index fleets by their tag: %w", err)
	}
	fleets := newFleetMetrics()
	if err := o.Metrics.Register(fleets); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	r := &reconciler{
		client:  m.GetClient(),
		live:    m.GetAPIReader(),
		applier: children.NewApplier(m.GetClient(), m.GetAPIReader()),
		poller:  poller,
		events:  reconciling.NewRecorder(m),
		states:  reconciling.NewStateStore[relayState](),
		metrics: fleets,
		limits:  o.Limits, namespaceOwner: o.Owner,
		upgrades: upgrades.NewQueue(o.Upgrades, fleetsIn(m.GetClient(), o.Owner)),
		image:    o.Image, namespace: o.Namespace,
		now: time.Now,
	}
	return r.watch(m, o)
}

// watch triggers a reconcile on a changed spec, a changed child, a new report or a turn to upgrade.
func (r *reconciler) watch(m manager.Manager, o Options) error {
	options := o.Controller()
	options.EnableWarmup = new(true) // A standby manager fills its cache, so that it takes over quickly.
	err := builder.ControllerManagedBy(m).
		Named("outboxrelay").
		For(&v1beta1.OutboxRelay{}, builder.WithPredicates(reconciling.SpecChanged())).
		Owns(&appsv1.Deployment{}, builder.WithPredicates(deploymentChanged())).
		Owns(&batchv1.Job{}).
		Owns(&corev1.ConfigMap{}).
		Owns(&corev1.ServiceAccount{}).
		Owns(&policyv1.PodDisruptionBudget{}, builder.WithPredicates(specOrLabelsChanged())).
		Owns(&networkingv1.NetworkPolicy{}).
		Watches(&v1beta1.OutboxReplay{}, handler.Funcs{UpdateFunc: r.pollAfterReplay}).
		WatchesRawSource(source.TypedChannel(r.poller.Triggers(), toRequest())).
		WatchesRawSource(source.TypedChannel(r.upgrades.Triggers(), toRequest())).
		WithOptions(options).
		Complete(r)
	if err != nil {
		return fmt.Errorf("set up the controller: %w", err)
	}
	return nil
}

// pollAfterReplay schedules an extra poll of the fleet when a replay completes, so that the user
// sees the effect without waiting for a whole poll interval.
func (r *reconciler) pollAfterReplay(ctx context.Context, e event.UpdateEvent, _ workqueue.TypedRateLimitingInterface[reconcile.Request]) {
	isComplete := func(object client.Object) bool {
		return meta.IsStatusConditionTrue(object.(*v1beta1.OutboxReplay).Status.Conditions, v1beta1.ConditionComplete)
	}
	var relay v1beta1.OutboxRelay
	key := client.ObjectKey{Namespace: e.ObjectNew.GetNamespace(), Name: e.ObjectNew.(*v1beta1.OutboxReplay).Spec.Relay.Name}
	hasJustCompleted := isComplete(e.ObjectNew) && !isComplete(e.ObjectOld)
	if hasJustCompleted && r.client.Get(ctx, key, &relay) == nil {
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

// deploymentChanged accepts changes that affect the fleet's status. The generation alone would miss
// pods that become ready.
func deploymentChanged() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, isDeployment := e.ObjectOld.(*appsv1.Deployment)
		after, isDeploymentToo := e.ObjectNew.(*appsv1.Deployment)
		if !isDeployment || !isDeploymentToo {
			return true
		}
		replicasChanged := before.Status.Replicas != after.Status.Replicas ||
			before.Status.ReadyReplicas != after.Status.ReadyReplicas ||
			before.Status.UpdatedReplicas != after.Status.UpdatedReplicas
		rolloutChanged := before.Status.ObservedGeneration != after.Status.ObservedGeneration ||
			isStuck(before) != isStuck(after) ||
			arePodsRefused(before) != arePodsRefused(after)
		if before.Generation != after.Generation || replicasChanged || rolloutChanged {
			return true
		}
		return before.DeletionTimestamp.IsZero() != after.DeletionTimestamp.IsZero() ||
			!equality.Semantic.DeepEqual(before.Labels, after.Labels) ||
			!equality.Semantic.DeepEqual(before.OwnerReferences, after.OwnerReferences)
	}}
}
