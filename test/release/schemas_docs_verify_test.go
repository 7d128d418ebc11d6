//go:build verify

//verify:check release/snapshot

package release

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

var schemaFiles = []string{"outboxrelay_v1beta1.json", "outboxreplay_v1beta1.json"}

// TestSchemas runs only the step of a release that writes the schemas, and uses them as
// docs/guides/gitops.md says. A server on loopback plays the release's address.
func TestSchemas(t *testing.T) {
	released := t.TempDir()
	checkout := shell{root, os.Environ()}.with("FILES=" + released)
	checkout.run(t, ". hack/release/files.sh; write_schemas")
	require.Equal(t, schemaFiles, strings.Fields(checkout.run(t, `ls "$FILES"`)))
	server := httptest.NewServer(http.FileServer(http.Dir(released)))
	t.Cleanup(server.Close)

	blocks, err := docs.NamedBlocks(root)
	require.NoError(t, err)
	address := regexp.MustCompile(`https://\S+/releases/download/[^/\s]+`)
	onLoopback := func(name string) string {
		require.Regexp(t, address, blocks[name].Code)
		return address.ReplaceAllString(blocks[name].Code, server.URL)
	}
	validate := blocks["schemas/kubeconform"].Code
	require.Contains(t, validate, "-schema-location 'schemas/", "without it, kubeconform asks a public server")
	tools := checkout.run(t, "hack/fetch kubeconform")
	user := checkout.in(t.TempDir()).with("PATH="+tools+":"+os.Getenv("PATH"), "no_proxy=127.0.0.1")
	user.run(t, onLoopback("schemas/download"))
	manifests := filepath.Join(user.dir, "manifests")

	t.Run("editor", func(t *testing.T) {
		url, found := strings.CutPrefix(onLoopback("schemas/editor"), "# yaml-language-server: $schema=")
		require.True(t, found)
		require.Contains(t, user.run(t, "curl -fsS "+url), `"description": "leaseDurationSeconds is`)
	})
	t.Run("samples", func(t *testing.T) {
		require.NoError(t, os.CopyFS(manifests, os.DirFS(root+"/config/samples")))
		samples := user.run(t, "grep -rh '^kind: ' manifests | wc -l")
		require.Contains(t, user.run(t, validate), "Valid: "+samples+", Invalid: 0, Errors: 0, Skipped: 0")
	})
	t.Run("changes", func(t *testing.T) { testChangedManifests(t, user, validate) })
}

func testChangedManifests(t *testing.T, user shell, validate string) {
	t.Helper()
	const relay, replay = "orders.yaml", "replays/dry-run.yaml"
	for _, tc := range []struct{ sample, old, new, refusal string }{
		{relay, "\nspec:", "\nspec:\n  leaseSeconds: 30", "'leaseSeconds' not allowed"},
		{relay, "secretKeyRef:", "secretkeyRef:", "'secretkeyRef' not allowed"},
		{relay, "\nspec:", "\nspec:\n  pod: {scheduling: {tolerations: [{kee: a}]}}", "'kee' not allowed"},
		{relay, "ExactlyOnce", "Twice", "/spec/delivery"},
		{relay, "\nspec:", "\nspec:\n  pod: {resources: {limits: {memory: 1GB}}}", "/spec/pod/resources/limits/memory"},
		{relay, "\nmetadata:", "\nmetadata:\n  label: {a: b}", "'label' not allowed"},
		{relay, "\nspec:", "\ntopic: a\nspec:", "'topic' not allowed"},
		{replay, "failedBefore:", "failedbefore:", "'failedbefore' not allowed"},
		{replay, "\nmetadata:", "\nmetadata:\n  label: {a: b}", "'label' not allowed"},
		{relay, "\nspec:", "\nspec:\n  pod: {resources: {limits: {cpu: 0.5, memory: 1Gi}}}", ""},
		{relay, "\nspec:", "\nspec:\n  retry:\n  logLevel:", ""},
		{relay, "\nmetadata:", "\nmetadata:\n  creationTimestamp: null\n  annotations: {a: b}", ""},
	} {
		sample, err := os.ReadFile(filepath.Join(root, "config/samples", tc.sample))
		require.NoError(t, err)
		require.Contains(t, string(sample), tc.old)
		changed := strings.ReplaceAll(string(sample), tc.old, tc.new)
		script := `rm -rf manifests; mkdir manifests; echo "$MANIFEST" >manifests/changed.yaml; ` + validate
		if tc.refusal == "" {
			require.Contains(t, user.with("MANIFEST="+changed).run(t, script), "Valid: 1,")
		} else {
			user.with("MANIFEST="+changed).fails(t, script, tc.refusal)
		}
	}
}
