// Package e2e runs the demo and common configuration mistakes on a real cluster, database and
// broker. It needs root or a Docker engine.
package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/scenario"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// testStack is nil until a test has called needCluster, which every test does first.
var testStack *stack.Stack

var needCluster = service.Shared(start)

func TestMain(m *testing.M) {
	// The parallel tests mostly wait, so all of them run at once, also on two cores.
	if err := flag.Set("test.parallel", "3"); err != nil {
		panic(err)
	}
	service.Main(m)
}

// start uses a cluster that is up, and leaves it as it is. One that it starts ends with the tests.
func start(ctx context.Context) (err error) {
	wasUp := stack.IsUp(ctx)
	if _, err := stack.Cluster(ctx, os.Stderr, "fetch"); err != nil { // Fails if no type of cluster is available.
		return err
	}
	testStack, err = stack.Up(ctx, os.Stderr)
	if !wasUp {
		service.AtExit(stop)
	}
	return err
}

func stop(ctx context.Context) error {
	namespace := inode(namespaceFile)                       // The file is removed with the cluster.
	clusterType, _ := stack.Cluster(ctx, os.Stderr, "type") // Up has reported any error.
	if err := stack.Down(ctx, os.Stderr); err != nil {
		return fmt.Errorf("end the cluster: %w", err)
	}
	if left := leftovers(namespace); clusterType == "node" && len(left) > 0 {
		return fmt.Errorf("the cluster was ended, and left: %s", strings.Join(left, ", "))
	}
	return nil
}

const namespaceFile = "/run/netns/relayfleet"

// leftovers lists the network namespace, mounts and processes that remain of a removed cluster.
func leftovers(namespace uint64) []string {
	var left []string
	if _, err := os.Stat(namespaceFile); err == nil {
		left = append(left, "its network namespace")
	}
	mounts, err := os.ReadFile("/proc/mounts")
	if err != nil {
		return append(left, err.Error())
	}
	for line := range strings.Lines(string(mounts)) {
		if strings.Contains(line, "/kubelet/") || strings.Contains(line, "io.containerd") {
			left = append(left, "a mount: "+strings.TrimSpace(line))
		}
	}
	programs, err := runningPrograms(namespace)
	if err != nil {
		left = append(left, err.Error())
	}
	return append(left, programs...)
}

// runningPrograms lists the cached programs that run in the cluster's network namespace. Other
// tests run the same programs outside it.
func runningPrograms(namespace uint64) ([]string, error) {
	cache, err := service.CacheDir()
	if err != nil {
		return nil, err
	}
	var running []string
	processes, _ := filepath.Glob("/proc/[0-9]*") // The pattern is right.
	for _, process := range processes {
		// A process that is gone, or dead and not reaped, has no program.
		program, err := os.Readlink(filepath.Join(process, "exe"))
		if err == nil && strings.HasPrefix(program, filepath.Join(cache, "programs")) && inode(filepath.Join(process, "ns/net")) == namespace {
			running = append(running, "a process of "+filepath.Base(program))
		}
	}
	return running, nil
}

// inode tells namespaces apart; 0: there is none.
func inode(path string) uint64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Sys().(*syscall.Stat_t).Ino
}

// TestDemo runs the demo by shard. At full size it runs in rows at the same time, because a run
// mostly waits, and then upgrades the operator.
func TestDemo(t *testing.T) {
	needCluster(t)
	rows := scenario.Setup{Name: "shop-rows", Topic: "orders.rows", Preset: settings.PresetRelayfleet}
	var runs sync.WaitGroup
	var namespaces []string
	for _, setup := range effort.Pick([]scenario.Setup{scenario.Demo}, []scenario.Setup{rows, scenario.Demo}) {
		namespaces = append(namespaces, setup.Name)
		runs.Go(func() { t.Run(string(setup.Preset), func(t *testing.T) { checkDemo(t, setup) }) })
		if testStack.Database() == nil { // Both runs use the same table of an external database.
			runs.Wait()
			deleteFleet(t, rows.Name)
		}
	}
	runs.Wait()
	defer deleteFleet(t, rows.Name)
	checkPageOpens(t, testStack.PageCommand(), append(testStack.Kubectl.Environ(), "KUBECONFIG="+os.DevNull))
	if effort.Full() && testStack.CanKill() && !t.Failed() {
		checkUpgrade(t, namespaces...)
	}
}

func deleteFleet(t *testing.T, namespace string) {
	t.Helper()
	_, err := testStack.Kubectl.Run(t.Context(), "delete", "outboxrelay/orders", "-n", namespace, "--ignore-not-found")
	require.NoError(t, err)
}

func checkDemo(t *testing.T, setup scenario.Setup) {
	t.Helper()
	result, err := scenario.Run(t.Context(), testStack, setup, t.Output())
	require.NoError(t, err)
	require.Zero(t, result.Verdict.Lost)
	require.Empty(t, result.Verdict.Unexplained())
	require.Equal(t, setup.Preset == settings.PresetQueue, result.Verdict.Ordered, "the order of each key was checked")
	require.Greater(t, result.Verdict.Committed, int64(scenario.Burst))
	require.Positive(t, result.ScaledOutAfter, "the fleet has grown")
	t.Logf("more relays were decided %s after the burst had begun, the first of them published after %s", result.DecidedAfter, result.ScaledOutAfter)
	if testStack.Database() != nil {
		checkManualReplay(t, setup)
		checkPlugin(t, setup)
	}
	if testStack.CanKill() {
		require.Equal(t, 137, result.ExitCode, "a relay was killed by the container runtime")
	}
}

// checkManualReplay follows the documented steps after the demo: an event fails on its topic, is
// corrected, and is replayed with `relayfleet failed replay`.
func checkManualReplay(t *testing.T, setup scenario.Setup) {
	t.Helper()
	isFailed, isUnpublished := "status = 'FAILED'", "status <> 'SENT'"
	if setup.Preset == settings.PresetQueue {
		isFailed, isUnpublished = "failed_at IS NOT NULL", "true"
	}
	sql := func(statement string) string {
		var output strings.Builder
		require.NoError(t, scenario.SQL(t.Context(), setup, &output, statement))
		return output.String()
	}
	awaitResult := func(what, query, answer string) {
		require.NoError(t, stack.Await(t.Context(), time.Minute, what, func(context.Context) (bool, string, error) {
			output := sql(query)
			return strings.HasPrefix(output, answer), output, nil
		}))
	}
	sql(`INSERT INTO outbox (event_id, key, topic) VALUES (gen_random_uuid(), 'order-7', 'no such topic')`)
	awaitResult("the event fails", "SELECT last_error FROM outbox WHERE "+isFailed, "the event's own topic has an invalid name")
	require.Equal(t, "UPDATE 1\n", sql("UPDATE outbox SET topic = NULL WHERE "+isFailed))
	output, err := testStack.Kubectl.Run(t.Context(), "exec", "-n", setup.Name, "deploy/orders-relay", "--",
		"/relayfleet", "failed", "replay", "--config", "/etc/relayfleet/settings/settings.yaml",
		"--failed-before", time.Now().Format(time.RFC3339Nano), "--reason", "the topic is corrected", "--requested-by", "the test", "--execute")
	require.NoError(t, err)
	require.Contains(t, output, "1 event waits for publication again")
	awaitResult("the event is published", "SELECT count(*) FROM outbox WHERE "+isUnpublished, "0\n")
}
