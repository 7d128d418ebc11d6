//go:build verify

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/releases"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const previousImage = "localhost/relayfleet:" + releases.Previous

// buildPrevious loads the image of the previous release, and returns a folder with its source and,
// in bin, its programs. The folder has a fixed name, because Go's build cache goes by paths.
func buildPrevious(t *testing.T) string {
	t.Helper()
	cache, err := service.CacheDir()
	require.NoError(t, err)
	dir := filepath.Join(cache, "source-"+releases.Previous)
	runProgram(t, "bash", "-euo", "pipefail", "-c", `mkdir -p "$2"
		git -C ../.. archive "$1" | tar -x -C "$2"
		cd "$2"
		build() { CGO_ENABLED=0 go build -buildvcs=false -ldflags='-s -w' "$@" .; }
		build -o bin/relayfleet-manager
		build -o bin/relayfleet -tags nomanager`, "build", releases.Previous, dir)
	require.NoError(t, testStack.LoadImage(t.Context(), previousImage, filepath.Join(dir, "bin")))
	return dir
}

// These are lines for storedFleet.spec.
const (
	inRows      = "  mapping: {preset: Relayfleet}\n  ordering: {mode: None}\n"
	provisioned = "  provision: {table: {ownerURIFrom: {secretKeyRef: {name: rows, key: owner}}}}\n"
	allChildren = "  podMonitor: {mode: Create}\n  networkPolicy: {mode: Create}\n"
)

// storedFleet is a fleet under load that the previous release has stored, with a replay of the same
// name.
type storedFleet struct {
	namespace, name, spec string
	// executes is false if the replay only counts.
	executes bool

	t          *testing.T
	shop       *shop
	createdAt  time.Time
	finishLoad func()
}

// prepare creates the Secret, and a table that gets no DDL but that of the previous release. No
// fault is announced to the checker, so every duplicate fails the test.
func (f *storedFleet) prepare(t *testing.T, previous string, schemaFlags ...string) {
	t.Helper()
	isQueue, newTables := slices.Contains(schemaFlags, "Queue"), load.NewTables
	if isQueue {
		newTables = load.NewQueueTables
	}
	s := newShop(t, f.namespace+"_"+f.name, newTables)
	s.checker.Ordered = isQueue
	args := append([]string{"schema", "print", "--payload", "bytea", "--role", s.relayRole()}, schemaFlags...)
	s.exec(t, runProgram(t, filepath.Join(previous, "bin", "relayfleet"), args...))
	f.t, f.shop, f.createdAt, f.finishLoad = t, s, time.Now(), s.startLoad(t)
	f.kubectl("create", "secret", "generic", f.name, "--from-literal=uri="+testStack.Database().PodURL(s.name, s.relayRole()),
		"--from-literal=owner="+s.database.PodURL, "--from-literal=ca.crt="+s.database.CA)
}

func (f *storedFleet) manifest() string {
	return fmt.Sprintf(`
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxRelay
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  table: outbox
  topic: %[3]s
  database:
    uriFrom: {secretKeyRef: {name: %[2]s, key: uri}}
    tls: {caFrom: {secretKeyRef: {name: %[2]s, key: ca.crt}}}
  kafka: {bootstrapServers: [%[4]q]}
  scaling: {minReplicas: 2, maxReplicas: 2}
  pod: {resources: {requests: {cpu: 10m, memory: 32Mi}}}
%[5]s---
apiVersion: outbox.relayfleet.io/v1beta1
kind: OutboxReplay
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  relay: {name: %[2]s}
  selection: {failedBefore: %[6]q}
  execute: %[7]t
  reason: stored
  requestedBy: the test
`, f.namespace, f.name, f.shop.name, testStack.PodBrokers[0], f.spec, f.createdAt.UTC().Format(time.RFC3339), f.executes)
}

func (f *storedFleet) kubectl(args ...string) string {
	f.t.Helper()
	return kubectlOutput(f.t, append(args, "-n", f.namespace)...)
}

func (f *storedFleet) get(object, path string) string {
	f.t.Helper()
	return f.kubectl("get", object, "-o", "jsonpath="+path)
}

// stored returns what an upgrade must not change. Events show each run of the provisioning Job,
// although the Job may be gone.
func (f *storedFleet) stored() string {
	f.t.Helper()
	jobs := f.kubectl("get", "events", "--field-selector=reason=SuccessfulCreate,involvedObject.name="+f.name+"-provision", "-o", "name")
	require.Equal(f.t, strings.Contains(f.spec, "provision:"), jobs != "", "%s: %s", f.name, jobs)
	return strings.Join([]string{
		f.get("outboxrelay/"+f.name, "{.metadata.name} {.metadata.uid} {.spec} {.status.provisionedFor}"), jobs,
		f.get("deployment/"+f.name+"-relay", "{.metadata.uid}"),
		f.get("outboxreplay/"+f.name, "{.metadata.uid} {.status.request} {.status.selected} {.status.replayed} {.status.finishedAt}"),
	}, " ")
}

func (f *storedFleet) await(what string, isDone func(*observedFleet) bool) {
	f.t.Helper()
	require.NoError(f.t, stack.Await(f.t.Context(), 3*time.Minute, f.name+" "+what, func(ctx context.Context) (bool, string, error) {
		fleets, err := readFleets(ctx, f.namespace)
		if err != nil {
			return false, "", err
		}
		return isDone(fleets[f.name]), fmt.Sprintf("%+v", fleets[f.name].Status), nil
	}))
	f.shop.awaitPublishing(f.t)
}

func (f *storedFleet) awaitImage(image string) {
	f.t.Helper()
	f.await("runs "+image, func(o *observedFleet) bool { return o.isSettled() && o.Status.Image == image })
}

// childKinds are the kinds of Kubernetes that a fleet or a replay owns, directly or not.
const childKinds = "deployments,replicasets,pods,jobs,configmaps,serviceaccounts,poddisruptionbudgets,networkpolicies"

// awaitNothingLeft waits until these kinds have only the objects that every namespace has.
func awaitNothingLeft(t *testing.T, namespace, kinds string) {
	t.Helper()
	require.NoError(t, stack.Await(t.Context(), 2*time.Minute, "nothing is left in "+namespace, func(ctx context.Context) (bool, string, error) {
		left, err := testStack.Kubectl.Run(ctx, "get", "outboxrelays,outboxreplays,"+kinds, "-n", namespace, "-o", "name",
			"--field-selector=metadata.name!=default,metadata.name!=kube-root-ca.crt")
		return left == "", left, err
	}))
}
