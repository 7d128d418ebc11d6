package suite

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/docs"
)

// No Istio runs here. The API server validates the policies, and the test compares them with the
// pods' labels and probes.
func TestAmbientPoliciesAreAdmittedAndFitThePods(t *testing.T) {
	t.Parallel()
	const tunnelPort = 15008
	f, blocks := newFixture(t), must(docs.NamedBlocks("../.."))
	var manager, relays appsv1.Deployment
	require.NoError(t, yaml.Unmarshal(must(os.ReadFile("../../config/install/manager/deployment.yaml")), &manager))
	require.NoError(t, yaml.Unmarshal(must(yaml.Marshal(resources.Deployment(f.outbox(), resources.Fleet{}))), &relays))
	selects := func(selector *metav1.LabelSelector, d appsv1.Deployment) bool {
		return must(metav1.LabelSelectorAsSelector(selector)).Matches(labels.Set(d.Spec.Template.Labels))
	}
	admitted := func(block string, own, other appsv1.Deployment) networkingv1.NetworkPolicySpec {
		var policy networkingv1.NetworkPolicy
		require.NoError(t, yaml.UnmarshalStrict([]byte(blocks[block].Code), &policy), block)
		policy.Namespace = f.namespace
		require.NoError(t, admin.Create(t.Context(), &policy, client.DryRunAll), block)
		require.True(t, selects(&policy.Spec.PodSelector, own), block)
		require.False(t, selects(&policy.Spec.PodSelector, other), block)

		tunnel, probes := policy.Spec.Ingress[0], policy.Spec.Ingress[1]
		require.Equal(t, tunnelPort, tunnel.Ports[0].Port.IntValue(), block)
		require.Equal(t, "169.254.7.127/32", probes.From[0].IPBlock.CIDR, block)
		container := own.Spec.Template.Spec.Containers[0]
		ports := map[string]int{}
		for _, port := range container.Ports {
			ports[port.Name] = int(port.ContainerPort)
		}
		for _, probe := range []*corev1.Probe{container.LivenessProbe, container.ReadinessProbe} {
			require.Equal(t, ports[probe.HTTPGet.Port.StrVal], probes.Ports[0].Port.IntValue(), block)
		}
		return policy.Spec
	}

	ofRelays := admitted("security/ambient-relays", relays, manager)
	require.NotContains(t, ofRelays.PolicyTypes, networkingv1.PolicyTypeEgress, "that would cut relays off from database and broker")
	reports := admitted("security/ambient-manager", manager, relays).Egress[0]
	require.Equal(t, tunnelPort, reports.Ports[0].Port.IntValue())
	require.True(t, selects(reports.To[0].PodSelector, relays))
}
