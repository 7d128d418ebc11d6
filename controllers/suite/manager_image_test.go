package suite

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/manager"
)

func TestRelayImageDefaultsToManagerImage(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "manager-0"},
		Spec: corev1.PodSpec{Containers: []corev1.Container{
			{Name: "sidecar", Image: "sidecar:v1"}, {Name: managerContainer, Image: "registry.example.com/relayfleet:v7"},
		}},
	}
	f.create(pod)
	f.startOperator(func(o *manager.Options) { o.RelayImage, o.Pod = "", client.ObjectKeyFromObject(pod) })
	f.create(f.outbox())
	o := f.wait("an image", func(o *v1beta1.OutboxRelay) bool { return o.Status.Image != "" })
	require.Equal(t, "registry.example.com/relayfleet:v7", o.Status.Image)
	o = f.change(func(s *v1beta1.OutboxRelaySpec) { s.Image = "registry.example.com/relayfleet:v6" })
	f.wait("the pinned image", func(got *v1beta1.OutboxRelay) bool { return got.Status.Image == o.Spec.Image })
}

func TestRelayImageIsRequiredOutsideAPod(t *testing.T) {
	t.Parallel()
	err := buildOperator(t, func(o *manager.Options) { o.RelayImage = "" })
	require.EqualError(t, err, "the relays' image is unknown: set POD_NAME and POD_NAMESPACE of the manager's pod, or --relay-image")
	err = buildOperator(t, func(o *manager.Options) {
		o.RelayImage, o.Pod = "", client.ObjectKey{Namespace: "default", Name: "missing"}
	})
	require.ErrorContains(t, err, "read the manager's own pod")
}

func TestPodsGetPlatformAndPullSecretsOfTheInstallation(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t)
	template := managerTemplate(t)
	template.Spec.NodeSelector[corev1.LabelArchStable] = "arm64"
	own := f.podOf(template)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Pod.ImagePullSecrets = []v1beta1.ObjectReference{{Name: "team"}, {Name: "both"}}
	}))
	f.startOperator(func(o *manager.Options) {
		o.RelayImage, o.Pod, o.RelayPullSecrets = "", client.ObjectKeyFromObject(own), []string{"both", "installation"}
	})
	f.markDeployed(1)
	platform := map[string]string{corev1.LabelOSStable: "linux", corev1.LabelArchStable: "arm64"}
	require.Equal(t, platform, own.Spec.NodeSelector)
	for _, pod := range []corev1.PodSpec{f.deployment().Spec.Template.Spec, f.job("again-dry-run", "").Spec.Template.Spec} {
		require.Equal(t, platform, pod.NodeSelector)
		require.Equal(t, []corev1.LocalObjectReference{{Name: "team"}, {Name: "both"}, {Name: "installation"}}, pod.ImagePullSecrets)
	}
	f.fixture.change(func(s *v1beta1.OutboxRelaySpec) { s.Image = "pinned" })
	f.wait("the pinned image", func(o *v1beta1.OutboxRelay) bool { return o.Status.Image == "pinned" })
	require.Equal(t, map[string]string{corev1.LabelOSStable: "linux"}, f.deployment().Spec.Template.Spec.NodeSelector)
}

func TestInvalidPullSecretNameIsRefused(t *testing.T) {
	t.Parallel()
	err := buildOperator(t, func(o *manager.Options) { o.RelayPullSecrets = []string{"shop/registry"} })
	require.ErrorContains(t, err, `--relay-image-pull-secrets has "shop/registry"`)
}
