//go:build verify

//verify:check upgrades/cluster

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

const (
	upgradeNamespace = "upgrade"
	// upgradeQueueRetry is how long an operator may take to start a fleet's upgrade after it has seen
	// the fleet.
	upgradeQueueRetry = 16 * time.Second
	// haltedKeys begin with an event that fails, and have eventsPerKey each. The load uses other keys.
	haltedKeys, eventsPerKey = 4, 5
)

// upgradeRun is an installation with fleets under load.
type upgradeRun struct {
	*docsShell
	fleets []*storedFleet
}

// TestUpgradeAndGoBack follows docs/operations/upgrade.md from the previous release and back with
// manifests, and then upgrades with the chart.
func TestUpgradeAndGoBack(t *testing.T) {
	needCluster(t)
	previous := buildPrevious(t)
	u := installPrevious(t, previous)
	var (
		halted   = &storedFleet{name: "halted", spec: allChildren}
		once     = &storedFleet{name: "once", spec: "  delivery: ExactlyOnce\n"}
		rows     = &storedFleet{name: "rows", spec: inRows + provisioned + allChildren}
		replayed = &storedFleet{name: "replayed", spec: inRows, executes: true}
	)
	u.fleets = []*storedFleet{halted, once, rows, replayed}
	for _, f := range u.fleets {
		f.namespace = upgradeNamespace
	}
	halted.prepare(t, previous, "--preset", "Queue")
	once.prepare(t, previous, "--preset", "Queue", "--delivery", "ExactlyOnce", "--own-schema")
	rows.prepare(t, previous, "--preset", "Relayfleet")
	replayed.prepare(t, previous, "--preset", "Relayfleet")
	halted.haltKeys()
	rows.failEvents()
	replayed.failEvents()
	applyFleets := func() {
		u.bash("kubectl apply --server-side -f -", halted.manifest()+"---"+once.manifest())
		u.bash("kubectl apply -f -", rows.manifest()+"---"+replayed.manifest())
	}
	applyFleets()
	for _, f := range u.fleets {
		f.awaitImage(previousImage)
	}
	halted.awaitHalted()
	halted.kubectl("wait", "outboxreplays", "--all", "--for=condition=Ready", "--timeout=3m")
	require.Equal(t, "10", replayed.get("outboxreplay/replayed", "{.status.replayed}"))

	stored := func() []string {
		const record = "SELECT (fleet_uid, fleet_name, cluster_id, topic) FROM "
		all := []string{
			halted.shop.query(t, "SELECT array_agg(o ORDER BY id) FROM outbox AS o WHERE failed_at IS NOT NULL"),
			halted.shop.query(t, record+"relayfleet_destination"), once.shop.query(t, record+"relayfleet.relayfleet_destination"),
			replayed.shop.query(t, "SELECT array_agg(r::text ORDER BY r::text) FROM relayfleet_replay AS r"),
		}
		for _, f := range u.fleets {
			all = append(all, f.stored())
		}
		return all
	}
	before := stored()
	finishWatch := watchStatuses(t, upgradeNamespace, []string{halted.name, rows.name, once.name, replayed.name})
	roll := func(image string, blocks ...string) {
		u.expectOneRoll(image, blocks...)
		require.Equal(t, before, stored())
	}

	roll(releasedImage(t), "upgrade/manifest")
	u.expectNoRoll(func() {
		u.run("helm/adopt")
		u.awaitManagers(releasedImage(t))
		applyFleets()
	})
	roll(previousImage, "remove/helm", "upgrade/back")

	u.bash(fmt.Sprintf(`cp -r '%s/config/chart' previous
		sed -i "s|$REGISTRY|localhost|" previous/values.yaml
		helm package previous --version 0.0.1 --app-version %s
		helm install relayfleet relayfleet-0.0.1.tgz -n relayfleet-system --take-ownership --force-conflicts --wait`, previous, releases.Previous), "")
	// After an adoption, kubectl still shares the ownership of the fields that it has applied.
	u.replace("--reset-then-reuse-values", "--reset-then-reuse-values --force-conflicts")
	roll(releasedImage(t), "upgrade/helm")

	rows.kubectl("patch", "outboxreplay/rows", "--type=merge", `--patch={"spec": {"execute": true}}`)
	halted.replayHalted()
	rows.kubectl("wait", "outboxreplay/rows", "--for=jsonpath={.status.replayed}=10", "--timeout=3m")
	require.Equal(t, "0", once.shop.query(t, "SELECT sum(in_doubt) FROM relayfleet.relayfleet_journal"))
	finishWatch()
	for _, f := range u.fleets {
		f.finishLoad()
	}

	// The garbage collector cannot find an owner by v1alpha1, which stored children may still name.
	// Some replays go before their fleets, and the others after them.
	halted.nameOwnerAsV1alpha1()
	rows.nameOwnerAsV1alpha1()
	u.bash(`remove() { kubectl delete -n `+upgradeNamespace+` --timeout=2m "$@"; }
		remove --cascade=foreground outboxreplay/halted outboxrelay/{rows,once}
		remove --cascade=background outboxreplay/{corrected,rows,replayed} outboxrelay/{halted,replayed}
		remove --cascade=foreground outboxreplay/once`, "")
	awaitNothingLeft(t, upgradeNamespace, childKinds+",podmonitors")
}

func installPrevious(t *testing.T, previous string) *upgradeRun {
	t.Helper()
	u := &upgradeRun{docsShell: newReleaseShell(t)}
	manifests, err := testStack.Kubectl.Manifests(t.Context(), filepath.Join(previous, "config", "install"), previousImage)
	require.NoError(t, err)
	u.write("previous.yaml", manifests)
	defineKinds(t, "monitoring.coreos.com", "v1", "{}", map[string]string{"PodMonitor": "podmonitors"})
	u.bash("kubectl apply --server-side -f previous.yaml; kubectl wait --for=condition=Established crds --all; kubectl api-resources", "")
	u.bash("kubectl delete --ignore-not-found namespace "+upgradeNamespace+"; kubectl create namespace "+upgradeNamespace, "")
	t.Cleanup(func() { // The next operator must not find this run's fleets, or objects that Helm owns.
		_, err := u.command("kubectl delete namespace/" + upgradeNamespace + ` crd/podmonitors.monitoring.coreos.com
			kubectl delete --ignore-not-found -k config/install`).Output()
		require.NoError(t, err)
	})
	return u
}

// nameOwnerAsV1alpha1 changes the owner references of a fleet that has allChildren. The PodMonitor
// comes first, because the operator only looks at it when it sees the Deployment.
func (f *storedFleet) nameOwnerAsV1alpha1() {
	f.t.Helper()
	const patch = `[{"op": "replace", "path": "/metadata/ownerReferences/0/apiVersion", "value": "outbox.relayfleet.io/v1alpha1"}]`
	for _, kind := range []string{"podmonitor", "networkpolicy", "poddisruptionbudget", "serviceaccount", "deployment"} {
		f.kubectl("patch", kind, f.name+"-relay", "--type=json", "--patch", patch)
	}
}

// revision counts the fleet's pod templates so far. Counting ReplicaSets would miss a return to an
// earlier template.
func (f *storedFleet) revision() int {
	f.t.Helper()
	revision, err := strconv.Atoi(f.get("deployment/"+f.name+"-relay", `{.metadata.annotations.deployment\.kubernetes\.io/revision}`))
	require.NoError(f.t, err)
	return revision
}

func (u *upgradeRun) expectOneRoll(image string, blocks ...string) {
	u.t.Helper()
	started, revisions := time.Now(), map[*storedFleet]int{}
	for _, f := range u.fleets {
		revisions[f] = f.revision()
	}
	u.run(blocks...)
	u.awaitManagers(image)
	for f, before := range revisions {
		f.awaitImage(image)
		require.Equal(u.t, before+1, f.revision(), f.name)
	}
	u.t.Log(blocks, time.Since(started).Round(time.Second))
}

func (u *upgradeRun) expectNoRoll(change func()) {
	u.t.Helper()
	relays := func() string {
		return kubectlOutput(u.t, "get", "replicasets,pods", "-n", upgradeNamespace, "-l", "app.kubernetes.io/component=relay", "-o",
			"jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[0].restartCount} {end}")
	}
	before := relays()
	change()
	time.Sleep(upgradeQueueRetry)
	require.Equal(u.t, before, relays())
}

// failEvents gives the fleet's replay ten FAILED events.
func (f *storedFleet) failEvents() {
	f.t.Helper()
	require.NoError(f.t, load.NewProducer(f.shop.checker.Tables, load.Plan{}).Burst(f.t.Context(), 10))
	f.shop.exec(f.t, `UPDATE outbox SET status = 'FAILED', failed_at = now() - interval '1 hour', last_error = 'refused'
		WHERE id IN (SELECT id FROM outbox LIMIT 10)`)
}

const haltedReceipts = "SELECT count(*) FROM receipts JOIN orders USING (event_id) WHERE key LIKE 'halted-%'"

// haltKeys leaves it to the relays to mark rows as FAILED and as blocked, so that the rows are as
// the previous release writes them.
func (f *storedFleet) haltKeys() {
	f.t.Helper()
	var events []load.Event
	for i := range haltedKeys * eventsPerKey {
		events = append(events, load.NewEvent(fmt.Sprint("halted-", i%haltedKeys), 200))
	}
	require.NoError(f.t, load.NewProducer(f.shop.checker.Tables, load.Plan{}).Commit(f.t.Context(), events...))
	f.shop.exec(f.t, "UPDATE outbox SET topic = 'no such topic' WHERE id IN (SELECT min(id) FROM outbox WHERE key LIKE 'halted-%' GROUP BY key)")
}

// awaitHalted waits until each halted key has one FAILED row, with all its other rows blocked.
func (f *storedFleet) awaitHalted() {
	f.t.Helper()
	f.shop.awaitResult(f.t, `SELECT count(failed_at) || ' FAILED, ' || count(*) FILTER (WHERE failed_at IS NULL AND next_attempt_at = 'infinity') || ' blocked'
		FROM outbox WHERE key LIKE 'halted-%'`, fmt.Sprintf("%d FAILED, %d blocked", haltedKeys, haltedKeys*(eventsPerKey-1)))
}

func (f *storedFleet) replayHalted() {
	f.t.Helper()
	require.Equal(f.t, "0", f.shop.query(f.t, haltedReceipts))
	f.shop.exec(f.t, "UPDATE outbox SET topic = NULL WHERE failed_at IS NOT NULL")
	require.NoError(f.t, testStack.Kubectl.Apply(f.t.Context(), fmt.Sprintf(`
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata: {name: corrected, namespace: %s}
spec:
  relay: {name: %s}
  selection: {until: %q}
  execute: true
  reason: the topic is corrected
  requestedBy: the test
`, f.namespace, f.name, time.Now().UTC().Format(time.RFC3339))))
	f.shop.awaitResult(f.t, haltedReceipts, fmt.Sprint(haltedKeys*eventsPerKey))
}

func (s *shop) awaitResult(t *testing.T, query, wanted string) {
	t.Helper()
	require.NoError(t, stack.Await(t.Context(), 3*time.Minute, s.name+": "+query+" is "+wanted, func(ctx context.Context) (bool, string, error) {
		var got string
		err := s.pool.QueryRow(ctx, "SELECT ("+query+")::text").Scan(&got)
		return got == wanted, "it is " + got, err
	}))
}
