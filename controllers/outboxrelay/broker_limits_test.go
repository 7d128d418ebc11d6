package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestStatusNamesARefusingTopic(t *testing.T) {
	t.Parallel()
	o := outbox()
	s := scopeWith(o, reporting(func(r *report.Report) {
		r.RefusingTopics = []report.RefusingTopic{{Name: "strict", Code: problem.BrokerFailed}, {Name: "<not a name>", Code: problem.TopicMissing}}
	}))
	c := meta.FindStatusCondition(s.status(o.Status).Conditions, v1alpha1.ConditionBrokerReachable)
	require.Equal(t, "False TopicUnavailable", string(c.Status)+" "+c.Reason)
	require.Contains(t, c.Message, `topic "strict" refuses records`)
	require.NotContains(t, c.Message, "not a name")
}

func TestStatusNamesTheBrokersQuota(t *testing.T) {
	t.Parallel()
	o := outbox()
	s := scopeWith(o, reporting(func(r *report.Report) { r.Backlog.OldestEligibleAgeSeconds, r.ThrottledMillis = 90, 50_000 }))
	s.policy.TargetBacklogAge = 30 * time.Second
	c := meta.FindStatusCondition(s.status(o.Status).Conditions, v1alpha1.ConditionBacklogWithinTarget)
	require.Equal(t, "False RateLimited", string(c.Status)+" "+c.Reason)
	require.Contains(t, c.Message, "quota")
	require.True(t, sampleOf(s).Throttled)
}
