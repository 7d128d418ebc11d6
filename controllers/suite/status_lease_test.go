package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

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

func TestStatusReportsShortestSafeLease(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.LeaseDurationSeconds = 10 })
	f.create(o)
	first, second := f.pod(o, noProblem), f.pod(o, noProblem)
	stop := f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionLeaseSafe, metav1.ConditionUnknown, conditions.ReasonNotReported)
	require.Nil(t, f.get().Status.Lease)

	f.setReport(o, first, latencies(20*time.Millisecond, time.Millisecond))
	c := f.waitFor(v1beta1.ConditionLeaseSafe, metav1.ConditionTrue, conditions.ReasonLeaseLongEnough)
	require.Equal(t, "the lease of 10 s covers the measured latencies and process stalls", c.Message)

	// Each time is the maximum over all relays.
	f.setReport(o, first, latencies(5*time.Second, time.Millisecond))
	f.setReport(o, second, latencies(20*time.Millisecond, 3*time.Second))
	c = f.waitFor(v1beta1.ConditionLeaseSafe, metav1.ConditionFalse, conditions.ReasonLeaseTooShort)
	require.Contains(t, c.Message, "set spec.leaseDurationSeconds to at least status.lease.shortestSafeSeconds")
	require.Equal(t, 1, f.countEvents(conditions.ReasonLeaseTooShort))
	lease := f.get().Status.Lease
	require.EqualValues(t, 5, *lease.ClaimP99Milliseconds)
	require.EqualValues(t, 5000, *lease.SendP99Milliseconds)
	require.EqualValues(t, 3000, *lease.PauseMaxMilliseconds)
	require.EqualValues(t, 17, *lease.ShortestSafeSeconds)
	require.EqualValues(t, 12, *lease.RecoverySeconds)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	require.Equal(t, status.CurrentStatus, f.kstatus())

	// Another operator knows it from the status, though the relays are fast again.
	stop()
	f.setReport(o, first, latencies(20*time.Millisecond, time.Millisecond))
	f.setReport(o, second, noProblem)
	f.startOperator()
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.LeaseDurationSeconds = 16 })
	f.waitFor(v1beta1.ConditionLeaseSafe, metav1.ConditionFalse, conditions.ReasonLeaseTooShort)
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.LeaseDurationSeconds = 17 })
	f.waitFor(v1beta1.ConditionLeaseSafe, metav1.ConditionTrue, conditions.ReasonLeaseLongEnough)
	require.Equal(t, 1, f.countEvents(conditions.ReasonLeaseTooShort))
}
