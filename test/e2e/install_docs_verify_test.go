//go:build verify

//verify:check manual/cluster

package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestInstallDocs removes the operator with all fleets of the test cluster, and installs it in each
// documented way.
func TestInstallDocs(t *testing.T) {
	needCluster(t)
	s := newReleaseShell(t)
	s.checkMirror()
	for _, block := range []string{"install/manifest", "install/kustomize"} {
		s.removeEverything()
		s.run(block)
		s.awaitManagers(releasedImage(t))
	}
	s.run("remove/cluster", "readme/development", "install/development")
	s.awaitManagers(testStack.Image)
	s.prepareQuickstart("shop")
	s.finishQuickstart()
	s.checkInlineCommands()
	s.write("pull-secret.json", `{"auths": {}}`)
	s.run("install/pull-secret")
	s.checkAddons()
	s.run("remove/fleets", "remove/cluster", "remove/lease")

	s.run("install/namespaced")
	s.finishQuickstart()
	s.run("remove/fleets", "remove/namespaced", "remove/shared")
	require.NotContains(t, s.bash("kubectl get crds,clusterroles,clusterrolebindings,namespaces,leases -A -o name", ""), "/relayfleet-")
}

// checkMirror only renders. test/addons pulls from a private registry.
func (s *docsShell) checkMirror() {
	s.bash("mkdir mirror", "")
	s.write("mirror/kustomization.yaml", s.code("install/mirror")+s.code("install/private-registry"))
	manifests := s.bash("kubectl kustomize mirror", "")
	require.Contains(s.t, manifests, "image: registry.example.com/relayfleet:"+releaseSetting(s.t, "VERSION")+"\n")
	require.Contains(s.t, manifests, "--relay-image-pull-secrets=relayfleet-registry")
}

// checkAddons provides only the namespaces and kinds of Prometheus, Grafana and Argo CD.
func (s *docsShell) checkAddons() {
	const namespace = "---\napiVersion: v1\nkind: Namespace\nmetadata: {name: %s}\n"
	const crd = `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {plural: %[1]s, kind: %[2]s}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`
	prerequisites := fmt.Sprintf(namespace+namespace, "monitoring", "argocd") +
		fmt.Sprintf(crd, "prometheusrules", "PrometheusRule") + fmt.Sprintf(crd, "servicemonitors", "ServiceMonitor")
	s.bash("kubectl apply -f -; kubectl wait --for=condition=Established crds --all", prerequisites)
	defer s.bash("kubectl delete -f -; kubectl delete --ignore-not-found clusterrolebinding prometheus-reads-relayfleet", prerequisites)
	s.run("monitoring/addons", "monitoring/scraper", "monitoring/argocd", "security/network-policy")
	s.bash("kubectl auth can-i get /metrics --as system:serviceaccount:monitoring:prometheus-k8s", "")
	s.run("remove/addons")
}
