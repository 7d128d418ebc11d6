package resources

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// KindOf names the kind of an object, whose TypeMeta the client leaves empty.
func KindOf(object client.Object) string {
	switch object.(type) {
	case *v1beta1.OutboxRelay:
		return "OutboxRelay"
	case *v1beta1.OutboxReplay:
		return "OutboxReplay"
	case *appsv1.Deployment:
		return "Deployment"
	case *batchv1.Job:
		return "Job"
	case *corev1.ConfigMap:
		return "ConfigMap"
	case *corev1.ServiceAccount:
		return "ServiceAccount"
	case *policyv1.PodDisruptionBudget:
		return "PodDisruptionBudget"
	case *networkingv1.NetworkPolicy:
		return "NetworkPolicy"
	case *unstructured.Unstructured:
		return object.GetObjectKind().GroupVersionKind().Kind
	default:
		return fmt.Sprintf("%T", object)
	}
}

// MetadataOf returns a metadata-only object for an OutboxRelay or OutboxReplay. API requests made
// with it work even if the stored spec or status cannot be decoded.
func MetadataOf(object client.Object) *metav1.PartialObjectMetadata {
	partial := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: object.GetNamespace(), Name: object.GetName()}}
	partial.SetGroupVersionKind(v1beta1.SchemeGroupVersion.WithKind(KindOf(object)))
	return partial
}

// IsOrphanOf says whether the object has no controller and carries the labels that the
// operator gives to the children of owner. The caller matches the object's name.
func IsOrphanOf(owner, object metav1.Object) bool {
	if metav1.GetControllerOfNoCopy(object) != nil {
		return false
	}
	return ChildLabels(owner).AsSelectorPreValidated().Matches(labels.Set(object.GetLabels()))
}

// ChildLabels are the labels of all children of owner, an OutboxRelay or an OutboxReplay.
func ChildLabels(owner metav1.Object) labels.Set {
	if replay, ok := owner.(*v1beta1.OutboxReplay); ok {
		return replayLabels(replay)
	}
	return childLabels(&v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Name: owner.GetName()}})
}

// IsCreatedFor distinguishes the owner's pods from those of an earlier resource of the same name.
func IsCreatedFor(owner metav1.Object, podLabels map[string]string) bool {
	return podLabels[LabelResource] == string(owner.GetUID())
}
