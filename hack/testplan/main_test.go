package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEveryInvariantIsShownOnRealServers(t *testing.T) {
	tests, err := plan("../..")
	require.NoError(t, err)
	for i := range 16 {
		invariant := fmt.Sprint("I", i+1)
		shows := func(t test) bool { return t.isCore && t.needsServer && slices.Contains(t.shows, invariant) }
		assert.True(t, slices.ContainsFunc(tests, shows), "`make test` shows %s on no server", invariant)
	}
}

func TestCoreHasTheNamedTestsAndThoseWithoutAServer(t *testing.T) {
	root := t.TempDir()
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":                   "module " + module,
		"test/kit/service/need.go": "package service; func Need() {}; func Shared() func() { return func() { Need() } }; func Port() {}",
		"a/slow_test.go":           "//go:build verify\n\npackage a; func TestSlow() {}",
		"a/a_test.go": `package a; import "` + serviceKit + `"
			var need = service.Shared()
			func (fixture) start() { need() }
			func TestMain() {}
			func TestPlain() { need := service.Port; need() }
			func FuzzPlain() {}
			func ExampleOnlyCompiled() {}
			func ExampleRun() {
				// Output:
			}
			func TestNamed() { need() }
			func TestFurther() { service.Need() }
			func TestNew() { fixture{}.start() }`,
		"b/b_test.go":  "package b; func TestNew() {}",
		invariantsPage: "\n## Tests\n| I1 | `a` | `TestNamed` |\n\n## Further tests\n| I1 | `a` | `TestFurther`, `TestSlow` |\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	require.NoError(t, os.CopyFS(root, files))

	tests, err := plan(root)
	require.NoError(t, err)
	parts := map[bool][]string{}
	for _, found := range tests {
		parts[found.isCore] = append(parts[found.isCore], found.name)
	}
	assert.Equal(t, []string{"TestPlain", "FuzzPlain", "ExampleRun", "TestNamed"}, parts[true])
	assert.Equal(t, []string{"TestFurther", "TestNew", "TestNew"}, parts[false])

	require.NoError(t, os.WriteFile(filepath.Join(root, invariantsPage), []byte("\n## Tests\n| I1 | `a` | `TestSlow` |\n"), 0o600))
	_, err = plan(root)
	assert.ErrorContains(t, err, "TestSlow, which is not in a or needs a build tag")
}
