package controllers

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

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/controllers/territory"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
)

// The verbs below are all that the operator may do where it works; cmd/manager.go has
// those of its own namespace. It has none on Secrets.
//
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxrelays,verbs=get;list;watch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxrelays/status,verbs=patch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxrelays/finalizers,verbs=update
// +kubebuilder:rbac:groups=apps,resources=deployments,verbs=get;list;watch;create;patch
// +kubebuilder:rbac:groups="",resources=configmaps,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups="",resources=serviceaccounts,verbs=get;list;watch;create;patch
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=get;list;watch;create;patch
// +kubebuilder:rbac:groups=networking.k8s.io,resources=networkpolicies,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=monitoring.coreos.com,resources=podmonitors,verbs=get;create;patch;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// OutboxRelayReconciler makes the world as an OutboxRelay wants it, and the
// status of the OutboxRelay as the world is.
type OutboxRelayReconciler struct {
	client  client.Client
	applier *applier
	poller  *backlog.Poller
	events  events.EventRecorder
	memory  *memory[track]
	metrics *fleetMetrics
	limits  Limits

	territory *territory.Territory
	upgrades  *upgrades.Queue
	// image is the relays' image where the resource names none.
	image relayImage
	// namespace is the operator's own.
	namespace string
	now       func() time.Time
}

// scope is one pass: what it read, what it found, what it will say.
type scope struct {
	relay       *v1alpha1.OutboxRelay
	track       *track
	now         time.Time
	observation backlog.Observation
	policy      scaling.Policy
	decision    scaling.Decision
	// drain is how long the backlog takes at the present rates, if it drains.
	drain    time.Duration
	drains   bool
	settings resources.Settings
	// upgrade is nameless until the pass has come to the Deployment.
	upgrade upgrades.Fleet
	// deployment is nil until it exists; refused: the API server does not take the one that is wanted.
	deployment *appsv1.Deployment
	refused    bool
	// hasAdoptedRelays: the Deployment runs relays of an earlier resource of this name.
	hasAdoptedRelays bool
	// unmanagedPod names a relay pod that the resource's Deployment does not control.
	unmanagedPod string
	// owner is the resource of this namespace that has the table instead; empty: none is known.
	owner string
	// unsettledFor is for how long a condition holds that then passes by itself.
	unsettledFor time.Duration
	// problem is what ended the pass early.
	problem error
}

// Reconcile is one pass over one resource.
func (r *OutboxRelayReconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	held, err := r.territory.Holds(ctx, request.Namespace)
	refusal := leaseRefusal(err)
	if !held && refusal == nil {
		r.forget(request.NamespacedName) // Another operator may change what is remembered.
		return reconcile.Result{RequeueAfter: territory.Retry, Priority: new(0)}, err
	}
	var relay v1alpha1.OutboxRelay
	if err := r.client.Get(ctx, request.NamespacedName, &relay); err != nil {
		if apierrors.IsNotFound(err) {
			r.forget(request.NamespacedName)
		}
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !relay.DeletionTimestamp.IsZero() {
		r.upgrades.Forget(request.NamespacedName) // It may linger for long, and those behind it would wait.
		return reconcile.Result{}, nil            // The garbage collector takes the children.
	}
	if problem := cmp.Or(refusal, undecodable(&relay)); problem != nil {
		return retryStalled(r.stall(ctx, &relay, problem))
	}
	s := &scope{relay: &relay, track: r.memory.of(request.NamespacedName, relay.UID), now: r.now()}
	if s.observation = r.poller.Observation(s.now, relay.UID); s.observation.At.IsZero() && relay.Status.ObservedGeneration > 0 {
		// A new leader has asked nobody yet, and status knows more. The first poll,
		// which is due at once, wakes the next pass.
		return s.result()
	}
	for _, phase := range []func(context.Context, *scope) error{
		r.observe,
		r.findAdoptedRelays,
		r.adoptChildren,
		r.checkRoom,
		r.findOwner,
		r.decide,
		r.applyServiceAccount,
		r.applySettings,
		r.applyDeployment,
		r.removeOldSettings,
		r.applyDisruptionBudget,
		r.applyNetworkPolicy,
		r.applyPodMonitor,
		r.checkImage,
	} {
		if s.problem = phase(ctx, s); s.problem != nil {
			break
		}
	}
	if err := r.endRelays(ctx, s); err != nil {
		s.problem = err
	}
	r.reportUpgrade(ctx, s)
	if err := r.writeStatus(ctx, s); err != nil {
		return reconcile.Result{Priority: new(0)}, errors.Join(s.problem, err)
	}
	return s.result()
}

func (r *OutboxRelayReconciler) forget(key types.NamespacedName) {
	r.memory.forget(key)
	r.metrics.forget(key)
	relay := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Name: key.Name}}
	r.applier.forget(key.Namespace, resources.Name(relay))
	r.upgrades.Forget(key)
}

// result says when to look again. The priority is always said: a resource that
// came in with the first list would else keep the lowest for ever.
func (s *scope) result() (reconcile.Result, error) {
	if isRetried(s.problem) {
		return reconcile.Result{Priority: new(0)}, s.problem
	}
	after := safetyNet
	var waiting *waitingError
	switch {
	case errors.As(s.problem, &waiting):
		after = retryWaiting
	case s.problem != nil:
		after = retryBlocked
	}
	if s.upgrade.Waits {
		after = min(after, retryUpgrade)
	}
	if left := s.unsettledFor; left > 0 {
		after = min(after, left)
	}
	return reconcile.Result{RequeueAfter: after, Priority: new(0)}, nil
}

// observe gathers what is known, and takes the size over after a restart.
func (r *OutboxRelayReconciler) observe(ctx context.Context, s *scope) error {
	s.policy = r.limits.cap(policyOf(s.relay.Spec.Scaling, r.poller.MaxSampleAge()))
	var deployment appsv1.Deployment
	err := r.client.Get(ctx, types.NamespacedName{Namespace: s.relay.Namespace, Name: resources.Name(s.relay)}, &deployment)
	switch {
	case err == nil && (resources.Owns(s.relay, &deployment) || resources.IsOrphanOf(s.relay, &deployment)):
		s.deployment = &deployment
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("get Deployment: %w", err)
	}
	if !s.track.started {
		s.track.start(s.relay, s.deployment)
	}
	return nil
}
