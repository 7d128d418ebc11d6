package outboxreplay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/children"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// summary gives one reason and one message for all conditions of a replay.
type summary struct {
	phase           replayPhase
	reason, message string
}

type replayPhase int

const (
	phaseProgressing replayPhase = iota
	phaseSuspended
	phaseStalled
	phaseDryRunDone
	phaseComplete
)

func (s *replayScope) summary(status *v1beta1.OutboxReplayStatus) summary {
	var stalled *reconciling.StalledError
	var waiting *reconciling.WaitingError
	switch {
	case errors.As(s.problem, &stalled):
		return summary{phaseStalled, stalled.Reason, stalled.Message}
	case errors.As(s.problem, &waiting):
		return summary{phaseProgressing, waiting.Reason, waiting.Message}
	case s.problem != nil:
		return summary{phaseProgressing, conditions.ReasonRetrying, children.RetryMessage(s.problem)}
	case s.hasEnded():
		return s.finalSummary(status)
	case s.replay.Spec.Suspend && s.job != nil && s.job.Status.Active > 0:
		return summary{phaseProgressing, conditions.ReasonSuspending, "spec.suspend is true: " +
			"the replay is finishing its batch, and will then stop"}
	case s.replay.Spec.Suspend:
		return summary{phaseSuspended, conditions.ReasonSuspended, "spec.suspend is true: " +
			"set it to false to continue with the remaining rows"}
	case s.job != nil && isSuspended(s.job):
		return summary{phaseProgressing, conditions.ReasonStarting, fmt.Sprintf(
			"another controller or user has suspended Job %q: the replay continues when the Job is resumed", s.job.Name)}
	case s.refusal != "":
		return summary{phaseProgressing, conditions.ReasonPodsRefused, s.refusal}
	case s.progress != nil && s.progress.Waiting != nil:
		return s.waitingSummary(*s.progress.Waiting)
	case s.progress == nil && !hasReadyPod(s.job):
		message := fmt.Sprintf("the pod of Job %q has not started yet", resources.ReplayName(s.replay))
		return summary{phaseProgressing, conditions.ReasonStarting, message}
	case !s.replay.Spec.Execute:
		return summary{phaseProgressing, conditions.ReasonCounting, "the dry run is counting the selected rows without changing them"}
	case s.replay.Spec.MarkFailed:
		return summary{phaseProgressing, conditions.ReasonRunning, "rows are being marked as FAILED: status.marked says how many"}
	case s.replay.Spec.Discard:
		return summary{phaseProgressing, conditions.ReasonRunning, "the discard is running: status.discarded shows its progress"}
	default:
		return summary{phaseProgressing, conditions.ReasonRunning, "the replay is running: status.replayed shows its progress"}
	}
}

func successSummary(spec v1beta1.OutboxReplaySpec) summary {
	switch {
	case spec.Execute && spec.MarkFailed:
		return summary{phaseComplete, conditions.ReasonMarkedFailed, "status.marked says how many waiting rows have become FAILED: " +
			"correct and replay them, or discard them"}
	case spec.MarkFailed:
		return summary{phaseDryRunDone, conditions.ReasonDryRun, "status.selected says how many waiting rows match: " +
			"set execute: true to mark them as FAILED"}
	case spec.Execute && spec.Discard:
		return summary{phaseComplete, conditions.ReasonDiscarded, "the discard is complete: " +
			"status.discarded says how many rows have moved into the table relayfleet_replay"}
	case spec.Execute:
		return summary{phaseComplete, conditions.ReasonReplayed, "the replay is complete: " +
			"status.replayed says how many rows were handed back to the relays for publishing"}
	case spec.Discard:
		return summary{phaseDryRunDone, conditions.ReasonDryRun, "status.selected says how many rows match: " +
			"set execute: true to discard them"}
	default:
		return summary{phaseDryRunDone, conditions.ReasonDryRun, "status.selected says how many rows match: " +
			"set execute: true to replay them"}
	}
}

// resultSummary describes a Job that has succeeded. An empty selection, and events that were
// skipped or have failed again, decide the reason and come first in the message. Ready stays True,
// so that a sync can end.
func (s *replayScope) resultSummary(status *v1beta1.OutboxReplayStatus) summary {
	v := successSummary(s.replay.Spec)
	if ptr.Equal(status.Selected, new(int64(0))) {
		v.message = report.NoEventsWarning
		if s.replay.Spec.Execute {
			v.reason = conditions.ReasonNoEvents
		}
	}
	warn := func(reason, text string) {
		v.message = text + "; " + v.message
		if v.phase == phaseComplete {
			v.reason = reason
		}
	}
	if skipped := ptr.Deref(status.Skipped, 0); skipped > 0 {
		warn(conditions.ReasonEventsChanged, fmt.Sprintf(
			"skipped %d of the selected rows, which had changed since they were counted", skipped))
	}
	if failed := ptr.Deref(status.FailedAgain, 0); failed > 0 {
		warn(conditions.ReasonFailedAgain, fmt.Sprintf(
			"%d of the replayed rows failed again: fix the cause, and create a new OutboxReplay", failed))
	}
	if s.replay.Spec.Republish && s.relay != nil {
		if limit := resources.RepublishLimit(s.relay); limit != "" {
			v.message += "; " + limit
		}
	}
	return v
}

func (s *replayScope) finalSummary(status *v1beta1.OutboxReplayStatus) summary {
	if s.hasSucceeded() {
		return s.resultSummary(status)
	}
	if s.exit != nil {
		return summary{phaseStalled, conditions.ReasonReplayFailed, fmt.Sprintf(
			"the replay exited with code %d, and a sidecar keeps pod %q running: "+
				"see its log, and delete Job %q to continue with the remaining rows",
			s.exit.ExitCode, s.pod.Name, s.job.Name)}
	}
	for _, c := range s.job.Status.Conditions {
		if c.Type == batchv1.JobFailed && c.Reason == batchv1.JobReasonDeadlineExceeded {
			return summary{phaseStalled, conditions.ReasonDeadlineExceeded, "the replay has run out of time: " +
				"raise spec.activeDeadlineSeconds to continue with the remaining rows"}
		}
	}
	return summary{phaseStalled, conditions.ReasonReplayFailed, fmt.Sprintf("the pods of Job %q have failed: "+
		"see their logs, and delete the Job to continue with the remaining rows", s.job.Name)}
}

// waitingSummary explains why a running replay makes no progress.
func (s *replayScope) waitingSummary(health report.Health) summary {
	row, isKnown := health.Code.RowIn(problem.Replay, problem.Database, problem.Schema)
	if !isKnown || s.relay == nil {
		return summary{phaseProgressing, problem.Unknown.Reason, "the replay is waiting for an unknown reason: see the log of its pod"}
	}
	v := summary{phaseProgressing, row.Reason, remedies.Message(row, &s.relay.Spec, health.Details)}
	if row.Recovery == problem.NeedsUser {
		v.phase = phaseStalled
	}
	if health.Code == problem.HistoryUnnumbered {
		v.message += "; this prints the log: " + resources.ReplayLogCommand(s.replay.Namespace, resources.ReplayName(s.replay))
	}
	return v
}

func (r *reconciler) writeStatus(ctx context.Context, s *replayScope) error {
	before := s.replay.Status
	after := s.status()
	if !shouldWriteStatus(before, after, s.now.Sub(s.state.writtenAt)) {
		return nil
	}
	changed := s.replay.DeepCopy()
	changed.Status = after
	// The optimistic lock keeps a stale cache from causing the same event twice.
	patch := client.MergeFromWithOptions(s.replay, client.MergeFromWithOptimisticLock{})
	err := r.client.Status().Patch(ctx, changed, patch, client.FieldOwner(resources.FieldOwner))
	switch {
	case apierrors.IsNotFound(err):
		return nil // It was deleted meanwhile.
	case apierrors.IsConflict(err):
		s.outdated = true
		return nil
	case err != nil:
		return fmt.Errorf("write status: %w", err)
	}
	s.state.writtenAt = s.now
	logStep(ctx, before, after)
	r.recordEvents(s.replay, before, after)
	return nil
}

func (s *replayScope) status() v1beta1.OutboxReplayStatus {
	status := *s.replay.Status.DeepCopy()
	if !reconciling.IsRetried(s.problem) {
		status.ObservedGeneration = s.replay.Generation
	}
	if isDone(s.replay) {
		return status
	}
	status.Request = resources.ReplayRequest(s.replay)
	s.setNumbers(&status)
	s.setConditions(&status, s.summary(&status))
	return status
}

// setNumbers copies the replay's counts and times into the status. It keeps the last known numbers
// if there is no recent report.
func (s *replayScope) setNumbers(status *v1beta1.OutboxReplayStatus) {
	if s.progress != nil {
		p := *s.progress
		if s.replay.Spec.Execute {
			p = withEarlierCount(p, ptr.Deref(status.Selected, 0))
		}
		status.Selected, status.Skipped = cmp.Or(p.Selected, status.Selected), cmp.Or(p.Skipped, status.Skipped)
		status.FailedAgain, status.Pending = cmp.Or(p.FailedAgain, status.FailedAgain), cmp.Or(p.Pending, status.Pending)
		switch {
		case s.replay.Spec.Discard:
			status.Discarded = cmp.Or(p.Replayed, status.Discarded)
		case s.replay.Spec.MarkFailed:
			status.Marked = cmp.Or(p.Replayed, status.Marked)
		default:
			status.Replayed = cmp.Or(p.Replayed, status.Replayed)
		}
		if len(p.Sample) > 0 {
			status.Sample = p.Sample
		}
	}
	if s.job == nil || !s.replay.Spec.Execute {
		return
	}
	status.StartedAt = cmp.Or(status.StartedAt, s.job.Status.StartTime)
	status.FinishedAt = nil
	if s.exit != nil && !s.exit.FinishedAt.IsZero() {
		status.FinishedAt = &s.exit.FinishedAt
	} else if s.hasEnded() {
		status.FinishedAt = endOf(s.job, s.now)
	}
}

// withEarlierCount adds the rows that the dry run or an earlier Job has selected, but this Job has
// not found. They count as skipped.
func withEarlierCount(p report.Replay, selected int64) report.Replay {
	if p.Selected == nil || *p.Selected >= selected {
		return p
	}
	if p.Skipped != nil {
		p.Skipped = new(*p.Skipped + selected - *p.Selected)
	}
	p.Selected = &selected
	return p
}

func endOf(job *batchv1.Job, now time.Time) *metav1.Time {
	if job.Status.CompletionTime != nil {
		return job.Status.CompletionTime
	}
	for _, c := range job.Status.Conditions {
		if c.Type == batchv1.JobFailed {
			return &c.LastTransitionTime
		}
	}
	return new(metav1.NewTime(now))
}

func (s *replayScope) setConditions(status *v1beta1.OutboxReplayStatus, v summary) {
	set := func(condition string, value bool) {
		state := metav1.ConditionFalse
		if value {
			state = metav1.ConditionTrue
		}
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: condition, Status: state, Reason: v.reason, Message: v.message,
			ObservedGeneration: s.replay.Generation, LastTransitionTime: metav1.NewTime(s.now),
		})
	}
	set(v1beta1.ConditionReady, v.phase == phaseDryRunDone || v.phase == phaseComplete)
	set(v1beta1.ConditionComplete, v.phase == phaseComplete)
	for condition, holds := range map[string]bool{
		v1beta1.ConditionReconciling: v.phase == phaseProgressing, v1beta1.ConditionStalled: v.phase == phaseStalled,
	} {
		if holds {
			set(condition, true)
		} else {
			meta.RemoveStatusCondition(&status.Conditions, condition)
		}
	}
}

// changedReady returns the condition Ready if it is new or has a new reason, and otherwise nil.
func changedReady(before, after v1beta1.OutboxReplayStatus) *metav1.Condition {
	was := meta.FindStatusCondition(before.Conditions, v1beta1.ConditionReady)
	now := meta.FindStatusCondition(after.Conditions, v1beta1.ConditionReady)
	if was != nil && now != nil && was.Reason == now.Reason {
		return nil
	}
	return now
}

// warningReasons are those of a replay that has ended without doing all that it was meant to.
var warningReasons = []string{conditions.ReasonFailedAgain, conditions.ReasonEventsChanged, conditions.ReasonNoEvents}

// recordEvents records an event when a replay starts, ends or becomes Stalled.
func (r *reconciler) recordEvents(replay *v1beta1.OutboxReplay, before, after v1beta1.OutboxReplayStatus) {
	now := changedReady(before, after)
	if now == nil {
		return
	}
	hasJustStarted := before.StartedAt == nil && after.StartedAt != nil
	hasCompleted := now.Status == metav1.ConditionTrue
	needsAttention := slices.Contains(warningReasons, now.Reason)
	switch {
	case needsAttention || meta.IsStatusConditionTrue(after.Conditions, v1beta1.ConditionStalled):
		r.events.Eventf(replay, nil, corev1.EventTypeWarning, now.Reason, "Replay", "%s", now.Message)
	case hasCompleted || now.Reason == conditions.ReasonSuspended || hasJustStarted:
		r.events.Eventf(replay, nil, corev1.EventTypeNormal, now.Reason, "Replay", "%s", now.Message)
	}
}

// shouldWriteStatus reports whether a status write is due. Conditions are written at once, large
// changes of the counts after StepInterval, and the rest with the heartbeat.
func shouldWriteStatus(before, after v1beta1.OutboxReplayStatus, sinceWrite time.Duration) bool {
	withoutCounts := func(s v1beta1.OutboxReplayStatus) v1beta1.OutboxReplayStatus {
		if s.Selected != nil {
			s.Selected = new(int64(0)) // The first count is written at once.
		}
		s.Replayed, s.Discarded, s.Marked, s.Skipped, s.FailedAgain, s.Pending = nil, nil, nil, nil, nil, nil
		return s
	}
	if reconciling.Differ(withoutCounts(before), withoutCounts(after)) {
		return true
	}
	if sinceWrite >= reconciling.Heartbeat {
		return reconciling.Differ(before, after)
	}
	if sinceWrite < reconciling.StepInterval {
		return false
	}
	progressJumped := reconciling.DoubledOrHalved(before.Replayed, after.Replayed, 0) ||
		reconciling.DoubledOrHalved(before.Discarded, after.Discarded, 0) ||
		reconciling.DoubledOrHalved(before.Marked, after.Marked, 0)
	return progressJumped || reconciling.DoubledOrHalved(before.Selected, after.Selected, 0)
}

// logStep logs a line when the reason of Ready changes. The other conditions always have the same
// reason, so they are not logged.
func logStep(ctx context.Context, before, after v1beta1.OutboxReplayStatus) {
	now := changedReady(before, after)
	if now == nil {
		return
	}
	log := ctrllog.FromContext(ctx)
	if after.Selected != nil {
		log = log.WithValues("selected", *after.Selected)
	}
	if after.Replayed != nil {
		log = log.WithValues("replayed", *after.Replayed)
	}
	if after.Discarded != nil {
		log = log.WithValues("discarded", *after.Discarded)
	}
	if after.Marked != nil {
		log = log.WithValues("marked", *after.Marked)
	}
	log.Info("replay step", "reason", now.Reason, "message", now.Message)
}
