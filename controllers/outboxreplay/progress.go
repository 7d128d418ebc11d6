package outboxreplay

import (
	"context"
	"net"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// replayState is the in-memory state of an OutboxReplay. A restart may safely lose it.
type replayState struct {
	// progress is the last report from a pod of job.
	progress   *report.Replay
	job        types.UID
	reportedAt time.Time
	// writtenAt is when the status was written last.
	writtenAt time.Time
	// waitingSince is when the next Job began to wait for a rollout, or zero.
	waitingSince time.Time
}

func (t *replayState) recordProgress(job types.UID, progress report.Replay, now time.Time) {
	t.job, t.progress, t.reportedAt = job, &progress, now
}

// recentProgress returns the Job's last report unless it is older than limit, so that one missed
// poll changes nothing.
func (t *replayState) recentProgress(job types.UID, now time.Time, limit time.Duration) *report.Replay {
	if t.progress == nil || t.job != job || now.Sub(t.reportedAt) > limit {
		return nil
	}
	return t.progress
}

// resultTimeout is how long to wait for the pod's result after its Job has completed.
const resultTimeout = 15 * time.Second

// readProgress gets the replay's progress from its pod. It polls inside the reconcile, which is
// acceptable for one pod and a timeout of two seconds.
func (r *reconciler) readProgress(ctx context.Context, s *replayScope) error {
	if s.job == nil {
		return nil
	}
	if s.pod != nil {
		if progress, known := r.pollPod(ctx, s, s.pod); known {
			s.state.recordProgress(s.job.UID, backlog.ClampReplay(progress), s.now)
		}
	}
	s.progress = s.state.recentProgress(s.job.UID, s.now, 3*r.interval)
	ended := s.job.Status.CompletionTime
	hasJustCompleted := isComplete(s.job) && ended != nil && s.now.Sub(ended.Time) < resultTimeout
	hasResult := s.progress != nil && s.progress.Done
	if hasJustCompleted && !hasResult {
		if !s.replay.Spec.Execute {
			return reconciling.Waiting(conditions.ReasonCounting, "the dry run has ended, and the operator is waiting for its result")
		}
		return reconciling.Waiting(conditions.ReasonRunning, "the replay has ended, and the operator is waiting for its result")
	}
	return nil
}

// pollPod returns the report of a running pod, or the termination message of a finished one.
func (r *reconciler) pollPod(ctx context.Context, s *replayScope, pod *corev1.Pod) (report.Replay, bool) {
	if exit := exitOf(*pod); exit != nil {
		progress, err := report.DecodeReplay(exit.Message)
		return progress, err == nil
	}
	if pod.Status.Phase != corev1.PodRunning || pod.Status.PodIP == "" {
		return report.Replay{}, false
	}
	select {
	case r.polls <- struct{}{}:
		defer func() { <-r.polls }()
	default:
		return report.Replay{}, false
	}
	progress, err := r.reader.Read(ctx, net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(resources.ReportPort)))
	isFromPolledPod := progress.Namespace == s.replay.Namespace &&
		progress.Resource == string(s.replay.UID) && progress.Pod == string(pod.UID)
	if err != nil || progress.Replay == nil || !isFromPolledPod {
		return report.Replay{}, false
	}
	return *progress.Replay, true
}
