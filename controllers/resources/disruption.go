package resources

import (
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	applymetav1 "k8s.io/client-go/applyconfigurations/meta/v1"
	applypolicyv1 "k8s.io/client-go/applyconfigurations/policy/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// DisruptionBudget allows one eviction at a time, even of a fleet's only relay, so that nodes can
// be drained. Unready relays can always be evicted.
func DisruptionBudget(relay *v1beta1.OutboxRelay) *applypolicyv1.PodDisruptionBudgetApplyConfiguration {
	return applypolicyv1.PodDisruptionBudget(Name(relay), relay.Namespace).
		WithLabels(withCommonLabels(relay, childLabels(relay))).
		WithAnnotations(commonAnnotations(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithSpec(applypolicyv1.PodDisruptionBudgetSpec().
			WithMaxUnavailable(intstr.FromInt32(1)).
			WithSelector(applymetav1.LabelSelector().WithMatchLabels(Selector(relay))).
			WithUnhealthyPodEvictionPolicy(policyv1.AlwaysAllow))
}
