package suite

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/admission"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// admit returns the API server's answer to a dry run, or else the operator's objection to the
// settings. It requires that `relayfleet validate` gives the same verdict, and names each field
// that the server names.
func admit(ctx context.Context, t require.TestingT, object *unstructured.Unstructured) error {
	manifest, err := yaml.Marshal(object)
	require.NoError(t, err)
	_, offline := admission.Check(ctx, manifest)
	stored := object.DeepCopy()
	err = admin.Create(ctx, stored, client.DryRunAll, client.FieldValidation(metav1.FieldValidationStrict))
	if err == nil && stored.GetKind() == "OutboxRelay" {
		err = settingsProblems(t, stored)
	}
	require.Equal(t, err == nil, offline == nil, "API server: %v\noffline: %v\n%s", err, offline, manifest)
	if status, refused := errors.AsType[*apierrors.StatusError](err); refused && status.ErrStatus.Details != nil {
		for _, cause := range status.ErrStatus.Details.Causes {
			// The scale subresource puts a dot before its path.
			require.ErrorContains(t, offline, strings.TrimPrefix(strings.TrimPrefix(cause.Field, "<nil>"), "."))
		}
	}
	return err
}

// settingsProblems requires that the API server has let only mistakes pass that depend on a preset.
func settingsProblems(t require.TestingT, stored *unstructured.Unstructured) error {
	var relay v1beta1.OutboxRelay
	require.NoError(t, yaml.Unmarshal(must(yaml.Marshal(stored)), &relay))
	_, err := resources.RenderSettings(&relay)
	if err != nil {
		require.NotEmpty(t, settings.Problems(err), err.Error())
		for _, problem := range settings.Problems(err) {
			require.Regexp(t, `^(mapping|ordering|priority|retention|delivery|database\.pooling)\b`, problem.Error())
		}
	}
	return err
}

func TestOfflineValidationAcceptsTheSamples(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, k := range kinds() {
		for _, sample := range k.sampleObjects(t, f.namespace) {
			require.NoError(t, admit(t.Context(), t, sample))
		}
	}
}

func TestOfflineValidationGivesTheRemedies(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for valid, cases := range map[*unstructured.Unstructured][]invalid{
		unstructuredOf(t, f.outbox()): invalidRelays(t), replay(t, f.namespace): invalidReplays(t),
	} {
		for _, tc := range cases {
			object := valid.DeepCopy()
			tc.change(object.Object)
			_, err := admission.Check(t.Context(), must(yaml.Marshal(object)))
			require.ErrorContains(t, err, strings.Replace(tc.want, " in body", ":", 1), tc.name)
		}
	}
}

func TestOfflineValidationAgreesOutsideSpec(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	noName := set(t, nil, "metadata", "name")
	for name, tc := range map[string]struct {
		change func(map[string]any)
		valid  bool
	}{
		"generated name":         {both(noName, set(t, "orders-", "metadata", "generateName")), true},
		"status is dropped":      {set(t, "many", "status", "replicas"), true},
		"null is unset":          {func(o map[string]any) { o["spec"].(map[string]any)["retry"] = nil }, true},
		"no name":                {noName, false},
		"upper case":             {set(t, "Orders", "metadata", "name"), false},
		"label is a number":      {set(t, int64(1), "metadata", "labels", "a"), false},
		"label with a space":     {set(t, "a b", "metadata", "labels", "a"), false},
		"unknown in metadata":    {set(t, "a", "metadata", "label"), false},
		"unknown in status":      {set(t, "a", "status", "unknown"), false},
		"a field outside a spec": {set(t, "a", "topic"), false},
		"no spec":                {set(t, nil, "spec"), false},
	} {
		object := unstructuredOf(t, f.outbox())
		tc.change(object.Object)
		require.Equal(t, tc.valid, admit(t.Context(), t, object) == nil, name)
	}
}
