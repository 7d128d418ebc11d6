package resources

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"
	applynetworkingv1 "k8s.io/client-go/applyconfigurations/networking/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// defaultMetricsNamespace is where Prometheus is expected.
const defaultMetricsNamespace = "monitoring"

// managerLabels select the operator's pods. They must match the operator's pod labels in
// config/install.
var managerLabels = labels.Set{labelName: "relayfleet", labelComponent: "manager"}

// NetworkPolicy admits the operator to the report port and the monitoring namespace to the metrics
// port. Egress stays open, because a policy cannot select databases and brokers by host name.
// Kubelet probes need no rule, except in Istio's ambient mode (docs/operations/security.md).
func NetworkPolicy(relay *v1beta1.OutboxRelay, operatorNamespace string) *applynetworkingv1.NetworkPolicyApplyConfiguration {
	// Namespace and pod selector share one peer so that both must match.
	operator := applynetworkingv1.NetworkPolicyPeer().
		WithNamespaceSelector(namespace(operatorNamespace)).
		WithPodSelector(applymetav1.LabelSelector().WithMatchLabels(managerLabels))
	monitoring := applynetworkingv1.NetworkPolicyPeer().
		WithNamespaceSelector(namespace(cmp.Or(relay.Spec.NetworkPolicy.MetricsNamespace, defaultMetricsNamespace)))
	return applynetworkingv1.NetworkPolicy(Name(relay), relay.Namespace).
		WithLabels(withCommonLabels(relay, childLabels(relay))).
		WithAnnotations(commonAnnotations(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithSpec(applynetworkingv1.NetworkPolicySpec().
			WithPodSelector(relaysAndReplays(relay)).
			WithPolicyTypes(networkingv1.PolicyTypeIngress).
			WithIngress(
				applynetworkingv1.NetworkPolicyIngressRule().WithPorts(port(ReportPort)).WithFrom(operator),
				applynetworkingv1.NetworkPolicyIngressRule().WithPorts(port(MetricsPort)).WithFrom(monitoring)))
}

func relaysAndReplays(relay *v1beta1.OutboxRelay) *applymetav1.LabelSelectorApplyConfiguration {
	selected := Selector(relay)
	delete(selected, labelComponent)
	return applymetav1.LabelSelector().WithMatchLabels(selected).WithMatchExpressions(
		applymetav1.LabelSelectorRequirement().WithKey(labelComponent).WithOperator(metav1.LabelSelectorOpIn).
			WithValues(componentRelay, ComponentReplay))
}

func namespace(name string) *applymetav1.LabelSelectorApplyConfiguration {
	return applymetav1.LabelSelector().WithMatchLabels(labels.Set{corev1.LabelMetadataName: name})
}

func port(number int32) *applynetworkingv1.NetworkPolicyPortApplyConfiguration {
	return applynetworkingv1.NetworkPolicyPort().WithProtocol(corev1.ProtocolTCP).WithPort(intstr.FromInt32(number))
}
