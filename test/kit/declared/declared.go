// Package declared lists a package's constants, so that a test covers a new one without being told.
package declared

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// Constants returns the values of the constants of type T in the Go files of dir.
func Constants[T ~string](t *testing.T, dir string) (values []T) {
	t.Helper()
	declaration := regexp.MustCompile(`(?m)^(?:const |\t)\w+ +` + reflect.TypeFor[T]().Name() + ` += "(\w+)"`)
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)
	for _, file := range files {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, match := range declaration.FindAllSubmatch(source, -1) {
			values = append(values, T(match[1]))
		}
	}
	require.NotEmpty(t, values)
	return values
}
