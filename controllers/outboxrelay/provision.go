package outboxrelay

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	applybatchv1 "k8s.io/client-go/applyconfigurations/batch/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// provisioning is the result of the provision step, from which the condition Provisioned is set.
type provisioning struct {
	status          metav1.ConditionStatus
	reason, message string
	// succeededFor is the hash of the inputs for which the Job has succeeded, or empty.
	succeededFor string
}

// provisionFailure describes why the last provisioning Job failed. It outlasts its Job, so that the
// conditions do not change while the next one runs.
type provisionFailure struct {
	reason, message string
	recovery        problem.Recovery
	// since is when the first of the Jobs failed.
	since time.Time
}

// provision runs the Job that creates the table and the topic in spec.provision. Until the Job has
// succeeded, it returns an error, which delays the rollout. Existing relays are still scaled.
func (r *reconciler) provision(ctx context.Context, s *relayScope) error {
	if s.relay.Spec.Provision == (v1beta1.Provision{}) {
		return r.removeProvisionJob(ctx, s, false)
	}
	provisionedFor := s.state.newestStatus(s.relay).ProvisionedFor
	inputs, err := provisionHash(&s.relay.Spec, provisionedFor)
	if err != nil {
		return err
	}
	isDone := provisionedFor == inputs
	if isDone && s.wasWaitingForJob() { // The operator may have restarted during a repair.
		s.state.isRepairJob = true
	}
	needsRepair := isDone && !s.relay.Spec.Suspend && s.needsReprovisioning()
	switch {
	case isDone && !needsRepair:
		s.provisioning = s.provisioned(inputs)
		s.state.provisionFailure = nil
		return r.removeProvisionJob(ctx, s, true)
	case s.relay.Spec.Suspend:
		s.provisioning = provisioning{
			status:  metav1.ConditionUnknown,
			reason:  conditions.ReasonSuspended,
			message: "the fleet is suspended",
		}
		return r.removeProvisionJob(ctx, s, false)
	}
	err = r.runProvisionJob(ctx, s, inputs, isDone)
	if err == nil && !isDone {
		err = s.provisionProblem()
	}
	if err != nil {
		err = errors.Join(err, r.scaleRunningRelays(ctx, s))
	}
	return err
}

// wasWaitingForJob reports whether the last status shows an unfinished Job for the current spec.
func (s *relayScope) wasWaitingForJob() bool {
	c := valueOf(meta.FindStatusCondition(s.state.newestStatus(s.relay).Conditions, v1beta1.ConditionProvisioned))
	return c.Status == metav1.ConditionFalse && c.ObservedGeneration == s.relay.Generation
}

// provisioned is the result after a successful Job. The relays may lack an index all the same,
// because the Job leaves one alone that the user has changed.
func (s *relayScope) provisioned(inputs string) provisioning {
	aboutIndexes := slices.DeleteFunc(s.observation.Findings(), func(c problem.Code) bool { return !c.IsAboutNeededIndex() })
	message := "the Job for spec.provision has succeeded" + remedies.WarningsNote(aboutIndexes)
	return provisioning{metav1.ConditionTrue, conditions.ReasonProvisioned, message, inputs}
}

// needsReprovisioning reports whether the relays find something missing that another run of the Job
// would create, for example in a new database.
func (s *relayScope) needsReprovisioning() bool {
	p, creatable := s.relay.Spec.Provision, []problem.Code{problem.TableMissing, problem.ColumnsMissing, problem.PermissionDenied}
	tableNeedsRepair := p.Table != nil && slices.Contains(creatable, schemaHealth(s.observation).code)
	topicNeedsRepair := p.Topic != nil && brokerHealth(s.observation).code == problem.TopicMissing
	return tableNeedsRepair || topicNeedsRepair
}

// provisionProblem returns the error that makes the rollout wait for the Job. It is nil once the
// Job has succeeded.
func (s *relayScope) provisionProblem() error {
	p, failure := s.provisioning, s.state.provisionFailure
	switch {
	case p.status == metav1.ConditionTrue:
		return nil
	case failure != nil && needsUser(failure.recovery, s.now.Sub(failure.since)):
		return reconciling.Stalled(p.reason, p.message+s.runningRelaysNote())
	default:
		return reconciling.Waiting(p.reason, p.message+s.runningRelaysNote())
	}
}

// recordProvisionFailure remembers a failure of the Job. If the reason is unchanged, it keeps the
// time of the first failure.
func (s *relayScope) recordProvisionFailure(reason, message string, recovery problem.Recovery) {
	since := s.now
	if last := s.state.provisionFailure; last != nil && last.reason == reason {
		since = last.since
	}
	s.state.provisionFailure = &provisionFailure{reason, message, recovery, since}
}

// unfinishedProvisioning returns the condition for a Job that has not succeeded yet. It names the
// last failure, if there was one.
func (s *relayScope) unfinishedProvisioning() provisioning {
	if failure := s.state.provisionFailure; failure != nil {
		return provisioning{status: metav1.ConditionFalse, reason: failure.reason, message: failure.message}
	}
	message := fmt.Sprintf("waiting for Job %q to set up what spec.provision asks for", resources.ProvisionName(s.relay))
	return provisioning{status: metav1.ConditionFalse, reason: conditions.ReasonProvisioning, message: message}
}

// setProvisioned sets the condition Provisioned and status.provisionedFor. It leaves the condition
// as it is if an earlier step has failed.
func (s *relayScope) setProvisioned(status *v1beta1.OutboxRelayStatus) {
	switch p := s.provisioning; {
	case s.relay.Spec.Provision == v1beta1.Provision{}:
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionProvisioned)
		status.ProvisionedFor = ""
	case p.reason != "":
		s.set(status, v1beta1.ConditionProvisioned, p.status, p.reason, p.message)
		status.ProvisionedFor = cmp.Or(p.succeededFor, status.ProvisionedFor)
	}
}

const (
	// These bound the delay before a failed Job is retried, which is a quarter of the time since the
	// first failure.
	shortestProvisionDelay, longestProvisionDelay = 10 * time.Second, 90 * time.Second
	// podStartTimeout is the usual time to schedule a pod and pull its image.
	podStartTimeout = 30 * time.Second
	// schedulingTimeout is the progress deadline of a Deployment, and so what a relay's pod gets.
	schedulingTimeout = 10 * time.Minute
	// repairDelay is the minimum time between a successful Job and its next run. It gives the relays
	// time to notice what a Job has made.
	repairDelay = time.Minute
)

// runProvisionJob creates the Job, deletes an outdated one or reads its result, and sets
// s.provisioning. isRepair means that a Job has already succeeded for the same inputs.
func (r *reconciler) runProvisionJob(ctx context.Context, s *relayScope, inputs string, isRepair bool) error {
	s.provisioning = s.unfinishedProvisioning()
	wanted, err := r.wantedProvisionJob(s, isRepair)
	if err != nil {
		return err
	}
	var job batchv1.Job
	exists, err := r.applier.Find(ctx, provisionKey(s), &job)
	if err != nil {
		return err
	}
	if !exists {
		s.state.isRepairJob = isRepair
		return r.applier.Apply(ctx, s.relay, wanted, &job)
	}
	if err := r.applier.EnsureOwner(ctx, s.relay, &job); err != nil {
		return err
	}
	if job.Annotations[resources.AnnotationTemplate] != wanted.Annotations[resources.AnnotationTemplate] {
		return r.applier.DeleteJob(ctx, &job) // `schema apply` resumes where it was interrupted.
	}
	return r.followProvisionJob(ctx, s, &job, inputs, isRepair)
}

// wantedProvisionJob builds the provisioning Job. A repeated run omits existingRows: Skip. The
// database may have lost the record that rows were already skipped, and the Job would then skip
// unpublished events.
func (r *reconciler) wantedProvisionJob(s *relayScope, isRepair bool) (*applybatchv1.JobApplyConfiguration, error) {
	relay := s.relay.DeepCopy()
	if table := relay.Spec.Provision.Table; isRepair && table != nil && table.ExistingRows == "Skip" {
		table.ExistingRows = ""
	}
	job := resources.ProvisionJob(relay, r.image.Fleet(relay, s.settings))
	template, err := children.HashOf(job.Spec.Template)
	return job.WithAnnotations(map[string]string{resources.AnnotationTemplate: template}), err
}

func (r *reconciler) followProvisionJob(ctx context.Context, s *relayScope, job *batchv1.Job, inputs string, isRepair bool) error {
	pods, err := r.applier.PodsOf(ctx, job, resources.ProvisionLabels(s.relay))
	if err != nil {
		return err
	}
	exit := provisionExit(job, pods)
	switch {
	case exit == nil && len(pods) == 0:
		return r.findProvisionRefusal(ctx, s, job)
	case exit == nil:
		s.followProvisionPod(&pods[0])
		return nil
	}
	result := provisionResult(exit)
	r.recordCreated(s, job.UID, result.Created)
	if exit.ExitCode == 0 {
		s.provisioning = s.provisioned(inputs)
		s.state.provisionFailure = nil
		if !isRepair {
			return nil
		}
		return r.repeatAfter(ctx, s, job, exit.FinishedAt.Add(repairDelay))
	}
	failure := result.ProvisionFailure
	failure.Details, failure.Previous = backlog.ClampDetails(failure.Details), backlog.ClampName(failure.Previous)
	failure.Refusal = backlog.ClampRefusal(failure.Refusal)
	remedy := remedies.Provision(&s.relay.Spec, failure)
	message := fmt.Sprintf("Job %q has failed and will be retried: %s", job.Name, remedy.Message)
	// A retry deletes the log that the user needs. A corrected spec still replaces the Job at once.
	shortestDelay := longestProvisionDelay
	switch showLog := resources.ProvisionLogCommand(job.Namespace, job.Name); {
	case failure.Code.NeedsSuggestion(failure.Details):
		message += remedies.SuggestionNote(showLog)
	case failure.Code.IsMappingMismatch(failure.Details):
		message += "; this prints the Job's log: " + showLog
	case failure.Code == problem.MarkChanged && !slices.Contains(failure.Details, problem.DetailRetention):
		message += "; suspending deletes the Job, so first copy that SQL from " + showLog
	default:
		shortestDelay = shortestProvisionDelay
	}
	s.recordProvisionFailure(remedy.Reason, message, remedy.Recovery)
	s.provisioning = s.unfinishedProvisioning()
	delay := min(max(s.now.Sub(s.state.provisionFailure.since)/4, shortestDelay), longestProvisionDelay)
	return r.repeatAfter(ctx, s, job, exit.FinishedAt.Add(delay))
}

func provisionResult(exit *corev1.ContainerStateTerminated) (result report.ProvisionResult) {
	_ = json.Unmarshal([]byte(exit.Message), &result) // A pod that was killed has no message, and gets the general remedy.
	return result
}

// describePublications joins the warnings about PostgreSQL publications into one text, because
// Kubernetes merges events that differ only in their text. The Job's result is untrusted, so the
// names are sanitized.
func describePublications(publications []report.Publication) string {
	var warnings []string
	for _, p := range publications {
		p.Name = backlog.ClampName(p.Name)
		for _, tables := range [][]string{p.NewTables, p.AlteredTables} {
			for i, table := range tables {
				tables[i] = backlog.ClampName(table)
			}
		}
		warnings = append(warnings, p.Warning())
	}
	if len(publications) >= report.MaxPublications {
		warnings = slices.Insert(warnings, 0, "the Job's log names every publication")
	}
	return strings.Join(warnings, "; ")
}

// provisionExit returns how the Job's container has ended, or nil while it runs. It falls back on
// the Job's conditions, because the pod may have been deleted.
func provisionExit(job *batchv1.Job, pods []corev1.Pod) *corev1.ContainerStateTerminated {
	if len(pods) > 0 {
		if exit := children.ExitOf(&pods[0], resources.ProvisionContainer); exit != nil {
			return exit
		}
	}
	if c := children.JobCondition(job, batchv1.JobComplete); c != nil {
		return &corev1.ContainerStateTerminated{FinishedAt: c.LastTransitionTime}
	}
	if c := children.JobCondition(job, batchv1.JobFailed); c != nil {
		return &corev1.ContainerStateTerminated{ExitCode: 1, FinishedAt: c.LastTransitionTime}
	}
	return nil
}

// followProvisionPod records a failure if the pod stays Pending, because the Job itself would wait
// forever. The wait for a node has its own limit, because an autoscaler may be adding one.
func (s *relayScope) followProvisionPod(pod *corev1.Pod) {
	since, obstacle := scheduling(pod)
	limit := podStartTimeout + misconfiguredGracePeriod
	if since.IsZero() {
		since, limit = pod.CreationTimestamp, schedulingTimeout
	}
	waited, recovery := s.now.Sub(since.Time), problem.Outage
	if waited >= limit {
		recovery = problem.NeedsUser
	}
	switch last := valueOf(s.state.provisionFailure).reason; {
	case pod.Status.Phase == corev1.PodPending && waited > podStartTimeout:
		message := cmp.Or(obstacle, fmt.Sprintf("pod %q does not start: see its events", pod.Name))
		s.recordProvisionFailure(conditions.ReasonPodPending, message, recovery)
	case last == conditions.ReasonPodPending || last == conditions.ReasonPodsRefused:
		s.state.provisionFailure = nil
	}
	s.provisioning = s.unfinishedProvisioning()
}

func (r *reconciler) findProvisionRefusal(ctx context.Context, s *relayScope, job *batchv1.Job) error {
	refusal, err := r.applier.JobRefusal(ctx, job, nil)
	if refusal != "" {
		s.recordProvisionFailure(conditions.ReasonPodsRefused, refusal, problem.Misconfigured)
		s.provisioning = s.unfinishedProvisioning()
	}
	return err
}

// repeatAfter reruns the Job once the given time has passed. It deletes the Job, and the next
// reconcile creates a new one.
func (r *reconciler) repeatAfter(ctx context.Context, s *relayScope, job *batchv1.Job, at time.Time) error {
	if s.now.Before(at) {
		return nil
	}
	return r.applier.DeleteJob(ctx, job)
}

// removeProvisionJob deletes the provisioning Job. With keepSucceeded, a running or complete Job
// stays for its log. Any other, such as one that a sidecar keeps from completing, is deleted
// repairDelay after its container has ended.
func (r *reconciler) removeProvisionJob(ctx context.Context, s *relayScope, keepSucceeded bool) error {
	var job batchv1.Job
	if err := r.client.Get(ctx, provisionKey(s), &job); err != nil || !resources.Owns(s.relay, &job) {
		return client.IgnoreNotFound(err)
	}
	if keepSucceeded {
		pods, err := r.applier.PodsOf(ctx, &job, resources.ProvisionLabels(s.relay))
		if err != nil {
			return err
		}
		exit := provisionExit(&job, pods)
		if exit != nil && s.state.isRepairJob { // The relays can recover before the Job has ended.
			r.recordCreated(s, job.UID, provisionResult(exit).Created)
		}
		isRunning, isComplete := exit == nil, children.JobCondition(&job, batchv1.JobComplete) != nil
		if isRunning || isComplete || s.now.Sub(exit.FinishedAt.Time) < repairDelay {
			return nil
		}
	}
	return r.applier.DeleteJob(ctx, &job)
}

func provisionKey(s *relayScope) client.ObjectKey {
	return client.ObjectKey{Namespace: s.relay.Namespace, Name: resources.ProvisionName(s.relay)}
}
