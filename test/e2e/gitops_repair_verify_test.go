//go:build verify

//verify:check ecosystem/gitops

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

const (
	teamNamespace = "team"
	// teamAccess is what an administrator has set up: the developer may only view fleets and replays.
	teamAccess = `
apiVersion: v1
kind: Namespace
metadata: {name: team}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: developer, namespace: team}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: relayfleet-view}
subjects: [{kind: User, name: developer}]
`
	teamFleet = `
apiVersion: v1
kind: ConfigMap
metadata: {name: ca}
data: {ca.crt: %q}
---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: orders}
spec:
  table: outbox
  topic: team
  database:
    uriFrom: {secretKeyRef: {name: orders-db-uri, key: uri}}
    tls: {caFrom: {configMapKeyRef: {name: ca, key: ca.crt}}}
  kafka: {bootstrapServers: [%q], compression: %s}
  scaling: {minReplicas: 2, maxReplicas: 2}
  pod: {resources: {requests: {cpu: 10m, memory: 32Mi}}}
`
	teamReplay = `---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata: {name: %s}
spec:
  relay: {name: orders}
  selection: {until: %q}
  execute: true
  reason: the event was too large
  requestedBy: the developer
`
)

// developer commits the guide's kustomization with a prefix, and only views the cluster.
type developer struct {
	gitRepository

	t    *testing.T
	shop *shop
}

func TestFleetIsRunFromGitAndItsStatusAlone(t *testing.T) {
	needCluster(t)
	removeGitOpsObjects(t)
	startFlux(t)
	kubectlOutput(t, "delete", "namespace", teamNamespace, "--ignore-not-found")
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), teamAccess))
	d := developer{newGitRepository(t), t, newShop(t, teamNamespace, load.NewQueueTables)}
	createOutbox(t, d.shop.pool, "Queue", d.shop.relayRole())
	d.push("None", "")
	require.NoError(t, testStack.Kubectl.Apply(t.Context(), fmt.Sprintf(kustomization, teamNamespace)))
	d.await("get outboxrelay", `staging-orders .*Publishing`)
	finishLoad := d.shop.startLoad(t)
	d.shop.awaitPublishing(t)

	d.rotatePassword()
	finishLoad()
	d.repairEventsOfTwoCauses()

	kubectlOutput(t, "delete", "kustomization/"+teamNamespace, "-n", "flux-system", "--timeout=2m")
	kubectlOutput(t, "delete", "namespace", teamNamespace)
}

// push commits the fleet with the role's present password.
func (d developer) push(compression, replays string) {
	blocks, err := docs.NamedBlocks(stack.Root())
	require.NoError(d.t, err)
	references, err := os.ReadFile(filepath.Join(stack.Root(), "config/addons/kustomize/references.yaml"))
	require.NoError(d.t, err)
	d.commitFiles(d.t, map[string]string{
		"base/kustomization.yaml": blocks["gitops/kustomization"].Code,
		"base/references.yaml":    string(references),
		"base/uri":                testStack.Database().PodURL(d.shop.name, d.shop.relayRole()),
		"base/orders.yaml":        fmt.Sprintf(teamFleet, d.shop.database.CA, testStack.PodBrokers[0], compression) + replays,
		"team/kustomization.yaml": "{resources: [../base], namespace: team, namePrefix: staging-}",
	})
}

// await waits until the output of a kubectl command, run with the developer's rights, matches.
func (d developer) await(command, pattern string) {
	d.t.Helper()
	args := append(strings.Fields(command), "-n", teamNamespace, "--as=developer")
	var shown string
	require.NoError(d.t, stack.Await(d.t.Context(), 4*time.Minute, command+" shows "+pattern, func(ctx context.Context) (bool, string, error) {
		shown, _ = testStack.Kubectl.Run(ctx, args...) // The resource may not exist yet.
		return regexp.MustCompile(pattern).MatchString(shown), shown, nil
	}))
	d.t.Logf("kubectl %s:\n%s", command, shown)
}

// rotatePassword shows that the fleet follows the new name of its generated Secret.
func (d developer) rotatePassword() {
	const secretName = "jsonpath={.spec.database.uriFrom.secretKeyRef.name}"
	before := kubectlOutput(d.t, "get", "outboxrelay/staging-orders", "-n", teamNamespace, "-o", secretName)
	require.Regexp(d.t, `^staging-orders-db-uri-\w+$`, before)
	previousRelays := strings.Fields(kubectlOutput(d.t, "get", "pods", "-n", teamNamespace, "-o", "name"))
	require.NoError(d.t, testStack.Database().ChangePassword(d.t.Context(), d.shop.relayRole()))
	d.push("None", "")
	kubectlOutput(d.t, "wait", "--for=delete", "secret/"+before, "-n", teamNamespace, "--timeout=3m")
	d.await("get outboxrelay/staging-orders -o jsonpath={.status.observedGeneration},{.status.summary.state}", `^2,Publishing$`)
	kubectlOutput(d.t, append([]string{"wait", "--for=delete", "-n", teamNamespace, "--timeout=3m"}, previousRelays...)...)
	d.shop.awaitPublishing(d.t)
}

// repairEventsOfTwoCauses first replays the events without a fix, and then with the fix for one of
// them in one commit. It discards the other as the manual says.
func (d developer) repairEventsOfTwoCauses() {
	d.shop.exec(d.t, `INSERT INTO outbox (key, topic, payload)
		VALUES ('order-7', NULL, repeat('x', 1500000)::bytea), ('order-7', NULL, 'paid'), ('order-8', 'no such topic', 'paid')`)
	const failedEvents = `get outboxrelay/staging-orders -o jsonpath={.status.conditions[?(@.type=="FailedEvents")].message}`
	d.await(failedEvents, "too large.*illegal topic.*compression")
	now := func() string { return time.Now().UTC().Format(time.RFC3339) }

	d.push("None", fmt.Sprintf(teamReplay, "hasty", now()))
	d.await("get outboxreplay", `staging-hasty .*FailedAgain`)

	d.push("Gzip", fmt.Sprintf(teamReplay, "compressed", now()))
	d.await("get outboxreplay", `staging-compressed .* True +2 +2 +1 +FailedAgain`)
	d.await(failedEvents, `among the oldest: an illegal topic name\.`)

	blocks, err := docs.NamedBlocks(stack.Root())
	require.NoError(d.t, err)
	discard := "---\n" + strings.Replace(blocks["failed/discard-by-cause"].Code, "2026-12-01T10:00:00Z", now(), 1) + "\n  execute: true\n"
	d.push("Gzip", strings.NewReplacer("illegal-topics", "guess", "the event's own topic has an invalid name%", "%illegal%").Replace(discard))
	d.await("get outboxreplay", `staging-guess .* True +0 .*NoEvents`)
	kubectlOutput(d.t, "wait", "--for=condition=Ready", "kustomization/"+teamNamespace, "-n", "flux-system", "--timeout=2m")

	d.push("Gzip", discard)
	d.await("get outboxreplay", `staging-illegal-topics .* True +1 .*Discarded`)
	d.await("get outboxrelay", `staging-orders .*Publishing`)
	d.shop.awaitResult(d.t, "SELECT count(*) FROM outbox", "0")
	d.shop.awaitResult(d.t, "SELECT string_agg(discarded_row ->> 'key', ' ') FROM relayfleet_replay", "order-8")
}
