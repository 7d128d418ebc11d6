// Package e2e tests the whole on a real cluster, database and broker: the demo,
// and mistakes that a user makes and corrects. It needs root or a Docker engine.
package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/scenario"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/hack/service"
)

var onStage *stage.Stage

func TestMain(m *testing.M) { os.Exit(run(m)) }

// run leaves a cluster that was up as it is, and ends one that it has started.
func run(m *testing.M) int {
	ctx, cancel := context.WithTimeout(context.Background(), 40*time.Minute)
	defer cancel()
	wasUp := stage.IsUp(ctx)
	if err := start(ctx); err != nil {
		service.Explain(os.Stderr, err)
		return 1
	}
	code := m.Run()
	if wasUp {
		return code
	}
	namespace := inode(namespaceFile)                       // Its name goes with the cluster.
	clusterType, _ := stage.Cluster(ctx, os.Stderr, "type") // Up has asked the same.
	if err := stage.Down(ctx, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "end the cluster:", err)
		return 1
	}
	if left := leftovers(namespace); clusterType == "node" && len(left) > 0 {
		fmt.Fprintln(os.Stderr, "the cluster was ended, and left:", strings.Join(left, ", "))
		return 1
	}
	return code
}

func start(ctx context.Context) (err error) {
	if _, err := stage.Cluster(ctx, os.Stderr, "fetch"); err != nil { // It fails where no cluster can be had.
		return err
	}
	onStage, err = stage.Up(ctx, os.Stderr)
	return err
}

const namespaceFile = "/run/netns/relayfleet"

// leftovers is what an ended cluster must not leave: its network namespace, a
// mount of its pods, a running program of its own.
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

// runningPrograms are those of the cache's that run in the cluster's network
// namespace, where all of a cluster are started. Tests of other packages run some of
// the same programs outside it, and a test that was interrupted may have left one.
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

func TestTheDemo(t *testing.T) {
	result, err := play.Run(t.Context(), onStage, t.Output())
	require.NoError(t, err)
	require.Zero(t, result.Verdict.Lost)
	require.Empty(t, result.Verdict.Unexplained())
	require.Greater(t, result.Verdict.Committed, int64(play.Burst))
	require.Positive(t, result.Helped, "the fleet has grown")
	t.Logf("more relays were decided %s after the burst had begun, the first of them published after %s", result.Decided, result.Helped)
	if onStage.Database() != nil {
		mendedByHand(t)
	}
	if onStage.CanKill() {
		require.Equal(t, 137, result.ExitCode, "a relay was killed by the container runtime")
		upgraded(t)
	}
}

// mendedByHand does what the README proposes after the demo: an event fails because of
// a header, is corrected, and goes out by the command for a terminal.
func mendedByHand(t *testing.T) {
	t.Helper()
	sql := func(statement string) string {
		var said strings.Builder
		require.NoError(t, play.SQL(t.Context(), &said, statement))
		return said.String()
	}
	awaits := func(what, query, answer string) {
		require.NoError(t, stage.Await(t.Context(), time.Minute, what, func(context.Context) (bool, string, error) {
			said := sql(query)
			return strings.HasPrefix(said, answer), said, nil
		}))
	}
	sql(`INSERT INTO outbox (event_id, key, headers) VALUES (gen_random_uuid(), 'order-7', '{"type": 7}')`)
	awaits("the event fails", "SELECT last_error FROM outbox WHERE status = 'FAILED'", "headers has a value that is not a string")
	require.Equal(t, "UPDATE 1\n", sql("UPDATE outbox SET headers = '{}' WHERE status = 'FAILED'"))
	said, err := onStage.Kubectl.Run(t.Context(), "exec", "-n", "shop", "deploy/orders-relay", "--",
		"/relayfleet", "failed", "replay", "--config", "/etc/relayfleet/settings/settings.yaml",
		"--failed-before", time.Now().Format(time.RFC3339Nano), "--reason", "the header is text", "--requested-by", "the test", "--execute")
	require.NoError(t, err)
	require.Contains(t, said, "1 events wait for publication again")
	awaits("the event is published", "SELECT count(*) FROM outbox WHERE status <> 'SENT'", "0\n")
}
