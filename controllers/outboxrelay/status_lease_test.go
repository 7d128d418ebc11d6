package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/report"
)

// A day with two slow minutes changes the condition twice.
func TestLeaseSafeDoesNotFlap(t *testing.T) {
	t.Parallel()
	o := &v1beta1.OutboxRelay{Spec: v1beta1.OutboxRelaySpec{LeaseDurationSeconds: 10}}
	state, now := &relayState{}, time.Now()
	var current v1beta1.OutboxRelayStatus
	var changes []metav1.ConditionStatus
	reconcileOnce := func(change func(*report.Report)) {
		now = now.Add(15 * time.Second)
		r := healthy()
		change(&r)
		s := &relayScope{relay: o, now: now, state: state, observation: backlog.Observation{Responses: []backlog.Response{{At: now, Report: r}}}}
		s.setLease(&current)
		s.setLeaseSafe(&current)
		if is := meta.FindStatusCondition(current.Conditions, v1beta1.ConditionLeaseSafe).Status; len(changes) == 0 || changes[len(changes)-1] != is {
			changes = append(changes, is)
		}
	}
	for minute := range 24 * 60 {
		for range 4 {
			if minute == 600 || minute == 605 {
				reconcileOnce(latencies(5*time.Second, 0))
			} else {
				reconcileOnce(latencies(time.Duration(minute%20+1)*time.Millisecond, 0))
			}
		}
	}
	require.Equal(t, []metav1.ConditionStatus{metav1.ConditionTrue, metav1.ConditionFalse, metav1.ConditionTrue}, changes)
}

func TestShortLeaseNamesAFullLink(t *testing.T) {
	t.Parallel()
	s := &relayScope{relay: &v1beta1.OutboxRelay{}, now: time.Now(), state: &relayState{}}
	status := v1beta1.OutboxRelayStatus{Lease: &v1beta1.LeaseStatus{ShortestSafeSeconds: new(int64(45))}}
	s.setLeaseSafe(&status)
	require.Regexp(t, "backlog drains, the link .* a longer lease does not help$",
		meta.FindStatusCondition(status.Conditions, v1beta1.ConditionLeaseSafe).Message)
}

func TestShortLeaseWarnsOfDuplicatesOnlyWithAtLeastOnce(t *testing.T) {
	t.Parallel()
	message := func(spec v1beta1.OutboxRelaySpec) string {
		s := &relayScope{relay: &v1beta1.OutboxRelay{Spec: spec}, now: time.Now(), state: &relayState{}}
		status := v1beta1.OutboxRelayStatus{Lease: &v1beta1.LeaseStatus{ShortestSafeSeconds: new(int64(45))}}
		s.setLeaseSafe(&status)
		return meta.FindStatusCondition(status.Conditions, v1beta1.ConditionLeaseSafe).Message
	}
	require.Contains(t, message(v1beta1.OutboxRelaySpec{}), "30 s and may be published twice: set")
	require.Contains(t, message(v1beta1.OutboxRelaySpec{Delivery: v1beta1.DeliveryExactlyOnce}),
		"30 s and may have to be sent again, which delays its events: set")
}

// latencies adds a send latency and a process stall to a report.
func latencies(took, stall time.Duration) func(*report.Report) {
	return func(r *report.Report) {
		fast := &report.Latency{P50: 2, P99: 5, Max: 9}
		r.Latencies = report.Latencies{
			ClaimMillis: fast, SettleMillis: fast, SendMillis: &report.Latency{P50: 2, P99: took.Milliseconds(), Max: took.Milliseconds()},
		}
		r.StallMillis = stall.Milliseconds()
	}
}
