// Command schemas writes a JSON schema for each kind and API version into the folder that its
// argument names. The release and the site ship them for editors and for kubeconform.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/config/install/crd"
)

type object = map[string]any

// definition is a subset of a CRD, declared here to avoid compiling Kubernetes.
type definition struct {
	Spec struct {
		Group    string
		Names    struct{ Kind string }
		Versions []struct {
			Name   string
			Served bool
			Schema struct{ OpenAPIV3Schema object }
		}
	}
}

// metadata is the schema of ObjectMeta, whose fields a CRD does not list.
const metadata = `
type: object
properties:
  name: {type: string}
  generateName: {type: string}
  namespace: {type: string}
  labels: {type: object, additionalProperties: {type: string}}
  annotations: {type: object, additionalProperties: {type: string}}
  finalizers: {type: array, items: {type: string}}
  ownerReferences: {type: array, items: {type: object}}
  managedFields: {type: array, items: {type: object}}
  uid: {type: string}
  selfLink: {type: string}
  resourceVersion: {type: string}
  generation: {type: integer}
  creationTimestamp: {type: string}
  deletionTimestamp: {type: string}
  deletionGracePeriodSeconds: {type: integer}
`

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: schemas FOLDER")
	}
	for _, source := range []string{crd.OutboxRelays, crd.OutboxReplays} {
		if err := writeSchemas(source, os.Args[1]); err != nil {
			log.Fatal(err)
		}
	}
}

func writeSchemas(source, folder string) error {
	var d definition
	if err := yaml.Unmarshal([]byte(source), &d); err != nil {
		return err
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	for _, version := range d.Spec.Versions {
		if !version.Served {
			continue
		}
		schema := version.Schema.OpenAPIV3Schema
		if err := addHeader(schema, d.Spec.Group+"/"+version.Name, d.Spec.Names.Kind); err != nil {
			return err
		}
		convert(schema)
		data, err := json.MarshalIndent(schema, "", "  ")
		if err != nil {
			return err
		}
		// kubeconform's template for this name is {{.ResourceKind}}_{{.ResourceAPIVersion}}.json.
		name := fmt.Sprintf("%s_%s.json", strings.ToLower(d.Spec.Names.Kind), version.Name)
		if err := os.WriteFile(filepath.Join(folder, name), append(data, '\n'), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// addHeader adds what the API server knows about apiVersion, kind and metadata without the CRD.
func addHeader(schema object, apiVersion, kind string) error {
	var objectMeta object
	if err := yaml.Unmarshal([]byte(metadata), &objectMeta); err != nil {
		return err
	}
	properties, _ := schema["properties"].(object)
	properties["apiVersion"] = object{"type": "string", "enum": []any{apiVersion}}
	properties["kind"] = object{"type": "string", "enum": []any{kind}}
	properties["metadata"] = objectMeta
	required, _ := schema["required"].([]any)
	schema["required"] = append(required, "apiVersion", "kind", "metadata")
	schema["$schema"], schema["title"] = "http://json-schema.org/draft-07/schema#", kind
	return nil
}

// convert turns a CRD's schema into a JSON schema that refuses unknown fields, as kubectl does.
func convert(schema object) {
	maps.DeleteFunc(schema, func(keyword string, _ any) bool { return strings.HasPrefix(keyword, "x-kubernetes-") })
	for _, keyword := range []string{"items", "additionalProperties"} {
		if element, ok := schema[keyword].(object); ok {
			convert(element)
		}
	}
	properties, ok := schema["properties"].(object)
	if !ok {
		return
	}
	schema["additionalProperties"] = false
	required, _ := schema["required"].([]any)
	for name, value := range properties {
		property, _ := value.(object)
		convert(property)
		if !slices.Contains(required, any(name)) {
			allowNull(property)
		}
	}
}

// allowNull lets a field be empty. The API server treats that as unset, and templates often render
// it.
func allowNull(schema object) {
	if name, ok := schema["type"].(string); ok {
		schema["type"] = []string{name, "null"}
	}
	if values, ok := schema["enum"].([]any); ok {
		schema["enum"] = append(values, nil)
	}
}
