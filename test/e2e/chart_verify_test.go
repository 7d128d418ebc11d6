//go:build verify

//verify:check cluster/scenarios

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/load"
)

// TestChartInstallUpgradeUninstall runs a second operator for one namespace, beside the one that
// the other tests use.
func TestChartInstallUpgradeUninstall(t *testing.T) {
	needCluster(t)
	const namespace, operator = "charted", "charted-system"
	if !testStack.CanKill() {
		t.Skip("an existing cluster cannot load a second image")
	}
	kubectlOutput(t, "delete", "namespace", namespace, operator, "--ignore-not-found")
	previousImage, err := testStack.NextVersion(t.Context())
	require.NoError(t, err)
	s := newShop(t, namespace, load.NewQueueTables)
	s.checker.Tables = s.checker.Tables.WithJSONPayload() // The example chart creates such a table.
	t.Parallel()
	s.checker.Faults.Begin("broker outage", "by a parallel test")
	s.createChartSecrets(t, namespace)
	helm := fetchHelm(t, "helm")
	applyOperator := func(chart, image string, flags ...string) {
		repository, tag, _ := strings.Cut(image, ":")
		runProgram(t, helm, append([]string{
			"upgrade", "--install", "charted", chart, "-n", operator, "--create-namespace", "--wait", "--set-string=image.tag=" + tag,
			"--set=image.repository=" + repository + ",watchNamespaces={" + namespace + "},replicaCount=1,rbac.sharedRoles=false",
		}, flags...)...)
	}

	// Older CRDs would break the parallel tests, so the release gets them with the upgrade.
	applyOperator(previousChart(t, helm), previousImage, "--set=crds.enabled=false")
	awaitManagers(t, operator, previousImage)
	runProgram(t, helm, "install", "orders", "../../config/examples/shop", "-n", namespace, "--set=delivery=", // The previous version lacks it.
		fmt.Sprintf("--set=image=%s,topic=%s,database.relayRole=%s,kafka.bootstrapServers={%s}", previousImage, s.name, s.relayRole(), testStack.PodBrokers[0]))
	finishLoad := s.startLoad(t)
	awaitRelayImage(t, namespace, previousImage)
	s.awaitPublishing(t)

	applyOperator("../../config/chart", testStack.Image, "--take-ownership")
	awaitRelayImage(t, namespace, testStack.Image)
	s.awaitPublishing(t)

	require.Contains(t, runProgram(t, helm, "get", "manifest", "charted", "-n", operator), "kind: CustomResourceDefinition")
	runProgram(t, helm, "uninstall", "charted", "-n", operator, "--wait")
	kubectlOutput(t, "wait", "--for=delete", "pods", "--all", "-n", operator, "--timeout=1m")
	requireFleetIsKept(t, namespace, "orders")
	s.awaitPublishing(t)
	finishLoad()
	kubectlOutput(t, "delete", "namespace", namespace, operator, "--wait=false")
}

// previousChart returns the chart of the newest release before this commit. Without one it is this
// chart with a lower version.
func previousChart(t *testing.T, helm string) string {
	t.Helper()
	dir := t.TempDir()
	tag, err := exec.CommandContext(t.Context(), "git", "describe", "--tags", "--abbrev=0", "--match=v*", "HEAD^").Output()
	if err != nil {
		runProgram(t, helm, "package", "../../config/chart", "--version=0.0.1", "--destination", dir)
		return filepath.Join(dir, "relayfleet-0.0.1.tgz")
	}
	archive := filepath.Join(dir, "relayfleet.tgz")
	runProgram(t, "git", "-C", "../..", "archive", "--prefix=relayfleet/", "--output", archive, strings.TrimSpace(string(tag))+":config/chart")
	return archive
}

// createChartSecrets creates the namespace and the Secrets that the application's chart names.
func (s *shop) createChartSecrets(t *testing.T, namespace string) {
	t.Helper()
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-db-owner, namespace: %[1]s}
stringData: {uri: %[2]q}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-db-relay, namespace: %[1]s}
stringData: {uri: %[3]q}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-db-ca, namespace: %[1]s}
stringData: {ca.crt: %[4]q}
`, namespace, s.database.PodURL, testStack.Database().PodURL(s.name, s.relayRole()), s.database.CA)))
}

func requireFleetIsKept(t *testing.T, namespace, name string) {
	t.Helper()
	require.Empty(t, kubectlOutput(t, "get", "-n", namespace, "-o", "jsonpath={.items[*].metadata.deletionTimestamp}",
		"crd/outboxrelays.outbox.relayfleet.io", "crd/outboxreplays.outbox.relayfleet.io", "outboxrelay/"+name, "deployment/"+name+"-relay"))
}
