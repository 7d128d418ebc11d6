//go:build verify

//verify:check release/snapshot

package release

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	root   = "../.."
	module = "github.com/relayfleet/relayfleet"
	// waitTimeout is more than any step takes on a busy machine.
	waitTimeout = 3 * time.Minute
)

// shell runs bash in a folder. Later entries of env win.
type shell struct {
	dir string
	env []string
}

func (s shell) in(dir string) shell { return shell{dir, s.env} }

func (s shell) with(env ...string) shell { return shell{s.dir, slices.Concat(s.env, env)} }

func (s shell) command(t *testing.T, script string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

// run returns the standard output of a script that must succeed.
func (s shell) run(t *testing.T, script string) string {
	t.Helper()
	var problems bytes.Buffer
	cmd := s.command(t, script)
	cmd.Stderr = &problems
	output, err := cmd.Output()
	require.NoError(t, err, "%s\n%s%s", script, output, &problems)
	return strings.TrimSpace(string(output))
}

func (s shell) fails(t *testing.T, script, want string) {
	t.Helper()
	output, err := s.command(t, script).CombinedOutput()
	require.Error(t, err, "%s\n%s", script, output)
	require.Regexp(t, want, string(output))
}

// clone is a tagged clone of the repository. Its shell has the release's tools, and reaches only
// loopback.
type clone struct {
	shell
	// These are from config/release.env.
	version, registry, repository string
}

func newClone(t *testing.T) clone {
	t.Helper()
	s := shell{root, os.Environ()}.with("GOFLAGS=", "CGO_ENABLED=0", "PUBLISH=", "REGISTRY=", "MAKEFLAGS=")
	dir := t.TempDir()
	s.with("CLONE="+dir).run(t, `git clone --quiet --no-tags "file://$PWD" "$CLONE"`)
	s = s.in(dir)
	tools := s.run(t, "go mod download; go -C hack/licences mod download; hack/fetch goreleaser syft crane cosign helm kubectl actionlint")
	settings := strings.Fields(s.run(t, `. config/release.env; git tag "$VERSION"; echo "$VERSION $REGISTRY $REPOSITORY"`))
	forgetVersion(t, s, settings[0])

	outside := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("%s tried to reach %s", r.UserAgent(), r.Host)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(outside.Close)
	s = s.with("PATH="+strings.ReplaceAll(tools, "\n", ":")+":"+os.Getenv("PATH"), "VERSION="+settings[0], "GIT_ALLOW_PROTOCOL=file",
		"HTTPS_PROXY="+outside.URL, "HTTP_PROXY="+outside.URL, "NO_PROXY=", "no_proxy=", "SYFT_CHECK_FOR_APP_UPDATE=false")
	return clone{s, settings[0], settings[1], settings[2]}
}

// forgetVersion removes the note about the clone's tag that a build leaves in the machine's module
// cache.
func forgetVersion(t *testing.T, s shell, version string) {
	t.Helper()
	note := filepath.Join(s.run(t, "go env GOMODCACHE"), "cache/download", module, "@v", version+".info")
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(note)) })
}

// release is a snapshot whose registry still runs. Its shell is in the folder of the released
// files.
type release struct {
	shell
	source clone
	// image is without a tag.
	image string
}

func newRelease(t *testing.T) release {
	t.Helper()
	c := newClone(t)
	registry := startRegistry(t, c.shell) + "/team"
	s := c.with("REGISTRY="+registry, "CLONE="+c.dir)
	t.Log(s.run(t, `make release VERSION="$VERSION"`))
	return release{s.in(filepath.Join(c.dir, "dist/release")), c, registry + "/relayfleet"}
}

func startRegistry(t *testing.T, s shell) string {
	t.Helper()
	port, err := service.FreePorts(1)
	require.NoError(t, err)
	address := fmt.Sprintf("%s:%d", service.Loopback, port)
	server := s.command(t, "exec crane registry serve --address "+address)
	require.NoError(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // The test's context has killed it.
	require.Eventually(t, func() bool { return s.command(t, "crane catalog "+address).Run() == nil }, waitTimeout, 200*time.Millisecond)
	return address
}

// unpack returns the folder that an archive was unpacked into.
func (r release) unpack(t *testing.T, archive string) string {
	t.Helper()
	dir := t.TempDir()
	r.with("TARGET="+dir).run(t, `tar -xzf `+archive+` -C "$TARGET"`)
	return dir
}

func TestRelease(t *testing.T) {
	r := newRelease(t)
	t.Run("files", r.testFiles)
	t.Run("archives", r.testArchives)
	t.Run("image", r.testImage)
	t.Run("SBOMs", r.testSBOMs)
	t.Run("krew", r.testKrew)
	t.Run("notes", r.testNotes)
	t.Run("manifests", r.testManifests)
	t.Run("chart", r.testChart)
	t.Run("signatures", r.testSignatures)
	t.Run("download", r.testDownloadedProgram)
	t.Run("go install", r.testGoInstall)
	t.Run("cluster", r.testInstallation)
}
