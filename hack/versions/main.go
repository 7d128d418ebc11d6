// Command versions adds the unserved version v1alpha1 to CRD files that have only v1beta1. It also
// unwraps their descriptions.
//
// Clusters may hold objects that are stored as v1alpha1, and managed fields that name it. With less
// than all fields and its own defaults, the API server would erase or change their specs.
// docs/contributing/decisions/0020-one-api-version.md has the details.
package main

import (
	"errors"
	"log"
	"os"

	"sigs.k8s.io/yaml"
)

type object = map[string]any

// storedDefaults are the values that an OutboxRelay has if it is stored as v1alpha1 without them.
var storedDefaults = []struct {
	parent, field string
	value         any
}{
	{"mapping", "preset", "Relayfleet"},
	{"kafka", "compression", "LZ4"},
	{"destination", "protect", false},
}

func main() {
	for _, path := range os.Args[1:] {
		if err := rewrite(path); err != nil {
			log.Fatalf("%s: %v", path, err)
		}
	}
}

func rewrite(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var crd, second object
	for _, target := range []*object{&crd, &second} {
		if err := yaml.Unmarshal(data, target); err != nil {
			return err
		}
	}
	alpha, beta := onlyVersion(second), onlyVersion(crd)
	if beta == nil {
		return errors.New("the file must have one version")
	}
	alpha["name"], alpha["served"], alpha["storage"] = "v1alpha1", false, false
	eachSchema(child(alpha, "schema", "openAPIV3Schema"), dropUnreachable)
	eachSchema(child(beta, "schema", "openAPIV3Schema"), unwrapDescription)
	if child(crd, "spec", "names")["kind"] == "OutboxRelay" {
		for _, d := range storedDefaults {
			parent := child(alpha, "schema", "openAPIV3Schema", "properties", "spec", "properties", d.parent)
			child(parent, "properties", d.field)["default"] = d.value
			if parent["default"] != nil {
				parent["default"] = object{d.field: d.value}
			}
		}
	}
	child(crd, "spec")["versions"] = []any{alpha, beta}
	data, err = yaml.Marshal(crd)
	if err != nil {
		return err
	}
	return os.WriteFile(path, append([]byte("---\n"), data...), 0o600)
}

// dropUnreachable removes the description and the CEL rules, which only requests for a served
// version use. They take room that is scarce, because kubectl apply keeps a copy of the CRD in an
// annotation of at most 256 KiB.
func dropUnreachable(schema object) {
	delete(schema, "description")
	delete(schema, "x-kubernetes-validations")
}

func onlyVersion(crd object) (version object) {
	if versions, _ := child(crd, "spec")["versions"].([]any); len(versions) == 1 {
		version, _ = versions[0].(object)
	}
	return version
}

// child is nil if the path leads to no object.
func child(o object, path ...string) object {
	for _, key := range path {
		o, _ = o[key].(object)
	}
	return o
}
