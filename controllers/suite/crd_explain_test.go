package suite

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// explain returns the output of kubectl explain for the spec of a kind.
func (k kind) explain(t *testing.T) (output string) {
	t.Helper()
	cache := t.TempDir()
	// The API server publishes the schema a moment after it serves the kind.
	require.Eventually(t, func() bool {
		data, err := exec.CommandContext(t.Context(), kubectl, "--kubeconfig", adminKubeconfig, "--cache-dir", cache,
			"explain", k.plural+".spec").Output()
		output = string(data)
		return err == nil
	}, waitTimeout, waitInterval)
	return output
}

// stubs returns the lines of prose that end although the next word would have fitted.
func stubs(output string) (found []string) {
	// kubectl wraps descriptions at 80 columns or a little before.
	const width = 78
	prose := regexp.MustCompile(`^    \w`)
	lines := strings.Split(output, "\n")
	for i, next := range lines[1:] {
		if prose.MatchString(lines[i]) && prose.MatchString(next) && len(lines[i]+" "+strings.Fields(next)[0]) < width {
			found = append(found, lines[i])
		}
	}
	return found
}

func TestExplainPrintsWholeParagraphs(t *testing.T) {
	t.Parallel()
	needAPIServer(t)
	forEachKind(t, func(t *testing.T, k kind) {
		t.Helper()
		output := k.explain(t)
		require.Empty(t, stubs(output))
		for _, field := range k.specSchema(t).Properties {
			require.Contains(t, strings.Join(strings.Fields(output), " "), strings.Join(strings.Fields(field.Description), " "))
		}
		eachField(k.schema(t), "", func(path string, field apiextensionsv1.JSONSchemaProps, _ bool) {
			require.NotRegexp(t, `(?m)^\w.*\n\w`, field.Description, path)
		})
	})
}
