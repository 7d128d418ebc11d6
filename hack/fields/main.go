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
	return template.Must(template.New("page").Parse(page)).Execute(os.Stdout, crds)
}

// Rows lists all fields below s, depth first.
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
		rows = append(rows, field.Rows(prefix+name+".")...)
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
	return description, strings.TrimSuffix(fallback, ".")
}

func (s schema) typeName() string {
	switch {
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
