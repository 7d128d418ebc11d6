package admission

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// checkSettings returns the errors for which the operator would report SettingsInvalid. It skips
// spec fields that already have an error in known, because a second error would repeat the mistake
// and might quote the field's value.
func checkSettings(object *unstructured.Unstructured, known []string) (problems []string) {
	spec, hasSpec := object.Object["spec"].(map[string]any)
	delete(spec, "pod") // It holds no settings, and a quantity with a long exponent takes minutes to parse.
	var relay v1beta1.OutboxRelay
	if !hasSpec || runtime.DefaultUnstructuredConverter.FromUnstructured(spec, &relay.Spec) != nil {
		return nil // Validation against the CRD has already reported this.
	}
	_, err := resources.RenderSettings(&relay)
	if err == nil {
		return nil
	}
	found := settings.Problems(err)
	if len(found) == 0 {
		return []string{"spec: " + err.Error()}
	}
	for _, problem := range found {
		field, _, _ := strings.Cut(problem.Path, ".")
		if !slices.ContainsFunc(known, func(other string) bool { return strings.Contains(other, field) }) {
			problems = append(problems, "spec."+problem.Error())
		}
	}
	return problems
}
