package children

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// Applier writes children by server-side apply and skips writes that would change nothing.
type Applier struct {
	client client.Client
	// live bypasses the cache, which holds only objects with the operator's label.
	live client.Reader

	mu      sync.Mutex
	applied map[childID]appliedState
}

// NewApplier returns an Applier that uses the manager's client and a reader that bypasses its
// cache.
func NewApplier(cached client.Client, live client.Reader) *Applier {
	return &Applier{client: cached, live: live, applied: map[childID]appliedState{}}
}

type childID struct {
	kind string
	key  types.NamespacedName
}

// appliedState is the hash of the last applied configuration, and the object's identity after that
// write.
type appliedState struct{ configHash, uid, version string }

// Apply writes config and stores the result in object. It refuses an existing object that is
// neither the owner's child nor its orphan.
func (a *Applier) Apply(
	ctx context.Context, owner client.Object, config runtime.ApplyConfiguration, object client.Object,
) error {
	id := childID{kind: resources.KindOf(object), key: types.NamespacedName{Namespace: owner.GetNamespace(), Name: nameOf(config)}}
	exists, err := a.Find(ctx, id.key, object)
	if err != nil {
		return err
	}
	if exists {
		if err := a.EnsureOwner(ctx, owner, object); err != nil {
			return err
		}
	}
	configHash, err := HashOf(config)
	if err != nil {
		return err
	}
	if exists && a.isApplied(id, configHash, object) {
		return nil
	}
	seen := editVersion(object)
	// Apply overwrites config with the server's response.
	if err := a.client.Apply(ctx, config, client.FieldOwner(resources.FieldOwner), client.ForceOwnership); err != nil {
		return WriteError(id.kind, err)
	}
	if err := convert(config, object); err != nil {
		return err
	}
	switch isNew := a.remember(id, configHash, object); {
	case !exists:
		logChild(ctx, "child created", object)
	case isNew && editVersion(object) != seen: // After a restart, every child is applied once without a change.
		logChild(ctx, "child changed", object)
	}
	return nil
}

// Patch writes the difference between before and after, and stores the result in after.
func (a *Applier) Patch(ctx context.Context, before, after client.Object) error {
	id := childID{kind: resources.KindOf(after), key: client.ObjectKeyFromObject(after)}
	if err := a.client.Patch(ctx, after, client.MergeFrom(before), client.FieldOwner(resources.FieldOwner)); err != nil {
		return WriteError(id.kind, err)
	}
	if a.remember(id, "", after) {
		logChild(ctx, "child changed", after)
	}
	return nil
}

// Delete deletes the object if it still exists. A precondition on the UID protects a newer object
// of the same name.
func (a *Applier) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	err := a.client.Delete(ctx, object, append(options, client.Preconditions{UID: new(object.GetUID())})...)
	if err == nil && object.GetDeletionTimestamp() == nil {
		logChild(ctx, "child deleted", object)
	}
	return client.IgnoreNotFound(err)
}

// Find reads the object and reports whether it exists. After a cache miss it asks the API server,
// because the cache holds only objects with the operator's label.
func (a *Applier) Find(ctx context.Context, key types.NamespacedName, object client.Object) (bool, error) {
	for _, reader := range []client.Reader{a.client, a.live} {
		err := reader.Get(ctx, key, object)
		if err == nil {
			return true, nil
		}
		if !apierrors.IsNotFound(err) {
			return false, fmt.Errorf("get %s: %w", resources.KindOf(object), err)
		}
	}
	return false, nil
}

// EnsureOwner adopts the object if it is orphaned. It returns an error if the object still does not
// belong to owner, or is being deleted.
func (a *Applier) EnsureOwner(ctx context.Context, owner, object client.Object) error {
	if err := a.Adopt(ctx, owner, object); err != nil {
		return err
	}
	of := metav1.GetControllerOf(object)
	hasOwnerOfSameName := of != nil && of.Kind == resources.KindOf(owner) && of.Name == owner.GetName()
	switch {
	case metav1.IsControlledBy(object, owner) && object.GetDeletionTimestamp() == nil:
		return nil
	case resources.IsOrphanOf(owner, object), hasOwnerOfSameName:
		return reconciling.Waiting(conditions.ReasonChildTerminating,
			fmt.Sprintf("the previous %s %q is being deleted", resources.KindOf(object), object.GetName()))
	default:
		return reconciling.Stalled(conditions.ReasonForeignObject, fmt.Sprintf(
			"%s %q exists and does not belong to this resource: delete or rename it, or rename the resource",
			resources.KindOf(object), object.GetName()))
	}
}

func (a *Applier) isApplied(id childID, configHash string, object client.Object) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.applied[id] == appliedState{configHash, string(object.GetUID()), editVersion(object)}
}

// remember records the result of a write, and reports whether it differs from the previous one. The
// result is the same when a stale cache has made the operator repeat a write.
func (a *Applier) remember(id childID, configHash string, object client.Object) (isNew bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	last, now := a.applied[id], appliedState{configHash, string(object.GetUID()), editVersion(object)}
	a.applied[id] = now
	return last.uid != now.uid || last.version != now.version
}

// Forget drops the state of a deleted resource's children, whose names begin with base.
func (a *Applier) Forget(namespace, base string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id := range a.applied {
		if id.key.Namespace == namespace && isChildName(id.key.Name, base) {
			delete(a.applied, id)
		}
	}
}

// isChildName reports whether name is base, or starts with base and a hyphen. It can also match
// another resource's child. That is harmless: the child is just applied once more.
func isChildName(name, base string) bool {
	return name == base || strings.HasPrefix(name, base+"-")
}

// editVersion returns a value that changes when the object is edited, but not when its status
// changes. resourceVersion would change with the status too, and generation alone would miss edits
// of labels and annotations.
func editVersion(object client.Object) string {
	switch object.(type) {
	case *appsv1.Deployment, *policyv1.PodDisruptionBudget, *batchv1.Job:
		ours := maps.Clone(object.GetAnnotations())
		maps.DeleteFunc(ours, func(name, _ string) bool { return !strings.HasPrefix(name, v1beta1.GroupVersion.Group+"/") })
		return fmt.Sprint(object.GetGeneration(), object.GetLabels(), ours)
	}
	return object.GetResourceVersion()
}

func nameOf(config runtime.ApplyConfiguration) string {
	if untyped, ok := config.(metav1.Object); ok {
		return untyped.GetName()
	}
	if typed, ok := config.(interface{ GetName() *string }); ok && typed.GetName() != nil {
		return *typed.GetName()
	}
	return ""
}

// HashOf returns a short hash of a configuration.
func HashOf(config any) (string, error) {
	data, err := json.Marshal(config)
	if err != nil {
		return "", fmt.Errorf("hash the wanted object: %w", err)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8]), nil
}

func convert(config runtime.ApplyConfiguration, object client.Object) error {
	data, err := json.Marshal(config)
	if err != nil {
		return fmt.Errorf("read the applied object: %w", err)
	}
	if err := json.Unmarshal(data, object); err != nil {
		return fmt.Errorf("read the applied object: %w", err)
	}
	return nil
}

// logChild logs a message with the child's kind and name. It never logs a child's content, which
// holds values of the spec.
func logChild(ctx context.Context, message string, object client.Object) {
	ctrllog.FromContext(ctx).Info(message, "childKind", resources.KindOf(object), "child", object.GetName())
}
