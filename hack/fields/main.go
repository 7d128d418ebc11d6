// Command fields prints docs/reference/fields.md from the CRD files given as arguments.
package main

import (
	_ "embed"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"text/template"

	"sigs.k8s.io/yaml"
)

//go:embed page.tmpl
var page string

type crd struct {
	Spec struct {
		Group string
		Names struct {
			Kind                   string
			ShortNames, Categories []string
		}
		Versions []struct {
			Name   string
			Schema struct{ OpenAPIV3Schema schema }
		}
	}
}

// schema is a subset of JSONSchemaProps, declared here to avoid compiling Kubernetes.
type schema struct {
	Type, Format, Description   string
	Properties                  map[string]schema
	Items, AdditionalProperties *schema
	Required, Enum              []string

	Minimum, Maximum, MinLength, MaxLength, MinItems, MaxItems, MaxProperties int64
}

type row struct{ Path, Type, Allowed, Default, Description string }

// referenceTypes names the references to Secrets and ConfigMaps by their fields, because a CRD has
// no type names. The page describes each of them once, and links to that section.
var referenceTypes = map[string]string{
	"secretKeyRef":                 "SecretSource",
	"configMapKeyRef secretKeyRef": "CertificateSource",
	"secretRef":                    "ClientCertificateSource",
}

// commonFields are the ten fields of an OutboxRelay's spec that most fleets set. The page begins
// with them, in this order.
var commonFields = []string{
	"table",
	"topic",
	"database.uriFrom",
	"kafka.bootstrapServers",
	"delivery",
	"scaling.minReplicas",
	"scaling.maxReplicas",
	"scaling.targetBacklogAgeSeconds",
	"leaseDurationSeconds",
	"batchSize",
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(paths []string) error {
	crds := make([]crd, len(paths))
	for i, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := yaml.Unmarshal(data, &crds[i]); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	references := map[string]schema{}
	for _, c := range crds {
		for _, version := range c.Spec.Versions {
			version.Schema.OpenAPIV3Schema.collectReferences(references)
		}
	}
	common, err := commonRows(crds)
	if err != nil {
		return err
	}
	data := map[string]any{"Common": common, "CRDs": crds, "References": references}
	return template.Must(template.New("page").Parse(page)).Execute(os.Stdout, data)
}

// commonRows returns the rows of commonFields, or an error if the CRD lacks one of them.
func commonRows(crds []crd) ([]row, error) {
	byPath := map[string]row{}
	for _, c := range crds {
		if c.Spec.Names.Kind != "OutboxRelay" {
			continue
		}
		newest := c.Spec.Versions[len(c.Spec.Versions)-1]
		for _, r := range newest.Schema.OpenAPIV3Schema.Properties["spec"].Rows("") {
			byPath[r.Path] = r
		}
	}
	rows := make([]row, len(commonFields))
	for i, path := range commonFields {
		r, found := byPath[path]
		if !found {
			return nil, fmt.Errorf("commonFields lists %s, which is not in the spec of OutboxRelay", path)
		}
		rows[i] = r
	}
	return rows, nil
}

// referenceType is empty unless s is one of referenceTypes.
func (s schema) referenceType() string {
	return referenceTypes[strings.Join(slices.Sorted(maps.Keys(s.Properties)), " ")]
}

// collectReferences keeps the last schema of each reference type, which is that of the version with
// descriptions.
func (s schema) collectReferences(found map[string]schema) {
	if name := s.referenceType(); name != "" {
		found[name] = s
	}
	if s.Items != nil {
		s.Items.collectReferences(found)
	}
	for _, field := range s.Properties {
		field.collectReferences(found)
	}
}

// Rows lists the fields below s, depth first, without those inside references.
func (s schema) Rows(prefix string) (rows []row) {
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		field := s.Properties[name]
		description, fallback := field.describe(name)
		if slices.Contains(s.Required, name) {
			fallback = "required"
		}
		rows = append(rows, row{prefix + name, field.typeName(), field.allowed(), fallback, description})
		if field.Items != nil && name != "conditions" { // Kubernetes documents the fields of a condition.
			field = *field.Items
		}
		if field.referenceType() == "" {
			rows = append(rows, field.Rows(prefix+name+".")...)
		}
	}
	return rows
}

// describe splits a comment of the form "name is text. Default: value." into two table cells.
func (s schema) describe(name string) (description, fallback string) {
	text := strings.NewReplacer("\n", " ", "|", `\|`).Replace(s.Description)
	for _, prefix := range []string{name + " ", "is ", "are "} {
		text = strings.TrimPrefix(text, prefix)
	}
	description, fallback, _ = strings.Cut(text, " Default: ")
	return capitalize(description), strings.TrimSuffix(fallback, ".")
}

// capitalize starts a sentence with a capital, unless its first word is the name of a field.
func capitalize(text string) string {
	word, _, _ := strings.Cut(text, " ")
	if word == "" || word != strings.ToLower(word) || strings.Contains(word, ".") {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

func (s schema) typeName() string {
	switch reference := s.referenceType(); {
	case reference != "":
		return fmt.Sprintf("[%s](#%s)", reference, strings.ToLower(reference))
	case s.Items != nil:
		return "list of " + s.Items.typeName() + "s"
	case s.AdditionalProperties != nil:
		return "map"
	case s.Format == "date-time":
		return "time"
	default:
		return s.Type
	}
}

func (s schema) allowed() string {
	switch {
	case s.Enum != nil:
		return "`" + strings.Join(s.Enum, "`, `") + "`"
	case s.Maximum > 0:
		return fmt.Sprintf("%d to %d", s.Minimum, s.Maximum)
	case s.MaxLength > 0:
		return fmt.Sprintf("length %d to %d", s.MinLength, s.MaxLength)
	case s.MaxItems > 0 && s.Items.allowed() != "":
		return fmt.Sprintf("%d to %d entries of %s", s.MinItems, s.MaxItems, s.Items.allowed())
	case s.MaxItems > 0:
		return fmt.Sprintf("%d to %d entries", s.MinItems, s.MaxItems)
	case s.MaxProperties > 0:
		return fmt.Sprintf("0 to %d entries", s.MaxProperties)
	default:
		return ""
	}
}
