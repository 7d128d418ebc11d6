package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// dryRun sends a manifest to the API server, which validates it without storing it. fieldValidation
// says whether unknown fields are refused (Strict) or dropped (Ignore).
type dryRun func(fieldValidation string) error

// askServer validates the manifest with a server-side dry run: an update if the fleet exists, and
// otherwise a create. If the manifest's namespace is missing or forbidden, it tries another, which
// still shows whether the CRD accepts the fleet.
func (r *checkResult) askServer(ctx context.Context, cluster *fleet.Cluster, manifest *unstructured.Unstructured) error {
	own := manifest.GetNamespace()
	if problems := validation.IsDNS1123Label(own); len(problems) > 0 {
		r.problems = append(r.problems, "metadata.namespace: "+problems[0])
		return nil
	}
	existing := manifest.DeepCopy()
	mayUpdate := mayWriteFleets(ctx, cluster, "update", own, manifest.GetName())
	if mayUpdate && cluster.Client.Get(ctx, client.ObjectKeyFromObject(manifest), existing) == nil {
		r.existing = existing
		r.notes = append(r.notes, "the fleet exists, so the file was validated as its replacement")
		return r.record(dryRunUpdate(ctx, cluster, manifest))
	}
	for _, namespace := range slices.Compact([]string{own, cluster.Namespace, metav1.NamespaceDefault}) {
		obstacle := "you may not create OutboxRelays in namespace " + namespace
		if mayWriteFleets(ctx, cluster, "create", namespace, "") {
			err := r.record(dryRunCreate(ctx, cluster, manifest, namespace))
			if !isNamespaceMissing(err) {
				if namespace != own {
					r.notes = append(r.notes, "the API server validated the fleet in namespace "+namespace+" instead")
				}
				return err
			}
			obstacle = "namespace " + namespace + " does not exist yet"
		}
		if namespace == own && !slices.Contains(r.notes, obstacle) {
			r.notes = append(r.notes, obstacle)
		}
	}
	return nil
}

// mayWriteFleets asks whether the user is authorized for the verb on OutboxRelays. A dry run cannot
// tell, because an admission policy also answers Forbidden. If the review fails, it returns true,
// and the dry run then reports the cause.
func mayWriteFleets(ctx context.Context, cluster *fleet.Cluster, verb, namespace, name string) bool {
	review, err := cluster.Kubernetes.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, &authorizationv1.SelfSubjectAccessReview{
		Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &authorizationv1.ResourceAttributes{
			Verb: verb, Group: v1beta1.GroupVersion.Group, Resource: "outboxrelays", Namespace: namespace, Name: name,
		}},
	}, metav1.CreateOptions{})
	return err != nil || review.Status.Allowed
}

func dryRunCreate(ctx context.Context, cluster *fleet.Cluster, manifest *unstructured.Unstructured, namespace string) dryRun {
	return func(fieldValidation string) error {
		object := manifest.DeepCopy()
		object.SetNamespace(namespace)
		// AlreadyExists means valid: the API server detects a name conflict only after validation.
		return client.IgnoreAlreadyExists(cluster.Client.Create(ctx, object, client.DryRunAll, client.FieldValidation(fieldValidation)))
	}
}

// dryRunUpdate returns a dry run that replaces the whole object. Server-side apply would keep the
// fields that the file has dropped, and validate the merged object instead.
func dryRunUpdate(ctx context.Context, cluster *fleet.Cluster, manifest *unstructured.Unstructured) dryRun {
	return func(fieldValidation string) error {
		return retry.RetryOnConflict(retry.DefaultRetry, func() error {
			current, object := manifest.DeepCopy(), manifest.DeepCopy()
			if err := cluster.Client.Get(ctx, client.ObjectKeyFromObject(manifest), current); err != nil {
				return err
			}
			object.SetResourceVersion(current.GetResourceVersion())
			return cluster.Client.Update(ctx, object, client.DryRunAll, client.FieldValidation(fieldValidation))
		})
	}
}

// record sends the dry run, and adds the API server's validation errors to r.problems. It returns
// any other error, such as a failed connection.
func (r *checkResult) record(send dryRun) error {
	err := send(metav1.FieldValidationStrict)
	if apierrors.IsBadRequest(err) {
		if _, fields, isStrict := strings.Cut(err.Error(), "strict decoding error: "); isStrict {
			// The API server has stopped at the unknown fields. Ask again with those ignored, so
			// that it also validates the values.
			err = send(metav1.FieldValidationIgnore)
			if isNamespaceMissing(err) {
				return err
			}
			r.problems = append(r.problems, "API server: "+fields)
		}
	}
	isObjectRefused := apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsForbidden(err)
	if err != nil && !isObjectRefused {
		return err
	}
	r.serverAnswered = true
	for _, objection := range objectionsOf(err) {
		r.problems = append(r.problems, "API server: "+objection)
	}
	return nil
}

func objectionsOf(err error) (objections []string) {
	status, isRefused := errors.AsType[*apierrors.StatusError](err)
	if !isRefused {
		return nil
	}
	if details := status.ErrStatus.Details; details != nil {
		for _, cause := range details.Causes {
			if cause.Field == "" || cause.Field == "<nil>" { // The error is about the whole object.
				objections = append(objections, cause.Message)
			} else {
				objections = append(objections, fmt.Sprintf("%s: %s", cause.Field, cause.Message))
			}
		}
	}
	if len(objections) == 0 {
		return []string{status.Error()}
	}
	return objections
}

func isNamespaceMissing(err error) bool {
	status, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok || !apierrors.IsNotFound(err) {
		return false
	}
	return status.ErrStatus.Details != nil && status.ErrStatus.Details.Kind == "namespaces"
}
