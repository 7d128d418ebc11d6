package fleet

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// gitOpsTool is a controller that applies a fleet's manifest again and again.
type gitOpsTool struct {
	fieldManager, name string
	// pause returns instructions for pausing the tool, given the fleet's labels.
	pause func(labels map[string]string) string
}

var gitOpsTools = []gitOpsTool{
	{"kustomize-controller", "Flux", fluxPause("kustomization", "kustomize.toolkit.fluxcd.io")},
	{"helm-controller", "Flux", fluxPause("helmrelease", "helm.toolkit.fluxcd.io")},
	{"argocd-controller", "Argo CD", func(map[string]string) string { return "turn off the automated sync of its Application" }},
}

func fluxPause(kind, group string) func(map[string]string) string {
	return func(labels map[string]string) string {
		return fmt.Sprintf("run `flux suspend %s%s`", kind, ShellWords([]string{labels[group+"/name"], "-n", labels[group+"/namespace"]}))
	}
}

// UndoWarning returns a warning that Flux or Argo CD may revert a change to these spec fields. It
// is empty for a fleet that no GitOps tool applies.
func UndoWarning(relay *v1beta1.OutboxRelay, fields ...string) string {
	for _, tool := range gitOpsTools {
		i := slices.IndexFunc(relay.ManagedFields, func(e metav1.ManagedFieldsEntry) bool {
			return e.Manager == tool.fieldManager && e.Subresource == ""
		})
		if i < 0 {
			continue
		}
		for _, field := range fields {
			if manifestSets(relay, relay.ManagedFields[i], field) {
				return fmt.Sprintf("%s will undo this, because the fleet's manifest sets spec.%s. Change it in Git, or %s.",
					tool.name, field, tool.pause(relay.Labels))
			}
		}
		// Warn anyway: once the plugin has written a field, managedFields no longer lists the tool
		// as its owner, although the manifest may still set it.
		return fmt.Sprintf("%s applies this fleet. The change holds unless the manifest sets spec.%s, or replaces the whole resource.",
			tool.name, strings.Join(fields, " or spec."))
	}
	return ""
}

// manifestSets reports whether the applied manifest sets a spec field, according to managedFields
// (server-side apply) or the last-applied annotation (client-side apply).
func manifestSets(relay *v1beta1.OutboxRelay, entry metav1.ManagedFieldsEntry, field string) bool {
	var owned struct {
		Spec map[string]any `json:"f:spec"`
	}
	var applied struct {
		Spec map[string]any `json:"spec"`
	}
	if entry.FieldsV1 != nil {
		_ = json.Unmarshal(entry.FieldsV1.GetRawBytes(), &owned) // Invalid JSON counts as no fields.
	}
	_ = json.Unmarshal([]byte(relay.Annotations[corev1.LastAppliedConfigAnnotation]), &applied) // Likewise.
	return owned.Spec["f:"+field] != nil || applied.Spec[field] != nil
}
