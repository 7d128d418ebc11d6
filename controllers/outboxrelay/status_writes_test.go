package outboxrelay

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func baseStatus() v1beta1.OutboxRelayStatus {
	return v1beta1.OutboxRelayStatus{
		ObservedGeneration: 1, Replicas: new(int32(2)), ReadyReplicas: new(int32(2)), EventsInDoubt: new(int64(1000)),
		Conditions: []metav1.Condition{{Type: v1beta1.ConditionReady, Status: metav1.ConditionTrue, Reason: "RelaysRunning"}},
		Backlog: &v1beta1.BacklogStatus{
			OldestEligibleAgeSeconds: new(int64(40)), Eligible: new(int64(1000)), Failed: new(int64(0)), TableBytes: new(int64(100 << 20)),
			SampledAt: new(metav1.NewTime(time.Unix(1000, 0))),
		},
		Scaling: &v1beta1.ScalingStatus{DesiredReplicas: new(int32(2)), Reason: "Stabilizing", Message: "for 10 s", PerRelayPerMinute: new(int64(3000))},
		Lease: &v1beta1.LeaseStatus{
			SendP99Milliseconds: new(int64(9)), PauseMaxMilliseconds: new(int64(1500)), ShortestSafeSeconds: new(int64(12)),
		},
	}
}

func TestStatusWriteIntervals(t *testing.T) {
	t.Parallel()
	const ( // As docs/contributing/invariants.md has them.
		never     = time.Duration(-1)
		once      = time.Duration(0)
		step      = 30 * time.Second
		unchanged = 10 * time.Minute
	)
	for name, tc := range map[string]struct {
		change func(*v1beta1.OutboxRelayStatus)
		// after is how long after the last write it is written.
		after time.Duration
	}{
		"nothing":                  {func(*v1beta1.OutboxRelayStatus) {}, never},
		"a condition":              {func(s *v1beta1.OutboxRelayStatus) { s.Conditions[0].Status = metav1.ConditionFalse }, once},
		"a generation":             {func(s *v1beta1.OutboxRelayStatus) { s.ObservedGeneration = 2 }, once},
		"a size":                   {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.DesiredReplicas = new(int32(3)) }, once},
		"a limit":                  {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.LimitedBy = "MaxReplicas" }, once},
		"the last relay has gone":  {func(s *v1beta1.OutboxRelayStatus) { s.ReadyReplicas = new(int32(0)) }, once},
		"some relays are ready":    {func(s *v1beta1.OutboxRelayStatus) { s.ReadyReplicas = new(int32(1)) }, step},
		"a relay is a spare":       {func(s *v1beta1.OutboxRelayStatus) { s.SpareReplicas = 1 }, step},
		"scaling reason":           {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.Reason = "WithinTarget" }, step},
		"scaling message":          {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.Message = "for 25 s" }, unchanged},
		"an age that doubles":      {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.OldestEligibleAgeSeconds = 80 }, step},
		"an age that halves":       {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.OldestEligibleAgeSeconds = 20 }, step},
		"an age that moves less":   {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.OldestEligibleAgeSeconds = 79 }, unchanged},
		"a backlog that is gone":   {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.Eligible = 0 }, step},
		"the first failed row":     {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.Failed = 1 }, step},
		"one more event in doubt":  {func(s *v1beta1.OutboxRelayStatus) { *s.EventsInDoubt++ }, step},
		"a number becomes unknown": {func(s *v1beta1.OutboxRelayStatus) { s.Backlog.Failed = nil }, step},
		"a longer safe lease":      {func(s *v1beta1.OutboxRelayStatus) { *s.Lease.ShortestSafeSeconds = 13 }, step},
		"a shorter safe lease":     {func(s *v1beta1.OutboxRelayStatus) { *s.Lease.ShortestSafeSeconds = 7 }, unchanged},
		"half of the safe lease":   {func(s *v1beta1.OutboxRelayStatus) { *s.Lease.ShortestSafeSeconds = 6 }, step},
		"sends of some ms":         {func(s *v1beta1.OutboxRelayStatus) { *s.Lease.SendP99Milliseconds = 900 }, unchanged},
		"doubled process stall":    {func(s *v1beta1.OutboxRelayStatus) { *s.Lease.PauseMaxMilliseconds = 3000 }, step},
		"higher throughput":        {func(s *v1beta1.OutboxRelayStatus) { *s.Scaling.PerRelayPerMinute = 5900 }, unchanged},
		"a baseline":               {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.BaselinePerMinute = new(int64(6000)) }, step},
		"doubled throughput":       {func(s *v1beta1.OutboxRelayStatus) { *s.Scaling.PerRelayPerMinute = 6000 }, step},
		"recommended size":         {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.RecommendedReplicas = new(int32(3)) }, unchanged},
		"another number of keys":   {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.ActiveKeys = new(int64(90)) }, unchanged},
		"another time to drain":    {func(s *v1beta1.OutboxRelayStatus) { s.Scaling.EstimatedDrainSeconds = new(int64(90)) }, unchanged},
		"history completion time": {func(s *v1beta1.OutboxRelayStatus) {
			s.Scaling.HistoryCompleteAt = new(metav1.NewTime(time.Unix(2000, 0)))
		}, unchanged},
		"blocked scale-up": {func(s *v1beta1.OutboxRelayStatus) {
			s.Scaling.ScaleUpBlockedUntil = new(metav1.NewTime(time.Unix(2000, 0)))
		}, once},
		"a larger table":  {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.TableBytes = 190 << 20 }, unchanged},
		"twice the table": {func(s *v1beta1.OutboxRelayStatus) { *s.Backlog.TableBytes = 200 << 20 }, step},
		"only the time": {func(s *v1beta1.OutboxRelayStatus) {
			s.Backlog.SampledAt = new(metav1.NewTime(time.Unix(2000, 0)))
		}, unchanged},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			after := baseStatus()
			tc.change(&after)
			if tc.after == never {
				require.False(t, shouldWriteStatus(baseStatus(), after, 24*time.Hour))
				return
			}
			require.True(t, shouldWriteStatus(baseStatus(), after, tc.after))
			if tc.after > 0 {
				require.False(t, shouldWriteStatus(baseStatus(), after, tc.after-1))
			}
		})
	}
}

func TestManualModeWritesChangedRecommendation(t *testing.T) {
	t.Parallel()
	before, after := baseStatus(), baseStatus()
	before.Scaling.Reason, after.Scaling.Reason = "Manual", "Manual"
	before.Scaling.RecommendedReplicas, after.Scaling.RecommendedReplicas = new(int32(3)), new(int32(2))
	require.True(t, shouldWriteStatus(before, after, reconciling.StepInterval))
	require.False(t, shouldWriteStatus(before, after, reconciling.StepInterval-1))
	require.False(t, shouldWriteStatus(after, after, reconciling.StepInterval))
}

func TestSmallNumbersCauseNoStatusWrite(t *testing.T) {
	t.Parallel()
	for before := range int64(floorSeconds) {
		for after := range int64(floorSeconds) {
			require.False(t, reconciling.DoubledOrHalved(&before, &after, floorSeconds))
		}
	}
}

func TestStartAndEndOfLightTrafficAreWritten(t *testing.T) {
	t.Parallel()
	for rates, isWritten := range map[[2]int64]bool{{48, 0}: true, {0, 48}: true, {48, 12}: false, {3, 0}: true, {0, 3}: false} {
		before, after := baseStatus(), baseStatus()
		before.Backlog.PublishedPerMinute, after.Backlog.PublishedPerMinute = &rates[0], &rates[1]
		require.Equal(t, isWritten, shouldWriteStatus(before, after, reconciling.StepInterval), rates)
	}
}

func TestRowsBlockedByFailedEventsAreWrittenAtOnce(t *testing.T) {
	t.Parallel()
	o := outbox()
	o.Spec.Ordering.Mode = v1beta1.OrderingKey
	withBlocked := func(rows int64, before v1beta1.OutboxRelayStatus) v1beta1.OutboxRelayStatus {
		return scopeWith(o, reporting(func(r *report.Report) { r.Backlog = &report.Backlog{Failed: 9, Blocked: rows} })).status(before)
	}
	free := withBlocked(0, o.Status)
	blocked := withBlocked(5000, free)
	require.Equal(t, []int64{0, 5000}, []int64{*free.Backlog.Blocked, *blocked.Backlog.Blocked})
	require.True(t, shouldWriteStatus(free, blocked, time.Second))
	require.True(t, shouldWriteStatus(blocked, withBlocked(0, blocked), time.Second))
	require.False(t, shouldWriteStatus(blocked, withBlocked(5001, blocked), reconciling.StepInterval))
	o.Spec.Ordering.Mode = v1beta1.OrderingNone
	require.Nil(t, withBlocked(0, blocked).Backlog.Blocked)
}

// A large fleet is sampled, so the number of reports varies.
func TestNumberOfReportsCausesNoStatusWrite(t *testing.T) {
	t.Parallel()
	failing := reporting(func(r *report.Report) { r.Broker.Code = problem.Unreachable })
	o := outbox()
	before := scopeWith(o, failing, healthy(), healthy()).status(o.Status)
	after := scopeWith(o, healthy(), failing, failing, healthy(), healthy()).status(before)
	require.Contains(t, after.Conditions[4].Message, "some of the relays: no connection to kafka:9092")
	require.False(t, shouldWriteStatus(before, after, time.Second))
}

func TestEveryMeasurementCanCauseAStatusWrite(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"Backlog", "Lease"} {
		fields := func(s v1beta1.OutboxRelayStatus) reflect.Value { return reflect.ValueOf(s).FieldByName(part).Elem() }
		for _, field := range reflect.VisibleFields(fields(baseStatus()).Type()) {
			if field.Name == "SampledAt" || field.Name == "CountLimit" || field.Name == "BlockedBy" {
				continue
			}
			before, after := baseStatus(), baseStatus()
			fields(before).FieldByName(field.Name).Set(reflect.ValueOf(new(int64(2 << 30))))
			fields(after).FieldByName(field.Name).Set(reflect.ValueOf(new(int64(1 << 30))))
			require.True(t, shouldWriteStatus(before, after, reconciling.StepInterval), field.Name)
		}
	}
}
