package outboxrelay

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// updateCommonMetadata patches spec.commonMetadata into all existing children. The apply steps
// would miss Jobs, earlier settings and a Deployment whose rollout is waiting. A refused patch does
// not stop the reconcile, because a policy may refuse every change to a finished Job.
func (r *reconciler) updateCommonMetadata(ctx context.Context, s *relayScope) error {
	var reader client.Reader = r.client
	if !equality.Semantic.DeepEqual(s.state.commonMetadata, s.relay.Spec.CommonMetadata) {
		reader = r.live // A stale cache could hide a recently added key that must now be removed.
	}
	for _, list := range []client.ObjectList{
		&appsv1.DeploymentList{}, &corev1.ServiceAccountList{}, &policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{},
		&corev1.ConfigMapList{}, &batchv1.JobList{},
	} {
		err := reader.List(ctx, list, client.InNamespace(s.relay.Namespace),
			client.MatchingLabels(resources.FleetLabels(s.relay)), client.UnsafeDisableDeepCopy)
		if err != nil {
			return fmt.Errorf("list children: %w", err)
		}
		err = meta.EachListItem(list, func(child runtime.Object) error {
			s.metadataProblem = cmp.Or(s.metadataProblem, r.updateMetadataOf(ctx, s.relay, child.(client.Object)))
			return nil
		})
		if err != nil {
			return fmt.Errorf("read children: %w", err)
		}
	}
	s.state.commonMetadata = s.relay.Spec.CommonMetadata
	return nil
}

func (r *reconciler) updateMetadataOf(ctx context.Context, relay *v1beta1.OutboxRelay, child client.Object) error {
	owner := metav1.GetControllerOfNoCopy(child)
	isOwnedByFleetOrReplay := owner != nil && (owner.UID == relay.UID || owner.Kind == "OutboxReplay")
	if !isOwnedByFleetOrReplay {
		return nil
	}
	labels, annotations := resources.WithCommonMetadata(relay, child)
	if maps.Equal(labels, child.GetLabels()) && maps.Equal(annotations, child.GetAnnotations()) {
		return nil
	}
	changed := child.DeepCopyObject().(client.Object)
	changed.SetLabels(labels)
	changed.SetAnnotations(annotations)
	return client.IgnoreNotFound(r.applier.Patch(ctx, child, changed))
}
