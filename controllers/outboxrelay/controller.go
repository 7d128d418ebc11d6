package outboxrelay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// These are the operator's permissions in the namespaces that it serves; none covers Secrets. Those
// for its own namespace are in cmd/manager.go. The operator may delete every kind of child, because
// the admission plugin OwnerReferencesPermissionEnforcement demands that for any change of an owner
// reference.
//
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxrelays,verbs=get;list;watch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxrelays/status,verbs=patch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxrelays/finalizers,verbs=update
// +kubebuilder:rbac:groups=apps,resources=deployments,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=configmaps,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=serviceaccounts,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=networking.k8s.io,resources=networkpolicies,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=monitoring.coreos.com,resources=podmonitors,verbs=get;create;patch;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// reconciler runs and scales the relays of each OutboxRelay and reports their state in its status.
type reconciler struct {
	client client.Client
	// live bypasses the cache.
	live    client.Reader
	applier *children.Applier
	poller  *backlog.Poller
	events  events.EventRecorder
	states  *reconciling.StateStore[relayState]
	metrics *fleetMetrics
	limits  Limits

	namespaceOwner *namespaces.Owner
	upgrades       *upgrades.Queue
	// image is the relays' image unless spec.image is set.
	image resources.Image
	// namespace is the namespace in which the operator runs.
	namespace string
	now       func() time.Time
}

// relayScope holds the inputs and results of one reconcile of an OutboxRelay.
type relayScope struct {
	relay *v1beta1.OutboxRelay
	state *relayState
	now   time.Time
	// polled has the reports of all relays, and observation those that bear on the current spec.
	polled, observation backlog.Observation
	policy              scaling.Policy
	decision            scaling.Decision
	// drain is the estimated time until the backlog is cleared. It is valid only if drains is set.
	drain    time.Duration
	drains   bool
	settings resources.Settings
	// provisioning is the result of the provision step, or zero before it has run.
	provisioning provisioning
	// upgrade is the fleet's entry in the upgrade queue. Its name is empty until applyDeployment has
	// run.
	upgrade upgrades.Fleet
	// deployment is nil until it exists. refused is set if the API server rejects its update.
	deployment *appsv1.Deployment
	refused    bool
	// foundSize is the Deployment's size at the start of the reconcile.
	foundSize deploymentSize
	// schedulingObstacle says why a relay pod has no node, or is empty.
	schedulingObstacle string
	// hasAdoptedRelays: the Deployment runs relays of an earlier resource of this name.
	hasAdoptedRelays bool
	// unmanagedPod names a relay pod that the resource's Deployment does not control.
	unmanagedPod string
	// owner names the other OutboxRelay of this namespace that owns the table, if there is one.
	owner string
	// recheckAfter is the time until a condition expires.
	recheckAfter time.Duration
	// metadataProblem says why a child lacks spec.commonMetadata. It does not stop the reconcile.
	metadataProblem error
	// problem is the error that ended the reconcile early.
	problem error
}

// Reconcile runs the steps for one OutboxRelay until one fails, then writes the status.
func (r *reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	held, err := r.namespaceOwner.Holds(ctx, request.Namespace)
	refusal := children.LeaseRefusal(err)
	if !held && refusal == nil {
		r.forget(request.NamespacedName) // Another operator may make the state stale.
		return reconcile.Result{RequeueAfter: namespaces.RetryInterval, Priority: new(0)}, err
	}
	var relay v1beta1.OutboxRelay
	if err := r.client.Get(ctx, request.NamespacedName, &relay); err != nil {
		if apierrors.IsNotFound(err) {
			r.forget(request.NamespacedName)
		}
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !relay.DeletionTimestamp.IsZero() {
		r.upgrades.Forget(request.NamespacedName) // A slow deletion must not block the upgrade queue.
		return reconcile.Result{}, nil            // The garbage collector deletes the children.
	}
	if problem := cmp.Or(refusal, reconciling.Undecodable(&relay)); problem != nil {
		return reconciling.StalledResult(r.reportStalled(ctx, &relay, problem))
	}
	s := &relayScope{relay: &relay, state: r.states.Of(request.NamespacedName, relay.UID), now: r.now()}
	s.polled = r.poller.Observation(s.now, relay.UID)
	s.observation = s.polled
	if s.observation.At.IsZero() && relay.Status.ObservedGeneration > 0 {
		// A new leader has no reports yet, so the stored status is better. The first poll triggers the
		// next reconcile.
		return s.result()
	}
	for _, step := range []func(context.Context, *relayScope) error{
		r.loadState,
		r.selectReports,
		r.examinePods,
		r.adoptChildren,
		r.updateCommonMetadata,
		r.checkFleetLimit,
		r.findTableOwner,
		r.decideSize,
		r.applyServiceAccount,
		r.checkCloudRole,
		r.applySettings,
		r.provision,
		r.applyDeployment,
		r.selectReports, // The pod template may have changed.
		r.removeOldSettings,
		r.applyDisruptionBudget,
		r.applyNetworkPolicy,
		r.applyPodMonitor,
		r.checkImage,
	} {
		s.problem = step(ctx, s)
		if s.problem != nil {
			break
		}
	}
	s.problem = cmp.Or(s.problem, s.metadataProblem)
	if err := r.removeForbiddenCloudRole(ctx, s); err != nil {
		s.problem = err
	}
	if err := r.enforceSuspend(ctx, s); err != nil {
		s.problem = err
	}
	r.reportUpgrade(ctx, s)
	r.recordClusterMoves(s)
	r.recordSizeReset(s)
	if err := r.writeStatus(ctx, s); err != nil {
		return reconcile.Result{Priority: new(0)}, errors.Join(s.problem, err)
	}
	return s.result()
}

func (r *reconciler) forget(key types.NamespacedName) {
	r.states.Forget(key)
	r.metrics.forget(key)
	relay := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Name: key.Name}}
	r.applier.Forget(key.Namespace, resources.Name(relay))
	r.applier.Forget(key.Namespace, resources.ProvisionName(relay))
	r.upgrades.Forget(key)
}

// result decides when to reconcile again. It always resets the priority, because controller-runtime
// gives resources found at startup a low one, which a requeue would keep.
func (s *relayScope) result() (reconcile.Result, error) {
	if reconciling.IsRetried(s.problem) {
		return reconcile.Result{Priority: new(0)}, s.problem
	}
	after := reconciling.ResyncInterval
	var waiting *reconciling.WaitingError
	switch {
	case errors.As(s.problem, &waiting):
		after = reconciling.RetryWaiting
	case s.problem != nil:
		after = reconciling.RetryStalled
	}
	if s.upgrade.Waiting {
		after = min(after, retryUpgrade)
	}
	if left := s.recheckAfter; left > 0 {
		after = min(after, left)
	}
	return reconcile.Result{RequeueAfter: after, Priority: new(0)}, nil
}

// loadState reads the Deployment, and restores the state after a restart.
func (r *reconciler) loadState(ctx context.Context, s *relayScope) error {
	s.policy = policyOf(s.relay.Spec.Scaling, r.poller.MaxSampleAge()).WithOperatorLimit(r.limits.Replicas)
	s.policy.MaxRate = s.relay.Spec.MaxEventsPerSecond
	s.policy.OrdersTable = s.relay.Spec.OrdersTable()
	if s.relay.Spec.ByShard() {
		s.policy = s.policy.WithShards(settings.Shards)
	}
	var deployment appsv1.Deployment
	err := r.client.Get(ctx, types.NamespacedName{Namespace: s.relay.Namespace, Name: resources.Name(s.relay)}, &deployment)
	switch {
	case err == nil && (resources.Owns(s.relay, &deployment) || resources.IsOrphanOf(s.relay, &deployment)):
		s.deployment = &deployment
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("get Deployment: %w", err)
	}
	if !s.state.restored {
		s.state.restore(s.relay, s.deployment)
	}
	s.state.follow(s.deployment)
	s.foundSize = s.size()
	if s.state.specGeneration != s.relay.Generation {
		s.state.specGeneration, s.state.specChangedAt = s.relay.Generation, s.now
		s.state.provisionFailure = nil
	}
	return nil
}

// reportStalled reports a problem that keeps a reconcile from starting. The relays stay as they
// are.
func (r *reconciler) reportStalled(ctx context.Context, relay *v1beta1.OutboxRelay, problem *reconciling.StalledError) error {
	key := client.ObjectKeyFromObject(relay)
	r.upgrades.Blocked(ctx, r.now(), key)
	status := v1beta1.OutboxRelayStatus{Conditions: reconciling.StalledConditions(relay, problem)}
	r.metrics.set(key, fleetSnapshot{OutboxRelayStatus: status})
	return reconciling.WriteStalled(ctx, r.client, r.events, relay, relay.Status.Conditions, problem)
}
