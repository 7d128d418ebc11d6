package outboxrelay

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/lease"
)

// setLease fills in status.lease from the relays' latencies. It keeps the last measured times while
// relays are idle, and restores them from the status after a restart.
func (s *relayScope) setLease(status *v1beta1.OutboxRelayStatus) {
	if s.state.lease.IsEmpty() {
		s.state.lease = lease.Restore(s.now, storedTimes(status.Lease))
	}
	s.state.lease = s.state.lease.Observe(s.now, slowestTimes(s.observation))
	times := s.state.lease.Slowest()
	if !times.AreKnown() {
		return
	}
	status.Lease = &v1beta1.LeaseStatus{
		ClaimP99Milliseconds:  inMilliseconds(times.Claim),
		SendP99Milliseconds:   inMilliseconds(times.Send),
		SettleP99Milliseconds: inMilliseconds(times.Settle),
		PauseMaxMilliseconds:  inMilliseconds(times.Stall),
		ShortestSafeSeconds:   new(int64(lease.ShortestSafe(times).Seconds())),
		RecoverySeconds:       new(int64(lease.Recovery(inSeconds(s.relay.Spec.EffectiveLeaseDurationSeconds()), times).Seconds())),
	}
}

func (s *relayScope) setLeaseSafe(status *v1beta1.OutboxRelayStatus) {
	set := func(value metav1.ConditionStatus, reason, message string) {
		s.set(status, v1beta1.ConditionLeaseSafe, value, reason, message)
	}
	chosen := s.relay.Spec.EffectiveLeaseDurationSeconds()
	switch {
	case status.Lease == nil || status.Lease.ShortestSafeSeconds == nil:
		set(metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has reported latencies yet")
	case *status.Lease.ShortestSafeSeconds > int64(chosen):
		consequence := "may be published twice"
		if s.relay.Spec.Delivery == v1beta1.DeliveryExactlyOnce {
			consequence = "may have to be sent again, which delays its events"
		}
		set(metav1.ConditionFalse, conditions.ReasonLeaseTooShort, fmt.Sprintf(
			"a slow batch takes longer than the lease of %d s and %s: set spec.leaseDurationSeconds "+
				"to at least status.lease.shortestSafeSeconds, or fix the slow step that status.lease shows; "+
				"if sends are slow only while a backlog drains, the link to the broker may be full, "+
				"and then a longer lease does not help", chosen, consequence))
	default:
		set(metav1.ConditionTrue, conditions.ReasonLeaseLongEnough,
			fmt.Sprintf("the lease of %d s covers the measured latencies and process stalls", chosen))
	}
}

// slowestTimes returns the highest latencies of any relay, because all share one lease duration.
func slowestTimes(o backlog.Observation) lease.Times {
	var slowest lease.Times
	for _, a := range o.Responses {
		slowest = slowest.Slowest(lease.FromReport(a.Report))
	}
	return slowest
}

func storedTimes(l *v1beta1.LeaseStatus) lease.Times {
	if l == nil {
		return lease.Times{}
	}
	return lease.Times{
		Claim: fromMilliseconds(l.ClaimP99Milliseconds), Send: fromMilliseconds(l.SendP99Milliseconds),
		Settle: fromMilliseconds(l.SettleP99Milliseconds), Stall: fromMilliseconds(l.PauseMaxMilliseconds),
	}
}

// inMilliseconds converts a duration for the status. Zero means unknown, and becomes nil.
func inMilliseconds(d time.Duration) *int64 {
	if d == 0 {
		return nil
	}
	return new(d.Milliseconds())
}

func fromMilliseconds(n *int64) time.Duration { return time.Duration(valueOf(n)) * time.Millisecond }
