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

func TestOnARMEtcdIsTheOfficialBinaryEvenWithMicromamba(t *testing.T) {
	c := newCheckout(t)
	c.serveReleases()
	c.fake("arm/uname", `if [ "$1" = -m ]; then echo aarch64; else echo Linux; fi`)
	c.fake("bin/micromamba", `[[ $* != *etcd* ]] || exit 1
		for name in kube{-apiserver,-controller-manager,-scheduler,let,adm,ctl}; do echo echo from conda >$name; chmod +x $name; done`)
	const folder = `"$(PATH=$HOME/arm:$PATH hack/fetch kubernetes)"`
	c.succeeds(folder+"/etcd", "unpacked")
	c.succeeds(folder+"/kube-apiserver", "from conda")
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
