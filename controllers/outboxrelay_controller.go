package controllers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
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

// start takes the size over. Status and Deployment are written one after the
// other; where they differ, the larger one cannot make the fleet too small.
func (t *track) start(relay *v1alpha1.OutboxRelay, deployment *appsv1.Deployment) {
	t.started = true
	t.rememberScaling(relay.Status.Scaling)
	if deployment != nil && deployment.Spec.Replicas != nil {
		t.desired = max(t.desired, *deployment.Spec.Replicas)
	}
	if look := relay.Status.Backlog; look != nil && look.SampledAt != nil {
		t.writtenAt = look.SampledAt.Time
	}
}

func (r *OutboxRelayReconciler) applyServiceAccount(ctx context.Context, s *scope) error {
	return r.applier.apply(ctx, s.relay, resources.ServiceAccount(s.relay), &corev1.ServiceAccount{})
}

// applySettings leaves the relays as they are where new ones would refuse to start:
// the rules of admission cannot say everything that a relay asks for.
func (r *OutboxRelayReconciler) applySettings(ctx context.Context, s *scope) error {
	var err error
	if s.settings, err = resources.RenderSettings(s.relay); err != nil {
		return &blockedError{reasonSettingsInvalid, shortened("the relays would refuse their "+strings.ReplaceAll(err.Error(), "\n", "; "), maxCauseLength)}
	}
	err = r.applier.apply(ctx, s.relay, resources.ConfigMap(s.relay, s.settings), &corev1.ConfigMap{})
	if _, refused := errors.AsType[*blockedError](err); refused && s.deployment != nil {
		return errors.Join(err, r.applySize(ctx, s)) // The relays can still follow the backlog with their settings.
	}
	return err
}

func (r *OutboxRelayReconciler) applyDeployment(ctx context.Context, s *scope) error {
	fleet := r.image.fleet(s.relay, s.settings)
	fleet.Replicas, fleet.ReplaceAtOnce = s.decision.Desired, s.hasAdoptedRelays
	wanted := resources.Deployment(s.relay, fleet)
	if now, err := r.takeTurn(ctx, s, wanted); err != nil {
		return err
	} else if !now {
		return r.applySize(ctx, s)
	}
	var deployment appsv1.Deployment
	if err := r.applier.apply(ctx, s.relay, wanted, &deployment); err != nil {
		if s.refused = s.deployment != nil; s.refused { // The relays that there are can still follow the backlog.
			err = errors.Join(err, r.applySize(ctx, s))
		}
		return err
	}
	if s.deployment == nil || !equality.Semantic.DeepEqual(s.deployment.Spec.Template, deployment.Spec.Template) {
		s.track.templateGeneration = deployment.Generation
		if s.upgrade.Begun.Equal(s.now) {
			r.events.Eventf(s.relay, nil, corev1.EventTypeNormal, "Upgraded", "Upgrade", "the relays are replaced by ones of the operator's version")
		}
	}
	s.track.made, s.deployment = deployment.Annotations, &deployment
	return nil
}

// endRelays does what spec.suspend says where something else has ended the pass.
func (r *OutboxRelayReconciler) endRelays(ctx context.Context, s *scope) error {
	if s.problem == nil || !s.relay.Spec.Suspend || s.deployment == nil {
		return nil
	}
	s.decision = scaling.Suspend()
	return r.applySize(ctx, s)
}

// removeOldSettings keeps the newest few, to which somebody may roll back. While a
// roll-out lasts, or is stuck, it keeps all: relays of any older template may run, and
// have to start again on another node.
func (r *OutboxRelayReconciler) removeOldSettings(ctx context.Context, s *scope) error {
	if !isRolledOut(s.deployment, s.track.templateGeneration) {
		return nil
	}
	var list corev1.ConfigMapList
	err := r.client.List(ctx, &list, client.InNamespace(s.relay.Namespace),
		client.MatchingLabels(resources.Selector(s.relay)))
	if err != nil {
		return fmt.Errorf("list settings: %w", err)
	}
	old := slices.DeleteFunc(list.Items, func(c corev1.ConfigMap) bool {
		return c.Name == s.settings.Name || !resources.Owns(s.relay, &c)
	})
	slices.SortFunc(old, func(a, b corev1.ConfigMap) int {
		if order := b.CreationTimestamp.Compare(a.CreationTimestamp.Time); order != 0 {
			return order
		}
		return strings.Compare(a.Name, b.Name)
	})
	for i := resources.KeptSettings - 1; i < len(old); i++ {
		if err := r.client.Delete(ctx, &old[i], client.Preconditions{UID: &old[i].UID}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("delete old settings: %w", err)
		}
	}
	return nil
}
