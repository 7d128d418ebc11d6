package suite

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// createOldFleets creates n fleets with the image "old" and stops the operator.
func (f *fixture) createOldFleets(n int) (names []string) {
	f.Helper()
	for i := range n {
		names = append(names, fmt.Sprintf("fleet-%02d", i))
		f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Name = names[i] }))
	}
	stop := f.startOperator(func(o *manager.Options) { o.RelayImage = "old" })
	require.Eventually(f, func() bool { return len(f.running("old")) == n }, waitTimeout, waitInterval)
	stop()
	return names
}

// running are the fleets whose relays have the image and are all ready.
func (f *fixture) running(wanted string) (names []string) {
	f.Helper()
	var list appsv1.DeploymentList
	require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace)))
	for _, d := range list.Items {
		if image(d.Spec) == wanted && d.Status.ObservedGeneration == d.Generation && d.Status.UpdatedReplicas == d.Status.Replicas && d.Status.ReadyReplicas > 0 {
			names = append(names, strings.TrimSuffix(d.Name, "-relay"))
		}
	}
	return names
}

// Changes by users still apply, and after an hour the next fleet begins.
func TestBrokenVersionHaltsUpgrade(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.rollOut(func(d appsv1.Deployment) bool { return image(d.Spec) == "old" })
	f.createOldFleets(6)
	upgrade := func(o *manager.Options) { o.RelayImage, o.Upgrades = "bad", 2 }
	stop := f.startOperator(upgrade)
	begun := func() (names []string) {
		for i := range 6 {
			if name := fmt.Sprintf("fleet-%02d", i); image(f.deploymentOf(name).Spec) == "bad" {
				names = append(names, name)
			}
		}
		return names
	}
	require.Eventually(t, func() bool { return len(begun()) == 2 }, waitTimeout, waitInterval)

	// Scaling does not upgrade the fleet.
	f.edit("fleet-04", func(s *v1beta1.OutboxRelaySpec) { s.Scaling.Mode, s.Replicas = v1beta1.ScalingManual, new(int32(4)) })
	require.Eventually(t, func() bool { return *f.deploymentOf("fleet-04").Spec.Replicas == 4 }, waitTimeout, waitInterval)
	require.Equal(t, []string{"fleet-00", "fleet-01"}, begun())
	// A change of the pod template does.
	f.edit("fleet-05", func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	require.Eventually(t, func() bool { return slices.Contains(begun(), "fleet-05") }, waitTimeout, waitInterval)
	require.Equal(t, []string{"fleet-00", "fleet-01", "fleet-05"}, begun())

	stop()
	d := f.deploymentOf("fleet-00")
	before := d.DeepCopy()
	d.Annotations[annotationUpgraded] = time.Now().Add(-2 * time.Hour).UTC().Format(time.RFC3339)
	require.NoError(t, admin.Patch(t.Context(), d, client.MergeFrom(before)))
	f.startOperator(upgrade)
	require.Eventually(t, func() bool { return slices.Contains(begun(), "fleet-02") }, waitTimeout, waitInterval)
	require.Equal(t, []string{"fleet-00", "fleet-01", "fleet-02", "fleet-05"}, begun())
}

func TestOutdatedImageSetsStalled(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Image, o.Spec.Ordering.OnFailed, o.Spec.Ordering.Mode = "relayfleet:pinned", "Skip", "Key"
	})
	f.create(o)
	f.startOperator()
	f.markDeployed(1)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionTrue, conditions.ReasonRelaysRunning)
	settings := resources.SettingsOf(f.deployment()).Hash
	f.pod(o, func(r *report.Report) {
		*r = report.Report{Version: r.Version, Namespace: r.Namespace, Resource: r.Resource, Pod: r.Pod}
		r.State, r.Settings, r.Refused = report.Refusing, settings, []string{"ordering.onFailed", "<b>", "unknown.setting"}
	})
	stalled := f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, conditions.ReasonImageTooOld)
	require.Equal(t, "the relays' image is too old for ordering.onFailed: set spec.image to a newer image, or remove the setting; "+
		"running relays keep their previous settings", stalled.Message)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, conditions.ReasonImageTooOld)

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Image, s.BatchSize = "", 7 })
	f.wait("no Stalled any more", func(o *v1beta1.OutboxRelay) bool { return f.conditionOf(o, v1beta1.ConditionStalled) == nil })
}
