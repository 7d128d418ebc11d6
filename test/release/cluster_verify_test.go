//go:build verify

package release

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// testInstallation logs the transcript of an installation on an empty cluster.
func (r release) testInstallation(t *testing.T) {
	cluster := r.startCluster(t)
	s := startServices(t, service.PodAccess{Listen: cluster["LISTEN"], Host: cluster["POD_HOST"]})
	user := r.in(r.unpack(t, platform{"linux", runtime.GOARCH}.archive())).with("KUBECONFIG="+cluster["KUBECONFIG"],
		"NO_PROXY=*", "RELAY_PASSWORD="+s.database.Password("relay"), "CA_FILE="+s.database.CAFile())
	user.run(t, `cp "$CLONE/dist/release/install.yaml" .`)
	sample := strings.NewReplacer("orders-db-rw", fmt.Sprintf("%s\n    port: %d", cluster["POD_HOST"], s.database.Port()),
		"kafka-bootstrap:9092", s.broker.PodAddresses()[0]).Replace(r.source.run(t, "cat config/samples/orders.yaml"))
	require.NoError(t, os.WriteFile(filepath.Join(user.dir, "orders.yaml"), []byte(sample), 0o600))
	show := func(command string) string {
		output := user.run(t, command+" 2>&1")
		fmt.Fprintf(t.Output(), "$ %s\n%s\n", command, output)
		return output
	}

	require.Equal(t, "No resources found", show("kubectl get crds"))
	show("kubectl apply --server-side -f install.yaml")
	show("kubectl -n relayfleet-system rollout status deployment/relayfleet-manager --timeout=3m")
	show("kubectl -n relayfleet-system get pods")
	require.Contains(t, show("kubectl -n relayfleet-system exec deployment/relayfleet-manager -- /relayfleet version"), r.source.version)

	s.createTable(t, user)
	show("kubectl create namespace shop")
	show(`kubectl -n shop create secret generic orders-db-relay --from-literal=username=relay --from-literal=password="$RELAY_PASSWORD"`)
	show(`kubectl -n shop create secret generic orders-db-ca --from-file=ca.crt="$CA_FILE"`)
	show("kubectl apply -f orders.yaml")
	show("kubectl -n shop wait --for=condition=Ready outboxrelay/orders --timeout=3m")
	show("kubectl -n shop get outboxrelays")
	require.Regexp(t, `Running +`+r.image+":"+r.source.version,
		show("kubectl -n shop get pods -o 'custom-columns=NAME:.metadata.name,STATUS:.status.phase,IMAGE:.spec.containers[0].image'"))
	s.checkDelivery(t)
}

// startCluster returns the status of a new cluster that has the released image. Its nodes cannot
// reach the host's loopback.
func (r release) startCluster(t *testing.T) map[string]string {
	t.Helper()
	const script = root + "/hack/cluster/cluster"
	require.NotEqual(t, "existing", os.Getenv("CLUSTER"), "this test needs a cluster of its own")
	t.Cleanup(func() {
		output, err := exec.Command(script, "down").CombinedOutput()
		assert.NoError(t, err, string(output))
	})
	archive := filepath.Join(t.TempDir(), "image.tar")
	host := shell{".", os.Environ()}.with("ARCHIVE=" + archive)
	status := map[string]string{}
	for line := range strings.Lines(host.run(t, script+" down; "+script+" up")) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		status[key] = value
	}
	r.with("ARCHIVE="+archive).run(t, `crane pull --platform linux/`+runtime.GOARCH+` "$REGISTRY/relayfleet:$VERSION" "$ARCHIVE"`)
	host.run(t, script+` load "$ARCHIVE"`)
	return status
}
