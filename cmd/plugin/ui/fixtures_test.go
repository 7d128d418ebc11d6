package ui

import (
	"context"
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

func minutesAgo(minutes int) metav1.Time {
	return metav1.NewTime(time.Now().Add(-time.Duration(minutes) * time.Minute))
}

func addPoint(r *v1beta1.OutboxRelay, minutes int, age, perMinute, ready int64) {
	point := chartdata.Point{Time: minutesAgo(minutes).Time, AgeSeconds: &age, PublishedPerMinute: &perMinute, ReadyReplicas: &ready}
	r.Status.ChartData = chartdata.Encode(append(chartdata.Decode(r.Status.ChartData), point))
}

// exampleFleet has had about the same rate for an hour.
func exampleFleet(t *testing.T, namespace, name string, perSecond int64, change func(*v1beta1.OutboxRelay)) *v1beta1.OutboxRelay {
	t.Helper()
	require.NoError(t, client.IgnoreAlreadyExists(plugintest.Admin.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})))
	return plugintest.Fleet(t, namespace, name, func(r *v1beta1.OutboxRelay) {
		for minutes := 61; minutes > 0; minutes -= 10 {
			rate := int64(float64(60*perSecond) * (1 + 0.25*math.Sin(float64(int64(minutes-1)*perSecond)/7)))
			addPoint(r, minutes, 2, rate, 2)
		}
		r.Status.Backlog.PublishedPerMinute, r.Status.Backlog.Eligible = new(60*perSecond), new(perSecond*3/2)
		if change != nil {
			change(r)
		}
	})
}

// The reasons and messages of the examples are the operator's.
const overTarget = "the backlog age has exceeded the target of 30 s; this clears when it is down to 15 s"

func setFailed(r *v1beta1.OutboxRelay, count int64) {
	r.Status.Backlog.Failed = &count
	plugintest.SetCondition(r, v1beta1.ConditionFailedEvents, metav1.ConditionTrue, "EventsFailed", "some events are FAILED: replay or discard them")
}

func setStill(r *v1beta1.OutboxRelay, lastPoints int, age, waiting int64) {
	r.Status.Backlog.PublishedPerMinute, r.Status.Backlog.OldestEligibleAgeSeconds, r.Status.Backlog.Eligible = new(int64(0)), &age, &waiting
	points := chartdata.Decode(r.Status.ChartData)
	for i := range lastPoints {
		points[len(points)-1-i].PublishedPerMinute = new(int64(0))
	}
	r.Status.ChartData = chartdata.Encode(points)
}

// setBusy is a peak of orders, for which the fleet has grown twice.
func setBusy(r *v1beta1.OutboxRelay) {
	r.Status.ChartData = ""
	for _, p := range [][4]int{
		{62, 2, 410, 2},
		{52, 3, 460, 2},
		{42, 2, 430, 2},
		{33, 9, 720, 2},
		{29, 38, 760, 2},
		{26, 70, 1090, 3},
		{21, 34, 1130, 3},
		{16, 66, 1150, 3},
		{12, 135, 1160, 3},
		{9, 150, 1490, 4},
		{3, 74, 1520, 4},
	} {
		addPoint(r, p[0], int64(p[1]), int64(60*p[2]), int64(p[3]))
	}
	r.Status.Backlog.OldestEligibleAgeSeconds, r.Status.Backlog.Eligible, r.Status.ReadyReplicas = new(int64(74)), new(int64(10_000)), new(int32(4))
	r.Status.Scaling = &v1beta1.ScalingStatus{
		DesiredReplicas: new(int32(4)), Reason: "CatchingUp", EstimatedDrainSeconds: new(int64(305)),
		Message: "the backlog drains as planned; backlog age 74 s, target 30 s; 69600 events/min arrive and 91200 are published",
		Recent: []v1beta1.ScaleChange{
			{Time: minutesAgo(10), From: 3, To: 4, Reason: "BacklogOverTarget"}, {Time: minutesAgo(27), From: 2, To: 3, Reason: "BacklogOverTarget"},
		},
	}
	plugintest.SetCondition(r, v1beta1.ConditionBacklogWithinTarget, metav1.ConditionFalse, "CatchingUp", "the backlog drains as planned, and clears at about 12:05:05 UTC")
	r.Status.Backlog.EstimatedRows, r.Status.Version = new(int64(110_000)), "v0.0.0-dev"
	setFailed(r, 17)
	for i := range r.Status.Conditions {
		r.Status.Conditions[i].LastTransitionTime = minutesAgo(29)
	}
}

// createExamples returns the busy fleet.
func createExamples(t *testing.T) *v1beta1.OutboxRelay {
	t.Helper()
	exampleFleet(t, "shop", "carts", 96, func(r *v1beta1.OutboxRelay) {
		plugintest.SetCondition(r, v1beta1.ConditionBrokerReachable, metav1.ConditionTrue, "TopicUnavailable",
			`topic "carts.evnets" does not exist: events for such a topic wait and are retried, while events for other topics are published`)
	})
	exampleFleet(t, "payments", "ledger", 312, func(r *v1beta1.OutboxRelay) { r.Status.SpareReplicas = 1 })
	exampleFleet(t, "payments", "invoices", 24, func(r *v1beta1.OutboxRelay) { setFailed(r, 3) })
	exampleFleet(t, "logistics", "shipments", 58, func(r *v1beta1.OutboxRelay) {
		setStill(r, 2, 660, 10_000)
		plugintest.SetCondition(r, v1beta1.ConditionBrokerReachable, metav1.ConditionFalse, "BrokerUnreachable",
			"no connection to kafka-eu:9092: check that the broker runs, spec.kafka.bootstrapServers, its advertised addresses, and network policies")
		plugintest.SetCondition(r, v1beta1.ConditionBacklogWithinTarget, metav1.ConditionFalse, "BacklogOverTarget", overTarget)
	})
	exampleFleet(t, "logistics", "returns", 4, func(r *v1beta1.OutboxRelay) {
		r.Status.Backlog, r.Status.ChartData, r.Status.ReadyReplicas = nil, "", new(int32(0))
		plugintest.SetCondition(r, v1beta1.ConditionReady, metav1.ConditionFalse, "RelaysNotReady", "no relay is ready yet")
		plugintest.SetCondition(r, v1beta1.ConditionBacklogKnown, metav1.ConditionUnknown, "WaitingForRelays", "no relay is running yet")
	})
	exampleFleet(t, "shop", "newsletter", 9, func(r *v1beta1.OutboxRelay) {
		setStill(r, 3, 1260, 10_000)
		plugintest.SetCondition(r, v1beta1.ConditionBacklogKnown, metav1.ConditionUnknown, "Suspended", "no relay is running to sample the backlog")
		r.Spec.Suspend, r.Status.ReadyReplicas, r.Status.Scaling.DesiredReplicas = true, new(int32(0)), new(int32(0))
	})
	return exampleFleet(t, "shop", "orders", 1520, setBusy)
}

func createPod(t *testing.T, relay *v1beta1.OutboxRelay, suffix, node string, restarts int32) {
	t.Helper()
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: relay.Namespace, Name: relay.Name + "-" + suffix, Labels: resources.Selector(relay)},
		Spec:       corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Name: "relay", Image: "relayfleet"}}},
	}
	require.NoError(t, plugintest.Admin.Create(t.Context(), pod))
	t.Cleanup(func() {
		require.NoError(t, plugintest.Admin.Delete(context.WithoutCancel(t.Context()), pod, client.GracePeriodSeconds(0)))
	})
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "relay", RestartCount: restarts}}
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), pod))
}

func failures(count, firstID int, text string) (events []fleet.FailedEvent) {
	for i := range count {
		events = append(events, fleet.FailedEvent{ID: strconv.Itoa(firstID + 7*i), Error: text, FailedAt: new(minutesAgo(count - i + 4).Time)})
	}
	return events
}

func createReplay(t *testing.T, relay *v1beta1.OutboxRelay, who, why string) *v1beta1.OutboxReplay {
	t.Helper()
	replay := &v1beta1.OutboxReplay{
		ObjectMeta: metav1.ObjectMeta{Namespace: relay.Namespace, GenerateName: relay.Name + "-"},
		Spec: v1beta1.OutboxReplaySpec{
			Relay: v1beta1.ObjectReference{Name: relay.Name}, Selection: v1beta1.ReplaySelection{FailedBefore: metav1.Now()},
			RequestedBy: who, Reason: why, Execute: true,
		},
	}
	require.NoError(t, plugintest.Admin.Create(t.Context(), replay))
	t.Cleanup(func() { require.NoError(t, plugintest.Admin.Delete(context.WithoutCancel(t.Context()), replay)) })
	finishReplay(t, replay, 240)
	return replay
}

// finishReplay plays the operator, for a dry run or a replay.
func finishReplay(t *testing.T, replay *v1beta1.OutboxReplay, count int64) {
	t.Helper()
	replay.Status = v1beta1.OutboxReplayStatus{
		ObservedGeneration: replay.Generation, Selected: &count, Sample: []string{"4711", "4718"},
		Conditions: []metav1.Condition{{Type: v1beta1.ConditionReady, Status: metav1.ConditionTrue, Reason: "DryRun", LastTransitionTime: metav1.Now()}},
	}
	if replay.Spec.Execute {
		replay.Status.Replayed, replay.Status.Conditions[0].Reason = &count, "Replayed"
		replay.Status.FailedAgain, replay.Status.Pending = new(int64(0)), new(int64(0))
	}
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), replay))
}

func replaysOf(t *testing.T, relay *v1beta1.OutboxRelay) []v1beta1.OutboxReplay {
	t.Helper()
	var list v1beta1.OutboxReplayList
	require.NoError(t, plugintest.Admin.List(t.Context(), &list, client.InNamespace(relay.Namespace)))
	return list.Items
}
