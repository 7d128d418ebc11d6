package outboxreplay

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	applybatchv1 "k8s.io/client-go/applyconfigurations/batch/v1"

	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func (r *reconciler) adoptChildren(ctx context.Context, s *replayScope) error {
	for _, name := range resources.ReplayNames(s.replay) {
		if err := r.applier.AdoptNamed(ctx, s.replay, name, &batchv1.Job{}); err != nil {
			return err
		}
	}
	return r.applier.AdoptSettings(ctx, s.replay, resources.ReplaySettingsPrefix(s.replay))
}

func (r *reconciler) findJob(ctx context.Context, s *replayScope) error {
	var job batchv1.Job
	key := types.NamespacedName{Namespace: s.replay.Namespace, Name: resources.ReplayName(s.replay)}
	exists, err := r.applier.Find(ctx, key, &job)
	if err != nil || !exists {
		return err
	}
	if err := r.applier.EnsureOwner(ctx, s.replay, &job); err != nil {
		return err
	}
	s.job = &job
	// A Job left by an earlier OutboxReplay of this name may have selected other rows, so start
	// over.
	if !resources.IsCreatedFor(s.replay, job.Spec.Template.Labels) && !isDone(s.replay) {
		return r.restartJob(ctx, s)
	}
	return nil
}

// refuseCloudRole sets the condition Stalled on the replay of a fleet that asks for a forbidden
// cloud role. An unfinished Job is deleted, because each new pod of that Job would get a token.
func (r *reconciler) refuseCloudRole(ctx context.Context, s *replayScope) error {
	hasForbiddenRole := r.forbidCloudRoles && s.relay != nil && resources.BindsCloudRole(&s.relay.Spec)
	if !hasForbiddenRole || isDone(s.replay) || s.hasEnded() {
		return nil
	}
	if s.job != nil {
		if err := r.applier.DeleteJob(ctx, s.job); err != nil {
			return err
		}
		s.job = nil
	}
	return reconciling.Stalled(conditions.ReasonCloudRoleForbidden, fmt.Sprintf(
		"the operator runs with --forbid-cloud-roles, and OutboxRelay %q asks for a cloud role: correct that resource", s.relay.Name))
}

// updateJob copies spec.suspend and the deadline to the Job. To resume a replay, it replaces the
// Job, because a Job's pod template cannot be updated. A Job that another controller has suspended
// is left for that controller to resume.
func (r *reconciler) updateJob(ctx context.Context, s *replayScope) error {
	if s.job == nil || s.hasSucceeded() {
		return nil
	}
	failed, suspended := s.hasEnded(), isSuspended(s.job)
	isOfAnotherSpec := s.job.Annotations[resources.AnnotationGeneration] != strconv.FormatInt(s.replay.Generation, 10)
	hasStopped := suspended || failed
	// A change of the spec resumes a stopped replay, unless the new spec suspends it.
	if hasStopped && isOfAnotherSpec && !s.replay.Spec.Suspend {
		return r.restartJob(ctx, s)
	}
	deadline, suspend := resources.ReplayDeadlineSeconds(s.replay), suspended || s.replay.Spec.Suspend
	hasWantedDeadline := s.job.Spec.ActiveDeadlineSeconds != nil && *s.job.Spec.ActiveDeadlineSeconds == deadline
	isUpToDate := suspended == suspend && hasWantedDeadline
	if failed || isUpToDate {
		return nil
	}
	before := s.job.DeepCopy()
	s.job.Spec.Suspend, s.job.Spec.ActiveDeadlineSeconds = &suspend, &deadline
	return r.applier.Patch(ctx, before, s.job)
}

// restartJob deletes the Job. The next reconcile creates one for the remaining rows.
func (r *reconciler) restartJob(ctx context.Context, s *replayScope) error {
	if err := r.applier.DeleteJob(ctx, s.job); err != nil {
		return err
	}
	s.job = nil
	return reconciling.Waiting(conditions.ReasonStarting, "the previous Job is being deleted; a new Job continues with the remaining rows")
}

func (r *reconciler) createJob(ctx context.Context, s *replayScope) error {
	if s.job != nil || s.replay.Spec.Suspend || isDone(s.replay) {
		s.state.waitingSince = time.Time{}
		return nil
	}
	if s.relayProblem != nil {
		return s.relayProblem
	}
	if s.relay == nil {
		return reconciling.Waiting(conditions.ReasonRelayMissing, fmt.Sprintf(
			"there is no OutboxRelay %q in this namespace: create it, "+
				"or delete this replay and create one with the right name", s.replay.Spec.Relay.Name))
	}
	if !resources.RecordsFailed(s.relay) {
		return reconciling.Stalled(conditions.ReasonNotRecorded, fmt.Sprintf(
			"the table of OutboxRelay %q has no FAILED status, which every OutboxReplay needs: "+
				"set spec.mapping.statuses.failed in that OutboxRelay", s.relay.Name))
	}
	rendered, err := resources.RenderReplay(s.relay, s.replay)
	if err != nil {
		message := "the spec results in invalid replay " + strings.ReplaceAll(err.Error(), "\n", "; ")
		return reconciling.Stalled(conditions.ReasonSettingsInvalid, reconciling.Truncate(message, reconciling.MaxCauseLength))
	}
	if err := r.awaitRollout(ctx, s); err != nil {
		return err
	}
	// This fails if a ServiceAccount of that name belongs to someone else, so the replay cannot run
	// with that account's permissions.
	if err := r.applier.Apply(ctx, s.relay, resources.ServiceAccount(s.relay), &corev1.ServiceAccount{}); err != nil {
		return err
	}
	if err := r.applier.Apply(ctx, s.replay, resources.ReplayConfigMap(s.relay, s.replay, rendered), &corev1.ConfigMap{}); err != nil {
		return err
	}
	wanted, template, err := r.wantedJob(s, rendered)
	if err != nil {
		return err
	}
	wanted.WithAnnotations(map[string]string{resources.AnnotationTemplate: template})
	var job batchv1.Job
	if err := r.applier.Apply(ctx, s.replay, wanted, &job); err != nil {
		return err
	}
	s.job = &job
	return nil
}

// wantedJob returns the Job and the hash of its pod template.
func (r *reconciler) wantedJob(s *replayScope, rendered resources.Settings) (*applybatchv1.JobApplyConfiguration, string, error) {
	job := resources.ReplayJob(s.relay, s.replay, r.image.Fleet(s.relay, rendered))
	template, err := children.HashOf(job.Spec.Template)
	return job, template, err
}

// refreshWaitingJob recreates a Job without progress if its template has changed, for example to a
// corrected Secret.
func (r *reconciler) refreshWaitingJob(ctx context.Context, s *replayScope) error {
	if s.relay == nil || !s.shouldJobRun() || s.isProgressing() {
		return nil
	}
	rendered, err := resources.RenderReplay(s.relay, s.replay)
	if err != nil {
		return nil //nolint:nilerr // The OutboxRelay reports the error, and the Job keeps its settings.
	}
	_, template, err := r.wantedJob(s, rendered)
	current := s.job.Annotations[resources.AnnotationTemplate]
	hasTemplateChanged := current != "" && current != template
	if err != nil || !hasTemplateChanged {
		return err
	}
	return r.restartJob(ctx, s)
}

// shouldJobRun reports whether the Job exists, has not ended and is not suspended.
func (s *replayScope) shouldJobRun() bool {
	return s.job != nil && !s.hasEnded() && !isSuspended(s.job)
}

func (s *replayScope) isProgressing() bool {
	if s.progress != nil {
		return s.progress.Waiting == nil
	}
	return hasReadyPod(s.job)
}

func hasReadyPod(job *batchv1.Job) bool {
	return job != nil && job.Status.Ready != nil && *job.Status.Ready > 0
}

func (r *reconciler) findRefusal(ctx context.Context, s *replayScope) (err error) {
	if s.shouldJobRun() && s.job.Status.Active == 0 {
		s.refusal, err = r.applier.JobRefusal(ctx, s.job, s.pod)
	}
	return err
}

func isSuspended(job *batchv1.Job) bool { return job.Spec.Suspend != nil && *job.Spec.Suspend }

func isComplete(job *batchv1.Job) bool { return children.JobCondition(job, batchv1.JobComplete) != nil }

func isEnded(job *batchv1.Job) bool {
	return isComplete(job) || children.JobCondition(job, batchv1.JobFailed) != nil
}
