package controllers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/territory"
	"github.com/relayfleet/relayfleet/relay/report"
)

// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxreplays,verbs=get;list;watch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxreplays/status,verbs=patch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxreplays/finalizers,verbs=update
// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=get;list;watch;create;patch;delete

// OutboxReplayReconciler runs a Job for each OutboxReplay: one that looks, and, with
// execute, one that does it. That no row is done twice is not its business but the
// database's; so it may start a Job anew whenever it does not know better.
type OutboxReplayReconciler struct {
	client  client.Client
	applier *applier
	reader  backlog.Reader
	// questions are the passes that may wait for a pod's answer at once. There are fewer than
	// passes, so that pods which hang keep nobody else's replay from its start or its end.
	questions chan struct{}
	events    events.EventRecorder
	memory    *memory[replayTrack]
	// territory says in which namespaces the operator works.
	territory *territory.Territory
	// image is the relays' image where the relay names none.
	image relayImage
	// interval is the time between two questions to a replay.
	interval time.Duration
	now      func() time.Time
}

// replayScope is one pass: what it read, what it found, what it will say.
type replayScope struct {
	replay *v1alpha1.OutboxReplay
	track  *replayTrack
	now    time.Time
	// relay is nil when there is none, or when relayProblem says why it is unusable.
	relay        *v1alpha1.OutboxRelay
	relayProblem *blockedError
	// job is nil until it exists.
	job *batchv1.Job
	// pod is the Job's pod that has succeeded, or else its newest; nil: it has none.
	pod *corev1.Pod
	// exit is how the replay's container has ended; nil: it has not, or the Job decides.
	exit *corev1.ContainerStateTerminated
	// refusal says why the cluster creates no pod for the Job.
	refusal string
	// progress is what the replay has said last; nil: nothing lately.
	progress *report.Replay
	// problem is what ended the pass early.
	problem error
	// outdated: the cache has not seen yet what was written last.
	outdated bool
}

// Reconcile is one pass over one replay.
func (r *OutboxReplayReconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	held, err := r.territory.Holds(ctx, request.Namespace)
	refusal := leaseRefusal(err)
	if !held && refusal == nil {
		r.memory.forget(request.NamespacedName)
		return reconcile.Result{RequeueAfter: territory.Retry, Priority: new(0)}, err
	}
	var replay v1alpha1.OutboxReplay
	if err := r.client.Get(ctx, request.NamespacedName, &replay); err != nil {
		if apierrors.IsNotFound(err) {
			r.memory.forget(request.NamespacedName)
			r.applier.forget(request.Namespace, request.Name)
		}
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !replay.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, nil
	}
	if problem := cmp.Or(refusal, undecodable(&replay)); problem != nil {
		return retryStalled(r.stall(ctx, &replay, problem))
	}
	s := &replayScope{replay: &replay, track: r.memory.of(request.NamespacedName, replay.UID), now: r.now()}
	if isOver(&replay) {
		return reconcile.Result{}, errors.Join(r.adoptChildren(ctx, s), r.removeHeldJobs(ctx, s))
	}
	for _, phase := range []func(context.Context, *replayScope) error{
		r.adoptChildren,
		r.findRelay,
		r.findJob,
		r.findExit,
		r.steer,
		r.start,
		r.listen,
		r.renew,
		r.findRefusal,
		r.removeHeldJobs,
	} {
		if s.problem = phase(ctx, s); s.problem != nil {
			break
		}
	}
	if err := r.writeStatus(ctx, s); err != nil {
		return reconcile.Result{}, errors.Join(s.problem, err)
	}
	return s.result(r.interval)
}

// isOver: what the spec asks for was done, whatever becomes of the Job.
func isOver(replay *v1alpha1.OutboxReplay) bool {
	return meta.IsStatusConditionTrue(replay.Status.Conditions, v1alpha1.ConditionReady) && replay.Status.ObservedGeneration == replay.Generation
}

// isDone: it was done for good. A later spec can only be acknowledged.
func isDone(replay *v1alpha1.OutboxReplay) bool {
	return meta.IsStatusConditionTrue(replay.Status.Conditions, v1alpha1.ConditionComplete)
}

// result says when to look again: a Job tells when it ends, its pod has to be asked.
func (s *replayScope) result(interval time.Duration) (reconcile.Result, error) {
	if isRetried(s.problem) {
		return reconcile.Result{}, s.problem
	}
	after := safetyNet
	var waiting *waitingError
	switch {
	case s.outdated:
		after = retryOutdated
	case errors.As(s.problem, &waiting):
		after = retryWaiting
	case s.problem != nil:
		after = retryBlocked
	case s.hasSucceeded() && !isEnded(s.job): // removeHeldJobs waits for the status of this pass.
		after = retryOutdated
	case s.job != nil && !isEnded(s.job) && !s.replay.Spec.Suspend:
		after = interval
	}
	return reconcile.Result{RequeueAfter: after, Priority: new(0)}, nil
}

func (r *OutboxReplayReconciler) findRelay(ctx context.Context, s *replayScope) error {
	var relay v1alpha1.OutboxRelay
	err := r.client.Get(ctx, types.NamespacedName{Namespace: s.replay.Namespace, Name: s.replay.Spec.Relay.Name}, &relay)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get the relay: %w", err)
	}
	s.relayProblem = undecodable(&relay)
	if err == nil && relay.DeletionTimestamp.IsZero() && s.relayProblem == nil {
		s.relay = &relay
	}
	return nil
}

// retryOutdated is when to look again at what the cache does not show yet.
const retryOutdated = time.Second
