package controllers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

func calm() v1alpha1.OutboxRelayStatus {
	return v1alpha1.OutboxRelayStatus{
		ObservedGeneration: 1, Replicas: new(int32(2)), ReadyReplicas: new(int32(2)),
		Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue, Reason: "RelaysRunning"}},
		Backlog: &v1alpha1.BacklogStatus{
			OldestEligibleAgeSeconds: new(int64(40)), Eligible: new(int64(1000)), Failed: new(int64(0)), TableBytes: new(int64(100 << 20)),
			SampledAt: new(metav1.NewTime(time.Unix(1000, 0))),
		},
		Scaling: &v1alpha1.ScalingStatus{DesiredReplicas: new(int32(2)), Reason: "Stabilizing", Message: "for 10 s", PerRelayPerMinute: new(int64(3000))},
		Lease: &v1alpha1.LeaseStatus{
			SendP99Milliseconds: new(int64(9)), PauseMaxMilliseconds: new(int64(1500)), ShortestSafeSeconds: new(int64(12)),
		},
	}
}

func TestWhatIsWorthAWrite(t *testing.T) {
	t.Parallel()
	const ( // As docs/guarantees.md has them.
		never     = time.Duration(-1)
		once      = time.Duration(0)
		step      = 30 * time.Second
		unchanged = 10 * time.Minute
	)
	for name, tc := range map[string]struct {
		change func(*v1alpha1.OutboxRelayStatus)
		// after is how long after the last write it is written.
		after time.Duration
	}{
		"nothing":                  {func(*v1alpha1.OutboxRelayStatus) {}, never},
		"a condition":              {func(s *v1alpha1.OutboxRelayStatus) { s.Conditions[0].Status = metav1.ConditionFalse }, once},
		"a generation":             {func(s *v1alpha1.OutboxRelayStatus) { s.ObservedGeneration = 2 }, once},
		"a size":                   {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.DesiredReplicas = new(int32(3)) }, once},
		"a limit":                  {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.LimitedBy = "MaxReplicas" }, once},
		"the last relay has gone":  {func(s *v1alpha1.OutboxRelayStatus) { s.ReadyReplicas = new(int32(0)) }, once},
		"some relays are ready":    {func(s *v1alpha1.OutboxRelayStatus) { s.ReadyReplicas = new(int32(1)) }, step},
		"another reason to stay":   {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.Reason = "WithinTarget" }, step},
		"another sentence":         {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.Message = "for 25 s" }, unchanged},
		"an age that doubles":      {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.OldestEligibleAgeSeconds = 80 }, step},
		"an age that halves":       {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.OldestEligibleAgeSeconds = 20 }, step},
		"an age that moves less":   {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.OldestEligibleAgeSeconds = 79 }, unchanged},
		"a backlog that is gone":   {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.Eligible = 0 }, step},
		"the first failed row":     {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.Failed = 1 }, step},
		"a number becomes unknown": {func(s *v1alpha1.OutboxRelayStatus) { s.Backlog.Failed = nil }, step},
		"a longer safe lease":      {func(s *v1alpha1.OutboxRelayStatus) { *s.Lease.ShortestSafeSeconds = 13 }, step},
		"a shorter safe lease":     {func(s *v1alpha1.OutboxRelayStatus) { *s.Lease.ShortestSafeSeconds = 7 }, unchanged},
		"half of the safe lease":   {func(s *v1alpha1.OutboxRelayStatus) { *s.Lease.ShortestSafeSeconds = 6 }, step},
		"sends of some ms":         {func(s *v1alpha1.OutboxRelayStatus) { *s.Lease.SendP99Milliseconds = 900 }, unchanged},
		"a pause that doubles":     {func(s *v1alpha1.OutboxRelayStatus) { *s.Lease.PauseMaxMilliseconds = 3000 }, step},
		"a stronger relay":         {func(s *v1alpha1.OutboxRelayStatus) { *s.Scaling.PerRelayPerMinute = 5900 }, unchanged},
		"a relay twice as strong":  {func(s *v1alpha1.OutboxRelayStatus) { *s.Scaling.PerRelayPerMinute = 6000 }, step},
		"other advice":             {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.RecommendedReplicas = new(int32(3)) }, unchanged},
		"another number of keys":   {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.ActiveKeys = new(int64(90)) }, unchanged},
		"another time to drain":    {func(s *v1alpha1.OutboxRelayStatus) { s.Scaling.EstimatedDrainSeconds = new(int64(90)) }, unchanged},
		"a memory that begins": {func(s *v1alpha1.OutboxRelayStatus) {
			s.Scaling.HistoryCompleteAt = new(metav1.NewTime(time.Unix(2000, 0)))
		}, unchanged},
		"relays that did not help": {func(s *v1alpha1.OutboxRelayStatus) {
			s.Scaling.ScaleUpBlockedUntil = new(metav1.NewTime(time.Unix(2000, 0)))
		}, once},
		"a larger table":  {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.TableBytes = 190 << 20 }, unchanged},
		"twice the table": {func(s *v1alpha1.OutboxRelayStatus) { *s.Backlog.TableBytes = 200 << 20 }, step},
		"only the time": {func(s *v1alpha1.OutboxRelayStatus) {
			s.Backlog.SampledAt = new(metav1.NewTime(time.Unix(2000, 0)))
		}, unchanged},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			after := calm()
			tc.change(&after)
			if tc.after == never {
				require.False(t, worthWriting(calm(), after, 24*time.Hour))
				return
			}
			require.True(t, worthWriting(calm(), after, tc.after))
			if tc.after > 0 {
				require.False(t, worthWriting(calm(), after, tc.after-1))
			}
		})
	}
}

// With a size by hand only the message says what mode Auto would have.
func TestAdviceIsWorthAWriteInModeManual(t *testing.T) {
	t.Parallel()
	before, after := calm(), calm()
	before.Scaling.Reason, after.Scaling.Reason = "Manual", "Manual"
	before.Scaling.RecommendedReplicas, after.Scaling.RecommendedReplicas = new(int32(3)), new(int32(2))
	require.True(t, worthWriting(before, after, stepInterval))
	require.False(t, worthWriting(before, after, stepInterval-1))
	require.False(t, worthWriting(after, after, stepInterval))
}

func TestAnOutboxAtRestIsQuiet(t *testing.T) {
	t.Parallel()
	for before := range int64(quietSeconds) {
		for after := range int64(quietSeconds) {
			require.False(t, stepped(&before, &after, quietSeconds))
		}
	}
}

// Of a large fleet only a sample is asked, and never the same number is known.
func TestHowManyRelaysAnswerIsNoNews(t *testing.T) {
	t.Parallel()
	ill := reporting(func(r *report.Report) { r.Broker.Code = report.Unreachable })
	o := (&world{}).outbox()
	before := seen(o, ill, healthy(), healthy()).status(o.Status)
	after := seen(o, healthy(), ill, ill, healthy(), healthy()).status(before)
	require.Contains(t, after.Conditions[3].Message, "some of the relays: no connection to kafka:9092")
	require.False(t, worthWriting(before, after, time.Second))
}

func TestNothingIsWrittenWhenNothingChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	w.waitFor(v1alpha1.ConditionBacklogKnown, metav1.ConditionTrue, reasonSampled)
	w.passes(1)

	versions := func() []string {
		var account corev1.ServiceAccount
		require.NoError(t, admin.Get(t.Context(), types.NamespacedName{Namespace: w.namespace, Name: "orders-relay"}, &account))
		return []string{w.get().ResourceVersion, w.deployment().ResourceVersion, account.ResourceVersion, w.settings()[0].ResourceVersion}
	}
	before := versions()
	w.requests.anew()
	w.passes(3)
	require.Equal(t, before, versions())
	require.Empty(t, w.requests.anew(), "a write that changes nothing is one, too")
}
