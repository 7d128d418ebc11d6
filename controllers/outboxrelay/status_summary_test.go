package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// runningScope has one ready relay of the current template.
func runningScope(change func(*report.Report), more ...report.Report) *relayScope {
	s := scopeWith(outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Mapping.Preset = v1beta1.PresetQueue }), append(more, reporting(change))...)
	s.policy.TargetBacklogAge = 30 * time.Second
	s.deployment = &appsv1.Deployment{Status: appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1}}
	return s
}

func blocked(failed, blocked int64) func(*report.Report) {
	return func(r *report.Report) {
		r.Backlog.Failed, r.Backlog.Blocked = failed, blocked
		if failed > 0 && blocked > 0 {
			r.Backlog.BlockedBy = []string{"7"}
		}
	}
}

func headlineOf(status v1beta1.OutboxRelayStatus) string {
	return status.Summary.State + " " + status.Summary.Reason
}

func TestSummaryNamesTheStateAndOnlyCurrentNumbers(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*report.Report){
		"Publishing RelaysRunning":   func(*report.Report) {},
		"Behind BacklogOverTarget":   func(r *report.Report) { r.Backlog.OldestEligibleAgeSeconds = 31 },
		"Blocked EventsFailed":       blocked(9, 15_009),
		"FailedEvents EventsFailed":  blocked(9, 0),
		"Blocked BlockedByRetries":   func(r *report.Report) { r.Backlog.Blocked, r.Backlog.OldestUnsentAgeSeconds = 5, 31 },
		"Outage BrokerUnreachable":   func(r *report.Report) { r.Broker.Code = problem.Unreachable },
		"Outage DatabaseUnreachable": func(r *report.Report) { r.Database.Code, r.Backlog.AgeSeconds = problem.Unreachable, 5 },
		"NotReady TableMissing":      func(r *report.Report) { r.Schema.Code, r.Backlog.AgeSeconds = problem.TableMissing, 5 },
	} {
		status := runningScope(change).status(v1beta1.OutboxRelayStatus{})
		require.Equal(t, want, headlineOf(status))
		require.Equal(t, want == "Outage DatabaseUnreachable" || want == "NotReady TableMissing", status.Summary.LagSeconds == nil, want)
		require.NotNil(t, status.Backlog.OldestEligibleAgeSeconds, "the last known sample stays")
		require.LessOrEqual(t, len(conditions.Problems(&v1beta1.OutboxRelaySpec{}, &status)), 1, want)
	}
}

func TestEventsThatFlowBesideOtherFailedEventsAreNotBlocked(t *testing.T) {
	t.Parallel()
	s := runningScope(func(r *report.Report) {
		r.Backlog.Failed, r.Backlog.Blocked, r.Backlog.OldestUnsentAgeSeconds = 1, 7000, 600
	})
	require.Equal(t, "FailedEvents EventsFailed", headlineOf(s.status(v1beta1.OutboxRelayStatus{})))
}

func TestBacklogThatDrainsAsPlannedSaysSo(t *testing.T) {
	t.Parallel()
	next := func(before v1beta1.OutboxRelayStatus, age float64, reason scaling.Reason, left time.Duration) v1beta1.OutboxRelayStatus {
		s := runningScope(func(r *report.Report) { r.Backlog.OldestEligibleAgeSeconds = age })
		s.now = time.Date(2026, 3, 1, 13, 0, 0, 0, time.FixedZone("CET", 3600))
		s.decision, s.drain, s.drains, s.policy.CatchUp = scaling.Decision{Desired: 1, Reason: reason}, left, true, 5*time.Minute
		return s.status(before)
	}
	first := next(v1beta1.OutboxRelayStatus{}, 136, scaling.CatchingUp, 4*time.Minute)
	require.Equal(t, "Behind CatchingUp", headlineOf(first))
	require.Equal(t, new(int64(240)), first.Summary.DrainSeconds)
	require.Equal(t, "the backlog drains as planned, and clears at about 12:04:00 UTC", catchingUp(&first).Message)
	require.False(t, shouldWriteStatus(first, next(first, 136, scaling.CatchingUp, 3*time.Minute), time.Minute), "the time left moves in steps")
	require.True(t, shouldWriteStatus(first, next(first, 136, scaling.CatchingUp, 2*time.Minute), time.Minute))

	require.Equal(t, "Behind CatchingUp", headlineOf(next(first, 20, scaling.WithinTarget, time.Second)), "the end of the drain")
	require.Equal(t, "Publishing RelaysRunning", headlineOf(next(first, 10, scaling.WithinTarget, time.Second)))
	require.Equal(t, "Behind CatchingUp", headlineOf(next(first, 136, scaling.Manual, time.Minute)))
	require.Equal(t, "Behind BacklogOverTarget", headlineOf(next(first, 20, scaling.WithinTarget, time.Hour)), "the drain has stopped near its end")
	for _, reason := range []scaling.Reason{scaling.Manual, scaling.BacklogOverTarget, scaling.CatchingUp} {
		slow := next(first, 136, reason, time.Hour)
		require.Equal(t, "Behind BacklogOverTarget", headlineOf(slow))
		require.Nil(t, slow.Summary.DrainSeconds)
	}
}

func TestCollectorThatRefusesTheLoginIsAWarning(t *testing.T) {
	t.Parallel()
	for code, want := range map[problem.Code]string{
		problem.CollectorLoginRefused: "Warning CollectorLoginRefused", problem.CollectorFailed: "Warning CollectorFailed",
		problem.OK: "Publishing RelaysRunning", "": "Publishing RelaysRunning", "OfALaterVersion": "Publishing RelaysRunning",
	} {
		s := runningScope(func(r *report.Report) { r.Collector = code }, reporting(func(r *report.Report) { r.Collector = problem.OK }))
		require.Nil(t, meta.FindStatusCondition(s.status(v1beta1.OutboxRelayStatus{}).Conditions, v1beta1.ConditionSpansExported))
		s.relay.Spec.Tracing = &v1beta1.Tracing{Collector: &v1beta1.Collector{URL: "https://collector:4318"}}
		require.Equal(t, want, headlineOf(s.status(v1beta1.OutboxRelayStatus{})))
	}
}

func TestRepairsAreWrittenAtOnce(t *testing.T) {
	t.Parallel()
	isWritten := func(from, to func(*report.Report)) bool {
		before := runningScope(from).status(v1beta1.OutboxRelayStatus{})
		return shouldWriteStatus(before, runningScope(to).status(before), time.Second)
	}
	require.True(t, isWritten(blocked(9, 0), blocked(9, 1)))
	require.True(t, isWritten(blocked(0, 3), blocked(0, 0)))
	require.True(t, isWritten(blocked(9, 900), blocked(8, 900)))
	require.True(t, isWritten(blocked(8, 900), blocked(8, 800)))
	require.False(t, isWritten(blocked(9, 900), blocked(10, 1000)))
	require.False(t, isWritten(blocked(0, 9), blocked(0, 8)), "retries come and go")
}

func TestLargeRowLimitUsesTheEstimate(t *testing.T) {
	t.Parallel()
	for estimate, want := range map[int64]string{0: "CountingStops", 49_000: "WithinLimits", 51_000: "TooManyRows"} {
		s := runningScope(func(r *report.Report) { r.Backlog.Eligible, r.Backlog.EstimatedRows = 10_000, estimate })
		s.relay.Spec.Backlog.LimitRows = 50_000
		require.Equal(t, want, meta.FindStatusCondition(s.status(v1beta1.OutboxRelayStatus{}).Conditions, v1beta1.ConditionBacklogOverLimit).Reason)
	}
}

func TestLastingMistakeSetsStalledAndAnOutageDoesNot(t *testing.T) {
	t.Parallel()
	stalledReason := func(code problem.Code, seconds int64, specAge time.Duration) string {
		s := runningScope(func(r *report.Report) {
			r.State, r.Broker = report.Waiting, report.Health{Code: code, ForSeconds: seconds}
		}, healthy())
		s.state.specChangedAt, s.deployment.Status.Replicas = s.now.Add(-specAge), 2
		s.deployment.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionFalse}}
		c := meta.FindStatusCondition(s.status(v1beta1.OutboxRelayStatus{}).Conditions, v1beta1.ConditionStalled)
		if c == nil {
			return ""
		}
		require.Contains(t, c.Message, "the previous relays still publish")
		return c.Reason
	}
	require.Equal(t, "TopicMissing", stalledReason(problem.TopicMissing, 60, time.Hour))
	require.Equal(t, "RolloutStuck", stalledReason(problem.OK, 3600, time.Hour))
	require.Empty(t, stalledReason(problem.TopicMissing, 59, time.Hour))
	require.Empty(t, stalledReason(problem.TopicMissing, 3600, time.Second), "the spec may just have been corrected")
	require.Empty(t, stalledReason(problem.Unreachable, 3600, time.Hour))
}

func TestTableOrderSaysThatAllEventsWait(t *testing.T) {
	t.Parallel()
	statusOf := func(onFailed string, change func(*report.Report)) (v1beta1.OutboxRelayStatus, []conditions.Problem) {
		s := runningScope(func(r *report.Report) {
			r.Publishing = report.Publishing{Code: problem.RowsNotServed, Cause: problem.TableBlocked}
			change(r)
		})
		s.relay.Spec.Ordering = v1beta1.Ordering{Mode: v1beta1.OrderingTable, OnFailed: onFailed}
		s.policy.TargetBacklogAge = 15 * time.Minute // The relays decide, whatever the target.
		status := s.status(v1beta1.OutboxRelayStatus{})
		return status, conditions.Problems(&s.relay.Spec, &status)
	}
	retried := func(failed int64, topics ...report.RefusingTopic) func(*report.Report) {
		return func(r *report.Report) {
			r.Backlog.Failed, r.Backlog.Blocked, r.Backlog.OldestUnsentAgeSeconds, r.RefusingTopics = failed, 5, 31, topics
		}
	}
	partition := report.RefusingTopic{Name: "orders.events", Code: problem.BrokerFailed, Partitions: []int32{2}}
	for _, c := range []struct {
		onFailed, reason, names string
		change                  func(*report.Report)
	}{
		{"", "EventsFailed", `FAILED row "7"`, blocked(1, 5)},
		{"", "BlockedByRetries", "retry", retried(0)},
		{"Skip", "BlockedByRetries", "retry", retried(1)},
		{"", "TopicUnavailable", "partition 2", retried(0, partition)},
		{"", "TopicUnavailable", "ordres", retried(0, report.RefusingTopic{Name: "ordres", Code: problem.TopicMissing})},
	} {
		status, problems := statusOf(c.onFailed, c.change)
		require.Equal(t, "Outage "+c.reason, headlineOf(status))
		require.Contains(t, problems[0].Message, "all events wait")
		require.Contains(t, problems[0].Message, c.names)
		require.EqualValues(t, 5, *status.Summary.Blocked)
		require.True(t, meta.IsStatusConditionFalse(status.Conditions, v1beta1.ConditionPublishing))
		require.NotNil(t, meta.FindStatusCondition(status.Conditions, v1beta1.ConditionKeyOrderKept))
		for _, condition := range status.Conditions {
			require.NotRegexp(t, "continue|same key|is within the target", condition.Message)
		}
	}

	status, _ := statusOf("", func(r *report.Report) {
		retried(0)(r)
		r.Publishing = report.Publishing{Code: problem.OK}
	})
	require.Equal(t, "Publishing RelaysRunning", headlineOf(status), "a retry that the relays do not report yet")
	_, problems := statusOf("", blocked(1, 0))
	require.Contains(t, problems[0].Message, "block all later events")
	_, problems = statusOf("Skip", blocked(1, 0))
	require.NotContains(t, problems[0].Message, "block")
}

func TestMissingIndexIsAWarningAndExplainsFailedStatements(t *testing.T) {
	t.Parallel()
	statusOf := func(finding, database problem.Code) v1beta1.OutboxRelayStatus {
		return runningScope(func(r *report.Report) {
			r.Findings, r.MissingIndexes, r.Database.Code = []problem.Code{finding}, []string{"outbox_shards"}, database
		}).status(v1beta1.OutboxRelayStatus{})
	}
	require.Equal(t, "Publishing RelaysRunning", headlineOf(statusOf(problem.OldSnapshot, problem.OK)))
	require.Equal(t, "Warning MarkUnconfirmed", headlineOf(statusOf(problem.MarkChanged, problem.OK)))
	for _, finding := range []problem.Code{problem.IndexMissing, problem.IndexInvalid, problem.IndexDifferent} {
		require.Equal(t, "Warning IndexesMissing", headlineOf(statusOf(finding, problem.OK)))
		failing := statusOf(finding, problem.DatabaseFailed)
		require.Contains(t, meta.FindStatusCondition(failing.Conditions, v1beta1.ConditionDatabaseReachable).Message, "(outbox_shards)")
		require.True(t, meta.IsStatusConditionTrue(failing.Conditions, v1beta1.ConditionReady))
	}
}
