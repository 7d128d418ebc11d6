package resources

import (
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// AnnotationAWSRole binds a service account to an IAM role.
const AnnotationAWSRole = "eks.amazonaws.com/role-arn"

// ServiceAccount is the identity of the relays. It has no rights, and no token for the Kubernetes
// API is mounted.
func ServiceAccount(relay *v1beta1.OutboxRelay) *applycorev1.ServiceAccountApplyConfiguration {
	return applycorev1.ServiceAccount(Name(relay), relay.Namespace).
		WithLabels(withCommonLabels(relay, childLabels(relay))).
		WithAnnotations(commonAnnotations(relay)).
		WithAnnotations(roleAnnotations(relay)).
		WithOwnerReferences(ownerReference(relay)).
		WithAutomountServiceAccountToken(false)
}

// roleAnnotations make the cloud provider's webhook give new pods the role.
func roleAnnotations(relay *v1beta1.OutboxRelay) map[string]string {
	if account := relay.Spec.ServiceAccount; account != nil && account.AWS != nil {
		return map[string]string{AnnotationAWSRole: account.AWS.RoleARN}
	}
	return nil
}
