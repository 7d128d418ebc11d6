package outboxrelay

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

func TestProvisionPodThatDoesNotStartSetsStalled(t *testing.T) {
	t.Parallel()
	s := scopeWith(outbox())
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(s.now)}}
	isStalledAfter := func(d time.Duration, phase corev1.PodPhase) bool {
		s.now, pod.Status.Phase = s.now.Add(d), phase
		s.followProvisionPod(pod)
		return errors.As(s.provisionProblem(), new(*reconciling.StalledError))
	}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "0/3 nodes are available"}}
	require.False(t, isStalledAfter(35*time.Second, corev1.PodPending))
	require.False(t, isStalledAfter(9*time.Minute, corev1.PodPending), "an autoscaler may add a node")
	require.True(t, isStalledAfter(time.Minute, corev1.PodPending))
	require.ErrorContains(t, s.provisionProblem(), "0/3 nodes are available")

	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(s.now)}}
	require.False(t, isStalledAfter(35*time.Second, corev1.PodPending))
	require.True(t, isStalledAfter(time.Minute, corev1.PodPending))
	require.False(t, isStalledAfter(time.Hour, corev1.PodRunning), "an index can take hours")
}
