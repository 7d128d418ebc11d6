package outboxreplay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// replayBeside returns an executed replay of the cached fleet, and a reconciler whose API server
// has the stored objects.
func replayBeside(t *testing.T, cached *v1beta1.OutboxRelay, stored ...client.Object) (*reconciler, *replayScope) {
	t.Helper()
	scheme := runtime.NewScheme()
	require.NoError(t, corev1.AddToScheme(scheme))
	require.NoError(t, v1beta1.AddToScheme(scheme))
	r := &reconciler{live: fake.NewClientBuilder().WithScheme(scheme).WithObjects(stored...).Build()}
	return r, &replayScope{replay: &v1beta1.OutboxReplay{Spec: v1beta1.OutboxReplaySpec{Execute: true}}, relay: cached, state: &replayState{}}
}

// The suite can neither hold the operator's cache back nor let a quarter of an hour pass.
func TestWaitForRolloutIgnoresTheCacheAndEnds(t *testing.T) {
	cached := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders", Generation: 1}}
	cached.Status.ObservedGeneration = 1
	stored := cached.DeepCopy()
	stored.Generation = 2
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "old", Labels: resources.Selector(cached)}}
	r, s := replayBeside(t, cached, stored, pod)

	start := time.Now()
	for _, waited := range []time.Duration{0, maxRolloutWait - time.Second} {
		s.now = start.Add(waited)
		require.ErrorContains(t, r.awaitRollout(t.Context(), s), "has not processed its new spec")
	}
	s.now = start.Add(maxRolloutWait)
	require.NoError(t, r.awaitRollout(t.Context(), s))
}

func TestReplayWaitsForAStoppingRelayUntilItsGracePeriodEnds(t *testing.T) {
	start := time.Now()
	fleet := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders"}}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "shop", Name: "old", Labels: resources.Selector(fleet),
		DeletionTimestamp: new(metav1.NewTime(start.Add(time.Minute))), Finalizers: []string{"example.com/kubelet"},
	}}
	r, s := replayBeside(t, fleet, fleet, pod)
	for _, waited := range []time.Duration{0, 2 * syncDelay} {
		s.now = start.Add(waited)
		require.ErrorContains(t, r.awaitRollout(t.Context(), s), "a relay is still stopping")
	}
	s.now = start.Add(2 * time.Minute)
	require.NoError(t, r.awaitRollout(t.Context(), s))
}
