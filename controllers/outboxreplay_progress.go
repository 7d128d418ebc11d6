package controllers

import (
	"time"

	"k8s.io/apimachinery/pkg/types"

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
