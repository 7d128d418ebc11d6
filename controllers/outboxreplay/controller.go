package outboxreplay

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

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/namespaces"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxreplays,verbs=get;list;watch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxreplays/status,verbs=patch
// +kubebuilder:rbac:groups=outbox.relayfleet.io,resources=outboxreplays/finalizers,verbs=update

// reconciler runs a dry-run Job for each OutboxReplay, and the real Job once execute is set.
// Restarting a Job is always safe: the database ensures that no row is replayed twice.
type reconciler struct {
	client client.Client
	// live bypasses the cache.
	live    client.Reader
	applier *children.Applier
	reader  backlog.Reader
	// polls is a semaphore that lets only half of the workers poll at once, so that hanging pods do
	// not block other replays.
	polls          chan struct{}
	events         events.EventRecorder
	states         *reconciling.StateStore[replayState]
	namespaceOwner *namespaces.Owner
	// image is the default image, for an OutboxRelay without spec.image.
	image resources.Image
	// interval is the time between two polls of a replay's pod.
	interval time.Duration
	now      func() time.Time
	// forbidCloudRoles refuses the replays of a fleet that asks for a cloud role.
	forbidCloudRoles bool
}

// replayScope holds the inputs and results of one reconcile of an OutboxReplay.
type replayScope struct {
	replay *v1beta1.OutboxReplay
	state  *replayState
	now    time.Time
	// relay is the replay's OutboxRelay. It is nil if that is missing, or unusable because of
	// relayProblem.
	relay        *v1beta1.OutboxRelay
	relayProblem *reconciling.StalledError
	// job is nil until it exists.
	job *batchv1.Job
	// pod is the Job's successful pod, or else its newest. It is nil if the Job has none.
	pod *corev1.Pod
	// exit is how the replay's container has ended. It is nil while the container runs, and after a
	// failure that the Job handles itself.
	exit *corev1.ContainerStateTerminated
	// refusal says why the cluster creates no pod for the Job.
	refusal string
	// progress is the replay's last report; nil if none is recent.
	progress *report.Replay
	// problem is the error that ended the reconcile early.
	problem error
	// outdated is set if the cache is behind the last status write.
	outdated bool
}

// Reconcile runs the steps for one OutboxReplay until one fails, then writes the status.
func (r *reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	held, err := r.namespaceOwner.Holds(ctx, request.Namespace)
	refusal := children.LeaseRefusal(err)
	if !held && refusal == nil {
		r.states.Forget(request.NamespacedName)
		return reconcile.Result{RequeueAfter: namespaces.RetryInterval, Priority: new(0)}, err
	}
	var replay v1beta1.OutboxReplay
	if err := r.client.Get(ctx, request.NamespacedName, &replay); err != nil {
		if apierrors.IsNotFound(err) {
			r.states.Forget(request.NamespacedName)
			r.applier.Forget(request.Namespace, request.Name)
		}
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !replay.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, nil
	}
	if problem := cmp.Or(refusal, reconciling.Undecodable(&replay)); problem != nil {
		return reconciling.StalledResult(r.reportStalled(ctx, &replay, problem))
	}
	s := &replayScope{replay: &replay, state: r.states.Of(request.NamespacedName, replay.UID), now: r.now()}
	if isSpecFulfilled(&replay) {
		return reconcile.Result{}, errors.Join(r.adoptChildren(ctx, s), r.removeHeldJobs(ctx, s))
	}
	for _, step := range []func(context.Context, *replayScope) error{
		r.adoptChildren,
		r.findRelay,
		r.findJob,
		r.findExit,
		r.refuseCloudRole,
		r.updateJob,
		r.createJob,
		r.readProgress,
		r.refreshWaitingJob,
		r.findRefusal,
		r.removeHeldJobs,
	} {
		s.problem = step(ctx, s)
		if s.problem != nil {
			break
		}
	}
	if err := r.writeStatus(ctx, s); err != nil {
		return reconcile.Result{}, errors.Join(s.problem, err)
	}
	return s.result(r.interval)
}

// isSpecFulfilled reports whether the dry run or replay of the current spec has succeeded.
func isSpecFulfilled(replay *v1beta1.OutboxReplay) bool {
	return meta.IsStatusConditionTrue(replay.Status.Conditions, v1beta1.ConditionReady) &&
		replay.Status.ObservedGeneration == replay.Generation
}

// isDone reports whether the replay itself has completed. Later changes of the spec have no effect.
func isDone(replay *v1beta1.OutboxReplay) bool {
	return meta.IsStatusConditionTrue(replay.Status.Conditions, v1beta1.ConditionComplete)
}

// result decides when to reconcile again. It requeues at the poll interval while the Job runs,
// because progress triggers no watch.
func (s *replayScope) result(interval time.Duration) (reconcile.Result, error) {
	if reconciling.IsRetried(s.problem) {
		return reconcile.Result{}, s.problem
	}
	after := reconciling.ResyncInterval
	var waiting *reconciling.WaitingError
	switch {
	case s.outdated:
		after = retryOutdated
	case errors.As(s.problem, &waiting):
		after = reconciling.RetryWaiting
	case s.problem != nil:
		after = reconciling.RetryStalled
	case s.hasSucceeded() && !isEnded(s.job): // A sidecar may remain: let removeHeldJobs run soon.
		after = retryOutdated
	case s.job != nil && !isEnded(s.job) && !s.replay.Spec.Suspend:
		after = interval
	}
	return reconcile.Result{RequeueAfter: after, Priority: new(0)}, nil
}

func (r *reconciler) findRelay(ctx context.Context, s *replayScope) error {
	var relay v1beta1.OutboxRelay
	err := r.client.Get(ctx, types.NamespacedName{Namespace: s.replay.Namespace, Name: s.replay.Spec.Relay.Name}, &relay)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get the relay: %w", err)
	}
	s.relayProblem = reconciling.Undecodable(&relay)
	isRelayUsable := err == nil && relay.DeletionTimestamp.IsZero() && s.relayProblem == nil
	if isRelayUsable {
		s.relay = &relay
	}
	return nil
}

// retryOutdated is the requeue delay that lets the cache catch up with a status write.
const retryOutdated = time.Second

// reportStalled reports a problem that keeps a reconcile from starting. A completed replay gets
// only an event, because it would run again if its conditions were replaced.
func (r *reconciler) reportStalled(ctx context.Context, replay *v1beta1.OutboxReplay, problem *reconciling.StalledError) error {
	if isDone(replay) {
		r.events.Eventf(replay, nil, corev1.EventTypeWarning, problem.Reason, "Reconcile", "%s", problem.Message)
		return nil
	}
	return reconciling.WriteStalled(ctx, r.client, r.events, replay, replay.Status.Conditions, problem)
}
