package controllers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/upgrades"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/effort"
)

// fleets makes that many, each with relays of the image "old", and ends the operator.
func (w *world) fleets(n int) (names []string) {
	w.Helper()
	for i := range n {
		names = append(names, fmt.Sprintf("fleet-%02d", i))
		w.create(w.outbox(func(o *v1alpha1.OutboxRelay) { o.Name = names[i] }))
	}
	stop := w.startOperator(func(o *Options) { o.RelayImage = "old" })
	require.Eventually(w, func() bool { return len(w.running("old")) == n }, patience, pause)
	stop()
	return names
}

// running are the fleets whose relays have the image and are all ready.
func (w *world) running(wanted string) (names []string) {
	w.Helper()
	var list appsv1.DeploymentList
	require.NoError(w, admin.List(w.Context(), &list, client.InNamespace(w.namespace)))
	for _, d := range list.Items {
		if image(d.Spec) == wanted && d.Status.ObservedGeneration == d.Generation && d.Status.UpdatedReplicas == d.Status.Replicas && d.Status.ReadyReplicas > 0 {
			names = append(names, strings.TrimSuffix(d.Name, "-relay"))
		}
	}
	return names
}

// A new operator replaces the relays of many fleets, a few fleets at a time and in
// their order, also when it ends in the middle. One that does not start holds up one place
// and keeps its relays of before.
func TestAnUpgradeReplacesAFewFleetsAtATime(t *testing.T) {
	t.Parallel()
	const places, broken = 3, "fleet-05"
	w := newWorld(t)
	looks := map[string]int{}
	seen := w.rollOut(func(d appsv1.Deployment) bool {
		if image(d.Spec) == "old" {
			return true
		}
		looks[d.Name]++ // A relay takes a while to start: long enough for too many to begin.
		return looks[d.Name] > 5 && d.Name != broken+"-relay"
	})
	count := effort.Pick(16, 40)
	names := w.fleets(count)
	upgrade := func(o *Options) { o.RelayImage, o.Upgrades = "new", places }
	stop := w.startOperator(upgrade)
	require.Eventually(t, func() bool { return len(w.running("new")) >= count*3/8 }, patience, pause)
	stop()
	require.Less(t, len(w.running("new")), count-1, "it ended in the middle")
	w.startOperator(upgrade)
	require.Eventually(t, func() bool { return len(w.running("new")) == count-1 }, patience, pause)

	atOnce, order := seen.most()
	require.LessOrEqual(t, atOnce, places)
	require.Len(t, order, count, "each once")
	for i, name := range order { // Those that begin together are seen in any order.
		require.InDelta(t, slices.Index(names, strings.TrimSuffix(name, "-relay")), i, places, order)
	}
	require.EqualValues(t, 1, w.deploymentOf(broken).Status.ReadyReplicas)
}

// Relays that do not start in a new version are wanted in no more fleets than there are
// places. What users want is done all the same, and after an hour the next fleet begins.
func TestABadVersionReachesAFewFleets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.rollOut(func(d appsv1.Deployment) bool { return image(d.Spec) == "old" })
	w.fleets(6)
	upgrade := func(o *Options) { o.RelayImage, o.Upgrades = "bad", 2 }
	stop := w.startOperator(upgrade)
	begun := func() (names []string) {
		for i := range 6 {
			if name := fmt.Sprintf("fleet-%02d", i); image(w.deploymentOf(name).Spec) == "bad" {
				names = append(names, name)
			}
		}
		return names
	}
	require.Eventually(t, func() bool { return len(begun()) == 2 }, patience, pause)

	// A size follows the user, and the relays stay those of before.
	w.edit("fleet-04", func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.Mode, s.Replicas = v1alpha1.ScalingManual, new(int32(4)) })
	require.Eventually(t, func() bool { return *w.deploymentOf("fleet-04").Spec.Replicas == 4 }, patience, pause)
	require.Equal(t, []string{"fleet-00", "fleet-01"}, begun())
	// Other relays are made by the operator that there is.
	w.edit("fleet-05", func(s *v1alpha1.OutboxRelaySpec) { s.BatchSize = 7 })
	require.Eventually(t, func() bool { return slices.Contains(begun(), "fleet-05") }, patience, pause)
	require.Equal(t, []string{"fleet-00", "fleet-01", "fleet-05"}, begun())

	stop()
	d := w.deploymentOf("fleet-00")
	before := d.DeepCopy()
	d.Annotations[annotationUpgraded] = time.Now().Add(-2 * time.Hour).UTC().Format(time.RFC3339)
	require.NoError(t, admin.Patch(t.Context(), d, client.MergeFrom(before)))
	w.startOperator(upgrade)
	require.Eventually(t, func() bool { return slices.Contains(begun(), "fleet-02") }, patience, pause)
	require.Equal(t, []string{"fleet-00", "fleet-01", "fleet-02", "fleet-05"}, begun())
}

// A version that a policy of the cluster refuses is asked for in no more fleets than there are
// places, and those of before go on following their backlog.
func TestAnUpgradeThatAPolicyRefusesReachesAFewFleets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.rollOut(func(appsv1.Deployment) bool { return true })
	w.refuseDeployments(func(d appsv1.Deployment) bool { return image(d.Spec) == "refused" })
	names := w.fleets(4)
	w.startOperator(func(o *Options) { o.RelayImage, o.Upgrades = "refused", 1 })
	stalled := func() (fleets []string) {
		var list v1alpha1.OutboxRelayList
		require.NoError(t, admin.List(t.Context(), &list, client.InNamespace(w.namespace)))
		for _, o := range list.Items {
			if meta.IsStatusConditionTrue(o.Status.Conditions, v1alpha1.ConditionStalled) {
				fleets = append(fleets, o.Name)
			}
		}
		return fleets
	}
	require.Eventually(t, func() bool { return len(stalled()) == 1 }, patience, pause)
	for size, name := range names {
		w.edit(name, func(s *v1alpha1.OutboxRelaySpec) {
			s.Scaling.Mode, s.Replicas = v1alpha1.ScalingManual, new(int32(size+2))
		})
	}
	for size, name := range names {
		require.Eventually(t, func() bool { return int(*w.deploymentOf(name).Spec.Replicas) == size+2 }, patience, pause, name)
	}
	require.Len(t, stalled(), 1)
}

// One that is deleted, and lingers, takes no turn.
func TestAFleetThatIsBeingDeletedHoldsUpNoUpgrade(t *testing.T) {
	t.Parallel()
	const lingering = "fleet-01"
	w := newWorld(t)
	var mayStart atomic.Bool
	w.rollOut(func(d appsv1.Deployment) bool { return image(d.Spec) == "old" || mayStart.Load() })
	w.fleets(3)
	w.startOperator(func(o *Options) { o.RelayImage, o.Upgrades = "new", 1 })
	require.Eventually(t, func() bool { return image(w.deploymentOf("fleet-00").Spec) == "new" }, patience, pause)
	w.edit(lingering, func(s *v1alpha1.OutboxRelaySpec) { s.Scaling.MaxReplicas = 9 }) // It has been seen, and waits.
	var o v1alpha1.OutboxRelay
	require.NoError(t, admin.Get(t.Context(), types.NamespacedName{Namespace: w.namespace, Name: lingering}, &o))
	o.Finalizers = []string{"example.com/lingers"}
	require.NoError(t, admin.Update(t.Context(), &o))
	require.NoError(t, admin.Delete(t.Context(), &o))
	mayStart.Store(true)
	require.Eventually(t, func() bool { return image(w.deploymentOf("fleet-02").Spec) == "new" }, patience, pause)
	require.Equal(t, "old", image(w.deploymentOf(lingering).Spec))
	w.Cleanup(func() {
		_ = admin.Patch(context.Background(), &o, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`)))
	})
}

// The cache may still show the Deployment of before, which must not wait for a second turn:
// another fleet would begin in its place.
func TestAStaleDeploymentKeepsItsTurn(t *testing.T) {
	t.Parallel()
	nobody := func(context.Context) ([]types.NamespacedName, error) { return nil, nil }
	r := &OutboxRelayReconciler{upgrades: upgrades.NewQueue(1, nobody)}
	relay := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders"}}
	stale := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Generation: 1}, Spec: appsv1.DeploymentSpec{Replicas: new(int32(1))},
	}
	memory := &track{}
	turn := func(at time.Time) (bool, string) {
		wanted := resources.Deployment(relay, resources.Fleet{Replicas: 1, Image: "new"})
		s := &scope{relay: relay, track: memory, now: at, deployment: stale}
		now, err := r.takeTurn(t.Context(), s, wanted)
		require.NoError(t, err)
		memory.templateGeneration, memory.made = 2, wanted.Annotations
		r.reportUpgrade(t.Context(), s)
		return now, wanted.Annotations[annotationUpgraded]
	}
	at := time.Now()
	now, begun := turn(at)
	require.True(t, now)
	other := upgrades.Fleet{Name: types.NamespacedName{Namespace: "shop", Name: "aaa"}, Waits: true, Well: true}
	require.False(t, r.upgrades.Begin(t.Context(), at, other))
	now, again := turn(at.Add(time.Minute))
	require.True(t, now)
	require.Equal(t, begun, again)
	require.False(t, r.upgrades.Begin(t.Context(), at, other))
}

// Whoever may write a Deployment may write its annotations, and could let the fleets of
// everybody else wait for ever.
func TestNobodyKeepsAPlaceByAnAnnotation(t *testing.T) {
	t.Parallel()
	begin := time.Now()
	for name, written := range map[string]func(time.Time) time.Time{
		"a time to come":       func(time.Time) time.Time { return begin.AddDate(100, 0, 0) },
		"the time as it moves": func(now time.Time) time.Time { return now },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nobody := func(context.Context) ([]types.NamespacedName, error) { return nil, nil }
			r := &OutboxRelayReconciler{upgrades: upgrades.NewQueue(1, nobody)}
			relay := &v1alpha1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "theirs", Name: "broken"}}
			deployment := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: new(int32(1))}}
			memory := &track{}
			pass := func(now time.Time) {
				wanted := resources.Deployment(relay, resources.Fleet{Replicas: 1, Image: "new"})
				s := &scope{relay: relay, track: memory, now: now, deployment: deployment}
				_, err := r.takeTurn(t.Context(), s, wanted)
				require.NoError(t, err)
				memory.made, deployment.Annotations = wanted.Annotations, maps.Clone(wanted.Annotations)
				r.reportUpgrade(t.Context(), s)
				deployment.Annotations[annotationUpgraded] = written(now).Format(time.RFC3339)
			}
			other := upgrades.Fleet{Name: types.NamespacedName{Namespace: "ours", Name: "orders"}, Waits: true, Well: true}
			pass(begin)
			memory = &track{} // The operator starts anew, and knows no more than the annotation says.
			pass(begin.Add(time.Second))
			require.False(t, r.upgrades.Begin(t.Context(), begin.Add(time.Second), other))
			for passed := time.Minute; passed <= upgrades.Patience; passed += time.Minute {
				pass(begin.Add(passed))
			}
			require.True(t, r.upgrades.Begin(t.Context(), begin.Add(upgrades.Patience+time.Minute), other))
		})
	}
}

// A pinned image that is older than a field of the spec says so; a newer one mends it.
func TestAnImageThatIsTooOldForTheSpec(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.Image, o.Spec.Ordering.OnFailed, o.Spec.Ordering.Mode = "relayfleet:pinned", "Skip", "Key"
	})
	w.create(o)
	w.startOperator()
	w.deployed(1)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionTrue, reasonRelaysRunning)
	settings := resources.SettingsOf(w.deployment()).Hash
	w.pod(o, func(r *report.Report) {
		*r = report.Report{Version: r.Version, Namespace: r.Namespace, Resource: r.Resource, Pod: r.Pod}
		r.State, r.Settings, r.Refused = report.Refusing, settings, []string{"ordering.onFailed", "<b>", "somebodys.words"}
	})
	stalled := w.waitFor(v1alpha1.ConditionStalled, metav1.ConditionTrue, reasonImageTooOld)
	require.Equal(t, "the relays' image is too old for ordering.onFailed: let spec.image be a newer one, or do without; "+
		"relays that run already go on as they were", stalled.Message)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, reasonImageTooOld)

	w.change(func(s *v1alpha1.OutboxRelaySpec) { s.Image, s.BatchSize = "", 7 })
	w.wait("no Stalled any more", func(o *v1alpha1.OutboxRelay) bool { return w.conditionOf(o, v1alpha1.ConditionStalled) == nil })
}
