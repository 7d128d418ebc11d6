package controllers

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// Status writes are rate limited (guarantees I9 and I12): docs/contributing/decisions/0009-status-writes.md.
const (
	// stepInterval is the shortest time between two writes that only change numbers.
	stepInterval = 30 * time.Second
	// heartbeat is the time after which any change is written, even just a newer sample time.
	heartbeat = 10 * time.Minute

	// Changes below these floors are noise: a healthy outbox is rarely empty.
	floorSeconds = 5
	floorRows    = 100
	floorBytes   = 64 << 20
	floorMillis  = 1000
)

// shouldWriteStatus writes conditions and decisions at once, large changes of measurements after stepInterval,
// and the rest with the heartbeat.
func shouldWriteStatus(before, after v1alpha1.OutboxRelayStatus, sinceWrite time.Duration) bool {
	replicasChanged := differ(before.Replicas, after.Replicas) || differ(before.ReadyReplicas, after.ReadyReplicas)
	switch {
	case differ(withoutMeasurements(before), withoutMeasurements(after)), replicasChanged && allOrNoneReady(after):
		return true
	case sinceWrite >= heartbeat:
		return differ(before, after)
	default:
		return sinceWrite >= stepInterval &&
			(replicasChanged || recommendationChanged(before, after) || !slices.EqualFunc(measurements(before), measurements(after), similar))
	}
}

func withoutMeasurements(status v1alpha1.OutboxRelayStatus) v1alpha1.OutboxRelayStatus {
	s := *status.DeepCopy()
	s.Replicas, s.ReadyReplicas, s.Backlog, s.Lease = nil, nil, nil, nil
	if s.Scaling != nil {
		// Only a new size is a decision. Its explanation can change with every report.
		s.Scaling.Reason, s.Scaling.Message, s.Scaling.RecommendedReplicas, s.Scaling.HistoryCompleteAt = "", "", nil, nil
		s.Scaling.PerRelayPerMinute, s.Scaling.EstimatedDrainSeconds, s.Scaling.ActiveKeys = nil, nil, nil
	}
	return s
}

// allOrNoneReady covers the two states that users and scripts wait for.
func allOrNoneReady(s v1alpha1.OutboxRelayStatus) bool {
	ready := valueOf(s.ReadyReplicas)
	return ready == 0 || ready == valueOf(valueOf(s.Scaling).DesiredReplicas) && ready == valueOf(s.Replicas)
}

// recommendationChanged covers the values that users act on, for which a factor of two is too coarse.
func recommendationChanged(before, after v1alpha1.OutboxRelayStatus) bool {
	was, is := valueOf(before.Scaling), valueOf(after.Scaling)
	return was.Reason != is.Reason ||
		is.Reason == string(scaling.Manual) && differ(was.RecommendedReplicas, is.RecommendedReplicas) ||
		valueOf(valueOf(after.Lease).ShortestSafeSeconds) > valueOf(valueOf(before.Lease).ShortestSafeSeconds)
}

// measurement is a number of the status, nil if unknown, with its noise floor.
type measurement struct {
	value *int64
	floor int64
}

func measurements(s v1alpha1.OutboxRelayStatus) (all []measurement) {
	add := func(floor int64, values ...*int64) {
		for _, value := range values {
			all = append(all, measurement{value, floor})
		}
	}
	b, l := valueOf(s.Backlog), valueOf(s.Lease)
	add(0, b.Failed, b.ExpiredLeases, b.RejectedStalePerMinute, l.ShortestSafeSeconds, l.RecoverySeconds, valueOf(s.Scaling).PerRelayPerMinute)
	add(floorSeconds, b.OldestEligibleAgeSeconds, b.OldestUnsentAgeSeconds)
	add(floorRows, b.Eligible, b.InFlight, b.ArrivalsPerMinute, b.PublishedPerMinute, b.ReclaimedPerMinute)
	add(floorBytes, b.TableBytes)
	add(floorMillis, l.ClaimP99Milliseconds, l.SendP99Milliseconds, l.SettleP99Milliseconds, l.PauseMaxMilliseconds)
	return all
}

func similar(a, b measurement) bool { return !doubledOrHalved(a.value, b.value, a.floor) }

// doubledOrHalved is also true for a number that becomes known or unknown.
func doubledOrHalved(before, after *int64, floor int64) bool {
	if before == nil || after == nil {
		return before != after
	}
	low, high := min(*before, *after), max(*before, *after)
	return high > floor && high >= 2*low
}

func differ[T any](a, b T) bool { return !equality.Semantic.DeepEqual(a, b) }

// shouldWriteReplayStatus is shouldWriteStatus for a replay.
func shouldWriteReplayStatus(before, after v1alpha1.OutboxReplayStatus, sinceWrite time.Duration) bool {
	withoutCounts := func(s v1alpha1.OutboxReplayStatus) v1alpha1.OutboxReplayStatus {
		if s.Selected != nil {
			s.Selected = new(int64(0)) // The first count is written at once.
		}
		s.Replayed, s.Skipped = nil, nil
		return s
	}
	if differ(withoutCounts(before), withoutCounts(after)) {
		return true
	}
	if sinceWrite >= heartbeat {
		return differ(before, after)
	}
	return sinceWrite >= stepInterval && (doubledOrHalved(before.Replayed, after.Replayed, 0) || doubledOrHalved(before.Selected, after.Selected, 0))
}
