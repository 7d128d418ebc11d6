package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestBacklogOverLimitDoesNotFlap(t *testing.T) {
	t.Parallel()
	o := outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Backlog = v1beta1.BacklogLimits{LimitRows: 1000, LimitBytes: 1000}
	})
	waiting := func(rows, bytes int64) *relayScope {
		return scopeWith(o, reporting(func(r *report.Report) { r.Backlog.Eligible, r.Backlog.TableBytes = rows, &bytes }))
	}
	before := waiting(1001, 1).status(o.Status)
	require.False(t, shouldWriteStatus(before, waiting(901, 1).status(before), time.Second))
	require.True(t, shouldWriteStatus(before, waiting(900, 1).status(before), time.Second))
	before = waiting(1, 1001).status(o.Status)
	require.False(t, shouldWriteStatus(before, waiting(1, 901).status(before), time.Second))
	require.True(t, shouldWriteStatus(before, waiting(1, 900).status(before), time.Second))
}

func TestBacklogConditionNamesTheRateLimit(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		limit        int32
		age          float64
		waitedMillis int64
		broker       problem.Code
		want         string
	}{
		"events wait for the limit": {100, 90, 50_000, problem.OK, "False RateLimited"},
		"within the target":         {100, 9, 50_000, problem.OK, "True WithinTarget"},
		"a short burst has waited":  {100, 90, 900, problem.OK, "False BacklogOverTarget"},
		"an outage has begun":       {100, 90, 50_000, problem.Unreachable, "False BacklogOverTarget"},
		"the limit was removed":     {0, 90, 50_000, problem.OK, "False BacklogOverTarget"},
	} {
		o := outbox(func(o *v1beta1.OutboxRelay) { o.Spec.MaxEventsPerSecond = tc.limit })
		after := func(seconds int64, before v1beta1.OutboxRelayStatus) v1beta1.OutboxRelayStatus {
			s := scopeWith(o, reporting(func(r *report.Report) {
				r.Backlog.OldestEligibleAgeSeconds, r.RateLimitedMillis, r.Broker.Code = tc.age+float64(seconds), tc.waitedMillis+seconds, tc.broker
			}))
			s.policy.TargetBacklogAge = 30 * time.Second
			return s.status(before)
		}
		status := after(0, o.Status)
		c := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBacklogWithinTarget)
		require.Equal(t, tc.want, string(c.Status)+" "+c.Reason, name)
		require.False(t, shouldWriteStatus(status, after(5, status), time.Minute), name)
	}
}
