package addons_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

func read(t *testing.T, path string, object any) {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, yaml.UnmarshalStrict(data, object))
}

func selects(t *testing.T, selector *metav1.LabelSelector, pod map[string]string) bool {
	t.Helper()
	s, err := metav1.LabelSelectorAsSelector(selector)
	require.NoError(t, err)
	return s.Matches(labels.Set(pod))
}

// A policy with a wrong label or port would cut the operator off from its relays.
func TestOperatorNetworkPolicyMatchesLabelsAndPorts(t *testing.T) {
	var policy networkingv1.NetworkPolicy
	read(t, "network-policy/policy.yaml", &policy)
	var manager appsv1.Deployment
	read(t, "../install/manager/deployment.yaml", &manager)
	require.Equal(t, manager.Namespace, policy.Namespace)
	require.True(t, selects(t, &policy.Spec.PodSelector, manager.Spec.Template.Labels))
	ports := map[string]int32{}
	for _, port := range manager.Spec.Template.Spec.Containers[0].Ports {
		ports[port.Name] = port.ContainerPort
	}
	require.Equal(t, ports["metrics"], policy.Spec.Ingress[0].Ports[0].Port.IntVal)

	relays := resources.Deployment(&v1beta1.OutboxRelay{}, resources.Fleet{})
	reports := policy.Spec.Egress[len(policy.Spec.Egress)-1]
	require.True(t, selects(t, reports.To[0].PodSelector, relays.Spec.Template.Labels))
	require.False(t, selects(t, reports.To[0].PodSelector, manager.Spec.Template.Labels))
	require.EqualValues(t, resources.ReportPort, reports.Ports[0].Port.IntVal)
	replay := map[string]string{"app.kubernetes.io/name": "relayfleet", "app.kubernetes.io/component": resources.ComponentReplay}
	require.True(t, selects(t, reports.To[0].PodSelector, replay))
}
