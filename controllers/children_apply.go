package controllers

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
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// applier writes children by server-side apply and skips writes that would change nothing.
type applier struct {
	client client.Client
	// live bypasses the cache, which holds only objects with the operator's label.
	live client.Reader

	mu      sync.Mutex
	applied map[childID]appliedState
}

type childID struct {
	kind string
	key  types.NamespacedName
}

// appliedState is the hash of the last applied configuration, and the object's identity after that write.
type appliedState struct{ configHash, uid, version string }

// apply writes config and stores the result in object. It refuses an existing object that is neither the owner's child
// nor its orphan.
func (a *applier) apply(
	ctx context.Context, owner client.Object, config runtime.ApplyConfiguration, object client.Object,
) error {
	id := childID{kind: kindOf(object), key: types.NamespacedName{Namespace: owner.GetNamespace(), Name: *nameOf(config)}}
	exists, err := a.find(ctx, id, object)
	if err != nil {
		return err
	}
	if exists {
		if err := a.ensureOwner(ctx, owner, id, object); err != nil {
			return err
		}
	}
	configHash, err := hashOf(config)
	if err != nil {
		return err
	}
	if exists && a.isApplied(id, configHash, object) {
		return nil
	}
	// The configuration holds the server's answer afterwards.
	if err := a.client.Apply(ctx, config, client.FieldOwner(resources.FieldOwner), client.ForceOwnership); err != nil {
		return writeError(id.kind, err)
	}
	if err := convert(config, object); err != nil {
		return err
	}
	a.remember(id, configHash, object)
	return nil
}

// find falls back to the API server, because the cache holds no foreign objects.
func (a *applier) find(ctx context.Context, id childID, object client.Object) (bool, error) {
	for _, reader := range []client.Reader{a.client, a.live} {
		err := reader.Get(ctx, id.key, object)
		if err == nil {
			return true, nil
		}
		if !apierrors.IsNotFound(err) {
			return false, fmt.Errorf("get %s: %w", id.kind, err)
		}
	}
	return false, nil
}

// ensureOwner adopts the owner's orphan, and refuses an object that is not the owner's.
func (a *applier) ensureOwner(ctx context.Context, owner client.Object, id childID, object client.Object) error {
	if err := a.adopt(ctx, owner, object); err != nil {
		return err
	}
	of := metav1.GetControllerOf(object)
	switch {
	case metav1.IsControlledBy(object, owner) && object.GetDeletionTimestamp() == nil:
		return nil
	case resources.IsOrphanOf(owner, object), of != nil && of.Kind == kindOf(owner) && of.Name == owner.GetName():
		return &waitingError{reasonChildTerminating, fmt.Sprintf("the previous %s %q is being deleted", id.kind, id.key.Name)}
	default:
		return &stalledError{reasonForeignObject, fmt.Sprintf(
			"%s %q exists and does not belong to this resource: delete or rename it, or rename the resource", id.kind, id.key.Name)}
	}
}

func (a *applier) isApplied(id childID, configHash string, object client.Object) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.applied[id] == appliedState{configHash, string(object.GetUID()), editVersion(object)}
}

func (a *applier) remember(id childID, configHash string, object client.Object) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.applied[id] = appliedState{configHash, string(object.GetUID()), editVersion(object)}
}

// forget drops the state of a deleted resource's children, whose names begin with base.
func (a *applier) forget(namespace, base string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id := range a.applied {
		if id.key.Namespace == namespace && isChildName(id.key.Name, base) {
			delete(a.applied, id)
		}
	}
}

// isChildName may be true for a child of another resource too, which then costs
// one write that changes nothing.
func isChildName(name, base string) bool {
	return name == base || len(name) > len(base) && name[:len(base)+1] == base+"-"
}

// editVersion changes with each edit by a user. The resource version also changes with the status, and the generation
// misses labels and annotations.
func editVersion(object client.Object) string {
	switch object.(type) {
	case *appsv1.Deployment, *policyv1.PodDisruptionBudget, *batchv1.Job:
		ours := maps.Clone(object.GetAnnotations())
		maps.DeleteFunc(ours, func(name, _ string) bool { return !strings.HasPrefix(name, v1alpha1.GroupVersion.Group+"/") })
		return fmt.Sprint(object.GetGeneration(), object.GetLabels(), ours)
	}
	return object.GetResourceVersion()
}

func kindOf(object client.Object) string {
	switch object.(type) {
	case *v1alpha1.OutboxRelay:
		return "OutboxRelay"
	case *v1alpha1.OutboxReplay:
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

func nameOf(config runtime.ApplyConfiguration) *string {
	named, ok := config.(interface{ GetName() *string })
	if !ok || named.GetName() == nil {
		return new("")
	}
	return named.GetName()
}

func hashOf(config any) (string, error) {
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
