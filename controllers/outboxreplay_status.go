package controllers

import (
	"context"
	"errors"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Reasons of a replay's conditions, beside those that tell what keeps it from its
// table, which relays have too.
const (
	reasonRelayMissing     = "RelayMissing"
	reasonStarting         = "Starting"
	reasonRunning          = "Running"
	reasonDryRun           = "DryRun"
	reasonReplayed         = "Replayed"
	reasonDeadlineExceeded = "DeadlineExceeded"
	reasonReplayFailed     = "ReplayFailed"
)

// replayAdvice is what keeps a replay alone from its work.
var replayAdvice = map[report.Code]advice{
	report.AuditTableMissing: {"AuditTableMissing", needsHuman, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return fmt.Sprintf("schema %q has no table relayfleet_replay, which records what was replayed, or the relays' role lacks SELECT or INSERT on it: "+
			"run relayfleet schema apply with --role, and the replay goes on", spec.EffectiveTable().Schema)
	}},
	report.TooEarly: {"TooEarly", outage, says("selection.failedBefore is still to come by the database's clock: the replay begins then")},
}

// verdict is how a replay stands: one reason and one sentence for all its conditions.
type verdict struct {
	stand           stand
	reason, message string
}

type stand int

const (
	// onItsWay: it goes on by itself.
	onItsWay stand = iota
	// paused: it goes on when the spec says so.
	paused
	// stalled: somebody has to do something.
	stalled
	// looked: the dry run has ended.
	looked
	// done: nothing is left to be done.
	done
)

func (s *replayScope) verdict() verdict {
	var blocked *blockedError
	var waiting *waitingError
	switch {
	case errors.As(s.problem, &blocked):
		return verdict{stalled, blocked.reason, blocked.message}
	case errors.As(s.problem, &waiting):
		return verdict{onItsWay, waiting.reason, waiting.message}
	case s.problem != nil:
		return verdict{onItsWay, reasonRetrying, aboutRetry(s.problem)}
	case s.hasEnded():
		return s.ended()
	case s.replay.Spec.Suspend && s.job != nil && s.job.Status.Active > 0:
		return verdict{onItsWay, reasonSuspending, "spec.suspend is true: the replay ends its batch and stops"}
	case s.replay.Spec.Suspend:
		return verdict{paused, reasonSuspended, "spec.suspend is true: what is done stays done, and false goes on with the rest"}
	case s.job != nil && isSuspended(s.job):
		return verdict{onItsWay, reasonStarting, fmt.Sprintf("somebody else has suspended Job %q, as a queue for Jobs does: the replay goes on when they let it", s.job.Name)}
	case s.refusal != "":
		return verdict{onItsWay, reasonPodsRefused, s.refusal}
	case s.progress != nil && s.progress.Waiting != nil:
		return s.waits(*s.progress.Waiting)
	case s.progress == nil && (s.job == nil || s.job.Status.Ready == nil || *s.job.Status.Ready == 0):
		return verdict{onItsWay, reasonStarting, fmt.Sprintf("the pod of Job %q has not started yet", resources.ReplayName(s.replay))}
	default:
		return verdict{onItsWay, reasonRunning, "the replay runs: status.replayed says how far it is"}
	}
}

func (s *replayScope) ended() verdict {
	if s.hasSucceeded() {
		if s.replay.Spec.Execute {
			return verdict{done, reasonReplayed, "nothing is left to be done: status.replayed says how many rows wait for publication again, or have been published"}
		}
		return verdict{looked, reasonDryRun, "status.selected says how many rows it would be: write execute: true to do it"}
	}
	if s.exit != nil {
		return verdict{stalled, reasonReplayFailed, fmt.Sprintf(
			"the replay exited with code %d, and a sidecar keeps pod %q running: see its log, and delete Job %q to go on with the rest",
			s.exit.ExitCode, s.pod.Name, s.job.Name)}
	}
	for _, c := range s.job.Status.Conditions {
		if c.Type == batchv1.JobFailed && c.Reason == batchv1.JobReasonDeadlineExceeded {
			return verdict{stalled, reasonDeadlineExceeded, "activeDeadlineSeconds has ended it; what is done stays done, and a larger one goes on with the rest"}
		}
	}
	return verdict{stalled, reasonReplayFailed, fmt.Sprintf("the pods of Job %q fail: see their logs, and delete the Job to go on with the rest", s.job.Name)}
}

// waits says what keeps a run from its work, in the words that relays have for it.
func (s *replayScope) waits(why report.Health) verdict {
	for _, table := range []map[report.Code]advice{replayAdvice, databaseAdvice, schemaAdvice} {
		if a, known := table[why.Code]; known && s.relay != nil {
			v := verdict{onItsWay, a.reason, a.sentence(&s.relay.Spec, why.Slots)}
			if a.gravity == needsHuman {
				v.stand = stalled
			}
			return v
		}
	}
	return verdict{onItsWay, unexpected.reason, "something keeps the replay from going on: see the log of its pod"}
}

// writeStatus writes the status once, at the end of a pass, if it is worth it.
func (r *OutboxReplayReconciler) writeStatus(ctx context.Context, s *replayScope) error {
	before := s.replay.Status
	after := s.status()
	if !replayWorthWriting(before, after, s.now.Sub(s.track.writtenAt)) {
		return nil
	}
	changed := s.replay.DeepCopy()
	changed.Status = after
	// With the version that was read: what was written a moment ago may not have come
	// back yet, and must not be told again.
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
	s.track.writtenAt = s.now
	r.tell(s.replay, before, after)
	return nil
}

// status is what there is to say now, from what was said before.
func (s *replayScope) status() v1alpha1.OutboxReplayStatus {
	status := *s.replay.Status.DeepCopy()
	if !isRetried(s.problem) {
		status.ObservedGeneration = s.replay.Generation
	}
	if isDone(s.replay) {
		return status
	}
	status.Request = resources.ReplayRequest(s.replay)
	s.setNumbers(&status)
	s.setConditions(&status, s.verdict())
	return status
}

// setNumbers keeps the last known ones where nothing newer is known.
func (s *replayScope) setNumbers(status *v1alpha1.OutboxReplayStatus) {
	if p := s.progress; p != nil {
		status.Selected, status.Replayed, status.Skipped = newer(status.Selected, p.Selected), newer(status.Replayed, p.Replayed), newer(status.Skipped, p.Skipped)
		if len(p.Sample) > 0 {
			status.Sample = p.Sample
		}
	}
	if s.job == nil || !s.replay.Spec.Execute {
		return
	}
	if status.StartedAt == nil {
		status.StartedAt = s.job.Status.StartTime
	}
	status.FinishedAt = nil
	if s.exit != nil && !s.exit.FinishedAt.IsZero() {
		status.FinishedAt = &s.exit.FinishedAt
	} else if s.hasEnded() {
		status.FinishedAt = endOf(s.job, s.now)
	}
}

func newer(before, now *int64) *int64 {
	if now == nil {
		return before
	}
	return now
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

func (s *replayScope) setConditions(status *v1alpha1.OutboxReplayStatus, v verdict) {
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
	set(v1alpha1.ConditionReady, v.stand == looked || v.stand == done)
	set(v1alpha1.ConditionComplete, v.stand == done)
	for condition, holds := range map[string]bool{
		v1alpha1.ConditionReconciling: v.stand == onItsWay, v1alpha1.ConditionStalled: v.stand == stalled,
	} {
		if holds {
			set(condition, true)
		} else {
			meta.RemoveStatusCondition(&status.Conditions, condition)
		}
	}
}

// tell records an event when a replay starts, has ended, or needs somebody.
func (r *OutboxReplayReconciler) tell(replay *v1alpha1.OutboxReplay, before, after v1alpha1.OutboxReplayStatus) {
	was, now := meta.FindStatusCondition(before.Conditions, v1alpha1.ConditionReady), meta.FindStatusCondition(after.Conditions, v1alpha1.ConditionReady)
	if now == nil || was != nil && was.Reason == now.Reason {
		return
	}
	switch {
	case meta.IsStatusConditionTrue(after.Conditions, v1alpha1.ConditionStalled):
		r.events.Eventf(replay, nil, corev1.EventTypeWarning, now.Reason, "Replay", "%s", now.Message)
	case now.Status == metav1.ConditionTrue || now.Reason == reasonSuspended || before.StartedAt == nil && after.StartedAt != nil:
		r.events.Eventf(replay, nil, corev1.EventTypeNormal, now.Reason, "Replay", "%s", now.Message)
	}
}
