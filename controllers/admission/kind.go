package admission

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	metavalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/config/install/crd"
)

// kind is the compiled schema of a CRD.
type kind struct {
	name      string
	structure *schema.Structural
	values    validation.SchemaValidator
	// rules returns the validator of the CEL rules. They are compiled on first use, because that takes
	// most of the time of a check.
	rules func() *cel.Validator
}

// loadKinds compiles the embedded CRDs once.
var loadKinds = sync.OnceValues(func() (kinds []kind, err error) {
	for _, text := range []string{crd.OutboxRelays, crd.OutboxReplays} {
		var definition apiextensionsv1.CustomResourceDefinition
		if err := yaml.Unmarshal([]byte(text), &definition); err != nil {
			return nil, fmt.Errorf("read the embedded CRD: %w", err)
		}
		for _, version := range definition.Spec.Versions {
			if !version.Served {
				continue
			}
			k, err := compile(version.Schema.OpenAPIV3Schema)
			if err != nil {
				return nil, fmt.Errorf("compile the embedded CRD: %w", err)
			}
			k.name = definition.Spec.Names.Kind
			kinds = append(kinds, k)
		}
	}
	return kinds, nil
})

func compile(versionSchema *apiextensionsv1.JSONSchemaProps) (k kind, err error) {
	var props apiextensions.JSONSchemaProps
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(versionSchema, &props, nil); err != nil {
		return k, err
	}
	k.structure, err = schema.NewStructural(&props)
	if err != nil {
		return k, err
	}
	k.rules = sync.OnceValue(func() *cel.Validator { return cel.NewValidator(k.structure, true, celconfig.PerCallLimit) })
	k.values, _, err = validation.NewSchemaValidator(&props)
	return k, err
}

// check validates the object as an API server does on a create with strict field validation, and
// then validates its relay settings. It modifies the object, for example by applying defaults.
func (k kind) check(ctx context.Context, object *unstructured.Unstructured) (problems []string) {
	meta, unknown, err := readMetadata(object)
	if err != nil {
		return []string{malformedMetadata(err)}
	}
	options := schema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true}
	unknown = append(unknown, pruning.PruneWithOptions(object.Object, k.structure, true, options)...)
	for _, path := range unknown {
		problems = append(problems, fmt.Sprintf("unknown field %q", path))
	}
	defaulting.PruneNonNullableNullsWithoutDefaults(object.Object, k.structure)
	defaulting.Default(object.Object, k.structure)
	delete(object.Object, "status")

	errs := slices.Concat(
		metavalidation.ValidateObjectMeta(meta, true, metavalidation.NameIsDNSSubdomain, field.NewPath("metadata")),
		validation.ValidateCustomResource(nil, object.Object, k.values),
		listtype.ValidateListSetsAndMaps(nil, k.structure, object.Object))
	for _, err := range append(errs, k.checkRules(ctx, object, len(errs) > 0)...) {
		problems = append(problems, withoutValue(err))
	}
	if k.name == "OutboxRelay" {
		problems = append(problems, checkSettings(object, problems)...)
	}
	slices.Sort(problems)
	return slices.Compact(problems)
}

// readMetadata returns the object's metadata and its unknown fields. It fills in a missing
// namespace or generated name, as kubectl and the API server would.
func readMetadata(object *unstructured.Unstructured) (meta *metav1.ObjectMeta, unknown []string, err error) {
	options := objectmeta.ObjectMetaOptions{ReturnUnknownFieldPaths: true}
	meta, found, unknown, err := objectmeta.GetObjectMetaWithOptions(object.Object, options)
	if err != nil {
		return nil, nil, err
	}
	if !found {
		meta = &metav1.ObjectMeta{}
	}
	meta.Namespace = cmp.Or(meta.Namespace, metav1.NamespaceDefault)
	if meta.Name == "" && meta.GenerateName != "" {
		meta.Name = meta.GenerateName + "xxxxx"
	}
	return meta, unknown, objectmeta.SetObjectMeta(object.Object, meta)
}

func malformedMetadata(err error) string {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && mismatch.Type.Kind() == reflect.String {
		return fmt.Sprintf("metadata.%s: has a %s instead of a string: write it in quotes", mismatch.Field, mismatch.Value)
	}
	return "metadata: " + err.Error()
}

// ruleNotEvaluated matches the library's errors for a rule that met a missing field or a wrong
// type.
var ruleNotEvaluated = regexp.MustCompile(`(evaluating|for) rule: `)

// checkRules evaluates the CRD's CEL rules. It also runs after errors of the schema, unlike an API
// server, so that one run shows every problem.
func (k kind) checkRules(ctx context.Context, object *unstructured.Unstructured, violatesSchema bool) field.ErrorList {
	errs, _ := k.rules().Validate(ctx, nil, k.structure, object.Object, nil, celconfig.RuntimeCELCostBudget)
	return slices.DeleteFunc(errs, func(err *field.Error) bool { return violatesSchema && ruleNotEvaluated.MatchString(err.Detail) })
}

// repeatedValue matches an error about a type or format, which ends by quoting the invalid value.
var repeatedValue = regexp.MustCompile(`(must be of type [\w,-]+): .*`)

func withoutValue(err *field.Error) string {
	detail := repeatedValue.ReplaceAllString(strings.TrimPrefix(err.Detail, err.Field+" in body "), "$1")
	if err.Type != field.ErrorTypeInvalid && err.Type != field.ErrorTypeTypeInvalid {
		detail = strings.TrimSuffix(err.Type.String()+": "+detail, ": ")
	}
	return strings.TrimPrefix(err.Field+": "+detail, "<nil>: ")
}
