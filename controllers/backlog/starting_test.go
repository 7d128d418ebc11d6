package backlog

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/controllers/resources"
)

// All pods count as ready, as a pod does until the kubelet has noticed the end of its container.
func TestRestartingRelaysAreCountedAsStarting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster()
		uid := c.fleet("shop", "orders", 3, hang)
		running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}
		for i, state := range []corev1.ContainerState{
			running, {Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}}, {Waiting: &corev1.ContainerStateWaiting{}},
		} {
			c.pods[uid][i].Status.ContainerStatuses = []corev1.ContainerStatus{
				{Name: "sidecar", State: running}, {Name: resources.ContainerName, State: state},
			}
		}
		p, stop := c.run(t, MinInterval)
		defer stop()
		startingAndReadyAfter := func(d time.Duration) []int {
			time.Sleep(d)
			o := p.Observation(time.Now(), uid)
			return []int{o.Starting, o.Ready}
		}
		require.Equal(t, []int{3, 0}, startingAndReadyAfter(MinInterval))
		require.Equal(t, []int{2, 1}, startingAndReadyAfter(startUpTime+MinInterval))
	})
}
