package chart

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/docs"
)

// plainNames are the fields that hold a name, but not that of a Kubernetes object.
var plainNames = []string{
	"spec/database/name", "spec/tableRef/name", "spec/pod/env/name",
	"spec/mapping/headers/name", "spec/schemaRegistry/headers/name", "spec/tracing/collector/headers/name",
}

const referencedObjects = `
{apiVersion: v1, kind: ConfigMap, metadata: {name: certificates}}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}}
`

// referencedBy returns the name of the object that a field refers to.
func referencedBy(field string) string {
	switch parent := path.Base(path.Dir(field)); {
	case strings.Contains(strings.ToLower(parent), "secret"):
		return "orders-db-uri"
	case parent == "configMapKeyRef":
		return "certificates"
	case parent == "relay":
		return "orders"
	case path.Base(field) == "priorityClassName":
		return "urgent"
	default:
		return "unknown"
	}
}

// withEveryName returns a value in which each field for a name is set, and lists those fields.
func withEveryName(schema apiextensionsv1.JSONSchemaProps, field string) (value any, names []string) {
	if schema.Items != nil {
		item, names := withEveryName(*schema.Items.Schema, field)
		return []any{item}, names
	}
	if schema.Type == "string" && (path.Base(field) == "name" || strings.HasSuffix(field, "Name")) {
		return referencedBy(field), []string{field}
	}
	object := map[string]any{}
	for key, property := range schema.Properties {
		if child, found := withEveryName(property, field+"/"+key); len(found) > 0 {
			object[key], names = child, append(names, found...)
		}
	}
	return object, names
}

// The fields come from the CRDs, so this fails if the API gains a reference that the configuration
// for kustomize lacks. The kustomization is the guide's, and an overlay adds a prefix to it.
func TestKustomizeRenamesEveryReference(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	manifests, names := referencedObjects, map[string][]string{}
	for kind, plural := range map[string]string{"OutboxRelay": "outboxrelays", "OutboxReplay": "outboxreplays"} {
		var crd apiextensionsv1.CustomResourceDefinition
		data, err := os.ReadFile(root + "/config/install/crd/outbox.relayfleet.io_" + plural + ".yaml")
		require.NoError(t, err)
		require.NoError(t, yaml.Unmarshal(data, &crd))
		served := crd.Spec.Versions[slices.IndexFunc(crd.Spec.Versions, func(v apiextensionsv1.CustomResourceDefinitionVersion) bool { return v.Served })]
		spec, found := withEveryName(served.Schema.OpenAPIV3Schema.Properties["spec"], "spec")
		require.NotEmpty(t, found)
		text, err := json.Marshal(map[string]any{
			"apiVersion": crd.Spec.Group + "/" + served.Name, "kind": kind, "metadata": map[string]string{"name": "orders"}, "spec": spec,
		})
		require.NoError(t, err)
		manifests, names[kind] = manifests+"---\n"+string(text)+"\n", found
	}
	blocks, err := docs.NamedBlocks(root)
	require.NoError(t, err)
	references, err := os.ReadFile(root + "/config/addons/kustomize/references.yaml")
	require.NoError(t, err)
	write("base/kustomization.yaml", blocks["gitops/kustomization"].Code)
	write("base/references.yaml", string(references))
	write("base/orders.yaml", manifests)
	write("base/uri", "postgres://relay@db/shop")
	write("staging/kustomization.yaml", "{resources: [../base], namePrefix: staging-}")

	built := parse(t, run(t, "", filepath.Join(fetch(t, "kubectl"), "kubectl"), "kustomize", filepath.Join(dir, "staging")))
	var existing []any
	for _, object := range built {
		existing = append(existing, at(object, "metadata name"))
	}
	for kind, fields := range names {
		for _, field := range fields {
			name := at(built[kind+"/shop/staging-orders"], strings.ReplaceAll(field, "/", " "))
			if slices.Contains(plainNames, field) {
				assert.Equal(t, "unknown", name, field)
			} else {
				assert.Contains(t, existing, name, "%s: add %s to references.yaml, or to plainNames if it names no object", kind, field)
			}
		}
	}
}
