package controllers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/report"
)

// sends makes of a report one of a relay at work.
func sends(took, pause time.Duration) func(*report.Report) {
	return func(r *report.Report) {
		fast := &report.Latency{P50: 2, P99: 5, Max: 9}
		r.Latencies = report.Latencies{
			ClaimMillis: fast, SettleMillis: fast, SendMillis: &report.Latency{P50: 2, P99: took.Milliseconds(), Max: took.Milliseconds()},
		}
		r.StandstillMillis = pause.Milliseconds()
	}
}

func TestTheStatusSaysHowLongALeaseHasToBe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) { o.Spec.LeaseDurationSeconds = 10 })
	w.create(o)
	first, second := w.pod(o, well), w.pod(o, well)
	stop := w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionLeaseSafe, metav1.ConditionUnknown, reasonNotReported)
	require.Nil(t, w.get().Status.Lease)

	w.says(o, first, sends(20*time.Millisecond, time.Millisecond))
	c := w.waitFor(v1alpha1.ConditionLeaseSafe, metav1.ConditionTrue, reasonLeaseLongEnough)
	require.Equal(t, "the lease of 10 s covers the relays' own times and pauses", c.Message)

	// The slowest of each counts, whichever relay it is of.
	w.says(o, first, sends(5*time.Second, time.Millisecond))
	w.says(o, second, sends(20*time.Millisecond, 3*time.Second))
	c = w.waitFor(v1alpha1.ConditionLeaseSafe, metav1.ConditionFalse, reasonLeaseTooShort)
	require.Contains(t, c.Message, "write what status.lease.shortestSafeSeconds says into spec.leaseDurationSeconds")
	require.Equal(t, 1, w.events(reasonLeaseTooShort))
	lease := w.get().Status.Lease
	require.EqualValues(t, 5, *lease.ClaimP99Milliseconds)
	require.EqualValues(t, 5000, *lease.SendP99Milliseconds)
	require.EqualValues(t, 3000, *lease.PauseMaxMilliseconds)
	require.EqualValues(t, 17, *lease.ShortestSafeSeconds)
	require.EqualValues(t, 12, *lease.RecoverySeconds)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	require.Equal(t, status.CurrentStatus, w.kstatus())

	// Another operator knows it from the status, though the relays are fast again.
	stop()
	w.says(o, first, sends(20*time.Millisecond, time.Millisecond))
	w.says(o, second, well)
	w.startOperator()
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.LeaseDurationSeconds = 16 })
	w.waitFor(v1alpha1.ConditionLeaseSafe, metav1.ConditionFalse, reasonLeaseTooShort)
	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.LeaseDurationSeconds = 17 })
	w.waitFor(v1alpha1.ConditionLeaseSafe, metav1.ConditionTrue, reasonLeaseLongEnough)
	require.Equal(t, 1, w.events(reasonLeaseTooShort))
}

// A day with a minute of trouble: the condition changes twice.
func TestLeaseSafeDoesNotFlap(t *testing.T) {
	t.Parallel()
	o := &v1alpha1.OutboxRelay{Spec: v1alpha1.OutboxRelaySpec{LeaseDurationSeconds: 10}}
	memory, now := &track{}, time.Now()
	var current v1alpha1.OutboxRelayStatus
	var changes []metav1.ConditionStatus
	pass := func(say func(*report.Report)) {
		now = now.Add(15 * time.Second)
		r := healthy()
		say(&r)
		s := &scope{relay: o, now: now, track: memory, observation: backlog.Observation{Answers: []backlog.Answer{{At: now, Report: r}}}}
		s.setLease(&current)
		s.setLeaseSafe(&current)
		if is := meta.FindStatusCondition(current.Conditions, v1alpha1.ConditionLeaseSafe).Status; len(changes) == 0 || changes[len(changes)-1] != is {
			changes = append(changes, is)
		}
	}
	for minute := range 24 * 60 {
		for range 4 {
			if minute == 600 || minute == 605 {
				pass(sends(5*time.Second, 0))
			} else {
				pass(sends(time.Duration(minute%20+1)*time.Millisecond, 0))
			}
		}
	}
	require.Equal(t, []metav1.ConditionStatus{metav1.ConditionTrue, metav1.ConditionFalse, metav1.ConditionTrue}, changes)
}
