//go:build verify

//verify:check upgrades/cluster

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/releases"
)

const (
	firstImage = "localhost/relayfleet:" + releases.First
	// upgradeQueueRetry is how long an operator may take to start a fleet's upgrade after it has seen
	// the fleet.
	upgradeQueueRetry = 16 * time.Second
)

// TestUpgradeFromFirstVersion follows docs/operations/upgrade.md from the first version and back,
// with fleets under load.
func TestUpgradeFromFirstVersion(t *testing.T) {
	needCluster(t)
	// That version has one program. The empty file only satisfies hack/image/build.
	first := buildVersion(t, releases.First, firstImage, "build -o bin/relayfleet .; touch bin/relayfleet-manager")
	t.Run("manifest", func(t *testing.T) {
		u := installFirstVersion(t, first, "manifest")
		u.expectOneRoll(releasedImage(t), "upgrade/stop", "upgrade/manifest")
		u.checkReplays()
		u.moveToV1beta1("Relayfleet")
		u.expectNoRoll("upgrade/manifest")
		queue, finishQueue := u.startQueueFleet()
		u.expectOneRoll(firstImage, "upgrade/back", "upgrade/discovery")
		u.checkQueueFleetIsLeftAlone(queue)
		finishQueue()
		u.expectOneRoll(releasedImage(t), "upgrade/stop", "upgrade/manifest")
		u.expectNoRoll("helm/adopt")
		u.finish()
	})
	t.Run("chart", func(t *testing.T) {
		u := installFirstVersion(t, first, "chart")
		u.expectOneRoll(releasedImage(t), "upgrade/stop", "helm/adopt")
		u.checkReplays()
		u.expectNoRoll("upgrade/helm")
		u.expectOneRoll(firstImage, "remove/helm", "upgrade/back", "upgrade/discovery")
		u.finish()
	})
}

// buildVersion loads the image of a commit, and returns a folder with its source. The script puts
// its programs into bin.
func buildVersion(t *testing.T, commit, image, script string) string {
	t.Helper()
	s, dir := newDocsShell(t), t.TempDir()
	s.env = append(s.env, "CHECKOUT="+s.checkout(), "SOURCE="+dir, "CGO_ENABLED=0")
	s.bash(`build() { go build -buildvcs=false -ldflags='-s -w' "$@"; }
		cd "$SOURCE"
		git -C "$CHECKOUT" archive `+commit+` | tar -x
		`+script, "")
	require.NoError(t, testStack.LoadImage(t.Context(), image, filepath.Join(dir, "bin")))
	return dir
}

// upgradeRun is an installation with fleets under load.
type upgradeRun struct {
	*docsShell
	namespace string
	logs      *stack.Logs
	// shops are by the name of their fleet. These fleets must publish all the time.
	shops map[string]*shop
	// apiVersion is that of the fleets that startFleet makes.
	apiVersion string
	// manifests are those from which the fleets were made, by name.
	manifests map[string]string
	// finishers end the loads and the watch of the statuses, with their verdicts.
	finishers []func()
	// replays is what the first version left of its replays.
	replays replayRecords
	// nudges counts the changes by which the test makes the operator look at each fleet.
	nudges int
}

// firstFleets has the part of each spec that differs.
var firstFleets = map[string]string{
	"plain": "ordering: {mode: None}", "pinned": "ordering: {mode: None}\n  image: " + firstImage, "ordered": "ordering: {mode: Key}",
}

// installVersion installs the operator from the folder of buildVersion.
func installVersion(t *testing.T, source, image, namespace string) *upgradeRun {
	t.Helper()
	u := &upgradeRun{
		docsShell: newReleaseShell(t), namespace: namespace, apiVersion: "v1alpha1", shops: map[string]*shop{}, manifests: map[string]string{},
	}
	manifests, err := testStack.Kubectl.Manifests(t.Context(), filepath.Join(source, "config", "install"), image)
	require.NoError(t, err)
	u.write("previous.yaml", manifests)
	u.bash("kubectl apply --server-side -f previous.yaml; kubectl wait --for=condition=Established crds --all; kubectl api-resources", "")
	u.bash("kubectl delete --ignore-not-found namespace "+namespace+"; kubectl create namespace "+namespace, "")
	t.Cleanup(func() { // The next operator must not find this run's fleets, or objects that Helm owns.
		_, err := u.command("kubectl delete --ignore-not-found namespace " + namespace + "; kubectl delete --ignore-not-found -k config/install").Output()
		require.NoError(t, err)
	})
	u.logs = testStack.ReadLogs(t.Context(), namespace)
	t.Cleanup(u.logs.Stop)
	return u
}

func installFirstVersion(t *testing.T, first, namespace string) *upgradeRun {
	t.Helper()
	u := installVersion(t, first, firstImage, namespace)
	for name, spec := range firstFleets {
		s := newShop(t, namespace+"_"+name, load.NewTables)
		u.shops[name], s.checker.Ordered = s, name == "ordered"
		s.exec(t, u.bash(fmt.Sprintf("'%s/bin/relayfleet' schema print --preset Relayfleet --role %s --ordering-key=%t", first, s.relayRole(), s.checker.Ordered), ""))
		if name == "plain" {
			failEvents(t, s)
		}
		u.finishers = append(u.finishers, u.startFleet(name, s, spec))
	}
	u.awaitFleets(firstImage)
	u.runFirstReplays()
	u.finishers = append(u.finishers, watchStatuses(t, namespace, u.shops))
	return u
}

func (u *upgradeRun) startFleet(name string, s *shop, spec string) (finish func()) {
	u.t.Helper()
	s.checker.Faults.Listen(name, u.logs.Of(name))
	u.manifests[name] = fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: %[2]s, namespace: %[1]s}
stringData: {uri: %[3]q, ca.crt: %[4]q}
---
apiVersion: outbox.relayfleet.io/%[8]s
kind: OutboxRelay
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  table: outbox
  topic: %[5]s
  database:
    uriFrom: {secretKeyRef: {name: %[2]s, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: %[2]s, key: ca.crt}}}
  kafka: {bootstrapServers: [%[6]q]}
  scaling: {minReplicas: 2, maxReplicas: 2}
  pod: {resources: {requests: {cpu: 10m, memory: 32Mi}}}
  %[7]s
`, u.namespace, name, testStack.Database().PodURL(s.name, s.relayRole()), s.database.CA, s.name, testStack.PodBrokers[0], spec, u.apiVersion)
	require.NoError(u.t, testStack.Kubectl.Apply(u.t.Context(), u.manifests[name]))
	return s.startLoad(u.t)
}

func (u *upgradeRun) kubectl(args ...string) string {
	u.t.Helper()
	return kubectlOutput(u.t, append(args, "-n", u.namespace)...)
}

// awaitFleets waits until the operator of this image has finished its work on every fleet, and all
// of them publish.
func (u *upgradeRun) awaitFleets(image string) {
	u.t.Helper()
	u.awaitManagers(image)
	u.nudges++
	for name := range u.shops { // This field changes no pod.
		u.kubectl("patch", "outboxrelay", name, "--type=merge", fmt.Sprintf(`--patch={"spec": {"scaling": {"cooldownSeconds": %d}}}`, 60+u.nudges))
	}
	for name, s := range u.shops {
		wanted := image
		if _, pinned, isPinned := strings.Cut(u.manifests[name], "image: "); isPinned {
			wanted = strings.Fields(pinned)[0]
		}
		u.awaitFleet(name, "runs "+wanted, func(f *observedFleet) bool { return f.isSettled() && f.Status.Image == wanted })
		s.awaitPublishing(u.t)
	}
}

func (u *upgradeRun) awaitFleet(name, what string, isDone func(*observedFleet) bool) {
	u.t.Helper()
	require.NoError(u.t, stack.Await(u.t.Context(), 3*time.Minute, name+" "+what, func(ctx context.Context) (bool, string, error) {
		fleets, err := readFleets(ctx, u.namespace)
		if err != nil {
			return false, "", err
		}
		return isDone(fleets[name]), fmt.Sprintf("%+v", fleets[name].Status), nil
	}))
}

// rolls counts each fleet's pod templates so far. Counting ReplicaSets would miss a return to an
// earlier template.
func (u *upgradeRun) rolls(more int) map[string]int {
	u.t.Helper()
	counts := map[string]int{}
	for name := range u.shops {
		revision, err := strconv.Atoi(u.kubectl("get", "deployment", name+"-relay", "-o", `jsonpath={.metadata.annotations.deployment\.kubernetes\.io/revision}`))
		require.NoError(u.t, err)
		counts[name] = revision + more
	}
	return counts
}

func (u *upgradeRun) expectOneRoll(image string, blocks ...string) {
	u.t.Helper()
	u.t.Log(blocks)
	wanted := u.rolls(1)
	u.run(blocks...)
	u.awaitManagers(image)
	for name, revision := range wanted { // A pinned fleet shows its roll in no image.
		u.kubectl("wait", "deployment/"+name+"-relay", "--timeout=3m", fmt.Sprintf(`--for=jsonpath={.metadata.annotations.deployment\.kubernetes\.io/revision}=%d`, revision))
	}
	u.awaitFleets(image)
	require.Equal(u.t, wanted, u.rolls(0))
}

func (u *upgradeRun) expectNoRoll(block string) {
	u.t.Helper()
	u.t.Log(block)
	u.expectNoRollBy(func() { u.run(block) })
}

func (u *upgradeRun) expectNoRollBy(change func()) {
	u.t.Helper()
	relays := func() string {
		return u.kubectl("get", "replicasets,pods", "-l", "app.kubernetes.io/component=relay", "-o",
			"jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[0].restartCount} {end}")
	}
	before := relays()
	change()
	u.awaitFleets(releasedImage(u.t))
	time.Sleep(upgradeQueueRetry)
	require.Equal(u.t, before, relays())
}

func (u *upgradeRun) finish() {
	u.t.Helper()
	for _, finish := range u.finishers {
		finish()
	}
}

// startQueueFleet uses a preset that the first version does not know.
func (u *upgradeRun) startQueueFleet() (s *shop, finish func()) {
	u.t.Helper()
	s = newShop(u.t, u.namespace+"_queue", load.NewQueueTables)
	s.exec(u.t, u.bash("relayfleet schema print --preset Queue --role "+s.relayRole(), ""))
	finish = u.startFleet("queue", s, "mapping: {preset: Queue}")
	u.kubectl("wait", "outboxrelay/queue", "--for=jsonpath={.status.readyReplicas}=2", "--timeout=3m")
	return s, finish
}

func (u *upgradeRun) checkQueueFleetIsLeftAlone(s *shop) {
	u.t.Helper()
	u.kubectl("wait", "outboxrelay/queue", `--for=jsonpath={.status.conditions[?(@.type=="Stalled")].reason}=SettingsInvalid`, "--timeout=1m")
	require.Equal(u.t, releasedImage(u.t), u.kubectl("get", "deployment/queue-relay", "-o", "jsonpath={..image}"))
	s.awaitPublishing(u.t)
}
