//go:build verify

package e2e

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// developmentImage is the placeholder of the docs for an image that the user has built.
const developmentImage = "registry.example.com/relayfleet:dev"

// newReleaseShell removes the operator with all fleets until the test ends. In its blocks, a tagged
// copy of the checkout stands in for the repository, a server on loopback for the release's files,
// and an image in the cluster for the released one.
func newReleaseShell(t *testing.T) *docsShell {
	t.Helper()
	s := newDocsShell(t)
	t.Cleanup(func() { require.NoError(t, start(context.WithoutCancel(t.Context()))) })
	s.removeEverything()
	require.NoError(t, testStack.LoadImage(t.Context(), releasedImage(t), filepath.Dir(testStack.Binary)))
	s.useHelm("helm")

	files := t.TempDir()
	s.env = append(s.env, "CHECKOUT="+s.checkout(), "FILES="+files, "REGISTRY="+releaseSetting(t, "REGISTRY"), "TAG="+releaseSetting(t, "VERSION"))
	s.bash(`mkdir hack
		cp "$CHECKOUT/hack/manifests" hack
		cp "$CHECKOUT/Makefile" .
		grep -rlF "$REGISTRY" config | xargs sed -i "s|$REGISTRY|localhost|g"
		export GIT_CONFIG_GLOBAL=/dev/null
		git init -q
		git add .
		git -c user.name=test -c user.email=test@example.com commit -qm release
		git tag "$TAG"
		mkdir -p "$FILES/download/$TAG" "$FILES/latest"
		ln -s "../download/$TAG" "$FILES/latest/download"
		kubectl kustomize config/install >"$FILES/download/$TAG/install.yaml"
		helm package config/chart --destination "$FILES"
		mv "$FILES"/*.tgz "$FILES/download/$TAG/relayfleet-chart.tgz"`, "")
	server := httptest.NewServer(http.FileServerFS(os.DirFS(files)))
	t.Cleanup(server.Close)
	repository := releaseSetting(t, "REPOSITORY")
	s.replace(repository+"/releases", server.URL, repository+"//", "file://"+s.dir+"//", developmentImage, testStack.Image)
	return s
}

func releasedImage(t *testing.T) string {
	t.Helper()
	return "localhost/relayfleet:" + releaseSetting(t, "VERSION")
}

func releaseSetting(t *testing.T, name string) string {
	t.Helper()
	settings, err := os.ReadFile("../../config/release.env")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(settings), "\n"+name+"=")
	require.True(t, found, name)
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func (s *docsShell) checkout() string {
	s.t.Helper()
	root, err := filepath.Abs("../..")
	require.NoError(s.t, err)
	return root
}

// useHelm takes the name of a Helm in hack/fetch.
func (s *docsShell) useHelm(name string) {
	s.t.Helper()
	s.env = append(s.env, "PATH="+filepath.Dir(fetchHelm(s.t, name))+":"+s.path)
}

func (s *docsShell) removeEverything() {
	s.t.Helper()
	s.bash("kubectl delete --ignore-not-found -k config/install/operator", "")
	s.run("remove/shared")
}

// awaitManagers waits until only managers of this image are left, and one of them leads.
func (s *docsShell) awaitManagers(image string) {
	s.t.Helper()
	awaitManagers(s.t, "relayfleet-system", image)
}
