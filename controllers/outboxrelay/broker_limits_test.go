package outboxrelay

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestStatusNamesARefusingTopic(t *testing.T) {
	t.Parallel()
	o := outbox()
	s := scopeWith(o, reporting(func(r *report.Report) {
		r.RefusingTopics = []report.RefusingTopic{{Name: "strict", Code: problem.BrokerFailed}, {Name: "<not a name>", Code: problem.TopicMissing}}
	}))
	c := meta.FindStatusCondition(s.status(o.Status).Conditions, v1beta1.ConditionBrokerReachable)
	require.Equal(t, "False TopicUnavailable", string(c.Status)+" "+c.Reason)
	require.Contains(t, c.Message, `topic "strict" refuses records`)
	require.NotContains(t, c.Message, "not a name")
}

func TestStatusNamesThePartitionsOfAllRelaysAndHoldsTheSize(t *testing.T) {
	t.Parallel()
	refusing := func(partitions ...int32) report.Report {
		return reporting(func(r *report.Report) {
			r.RefusingTopics = []report.RefusingTopic{{Name: "orders.events", Code: problem.BrokerFailed, Partitions: partitions}}
		})
	}
	o := outbox()
	s := scopeWith(o, refusing(2, 5), refusing(0, 5))
	c := meta.FindStatusCondition(s.status(o.Status).Conditions, v1beta1.ConditionBrokerReachable)
	require.Equal(t, "False TopicUnavailable", string(c.Status)+" "+c.Reason)
	require.Contains(t, c.Message, `topic "orders.events" refuses records in partitions 0, 2, 5: those events wait and other partitions continue`)
	require.Equal(t, scaling.Unavailable, sampleOf(s).Broker)

	busy := refusing(2)
	busy.Busy = &report.Busy{Millis: 50_000, Published: 1000}
	require.Equal(t, scaling.Available, sampleOf(scopeWith(o, busy)).Broker, "a burst on the working partitions")
}

func TestPublishingNamesThePartitionsThatHoldEventsBack(t *testing.T) {
	t.Parallel()
	saying := func(code, cause problem.Code, partitions ...int32) report.Report {
		return reporting(func(r *report.Report) {
			r.Publishing = report.Publishing{Code: code, Cause: cause}
			if partitions != nil {
				r.RefusingTopics = []report.RefusingTopic{{Name: "orders.events", Code: problem.BrokerFailed, Partitions: partitions}}
			}
		})
	}
	const named = `topic "orders.events" refuses records in partitions 2, 5; with ExactlyOnce`
	owner, spare := saying(problem.RowsNotServed, problem.TopicUnavailable, 2, 5), saying(problem.RowsNotServed, problem.CauseUnknown)
	recovered := saying(problem.RowsNotServed, problem.TopicUnavailable)
	for name, tc := range map[string]struct {
		relays          []report.Report
		reason, message string
	}{
		"an owner and a spare":   {[]report.Report{spare, owner}, "TopicUnavailable", named},
		"a spare with a finding": {[]report.Report{saying(problem.RowsNotServed, problem.OldSnapshot), owner}, "TopicUnavailable", named},
		"a restarted owner":      {[]report.Report{spare, saying(problem.Unchecked, "", 2, 5)}, "TopicUnavailable", named},
		"just recovered":         {[]report.Report{recovered}, "TopicUnavailable", "have refused"},
		"no partition is out":    {[]report.Report{spare}, "CauseUnknown", "unknown"},
		"another symptom":        {[]report.Report{saying(problem.ShardWithoutOwner, problem.CauseUnknown, 2)}, "ShardWithoutOwner", "lock"},
	} {
		o := outbox()
		o.Spec.Delivery = v1beta1.DeliveryExactlyOnce
		c := meta.FindStatusCondition(scopeWith(o, tc.relays...).status(o.Status).Conditions, v1beta1.ConditionPublishing)
		require.Equal(t, "False "+tc.reason, string(c.Status)+" "+c.Reason, name)
		require.Contains(t, c.Message, tc.message, name)
	}
}

func TestWrongTopicIsAWarningWhileOtherTopicsFlow(t *testing.T) {
	t.Parallel()
	var status v1beta1.OutboxRelayStatus
	state, wrong := &relayState{}, []report.RefusingTopic{{Name: "ordres", Code: problem.TopicMissing}}
	after := func(inserted, published, blocked int64, others ...report.RefusingTopic) string {
		s := runningScope(func(r *report.Report) {
			r.RefusingTopics, r.Rates.Published = append(others, wrong...), published
			r.Backlog.Inserted, r.Backlog.Blocked, r.Backlog.OldestUnsentAgeSeconds = &inserted, blocked, 600
		})
		s.state = state
		status = s.status(status)
		return headlineOf(status)
	}
	broker := func() string {
		c := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBrokerReachable)
		return string(c.Status) + ": " + c.Message
	}
	require.Equal(t, "Outage TopicUnavailable", after(10, 0, 0), "nothing has ever flowed")
	require.Regexp(t, `^False: topic "ordres" does not exist.*no other events are being published`, broker())
	require.Equal(t, "Warning TopicUnavailable", after(20, 10, 0))
	require.Regexp(t, `^True: topic "ordres" does not exist`, broker())
	require.Equal(t, "Blocked TopicUnavailable", after(20, 10, 3), "later events of the rows' keys wait")
	require.Equal(t, "Warning TopicUnavailable", after(20, 0, 0), "a quiet night")
	state = &relayState{}
	require.Equal(t, "Warning TopicUnavailable", after(20, 0, 0), "a restart of the operator")
	require.Equal(t, "Outage TopicUnavailable", after(21, 0, 0), "rows arrive, and none is published")
	require.Equal(t, "Outage TopicUnavailable", after(30, 9, 0, report.RefusingTopic{Name: "orders.events", Code: problem.TopicMissing}), "the fleet's own topic")
	require.Equal(t, "Outage TopicUnavailable", after(30, 9, 0, report.RefusingTopic{Name: "strict", Code: problem.BrokerFailed}), "an outage of a topic")
}

func TestTopicMessagesSayThatKeysBlockOtherTopics(t *testing.T) {
	t.Parallel()
	message := func(mode string, topic report.RefusingTopic) string {
		s := runningScope(func(r *report.Report) { r.RefusingTopics, r.Rates.Published = []report.RefusingTopic{topic}, 10 })
		s.relay.Spec.Ordering.Mode = mode
		return meta.FindStatusCondition(s.status(v1beta1.OutboxRelayStatus{}).Conditions, v1beta1.ConditionBrokerReachable).Message
	}
	for others, topic := range map[string]report.RefusingTopic{
		"events for other topics are published": {Name: "audit", Code: problem.TopicMissing},
		"other topics continue":                 {Name: "audit", Code: problem.BrokerFailed},
		"other partitions continue":             {Name: "audit", Code: problem.BrokerFailed, Partitions: []int32{2}},
	} {
		require.Contains(t, message(v1beta1.OrderingKey, topic), others+", except for later events with the same key, which are blocked")
		require.Regexp(t, others+"($|;)", message(v1beta1.OrderingNone, topic))
	}
}

func TestMetricNamesAWrongTopic(t *testing.T) {
	t.Parallel()
	metrics, registry := newFleetMetrics(), prometheus.NewPedanticRegistry()
	metrics.set(types.NamespacedName{Namespace: "shop", Name: "orders"}, fleetSnapshot{wrongTopics: []report.RefusingTopic{{Name: "ordres"}}})
	require.NoError(t, registry.Register(metrics))
	families, err := registry.Gather()
	require.NoError(t, err)
	require.Regexp(t, `relayfleet_fleet_wrong_topic.*"topic" +value:"ordres"`, fmt.Sprint(families))
}

func TestStatusNamesTheBrokersQuota(t *testing.T) {
	t.Parallel()
	o := outbox()
	s := scopeWith(o, reporting(func(r *report.Report) { r.Backlog.OldestEligibleAgeSeconds, r.ThrottledMillis = 90, 50_000 }))
	s.policy.TargetBacklogAge = 30 * time.Second
	c := meta.FindStatusCondition(s.status(o.Status).Conditions, v1beta1.ConditionBacklogWithinTarget)
	require.Equal(t, "False RateLimited", string(c.Status)+" "+c.Reason)
	require.Contains(t, c.Message, "quota")
	require.True(t, sampleOf(s).Throttled)
}

func TestStatusNamesTheClockOrTheMissingRight(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*report.Report){
		`topic "orders.events": the timestamps of records come from the relay's clock`: func(r *report.Report) {
			r.Broker = report.Health{Code: problem.BrokerFailed, Details: []string{problem.DetailClock}}
		},
		`topic "own" refuses records (the timestamps of records come from the relay's clock`: func(r *report.Report) {
			r.RefusingTopics = []report.RefusingTopic{{Name: "own", Code: problem.BrokerFailed, RefusesTimestamps: true}}
		},
		`topic "orders.events": grant Write`: func(r *report.Report) { r.Broker.Code = problem.TopicForbidden },
		`topic "own" does not allow Write`: func(r *report.Report) {
			r.RefusingTopics = []report.RefusingTopic{{Name: "own", Code: problem.TopicForbidden}}
		},
	} {
		o := outbox()
		c := meta.FindStatusCondition(scopeWith(o, reporting(change)).status(o.Status).Conditions, v1beta1.ConditionBrokerReachable)
		require.Contains(t, c.Message, want)
	}
}
