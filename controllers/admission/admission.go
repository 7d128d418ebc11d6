// Package admission validates manifests without a cluster. It checks them against the CRDs with the
// API server's own libraries, and then validates the relay settings as the operator would.
package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Check validates each OutboxRelay and OutboxReplay of a UTF-8 file as a new object, and skips
// other kinds. It returns the names of the valid objects, and an error with a line for each
// problem. The error quotes no value that the CRD refuses, which could be a misplaced secret.
func Check(ctx context.Context, file []byte) (valid []string, err error) {
	kinds, err := loadKinds()
	if err != nil {
		return nil, err
	}
	var problems []error
	for _, d := range settings.SplitDocuments(file) {
		names, err := document{d}.check(ctx, kinds)
		valid, problems = append(valid, names...), append(problems, err)
	}
	err = errors.Join(problems...)
	if err == nil && len(valid) == 0 {
		return nil, errors.New("the file has no OutboxRelay and no OutboxReplay")
	}
	return valid, err
}

func (d document) check(ctx context.Context, kinds []kind) (valid []string, err error) {
	if err := d.CheckOneObject(); err != nil {
		return nil, err
	}
	objects, err := d.objects()
	if err != nil {
		return nil, d.Locate(cmp.Or(settings.CheckSpaces(d.Text), err))
	}
	objects = slices.DeleteFunc(objects, isOfAnotherKind)
	if len(objects) == 0 {
		return nil, nil
	}
	if err := settings.CheckSpaces(d.Text); err != nil {
		return nil, d.Locate(err) // Bad white space would cause misleading follow-up errors.
	}
	duplicates := d.duplicateKeys()
	problems := []error{duplicates}
	for _, content := range objects {
		object := &unstructured.Unstructured{Object: content}
		name := d.describe(object)
		found := checkObject(ctx, kinds, object)
		for _, problem := range found {
			problems = append(problems, fmt.Errorf("%s: %s", name, problem))
		}
		if len(found) == 0 && duplicates == nil {
			valid = append(valid, name)
		}
	}
	return valid, errors.Join(problems...)
}

// isOfAnotherKind reports whether the object is unrelated to Relayfleet. Both apiVersion and kind
// must say so, because a typo in one of them must not skip the check.
func isOfAnotherKind(content map[string]any) bool {
	object := unstructured.Unstructured{Object: content}
	hasOtherGroup := object.GetAPIVersion() != "" && !strings.HasPrefix(object.GetAPIVersion(), v1beta1.SchemeGroupVersion.Group)
	hasOtherKind := object.GetKind() != "" && object.GetKind() != "OutboxRelay" && object.GetKind() != "OutboxReplay"
	return hasOtherGroup && hasOtherKind
}

func (d document) describe(object *unstructured.Unstructured) string {
	if object.GetKind() == "" || object.GetName() == "" {
		return fmt.Sprintf("the document at line %d", d.Line)
	}
	return object.GetKind() + " " + strings.TrimPrefix(object.GetNamespace()+"/"+object.GetName(), "/")
}

// checkObject returns the problems of one object. After a wrong apiVersion, it checks the rest as
// if that were corrected.
func checkObject(ctx context.Context, kinds []kind, object *unstructured.Unstructured) (problems []string) {
	if err := settings.CheckAPIVersion(object.GetAPIVersion(), object.GetKind()); err != nil {
		problems = append(problems, err.Error())
	}
	for _, k := range kinds {
		if k.name == object.GetKind() {
			return append(problems, k.check(ctx, object)...)
		}
	}
	return append(problems, "kind: write OutboxRelay or OutboxReplay")
}
