package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestNewFleetIsWarnedOnlyIfItCannotSample(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	pod := f.pod(o, func(r *report.Report) { r.Backlog = nil })
	f.startOperator()
	f.waitForText(v1beta1.ConditionBacklogKnown, conditions.ReasonWaitingForRelays, "have not sampled the backlog yet")
	var events eventsv1.EventList
	require.NoError(t, admin.List(t.Context(), &events, client.InNamespace(f.namespace)))
	for _, event := range events.Items {
		require.NotEqual(t, corev1.EventTypeWarning, event.Type, event.Note)
	}

	f.setReport(o, pod, func(r *report.Report) { r.Backlog, r.Database.ForSeconds, r.Schema.ForSeconds = nil, 30, 30 })
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonTableNotSampled)
	require.Equal(t, 1, f.countEvents(conditions.ReasonTableNotSampled))
}

// The relay reports that the database has only just become usable, as it does after a timeout.
func TestLongRunningRelayWithoutASampleIsNotCalledStarting(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	pod := f.pod(o, func(r *report.Report) { r.Backlog = nil })
	running := &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(time.Now().Add(-time.Hour))}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resources.ContainerName, State: corev1.ContainerState{Running: running}}}
	require.NoError(t, admin.Status().Update(t.Context(), pod))
	f.startOperator()
	f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonTableNotSampled)
}

func TestKilledRelayIsNotBlamedOnTheNetwork(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	pod := f.pod(o, noProblem)
	f.relays.set(pod.Status.PodIP+":8080", f.relays.unreachable)
	setContainer := func(state corev1.ContainerState) {
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resources.ContainerName, State: state}}
		require.NoError(t, admin.Status().Update(t.Context(), pod))
	}
	setContainer(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}})
	f.startOperator()
	f.waitForText(v1beta1.ConditionBacklogKnown, conditions.ReasonWaitingForRelays, "starting or restarting")

	// A relay that has frozen or lost its node counts as running, but is not ready.
	setContainer(corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(time.Now().Add(-time.Hour))}})
	c := f.waitFor(v1beta1.ConditionBacklogKnown, metav1.ConditionFalse, conditions.ReasonNoRelayAnswers)
	require.Contains(t, c.Message, "check the pods' events and logs")
	require.NotContains(t, c.Message, "network")
}
