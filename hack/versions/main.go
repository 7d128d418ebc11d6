// Command versions rewrites CRD files that have only v1alpha1, so that they also serve v1beta1.
// It also unwraps their descriptions.
//
// Both versions have the same fields, so the API server converts between them without a webhook.
// They differ only in the schema defaults and the rule below, and in the column REASON of kubectl
// get. v1alpha1 is stored, and the API server applies its defaults whenever it reads an object. So
// an object that was stored without these fields keeps its meaning, whichever version a client asks
// for.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"

	"sigs.k8s.io/yaml"
)

type object = map[string]any

// defaults are the fields of an OutboxRelay's spec whose default depends on the version.
var defaults = []struct {
	parent, field     string
	v1alpha1, v1beta1 any
}{
	{"mapping", "preset", "Relayfleet", "Queue"},
	{"kafka", "compression", "LZ4", "None"},
	{"destination", "protect", false, true},
}

// pinRule is on schemaRegistry itself, because the API server skips a rule whose object a request
// does not change. So a fleet that v1alpha1 has admitted can still be patched.
var pinRule = object{
	"rule":    "self.?avroInput.orValue('JSON') != 'Binary' || has(self.versions) && size(self.versions) > 0",
	"message": "avroInput Binary needs versions: encoded Avro does not say which version wrote it, so pin the version that the application writes",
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
	alpha, beta := onlyVersion(crd), onlyVersion(second)
	if alpha == nil {
		return errors.New("the file must have one version")
	}
	beta["name"], beta["storage"] = "v1beta1", false
	// kubectl apply keeps a copy of the CRD in an annotation of at most 256 KiB, and kubectl explain
	// reads v1beta1.
	eachSchema(child(alpha, "schema", "openAPIV3Schema"), dropDescription)
	eachSchema(child(beta, "schema", "openAPIV3Schema"), unwrapDescription)
	if child(crd, "spec", "names")["kind"] == "OutboxRelay" {
		for _, d := range defaults {
			setDefault(alpha, d.parent, d.field, d.v1alpha1)
			setDefault(beta, d.parent, d.field, d.v1beta1)
		}
		registry := child(beta, "schema", "openAPIV3Schema", "properties", "spec", "properties", "schemaRegistry")
		rules, _ := registry["x-kubernetes-validations"].([]any)
		registry["x-kubernetes-validations"] = append(rules, pinRule)
		// Scripts may rely on the column of v1alpha1, which is the reason of Ready and so hides an
		// outage.
		if err := setColumn(beta, "Reason", ".status.summary.reason"); err != nil {
			return err
		}
	}
	child(crd, "spec")["versions"] = []any{alpha, beta}
	data, err = yaml.Marshal(crd)
	if err != nil {
		return err
	}
	return os.WriteFile(path, append([]byte("---\n"), data...), 0o600)
}

func onlyVersion(crd object) (version object) {
	if versions, _ := child(crd, "spec")["versions"].([]any); len(versions) == 1 {
		version, _ = versions[0].(object)
	}
	return version
}

// setDefault also gives an optional parent a default, because the API server applies none below a
// missing field.
func setDefault(version object, parent, field string, value any) {
	schema := child(version, "schema", "openAPIV3Schema", "properties", "spec", "properties", parent)
	child(schema, "properties", field)["default"] = value
	if schema["required"] == nil {
		schema["default"] = object{field: value}
	}
}

func setColumn(version object, name, path string) error {
	columns, _ := version["additionalPrinterColumns"].([]any)
	for _, entry := range columns {
		if column, _ := entry.(object); column["name"] == name {
			column["jsonPath"] = path
			return nil
		}
	}
	return fmt.Errorf("there is no printer column %s", name)
}

// child is nil if the path leads to no object.
func child(o object, path ...string) object {
	for _, key := range path {
		o, _ = o[key].(object)
	}
	return o
}
