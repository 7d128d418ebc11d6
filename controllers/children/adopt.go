package children

import (
	"context"
	"errors"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/csaupgrade"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// A restore from a backup and `kubectl delete --cascade=orphan` both leave children
// without an owner reference. The resource of the same name adopts them.

// AdoptNamed reads the object with the given name and passes it to Adopt. A missing object is not
// an error.
func (a *Applier) AdoptNamed(ctx context.Context, owner client.Object, name string, object client.Object) error {
	if err := a.client.Get(ctx, client.ObjectKey{Namespace: owner.GetNamespace(), Name: name}, object); err != nil {
		return client.IgnoreNotFound(err)
	}
	return a.Adopt(ctx, owner, object)
}

// AdoptSettings adopts the owner's orphaned settings ConfigMaps, which are named <prefix><hash>.
func (a *Applier) AdoptSettings(ctx context.Context, owner client.Object, prefix string) error {
	var list corev1.ConfigMapList
	err := a.client.List(ctx, &list, client.InNamespace(owner.GetNamespace()), client.MatchingLabels(resources.ChildLabels(owner)))
	if err != nil {
		return fmt.Errorf("list settings: %w", err)
	}
	for i := range list.Items {
		if hash, found := strings.CutPrefix(list.Items[i].Name, prefix); found && !strings.Contains(hash, "-") {
			err = errors.Join(err, a.Adopt(ctx, owner, &list.Items[i]))
		}
	}
	return err
}

// Adopt makes owner the controller of an orphan: an object that has the labels of owner's children
// but no controller. Any other object is left alone.
func (a *Applier) Adopt(ctx context.Context, owner, object client.Object) error {
	if !resources.IsOrphanOf(owner, object) {
		return nil
	}
	// The cache may be behind, and it drops the managed fields.
	if err := a.live.Get(ctx, client.ObjectKeyFromObject(object), object); err != nil || !resources.IsOrphanOf(owner, object) {
		return client.IgnoreNotFound(err)
	}
	if err := a.checkNotDeleted(ctx, owner); err != nil {
		return err
	}
	patch := client.MergeFromWithOptions(object.DeepCopyObject().(client.Object), client.MergeFromWithOptimisticLock{})
	if err := controllerutil.SetControllerReference(owner, object, a.client.Scheme()); err != nil {
		return fmt.Errorf("adopt %s: %w", resources.KindOf(object), err)
	}
	if err := reclaimFields(object); err != nil {
		return fmt.Errorf("adopt %s: %w", resources.KindOf(object), err)
	}
	if err := a.client.Patch(ctx, object, patch, client.FieldOwner(resources.FieldOwner)); err != nil {
		return WriteError(resources.KindOf(object), err)
	}
	logChild(ctx, "child adopted", object)
	return nil
}

// checkNotDeleted returns an error if the owner is gone or being deleted. It asks the API server:
// during an orphaning delete the cache can show the orphan before the owner's deletion, and
// adoption would hand it to the garbage collector.
func (a *Applier) checkNotDeleted(ctx context.Context, owner client.Object) error {
	current := resources.MetadataOf(owner)
	err := a.live.Get(ctx, client.ObjectKeyFromObject(owner), current)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get %s: %w", resources.KindOf(owner), err)
	}
	isGoneOrRecreated := err != nil || current.UID != owner.GetUID()
	if isGoneOrRecreated || current.DeletionTimestamp != nil {
		return reconciling.Waiting(conditions.ReasonChildTerminating, "the resource is being deleted")
	}
	return nil
}

// reclaimFields makes the operator the field manager of a Deployment that a backup tool has
// restored. Server-side apply removes only fields that the operator manages, so a label that the
// user deletes from the spec would otherwise stay on the pods.
func reclaimFields(object client.Object) error {
	if _, isDeployment := object.(*appsv1.Deployment); !isDeployment {
		return nil
	}
	managers := sets.New[string]()
	for _, entry := range object.GetManagedFields() {
		if entry.Manager == resources.FieldOwner && entry.Operation == metav1.ManagedFieldsOperationApply {
			return nil
		}
		managers.Insert(entry.Manager)
	}
	return csaupgrade.UpgradeManagedFields(object, managers, resources.FieldOwner)
}
