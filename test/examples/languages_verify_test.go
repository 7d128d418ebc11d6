//go:build verify

//verify:check manual/examples

package examples

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

func TestTypes(t *testing.T) {
	needServers(t)
	t.Run("TypeScript", func(t *testing.T) { node(t).with("node_modules/.bin/tsc").run(t) })
	t.Run("Python", func(t *testing.T) {
		// The plugin for Django imports the settings. It does not connect.
		python(t).withEnv("DATABASE_URL=postgresql:///shop").with("-m", "mypy").run(t)
	})
}

// libraries runs the commands once for each content of a manifest, in a folder of the cache, and
// returns that folder.
func libraries(t *testing.T, manifest string, commands ...[]string) string {
	t.Helper()
	content, language := read(t, manifest), filepath.Base(filepath.Dir(manifest))
	sum := sha256.Sum256([]byte(content))
	dir, err := service.Cached(t.Context(), fmt.Sprintf("examples-%s-%x", language, sum[:4]), func(ctx context.Context, dir string) error {
		write(t, filepath.Join(dir, filepath.Base(manifest)), content)
		return service.Steps{Out: os.Stderr}.Do("install the libraries of "+manifest, 30*time.Second, func() error {
			for _, args := range commands {
				if err := service.Run(ctx, nil, dir, os.Environ(), args...); err != nil {
					return service.DownloadFailed("the libraries of "+manifest, err)
				}
			}
			return nil
		})
	})
	require.NoError(t, err)
	return dir
}

// copyOf copies a folder of examples, so that no tool writes into the repository.
func copyOf(t *testing.T, folder string) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(folder)))
	return dir
}

func node(t *testing.T) program {
	t.Helper()
	installed := libraries(t, sources+"node/package.json",
		[]string{"npm", "install", "--no-package-lock", "--ignore-scripts", "--no-audit", "--no-fund"})
	dir := copyOf(t, sources+"node")
	require.NoError(t, os.Symlink(filepath.Join(installed, "node_modules"), filepath.Join(dir, "node_modules")))
	return program{dir: dir, args: []string{"node"}}
}

func typeScript(t *testing.T, file string) program {
	t.Helper()
	return node(t).with("--import", "tsx", file)
}

func python(t *testing.T) program {
	t.Helper()
	installed := libraries(t, sources+"python/requirements.txt",
		[]string{"python3", "-m", "venv", "."},
		[]string{"bin/python", "-m", "pip", "install", "--no-compile", "-r", "requirements.txt"})
	return program{dir: copyOf(t, sources+"python"), args: []string{filepath.Join(installed, "bin/python")}}
}

func java(t *testing.T) program {
	t.Helper()
	return javaProject(t, sources+"java")
}

// javaProject compiles a Maven project, with every warning as an error.
func javaProject(t *testing.T, folder string) program {
	t.Helper()
	installed := libraries(t, folder+"/pom.xml", []string{"mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=jars"})
	dir, classPath := copyOf(t, folder), "classes:src/main/resources:"+installed+"/jars/*"
	files, err := filepath.Glob(dir + "/src/main/java/shop/*.java")
	require.NoError(t, err)
	javac := program{dir: dir, args: []string{"javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-Xlint:all,-path", "-Werror"}}
	javac.with("-cp", classPath, "-d", "classes").with(files...).run(t)
	return program{dir: dir, args: []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath}}
}

func golang(t *testing.T) program {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "example")
	command("go", "build", "-o", binary, sources+"go").run(t)
	return command(binary)
}
