package controllers

import (
	"context"
	"net"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// replayTrack is the memory of an OutboxReplay. Nothing is lost with it.
type replayTrack struct {
	// said is the last answer, of a pod of which Job, and heardAt when it came.
	said    *report.Replay
	job     types.UID
	heardAt time.Time
	// writtenAt is when the status was written last.
	writtenAt time.Time
}

func (t *replayTrack) hear(job types.UID, said report.Replay, now time.Time) {
	t.job, t.said, t.heardAt = job, &said, now
}

// lately is the last answer of a Job, unless it is older than limit: one question
// without an answer changes nothing.
func (t *replayTrack) lately(job types.UID, now time.Time, limit time.Duration) *report.Replay {
	if t.said == nil || t.job != job || now.Sub(t.heardAt) > limit {
		return nil
	}
	return t.said
}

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
