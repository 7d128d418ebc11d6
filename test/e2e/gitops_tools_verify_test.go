//go:build verify

package e2e

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// gitRepository is served on loopback: to Argo CD by Git's protocol, and to Flux as the archive
// that its source-controller would make.
type gitRepository struct{ dir, url string }

func newGitRepository(t *testing.T) gitRepository {
	t.Helper()
	root := t.TempDir()
	git, err := exec.LookPath("git")
	require.NoError(t, err)
	routes := http.NewServeMux()
	routes.Handle("/shop/", &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1"}})
	routes.Handle("/", http.FileServer(http.Dir(root)))
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)
	r := gitRepository{filepath.Join(root, "shop"), server.URL}
	require.NoError(t, os.Mkdir(r.dir, 0o700))
	r.git(t, "init", "--initial-branch=main")
	return r
}

func (r gitRepository) git(t *testing.T, args ...string) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", r.dir, "-c", "user.name=test", "-c", "user.email=test@example.com"}, args...)...).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return strings.TrimSpace(string(output))
}

// commit replaces the manifests of folders, and tells both tools, as a webhook does.
func (r gitRepository) commit(t *testing.T, manifests map[string]string) {
	t.Helper()
	files := map[string]string{}
	for folder, text := range manifests {
		files[folder+"/all.yaml"] = text
	}
	r.commitFiles(t, files)
	kubectlOutput(t, "annotate", "applications", "--all", "-n", "argocd", "--overwrite", "argocd.argoproj.io/refresh=normal")
}

// commitFiles replaces files, and tells Flux.
func (r gitRepository) commitFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(r.dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600))
	}
	r.git(t, "add", ".")
	r.git(t, "commit", "--allow-empty", "--message=change")
	revision := r.git(t, "rev-parse", "HEAD")
	archive := filepath.Join(filepath.Dir(r.dir), revision+".tar.gz")
	r.git(t, "archive", "--output="+archive, "HEAD")
	data, err := os.ReadFile(archive)
	require.NoError(t, err)
	kubectlOutput(t, "patch", "gitrepository/shop", "-n", "flux-system", "--subresource=status", "--type=merge", "-p", fmt.Sprintf(
		`{"status": {"artifact": {"path": "shop", "url": "%s/%s.tar.gz", "revision": "main@sha1:%[2]s", "digest": "sha256:%x", "lastUpdateTime": %q}}}`,
		r.url, revision, sha256.Sum256(data), time.Now().UTC().Format(time.RFC3339)))
}

// defineKinds takes kinds with their plurals. The tools need no schema.
func defineKinds(t *testing.T, group, version, subresources string, plurals map[string]string) {
	t.Helper()
	for kind, plural := range plurals {
		require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s}
spec:
  group: %[2]s
  names: {kind: %[3]s, plural: %[1]s}
  scope: Namespaced
  versions:
  - {name: %[4]s, served: true, storage: true, subresources: %[5]s, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`, plural, group, kind, version, subresources)))
		kubectlOutput(t, "wait", "--for=condition=Established", "crd/"+plural+"."+group)
	}
}

// startProgram shows the end of its log if the test fails.
func startProgram(t *testing.T, env []string, program string, args ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(testStack.Kubectl.Environ(), env...), log, log
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_, _, _ = cmd.Process.Kill(), cmd.Wait(), log.Close() // It is killed.
		if t.Failed() {
			t.Logf("%s:\n%s", program, strings.Join(service.Tail(log.Name(), 12), "\n"))
		}
	})
}

func startFlux(t *testing.T) {
	t.Helper()
	folder := os.Getenv("FLUX")
	require.NotEmpty(t, folder, "hack/verify ecosystem/gitops builds the controller")
	defineKinds(t, "source.toolkit.fluxcd.io", "v1", "{status: {}}", map[string]string{
		"GitRepository": "gitrepositories", "OCIRepository": "ocirepositories", "Bucket": "buckets", "ExternalArtifact": "externalartifacts",
	})
	kubectlOutput(t, "apply", "--server-side", "-f", filepath.Join(folder, "crds", "kustomize.toolkit.fluxcd.io_kustomizations.yaml"))
	kubectlOutput(t, "wait", "--for=condition=Established", "crd/kustomizations.kustomize.toolkit.fluxcd.io")
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), `
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: flux-system}}
- {apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, metadata: {name: shop, namespace: flux-system}}
`))
	startProgram(t, []string{"RUNTIME_NAMESPACE=flux-system"}, filepath.Join(folder, "kustomize-controller"), "--metrics-addr=0", "--health-addr=127.0.0.1:0")
}

func startArgoCD(t *testing.T) {
	t.Helper()
	program := filepath.Join(os.Getenv("ARGOCD"), "argocd")
	defineKinds(t, "argoproj.io", "v1alpha1", "{}", map[string]string{"Application": "applications", "AppProject": "appprojects", "ApplicationSet": "applicationsets"})
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), `
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: argocd}}
- {apiVersion: v1, kind: Secret, metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}, stringData: {server.secretkey: test}}
- apiVersion: argoproj.io/v1alpha1
  kind: AppProject
  metadata: {name: default, namespace: argocd}
  spec: {sourceRepos: ["*"], destinations: [{server: "*", namespace: "*"}], clusterResourceWhitelist: [{group: "*", kind: "*"}]}
`))
	kubectlOutput(t, "apply", "--server-side", "--field-manager", "relayfleet-addons", "-k", filepath.Join(stack.Root(), "config/addons/argocd"))

	dir := t.TempDir()
	kubeconfig := filepath.Join(dir, "kubeconfig")
	require.NoError(t, os.WriteFile(kubeconfig, []byte(kubectlOutput(t, "config", "view", "--raw", "--flatten")), 0o600))
	kubectlOutput(t, "config", "set-context", "--current", "--namespace=argocd", "--kubeconfig", kubeconfig)
	port, err := service.FreePorts(4)
	require.NoError(t, err)
	redis, repos := fmt.Sprint("--redis=127.0.0.1:", port), port+1
	env := func(part string) []string {
		return []string{
			"ARGOCD_BINARY_NAME=" + part, "KUBECONFIG=" + kubeconfig, "ARGOCD_FAKE_IN_CLUSTER=true", "ARGOCD_GPG_ENABLED=false", "TMPDIR=" + dir,
			"ARGOCD_SSH_DATA_PATH=" + dir, "ARGOCD_TLS_DATA_PATH=" + dir, "ARGOCD_GNUPGHOME=" + dir, "ARGOCD_PLUGINSOCKFILEPATH=" + dir,
		}
	}
	startProgram(t, nil, "redis-server", "--bind", "127.0.0.1", "--port", fmt.Sprint(port), "--save", "")
	startProgram(t, env("argocd-repo-server"), program, redis, "--address=127.0.0.1", fmt.Sprint("--port=", repos), "--metrics-address=127.0.0.1", fmt.Sprint("--metrics-port=", port+2))
	startProgram(t, env("argocd-application-controller"), program, redis, fmt.Sprint("--repo-server=127.0.0.1:", repos), fmt.Sprint("--metrics-port=", port+3),
		"--persist-resource-health", "--app-resync=15", "--app-resync-jitter=0")
}
