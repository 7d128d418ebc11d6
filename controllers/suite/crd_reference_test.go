package suite

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// This checks the output of hack/fields against the CRDs. hack/lint checks that the page is up to
// date.
func TestReferenceListsEveryField(t *testing.T) {
	t.Parallel()
	forEachKind(t, func(t *testing.T, k kind) {
		t.Helper()
		schema := k.schema(t)
		require.ElementsMatch(t, fieldsOf(schema.Properties["spec"], ""), documentedFields(t, k.spec))
		require.ElementsMatch(t, fieldsOf(schema.Properties["status"], ""), documentedFields(t, k.status))
	})
}

func fieldsOf(schema apiextensionsv1.JSONSchemaProps, prefix string) []string {
	var fields []string
	for name, property := range schema.Properties {
		fields = append(fields, prefix+name)
		if property.Items != nil && name != "conditions" {
			property = *property.Items.Schema
		}
		fields = append(fields, fieldsOf(property, prefix+name+".")...)
	}
	return fields
}

func reference(t *testing.T) string {
	t.Helper()
	data, err := os.ReadFile("../../docs/reference/fields.md")
	require.NoError(t, err)
	return string(data)
}

// documentedFields lists the fields under a heading. If the type of a field links to another
// section, the fields of that section count as its children.
func documentedFields(t *testing.T, heading string) []string {
	t.Helper()
	_, section, found := strings.Cut(reference(t), "# "+heading+"\n")
	require.True(t, found, heading)
	section, _, _ = strings.Cut(section, "\n##")
	var fields []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]+)` \\| (?:\\[(\\w+)\\]\\(#)?").FindAllStringSubmatch(section, -1) {
		field, linkedType := row[1], row[2]
		fields = append(fields, field)
		if linkedType == "" {
			continue
		}
		for _, child := range documentedFields(t, linkedType) {
			fields = append(fields, field+"."+child)
		}
	}
	return fields
}
