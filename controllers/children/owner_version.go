package children

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// Stored children may name their owner as v1alpha1. The garbage collector cannot find an owner by a
// version that is not served, so a deleted fleet would leave its relays publishing. This controller
// follows the children instead of their owners, because an owner may be stalled, waiting for its
// upgrade, or already deleted.

var unservedVersion = v1beta1.GroupVersion.Group + "/v1alpha1"

// cachedKinds are the kinds of all children except the PodMonitor.
var cachedKinds = []client.Object{
	&appsv1.Deployment{}, &batchv1.Job{}, &corev1.ConfigMap{}, &corev1.ServiceAccount{},
	&policyv1.PodDisruptionBudget{}, &networkingv1.NetworkPolicy{},
}

// outdatedChild names an object whose owner reference has the unserved version.
type outdatedChild struct {
	// kind is an element of cachedKinds.
	kind client.Object
	key  client.ObjectKey
}

type ownerVersions struct {
	client client.Client
	live   client.Reader
}

// AddOwnerVersions adds the controller that makes owner references name the served version.
func AddOwnerVersions(m manager.Manager, skipNameValidation bool) error {
	b := builder.TypedControllerManagedBy[outdatedChild](m).Named("ownerversions").
		WithOptions(controller.TypedOptions[outdatedChild]{SkipNameValidation: &skipNameValidation})
	for _, kind := range cachedKinds {
		b = b.Watches(kind, handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, child client.Object) []outdatedChild {
			if outdatedOwner(child) == nil {
				return nil
			}
			return []outdatedChild{{kind, client.ObjectKeyFromObject(child)}}
		}))
	}
	return b.Complete(ownerVersions{m.GetClient(), m.GetAPIReader()})
}

func outdatedOwner(child client.Object) *metav1.OwnerReference {
	if owner := metav1.GetControllerOfNoCopy(child); owner != nil && owner.APIVersion == unservedVersion {
		return owner
	}
	return nil
}

// Reconcile updates one child. PodMonitors are not watched, so a fleet's is updated along with the
// Deployment of the same name. It comes first, because a restarted operator only returns to a
// Deployment that is still outdated.
func (r ownerVersions) Reconcile(ctx context.Context, child outdatedChild) (reconcile.Result, error) {
	if _, isDeployment := child.kind.(*appsv1.Deployment); isDeployment {
		monitor := &unstructured.Unstructured{}
		monitor.SetGroupVersionKind(resources.PodMonitorKind)
		if err := r.update(ctx, r.live, child.key, monitor); err != nil {
			return reconcile.Result{}, err
		}
	}
	return reconcile.Result{}, r.update(ctx, r.client, child.key, child.kind.DeepCopyObject().(client.Object))
}

func (r ownerVersions) update(ctx context.Context, from client.Reader, key client.ObjectKey, child client.Object) error {
	switch err := from.Get(ctx, key, child); {
	case apierrors.IsNotFound(err), meta.IsNoMatchError(err):
		return nil
	case err != nil:
		return fmt.Errorf("get %s: %w", key, err)
	}
	if outdatedOwner(child) == nil {
		return nil
	}
	// Without the lock, the patch could restore a reference that an orphaning delete has removed.
	patch := client.MergeFromWithOptions(child.DeepCopyObject().(client.Object), client.MergeFromWithOptimisticLock{})
	owners := child.GetOwnerReferences()
	for i := range owners {
		if owners[i].APIVersion == unservedVersion {
			owners[i].APIVersion = v1beta1.GroupVersion.String()
		}
	}
	child.SetOwnerReferences(owners)
	return client.IgnoreNotFound(r.client.Patch(ctx, child, patch, client.FieldOwner(resources.FieldOwner)))
}
