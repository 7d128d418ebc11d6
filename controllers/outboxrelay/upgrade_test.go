package outboxrelay

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
)

// If a stale cache queued the fleet again, another fleet would take its place.
func TestStaleDeploymentIsNotQueuedAgain(t *testing.T) {
	t.Parallel()
	noFleets := func(context.Context) ([]types.NamespacedName, error) { return nil, nil }
	r := &reconciler{upgrades: upgrades.NewQueue(1, noFleets)}
	relay := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders"}}
	spec, err := podSpecHash(&relay.Spec, "")
	require.NoError(t, err)
	stale := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Generation: 1, Annotations: map[string]string{annotationSpec: spec}},
		Spec:       appsv1.DeploymentSpec{Replicas: new(int32(1))},
	}
	state := &relayState{}
	turn := func(at time.Time) (bool, string) {
		wanted := resources.Deployment(relay, resources.Fleet{Replicas: 1, Image: "new"})
		s := &relayScope{relay: relay, state: state, now: at, deployment: stale}
		now, err := r.mayRollOut(t.Context(), s, wanted)
		require.NoError(t, err)
		state.templateGeneration, state.annotations = 2, wanted.Annotations
		r.reportUpgrade(t.Context(), s)
		return now, wanted.Annotations[annotationUpgraded]
	}
	at := time.Now()
	now, begun := turn(at)
	require.True(t, now)
	other := upgrades.Fleet{Name: types.NamespacedName{Namespace: "shop", Name: "aaa"}, Waiting: true, Healthy: true}
	require.False(t, r.upgrades.Begin(t.Context(), at, other))
	now, again := turn(at.Add(time.Minute))
	require.True(t, now)
	require.Equal(t, begun, again)
	require.False(t, r.upgrades.Begin(t.Context(), at, other))
}

// A user who can edit one Deployment must not be able to block the upgrades of all fleets.
func TestEditedAnnotationCannotBlockUpgrades(t *testing.T) {
	t.Parallel()
	begin := time.Now()
	for name, written := range map[string]func(time.Time) time.Time{
		"future time":             func(time.Time) time.Time { return begin.AddDate(100, 0, 0) },
		"constantly renewed time": func(now time.Time) time.Time { return now },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			noFleets := func(context.Context) ([]types.NamespacedName, error) { return nil, nil }
			r := &reconciler{upgrades: upgrades.NewQueue(1, noFleets)}
			relay := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "theirs", Name: "broken"}}
			deployment := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: new(int32(1))}}
			state := &relayState{}
			reconcileOnce := func(now time.Time) {
				wanted := resources.Deployment(relay, resources.Fleet{Replicas: 1, Image: "new"})
				s := &relayScope{relay: relay, state: state, now: now, deployment: deployment}
				_, err := r.mayRollOut(t.Context(), s, wanted)
				require.NoError(t, err)
				state.annotations, deployment.Annotations = wanted.Annotations, maps.Clone(wanted.Annotations)
				r.reportUpgrade(t.Context(), s)
				deployment.Annotations[annotationUpgraded] = written(now).Format(time.RFC3339)
			}
			other := upgrades.Fleet{Name: types.NamespacedName{Namespace: "ours", Name: "orders"}, Waiting: true, Healthy: true}
			reconcileOnce(begin)
			state = &relayState{} // The operator starts anew, and knows no more than the annotation says.
			reconcileOnce(begin.Add(time.Second))
			require.False(t, r.upgrades.Begin(t.Context(), begin.Add(time.Second), other))
			for passed := time.Minute; passed <= upgrades.Timeout; passed += time.Minute {
				reconcileOnce(begin.Add(passed))
			}
			require.True(t, r.upgrades.Begin(t.Context(), begin.Add(upgrades.Timeout+time.Minute), other))
		})
	}
}
