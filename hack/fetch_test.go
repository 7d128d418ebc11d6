package hack

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// serveReleases points every address of downloads.sha256 to a server on loopback, and pins what
// that one serves.
func (c checkout) serveReleases() *httptest.Server {
	c.t.Helper()
	for _, program := range []string{"etcd", "helm", "promtool", "golangci-lint"} {
		c.fake("release/"+program, "echo unpacked")
	}
	c.fake("binary", "echo downloaded")
	c.succeeds("tar -czf archive release", "")
	file := func(path string) string {
		if strings.HasSuffix(path, ".tar.gz") {
			return c.path("archive")
		}
		return c.path("binary")
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, file(r.URL.Path)) }))
	c.t.Cleanup(server.Close)
	pinned, err := os.ReadFile("downloads.sha256")
	require.NoError(c.t, err)
	var list strings.Builder
	for _, line := range regexp.MustCompile(`(?m)^[0-9a-f]{64}  https://[^/]+(/.+)$`).FindAllStringSubmatch(string(pinned), -1) {
		content, err := os.ReadFile(file(line[1]))
		require.NoError(c.t, err)
		fmt.Fprintf(&list, "%x  %s%s\n", sha256.Sum256(content), server.URL, line[1])
	}
	c.write("hack/downloads.sha256", list.String())
	return server
}

func TestWithoutMicromambaOfficialBinariesAreFetchedOnce(t *testing.T) {
	c := newCheckout(t)
	server := c.serveReleases()
	c.succeeds("hack/fetch kubernetes kubectl kind helm golangci-lint promtool", "fetch kubernetes: done")
	server.Close()
	c.succeeds(`"$(hack/fetch kubernetes)/kubelet"`, "downloaded")
	c.succeeds(`"$(hack/fetch kubernetes)/etcd"`, "unpacked")
}

// conda-forge has neither Kubernetes nor etcd for arm64, but it has kind.
func TestOnARMKubernetesIsTheOfficialBinaryEvenWithMicromamba(t *testing.T) {
	c := newCheckout(t)
	c.serveReleases()
	c.fake("arm/uname", `if [ "$1" = -m ]; then echo aarch64; else echo Linux; fi`)
	c.fake("bin/micromamba", `[[ ! $* =~ kubernetes-(server|node|client)|etcd ]] || exit 1
		echo echo from conda >kind; chmod +x kind`)
	const fetch = "PATH=$HOME/arm:$PATH hack/fetch "
	c.succeeds(`"$(`+fetch+`kubernetes)"/etcd`, "unpacked")
	c.succeeds(`"$(`+fetch+`kubernetes)"/kube-apiserver`, "downloaded")
	c.succeeds(`"$(`+fetch+`kubectl)"/kubectl`, "downloaded")
	c.succeeds(`"$(`+fetch+`kind)"/kind`, "from conda")
	c.fails("RELAYFLEET_TEST_KUBERNETES=1.33.4 "+fetch+"kubernetes", "needs amd64")
}

func TestChecksumMismatchIsRejectedAndNotCached(t *testing.T) {
	c := newCheckout(t)
	c.serveReleases()
	c.fake("binary", "echo changed")
	c.fails("hack/fetch kubernetes", "does not have its pinned checksum")
	c.fake("binary", "echo downloaded")
	c.succeeds(`"$(hack/fetch kubernetes)/kubelet"`, "downloaded")
}

func TestFailedDownloadPrintsRemedy(t *testing.T) {
	c := newCheckout(t)
	c.serveReleases().Close()
	c.fails("hack/fetch kind", "Check the network")
	c.fake("bin/micromamba", "exit 1")
	c.fails("hack/fetch kind", "micromamba cannot download")
}

func TestWithoutMicromambaReleaseToolsAreCompiled(t *testing.T) {
	c := newCheckout(t)
	c.fake("bin/go", "exit 1")
	c.fails("hack/fetch cosign", "go cannot install")
	c.fake("bin/go", `echo "echo $*" >"$GOBIN/cosign" && chmod +x "$GOBIN/cosign"`)
	c.succeeds(`"$(hack/fetch cosign)/cosign"`, "install github.com/sigstore/cosign/v3/cmd/cosign@v3.")
}
