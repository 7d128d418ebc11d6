package suite

import (
	"maps"
	"os"
	"regexp"
	"slices"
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
		require.ElementsMatch(t, fieldsOf(schema.Properties["spec"], ""), slices.Collect(maps.Keys(documentedRows(t, k.spec))))
		require.ElementsMatch(t, fieldsOf(schema.Properties["status"], ""), slices.Collect(maps.Keys(documentedRows(t, k.status))))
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

// row is a line of a table of fields.
type row struct{ bounds, unset string }

var linkToType = regexp.MustCompile(`^ \[(\w+)\]\(#`)

// documentedRows returns the rows under a heading, by field. If the type of a field links to
// another section, the fields of that section count as its children.
func documentedRows(t *testing.T, heading string) map[string]row {
	t.Helper()
	_, section, found := strings.Cut(reference(t), "# "+heading+"\n")
	require.True(t, found, heading)
	section, _, _ = strings.Cut(section, "\n##")
	rows := map[string]row{}
	for line := range strings.Lines(section) {
		if !strings.HasPrefix(line, "| `") {
			continue
		}
		cells := strings.Split(line, "|")
		field := strings.Trim(cells[1], " `")
		require.NotContains(t, rows, field)
		rows[field] = row{bounds: cells[2] + cells[3], unset: strings.TrimSpace(cells[4])}
		if link := linkToType.FindStringSubmatch(cells[2]); link != nil {
			for child, r := range documentedRows(t, link[1]) {
				rows[field+"."+child] = r
			}
		}
	}
	return rows
}
