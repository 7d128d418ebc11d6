package controllers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	applybatchv1 "k8s.io/client-go/applyconfigurations/batch/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/resources"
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

func addOutboxReplays(m manager.Manager, o Options, lands *territory.Territory, image relayImage) error {
	r := &OutboxReplayReconciler{
		client:  m.GetClient(),
		applier: &applier{client: m.GetClient(), live: m.GetAPIReader(), written: map[child]written{}},
		reader:  o.Reader, questions: make(chan struct{}, max(1, o.Workers/2)),
		events: newRecorder(m),
		memory: newMemory[replayTrack](),
		image:  image, territory: lands,
		interval: o.PollInterval, now: time.Now,
	}
	err := builder.ControllerManagedBy(m).
		Named("outboxreplay").
		For(&v1alpha1.OutboxReplay{}, builder.WithPredicates(specChanged())).
		Owns(&batchv1.Job{}).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: o.Workers,
			ReconciliationTimeout:   passTimeout,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](firstBackoff, lastBackoff),
			SkipNameValidation:      &o.SkipNameValidation,
		}).
		Complete(r)
	if err != nil {
		return fmt.Errorf("set up the controller of replays: %w", err)
	}
	return nil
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

func (r *OutboxReplayReconciler) findJob(ctx context.Context, s *replayScope) error {
	var job batchv1.Job
	id := child{kind: kindOf(&job), key: types.NamespacedName{Namespace: s.replay.Namespace, Name: resources.ReplayName(s.replay)}}
	exists, err := r.applier.find(ctx, id, &job)
	if err != nil || !exists {
		return err
	}
	if err := r.applier.ensureOwner(ctx, s.replay, id, &job); err != nil {
		return err
	}
	s.job = &job
	// An adopted Job may have had another selection, so its result does not count.
	if !isMadeFor(s.replay, job.Spec.Template.Labels) && !isDone(s.replay) {
		return r.beginAgain(ctx, s)
	}
	return nil
}

// steer makes a Job that is there do what the spec says now. Its template never
// changes, so one that begins again, after a pause or a failure, is made anew. One
// that somebody else has suspended, as a queue for Jobs does, is theirs to resume.
func (r *OutboxReplayReconciler) steer(ctx context.Context, s *replayScope) error {
	if s.job == nil || s.hasSucceeded() {
		return nil
	}
	failed, suspended := s.hasEnded(), isSuspended(s.job)
	isOfAnotherSpec := s.job.Annotations[resources.AnnotationGeneration] != strconv.FormatInt(s.replay.Generation, 10)
	if !s.replay.Spec.Suspend && isOfAnotherSpec && (suspended || failed) {
		return r.beginAgain(ctx, s)
	}
	deadline, suspend := resources.ReplayDeadlineSeconds(s.replay), suspended || s.replay.Spec.Suspend
	if failed || suspended == suspend && s.job.Spec.ActiveDeadlineSeconds != nil && *s.job.Spec.ActiveDeadlineSeconds == deadline {
		return nil
	}
	before := s.job.DeepCopy()
	s.job.Spec.Suspend, s.job.Spec.ActiveDeadlineSeconds = &suspend, &deadline
	if err := r.client.Patch(ctx, s.job, client.MergeFrom(before), client.FieldOwner(resources.FieldOwner)); err != nil {
		return writeError(kindOf(s.job), err)
	}
	return nil
}

// beginAgain removes the Job; the next pass makes another one, which goes on with the
// rest.
func (r *OutboxReplayReconciler) beginAgain(ctx context.Context, s *replayScope) error {
	if err := r.deleteJob(ctx, s.job); err != nil {
		return err
	}
	s.job = nil
	return &waitingError{reasonStarting, "the Job of before is being removed, and a new one goes on with the rest"}
}

func (r *OutboxReplayReconciler) deleteJob(ctx context.Context, job *batchv1.Job) error {
	err := r.client.Delete(ctx, job, client.Preconditions{UID: &job.UID}, client.PropagationPolicy(metav1.DeletePropagationBackground))
	if client.IgnoreNotFound(err) != nil {
		return writeError(kindOf(job), err)
	}
	return nil
}

// start makes the Job, from the relay as it is now.
func (r *OutboxReplayReconciler) start(ctx context.Context, s *replayScope) error {
	if s.job != nil || s.replay.Spec.Suspend || isDone(s.replay) {
		return nil
	}
	if s.relayProblem != nil {
		return s.relayProblem
	}
	if s.relay == nil {
		return &waitingError{reasonRelayMissing, fmt.Sprintf(
			"there is no OutboxRelay %q in this namespace: create it, or delete this replay and write another", s.replay.Spec.Relay.Name)}
	}
	if !resources.RecordsFailed(s.relay) {
		return &blockedError{reasonNotRecorded, fmt.Sprintf(
			"the table of OutboxRelay %q cannot record FAILED, so there is nothing to replay: map mapping.statuses.failed there", s.relay.Name)}
	}
	rendered, err := resources.RenderReplay(s.relay, s.replay)
	if err != nil {
		return &blockedError{reasonSettingsInvalid, shortened("the replay would refuse its "+strings.ReplaceAll(err.Error(), "\n", "; "), maxCauseLength)}
	}
	// The relay itself may be kept from its account, which then is somebody else's.
	if err := r.applier.apply(ctx, s.relay, resources.ServiceAccount(s.relay), &corev1.ServiceAccount{}); err != nil {
		return err
	}
	if err := r.applier.apply(ctx, s.replay, resources.ReplayConfigMap(s.replay, rendered), &corev1.ConfigMap{}); err != nil {
		return err
	}
	wanted, template, err := r.wantedJob(s, rendered)
	if err != nil {
		return err
	}
	var job batchv1.Job
	if err := r.applier.apply(ctx, s.replay, wanted.WithAnnotations(map[string]string{annotationTemplate: template}), &job); err != nil {
		return err
	}
	s.job = &job
	return nil
}

// wantedJob is the Job that the relay and the replay ask for now, and what tells its
// template from others.
func (r *OutboxReplayReconciler) wantedJob(s *replayScope, rendered resources.Settings) (*applybatchv1.JobApplyConfiguration, string, error) {
	job := resources.ReplayJob(s.relay, s.replay, r.image.fleet(s.relay, rendered))
	template, err := hashOf(job.Spec.Template)
	return job, template, err
}

// renew gives a Job that gets nowhere what has changed since it was made: the relay may
// name the right Secret by now. One that is at work goes on as it is.
func (r *OutboxReplayReconciler) renew(ctx context.Context, s *replayScope) error {
	if s.job == nil || s.relay == nil || s.hasEnded() || isSuspended(s.job) || s.isAtWork() {
		return nil
	}
	rendered, err := resources.RenderReplay(s.relay, s.replay)
	if err != nil {
		return nil //nolint:nilerr // The relay says so itself, and the Job has what it had.
	}
	_, template, err := r.wantedJob(s, rendered)
	if made := s.job.Annotations[annotationTemplate]; err != nil || made == "" || made == template {
		return err
	}
	return r.beginAgain(ctx, s)
}

func (s *replayScope) isAtWork() bool {
	if s.progress != nil {
		return s.progress.Waiting == nil
	}
	return valueOf(s.job.Status.Ready) > 0
}

// retryOutdated is when to look again at what the cache does not show yet.
const retryOutdated = time.Second

// resultPatience is how long after the end of a Job its pod may take to be seen.
const resultPatience = 15 * time.Second

// listen learns how far the replay is: from its pod while it runs, and from its last
// words afterwards. There is one pod, and the question ends after two seconds, so it
// may be put here.
func (r *OutboxReplayReconciler) listen(ctx context.Context, s *replayScope) error {
	if s.job == nil {
		return nil
	}
	if s.pod != nil {
		if said, known := r.ask(ctx, s, s.pod); known {
			s.track.hear(s.job.UID, backlog.ClampReplay(said), s.now)
		}
	}
	s.progress = s.track.lately(s.job.UID, s.now, 3*r.interval)
	if ended := s.job.Status.CompletionTime; isComplete(s.job) && ended != nil && (s.progress == nil || !s.progress.Done) && s.now.Sub(ended.Time) < resultPatience {
		return &waitingError{reasonRunning, "the replay has ended, and its result is on the way"}
	}
	return nil
}

// pods are those of the Job, the newest first.
func (r *OutboxReplayReconciler) pods(ctx context.Context, replay *v1alpha1.OutboxReplay, job *batchv1.Job) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := r.client.List(ctx, &list, client.InNamespace(replay.Namespace), client.MatchingLabels(resources.ChildLabels(replay)))
	if err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return !metav1.IsControlledBy(&p, job) })
	slices.SortFunc(pods, func(a, b corev1.Pod) int {
		return cmp.Or(b.CreationTimestamp.Compare(a.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
	})
	return pods, nil
}

// ask returns what a pod says of itself, or has said at last.
func (r *OutboxReplayReconciler) ask(ctx context.Context, s *replayScope, pod *corev1.Pod) (report.Replay, bool) {
	if exit := exitOf(*pod); exit != nil {
		said, err := report.DecodeReplay(exit.Message)
		return said, err == nil
	}
	if pod.Status.Phase != corev1.PodRunning || pod.Status.PodIP == "" {
		return report.Replay{}, false
	}
	select {
	case r.questions <- struct{}{}:
		defer func() { <-r.questions }()
	default:
		return report.Replay{}, false
	}
	said, err := r.reader.Read(ctx, net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(resources.ReportPort)))
	if err != nil || said.Replay == nil || said.Namespace != s.replay.Namespace || said.Resource != string(s.replay.UID) || said.Pod != string(pod.UID) {
		return report.Replay{}, false
	}
	return *said.Replay, true
}

func hasCondition(job *batchv1.Job, condition batchv1.JobConditionType) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		return c.Type == condition && c.Status == corev1.ConditionTrue
	})
}

func isSuspended(job *batchv1.Job) bool { return job.Spec.Suspend != nil && *job.Spec.Suspend }

func isComplete(job *batchv1.Job) bool { return hasCondition(job, batchv1.JobComplete) }

func isEnded(job *batchv1.Job) bool { return isComplete(job) || hasCondition(job, batchv1.JobFailed) }
