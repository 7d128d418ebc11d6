//go:build verify

//verify:check ecosystem/gitops

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

const (
	// The fleet is in wave 0, so only the ConfigMap of wave 1 makes a sync wait for it.
	gitFleet = `
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders, namespace: %[1]s}
spec:
  %[3]s
  database:
    uriFrom: {secretKeyRef: {name: db, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: db, key: ca.crt}}}
  kafka: {bootstrapServers: [%[2]q]}
`
	laterWave = `---
apiVersion: v1
kind: ConfigMap
metadata: {name: application, namespace: %s, annotations: {argocd.argoproj.io/sync-wave: "1"}}
`
	databaseSecret = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: %[1]s}
stringData: {uri: %[2]q, ca.crt: %[3]q}
`
	kustomization = `
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: %[1]s, namespace: flux-system}
spec: {path: %[1]s, interval: 10s, retryInterval: 10s, timeout: 5m, prune: true, wait: true, sourceRef: {kind: GitRepository, name: shop}}
`
	application = `
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: %[1]s, namespace: argocd, finalizers: [resources-finalizer.argocd.argoproj.io]}
spec:
  project: default
  source: {repoURL: "%[2]s/shop", path: %[1]s, targetRevision: main}
  destination: {server: "https://kubernetes.default.svc"}
  syncPolicy: {automated: {prune: true, selfHeal: true}, syncOptions: [%[3]s], retry: {limit: 20, refresh: true, backoff: {duration: 10s, factor: 1}}}
`
)

// gitOps has one fleet under each tool. Its namespace, database, topic and folder are named after
// the tool.
type gitOps struct {
	gitRepository

	t *testing.T
}

var gitOpsTools = []string{"flux", "argo"}

// TestGitOps deletes the operator of the cluster, and installs it again.
func TestGitOps(t *testing.T) {
	needCluster(t)
	removeGitOpsObjects(t)
	startFlux(t)
	startArgoCD(t)
	g := gitOps{newGitRepository(t), t}
	for _, name := range gitOpsTools {
		s := newShop(t, name, load.NewQueueTables)
		require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(databaseSecret, name, s.database.PodURL, s.database.CA)))
		createOutbox(t, s.pool, "Queue", name)
	}
	g.upgradeLeavesNoDrift()
	g.wrongTableFailsAndIsCorrected()
	g.wrongTopicFailsAndRecovers()
	g.outageIsNoFailure()
	g.suspensionHoldsOrIsAnnounced()
	g.removalKeepsFleets()
}

// removeGitOpsObjects clears what a failed run has left. No tool runs that would remove the
// finalizers.
func removeGitOpsObjects(t *testing.T) {
	t.Helper()
	for kind, namespace := range map[string]string{"kustomizations": "flux-system", "applications": "argocd"} {
		names, _ := testStack.Kubectl.Run(t.Context(), "get", kind, "-n", namespace, "-o", "name") // A new cluster lacks the kind.
		for name := range strings.FieldsSeq(names) {
			kubectlOutput(t, "patch", name, "-n", namespace, "--type=merge", "-p", `{"metadata": {"finalizers": null}}`)
			kubectlOutput(t, "delete", name, "-n", namespace, "--ignore-not-found")
		}
	}
	kubectlOutput(t, append([]string{"delete", "namespace", "--ignore-not-found"}, gitOpsTools...)...)
}

// commitFleets takes the fields of the spec that vary, with the tool's name for %[1]s.
func (g gitOps) commitFleets(fields string, withLaterWave bool) {
	manifests := map[string]string{}
	for _, name := range gitOpsTools {
		manifests[name] = fmt.Sprintf(gitFleet, name, testStack.PodBrokers[0], fmt.Sprintf(fields, name))
		if withLaterWave {
			manifests[name] += fmt.Sprintf(laterWave, name)
		}
	}
	g.commit(g.t, manifests)
}

func (g gitOps) fluxShows() string {
	return kubectlOutput(g.t, "get", "kustomization/flux", "-n", "flux-system", "-o", `jsonpath={range .status.conditions[?(@.type=="Ready")]}{.status} {.message}{end}`)
}

func (g gitOps) argoShows() string {
	return kubectlOutput(g.t, "get", "application/argo", "-n", "argocd", "-o",
		"jsonpath={.status.health.status} {.status.sync.status} {.status.operationState.phase} {.status.resources[*].health.message}")
}

// await gives both tools the same two minutes.
func (g gitOps) await(flux, argo string) {
	g.t.Helper()
	started := time.Now()
	for pattern, shows := range map[string]func() string{flux: g.fluxShows, argo: g.argoShows} {
		require.NoError(g.t, stack.Await(g.t.Context(), time.Until(started.Add(2*time.Minute)), pattern, func(context.Context) (bool, string, error) {
			shown := shows()
			return regexp.MustCompile(pattern).MatchString(shown), shown, nil
		}))
	}
	g.t.Logf("after %s:\n  Flux: %s\n  Argo CD: %s", time.Since(started).Round(time.Second), g.fluxShows(), g.argoShows())
}

func (g gitOps) startSyncing() {
	require.NoError(g.t, testStack.Kubectl.Apply(g.t.Context(), fmt.Sprintf(kustomization, "flux")+"---"+fmt.Sprintf(application, "argo", g.url, "")))
}

func (g gitOps) stopSyncing() {
	kubectlOutput(g.t, "delete", "kustomization/flux", "-n", "flux-system", "--timeout=2m")
	kubectlOutput(g.t, "delete", "application/argo", "-n", "argocd", "--timeout=2m")
}

// upgradeLeavesNoDrift upgrades the operator under load.
func (g gitOps) upgradeLeavesNoDrift() {
	t, previous := g.t, buildPrevious(g.t)
	var fleets []*storedFleet
	install := func(folder, image string) {
		manifests, err := testStack.Kubectl.Manifests(t.Context(), filepath.Join(folder, "hack/demo/operator"), image)
		require.NoError(t, err)
		require.NoError(t, testStack.Kubectl.Apply(t.Context(), manifests))
		awaitManagers(t, "relayfleet-system", image)
		for _, f := range fleets {
			f.awaitImage(image)
		}
	}
	state := func(read func(*storedFleet) string) (both []string) {
		for _, f := range fleets {
			both = append(both, read(f))
		}
		return both
	}
	requireNoDrift := func() {
		generation := func(f *storedFleet) string { return f.get("outboxrelay/"+f.name, "{.metadata.generation}") }
		g.await("^True", "^Healthy Synced Succeeded")
		before := state(generation)
		g.throughout(25*time.Second, func() {
			require.Regexp(t, "^Healthy Synced", g.argoShows())
			require.Equal(t, before, state(generation), "a tool sees drift")
		})
	}

	install(previous, previousImage)
	manifests := map[string]string{}
	for _, name := range gitOpsTools {
		f := &storedFleet{namespace: name, name: "rows", spec: inRows + provisioned}
		f.prepare(t, previous, "--preset", "Relayfleet")
		fleets, manifests[name] = append(fleets, f), f.manifest()
	}
	g.startSyncing()
	g.commit(t, manifests)
	for _, f := range fleets {
		f.kubectl("wait", "outboxrelay/"+f.name, "--for=create", "--timeout=3m")
	}
	g.await("^True", "^Healthy Synced Succeeded")
	stored := state((*storedFleet).stored)

	install(stack.Root(), testStack.Image)
	requireNoDrift()
	require.Equal(t, stored, state((*storedFleet).stored))

	for _, f := range fleets {
		f.finishLoad()
	}
	g.stopSyncing() // Argo CD deletes in the foreground, and Flux in the background.
	for _, f := range fleets {
		awaitNothingLeft(t, f.namespace, childKinds)
	}
}

func (g gitOps) wrongTableFailsAndIsCorrected() {
	g.commitFleets("table: outbx\n  topic: %[1]s", true)
	g.startSyncing()
	g.await(`^False .*OutboxRelay/flux/orders status: 'Failed'`, `^Degraded .*"public.outbx" does not exist`)
	require.Empty(g.t, kubectlOutput(g.t, "get", "configmap/application", "-n", "argo", "--ignore-not-found"), "a later wave waits for the fleet")

	g.commitFleets("table: outbox\n  topic: %[1]s", true)
	g.await("^True", "^Healthy Synced Succeeded")
	kubectlOutput(g.t, "get", "configmap/application", "-n", "argo")
	g.commitFleets("table: outbox\n  topic: %[1]s", false)
	kubectlOutput(g.t, "wait", "--for=delete", "configmap/application", "-n", "argo", "--timeout=2m")
	g.await("^True", "^Healthy Synced Succeeded")
}

func (g gitOps) wrongTopicFailsAndRecovers() {
	for _, name := range gitOpsTools {
		_ = testStack.Admin().DeleteTopic(g.t.Context(), name+".new") // It may be there from an earlier run.
	}
	g.commitFleets("table: outbox\n  topic: %[1]s.new", false)
	g.await(`^False .*'Failed'`, `^Degraded Synced Succeeded .*does not have topic.*the previous relays still publish`)
	for _, name := range gitOpsTools {
		require.NoError(g.t, testStack.Admin().CreateTopic(g.t.Context(), admin.Topic{Name: name + ".new", Partitions: 1, Replicas: 1}))
	}
	g.await("^True", "^Healthy Synced Succeeded")
}

// throughout checks for a while, which covers several rounds of both tools.
func (g gitOps) throughout(d time.Duration, check func()) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(3 * time.Second) {
		check()
	}
}

func (g gitOps) outageIsNoFailure() {
	require.NoError(g.t, testStack.Database().Stop(g.t.Context()))
	g.throughout(90*time.Second, func() {
		require.NotRegexp(g.t, "^False", g.fluxShows())
		require.Regexp(g.t, "^Healthy Synced", g.argoShows())
	})
	require.Contains(g.t, g.argoShows(), "DatabaseReachable=False")
	require.NoError(g.t, testStack.Database().Resume(g.t.Context()))
}

func (g gitOps) suspensionHoldsOrIsAnnounced() {
	suspend := func(warning string) {
		for _, name := range gitOpsTools {
			cmd := pluginCommand(g.t, "suspend", "orders", "-n", name, "--timeout=0") // The tool may undo it before the relays stop.
			output, err := cmd.CombinedOutput()
			require.NoError(g.t, err)
			require.Regexp(g.t, "^(Flux|Argo CD) "+warning, string(output))
		}
	}
	suspended := func() (both string) {
		for _, name := range gitOpsTools {
			both += kubectlOutput(g.t, "get", "outboxrelay/orders", "-n", name, "-o", "jsonpath={.spec.suspend},")
		}
		return both
	}
	awaitResumed := func() {
		require.Eventually(g.t, func() bool { return suspended() == "false,false," }, 2*time.Minute, time.Second)
	}
	suspend("applies this fleet. The change holds")
	g.commitFleets("table: outbox\n  topic: %[1]s.new\n  batchSize: 77", false)
	for _, name := range gitOpsTools {
		kubectlOutput(g.t, "wait", "outboxrelay/orders", "-n", name, "--for=jsonpath={.spec.batchSize}=77", "--timeout=2m")
	}
	g.throughout(25*time.Second, func() { require.Equal(g.t, "true,true,", suspended()) })

	g.commitFleets("table: outbox\n  topic: %[1]s.new\n  suspend: false", false)
	awaitResumed()
	suspend("will undo this, because the fleet's manifest sets spec.suspend")
	awaitResumed()
}

func (g gitOps) removalKeepsFleets() {
	install, err := testStack.Kubectl.Manifests(g.t.Context(), filepath.Join(stack.Root(), "config/install"), testStack.Image)
	require.NoError(g.t, err)
	g.commit(g.t, map[string]string{"install": install})
	for _, tool := range []struct{ manifest, isApplied string }{
		{fmt.Sprintf(kustomization, "install"), "condition=Ready"},
		{fmt.Sprintf(application, "install", g.url, "ServerSideApply=true"), "jsonpath={.status.operationState.phase}=Succeeded"},
	} {
		require.NoError(g.t, testStack.Kubectl.Apply(g.t.Context(), tool.manifest))
		for _, args := range [][]string{{"wait", "--for=" + tool.isApplied}, {"delete"}} {
			_, err = testStack.Kubectl.RunWithInput(g.t.Context(), tool.manifest, append(args, "--timeout=3m", "-f", "-")...)
			require.NoError(g.t, err)
		}
		kubectlOutput(g.t, "wait", "--for=delete", "namespace/relayfleet-system", "--timeout=3m")
		for _, name := range gitOpsTools {
			require.Empty(g.t, kubectlOutput(g.t, "get", "outboxrelay/orders", "deployment/orders-relay", "-n", name, "-o", "jsonpath={.items[*].metadata.deletionTimestamp}"))
		}
	}
	require.NoError(g.t, testStack.Kubectl.Apply(g.t.Context(), install))
	g.stopSyncing()
}
