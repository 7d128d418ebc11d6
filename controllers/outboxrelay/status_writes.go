package outboxrelay

import (
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/scaling"
)

// A measurement that stays below its floor causes no early status write, even if it doubles. Small
// values fluctuate all the time in a healthy outbox.
const (
	floorSeconds = 5
	floorRows    = 100
	floorBytes   = 64 << 20
	floorMillis  = 1000
	// floorFromIdle is the events per minute above which an idle fleet counts as active again. A lower
	// rate often falls back to zero by chance.
	floorFromIdle = 10
)

// shouldWriteStatus reports whether a status write is due. Conditions and decisions are written at
// once, large changes of measurements after StepInterval, and the rest with the heartbeat.
func shouldWriteStatus(before, after v1beta1.OutboxRelayStatus, sinceWrite time.Duration) bool {
	replicasChanged := reconciling.Differ(before.Replicas, after.Replicas) || reconciling.Differ(before.ReadyReplicas, after.ReadyReplicas)
	stateChanged := reconciling.Differ(withoutMeasurements(before), withoutMeasurements(after))
	replicasSettled := replicasChanged && allOrNoneReady(after)
	switch {
	case stateChanged, replicasSettled, blockingChanged(before, after):
		return true
	case sinceWrite >= reconciling.Heartbeat:
		return reconciling.Differ(before, after)
	case sinceWrite >= reconciling.StepInterval:
		relaysChanged := replicasChanged || before.SpareReplicas != after.SpareReplicas
		return relaysChanged || recommendationChanged(before, after) || measurementsChanged(before, after)
	default:
		return false
	}
}

// measurementsChanged reports whether a measurement has changed by more than noise.
func measurementsChanged(before, after v1beta1.OutboxRelayStatus) bool {
	return startedOrStopped(before, after) ||
		reconciling.Differ(before.EventsInDoubt, after.EventsInDoubt) ||
		!slices.EqualFunc(measurements(before), measurements(after), similar)
}

func withoutMeasurements(status v1beta1.OutboxRelayStatus) v1beta1.OutboxRelayStatus {
	s := *status.DeepCopy()
	s.Replicas, s.ReadyReplicas, s.Backlog, s.Lease, s.EventsInDoubt = nil, nil, nil, nil, nil
	s.SpareReplicas = 0
	if s.Summary != nil {
		if s.Summary.LagSeconds != nil {
			s.Summary.LagSeconds = new(int64(0)) // A change between known and unknown is still written at once.
		}
		s.Summary.Blocked, s.Summary.OldestUnsentSeconds, s.Summary.DrainSeconds = nil, nil, nil
	}
	if c := catchingUp(&s); c != nil {
		c.Message = "" // The message contains the estimated end, which is a measurement.
	}
	if s.Scaling != nil {
		// A new size is written at once, but its explanation is not, because that can change with
		// every report.
		s.Scaling.Reason, s.Scaling.Message, s.Scaling.RecommendedReplicas, s.Scaling.HistoryCompleteAt = "", "", nil, nil
		s.Scaling.PerRelayPerMinute, s.Scaling.EstimatedDrainSeconds, s.Scaling.ActiveKeys, s.Scaling.BaselinePerMinute = nil, nil, nil, nil
		s.Scaling.ProvenPerRelayPerMinute, s.Scaling.BaselineHasOutages = nil, false
	}
	return s
}

// allOrNoneReady reports whether all desired relays are ready, or none is. Users and scripts wait
// for these two states.
func allOrNoneReady(s v1beta1.OutboxRelayStatus) bool {
	ready := valueOf(s.ReadyReplicas)
	areAllReady := ready == valueOf(valueOf(s.Scaling).DesiredReplicas) && ready == valueOf(s.Replicas)
	return ready == 0 || areAllReady
}

// recommendationChanged reports whether the scaling reason or the size recommended in mode Manual
// has changed, or the recommended lease has grown. Users act on these values, so even a small
// change is written.
func recommendationChanged(before, after v1beta1.OutboxRelayStatus) bool {
	was, is := valueOf(before.Scaling), valueOf(after.Scaling)
	advisesOtherSize := is.Reason == string(scaling.Manual) && reconciling.Differ(was.RecommendedReplicas, is.RecommendedReplicas)
	advisesLongerLease := valueOf(valueOf(after.Lease).ShortestSafeSeconds) > valueOf(valueOf(before.Lease).ShortestSafeSeconds)
	return was.Reason != is.Reason || advisesOtherSize || advisesLongerLease
}

func startedOrStopped(before, after v1beta1.OutboxRelayStatus) bool {
	was, is := valueOf(valueOf(before.Backlog).PublishedPerMinute), valueOf(valueOf(after.Backlog).PublishedPerMinute)
	hasStarted := was == 0 && is > floorFromIdle
	hasStopped := was > 0 && is == 0
	return hasStarted || hasStopped
}

// blockingChanged reports whether events have become blocked or unblocked, or a user has repaired
// FAILED events. A repair shows as fewer FAILED events, or fewer events blocked by them.
func blockingChanged(before, after v1beta1.OutboxRelayStatus) bool {
	was, is := valueOf(before.Backlog), valueOf(after.Backlog)
	wasBlocked, isBlocked := valueOf(was.Blocked) != 0, valueOf(is.Blocked) != 0
	hasFewerFailed := valueOf(is.Failed) < valueOf(was.Failed)
	hasFewerBehindFailed := len(was.BlockedBy) > 0 && valueOf(is.Blocked) < valueOf(was.Blocked)
	return wasBlocked != isBlocked || hasFewerFailed || hasFewerBehindFailed
}

// measurement is a number of the status, nil if unknown, with its noise floor.
type measurement struct {
	value *int64
	floor int64
}

func measurements(s v1beta1.OutboxRelayStatus) (all []measurement) {
	add := func(floor int64, values ...*int64) {
		for _, value := range values {
			all = append(all, measurement{value, floor})
		}
	}
	b, l := valueOf(s.Backlog), valueOf(s.Lease)
	add(0, b.Failed, b.Blocked, b.ExpiredLeases, b.RejectedStalePerMinute, l.ShortestSafeSeconds, l.RecoverySeconds)
	add(0, valueOf(s.Scaling).PerRelayPerMinute, valueOf(s.Scaling).BaselinePerMinute)
	add(floorSeconds, b.OldestEligibleAgeSeconds, b.OldestUnsentAgeSeconds, valueOf(s.Summary).DrainSeconds)
	add(floorRows, b.EstimatedRows, b.Eligible, b.InFlight, b.ArrivalsPerMinute, b.PublishedPerMinute, b.ReclaimedPerMinute)
	add(floorBytes, b.TableBytes)
	add(floorMillis, l.ClaimP99Milliseconds, l.SendP99Milliseconds, l.SettleP99Milliseconds, l.PauseMaxMilliseconds)
	return all
}

func similar(a, b measurement) bool { return !reconciling.DoubledOrHalved(a.value, b.value, a.floor) }
