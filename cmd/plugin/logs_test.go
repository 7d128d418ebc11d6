package plugin

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/plugintest"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func stampedLine(second int, text string) string {
	return fmt.Sprintf("2026-12-01T10:00:%02d.5Z %s\n", second, text)
}

func TestLogsAreMergedByTime(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	createRelayPod(t, relay, "a", nil)
	createRelayPod(t, relay, "b", markPodRestarted)
	createRelayPod(t, relay, "lost", nil)
	createRelayPod(t, relay, "pending", markPodPending)
	logs := map[string]string{
		"a": stampedLine(1, "one") + stampedLine(3, "three\x1b[2J"), "b": stampedLine(2, "two") + "no timestamp", "btrue": stampedLine(0, "crash"),
	}
	kubeconfig := withKubelet(t, "log", func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "5 90 relay", r.FormValue("tailLines")+" "+r.FormValue("sinceSeconds")+" "+r.FormValue("container"))
		if r.PathValue("pod") == "lost" {
			http.Error(w, "no route to the node", http.StatusInternalServerError)
		}
		fmt.Fprint(w, logs[r.PathValue("pod")+r.FormValue("previous")])
	})
	args := []string{"logs", "orders", "-n", relay.Namespace, "--tail=5", "--since=90s"}

	stdout, _, err := runWith(t, kubeconfig, args...)
	require.ErrorContains(t, err, "read the log of lost")
	require.Equal(t, "[a] one\n[b] two\n[b] no timestamp\n[a] three\uFFFD[2J\n", stdout)

	stdout, _, err = runWith(t, kubeconfig, append(args, "--previous")...)
	require.NoError(t, err)
	require.Equal(t, "[b] crash\n", stdout)
}

func TestLogsFollowNewAndRestartedRelaysOverAnOutage(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	first := createRelayPod(t, relay, "first", nil)
	var hasRestarted atomic.Bool
	server := startWithKubelet(t, "log", func(w http.ResponseWriter, r *http.Request) {
		if r.PathValue("pod") == "later" {
			assert.Empty(t, r.FormValue("tailLines"), "a new relay is read from its start")
			fmt.Fprint(w, stampedLine(3, "joined"))
			return
		}
		fmt.Fprint(w, stampedLine(1, "started"))
		if hasRestarted.Load() {
			fmt.Fprint(w, stampedLine(2, "restarted"))
		}
	})
	link := testnet.NewProxy(t, server.Listener.Addr().String())
	kubeconfig := kubeconfigFor(t, "http://"+link.Address())
	ctx, interrupt := context.WithTimeout(t.Context(), time.Minute)
	defer interrupt()
	reader, writer := io.Pipe()
	root := New("test")
	root.SetArgs([]string{"--kubeconfig", kubeconfig, "logs", "orders", "-n", relay.Namespace, "-f", "--tail=1"})
	root.SetOut(writer)
	root.SetErr(io.Discard)
	go func() { writer.CloseWithError(root.ExecuteContext(ctx)) }()
	lines := bufio.NewScanner(reader)
	expect := func(want string) {
		require.True(t, lines.Scan(), "%v", lines.Err())
		require.Equal(t, want, lines.Text())
	}

	expect("[first] started")
	hasRestarted.Store(true)
	markPodRestarted(first)
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), first))
	expect("[first] restarted")
	link.Cut() // The API server restarts.
	createRelayPod(t, relay, "later", nil)
	plugintest.Namespace(t) // Its cache of pods is then behind the newest revision.
	time.Sleep(1500 * time.Millisecond)
	require.NoError(t, link.Restore())
	expect("[later] joined")
	interrupt()
	require.False(t, lines.Scan(), "no line is repeated")
	require.NoError(t, lines.Err())
}

func TestLogsNameWhatStopsThem(t *testing.T) {
	namespace := plugintest.Namespace(t)
	createRelayPod(t, plugintest.Fleet(t, namespace, "orders", nil), "relay", nil)
	plugintest.Fleet(t, namespace, "empty", nil)
	kubeconfig := userWithRule(t, namespace, ruleToListPods)
	for args, want := range map[string]string{
		"orders":               "pods/log",
		"orders -f":            "pods/log",
		"empty":                "suspended or its relays have not started",
		"orders --previous":    "no relay of this fleet has restarted",
		"orders --previous -f": "cannot be combined",
		"orders --since=-1s":   "--since must be positive",
		"orders --tail=-2":     "--tail must be at least -1",
	} {
		_, _, err := runWith(t, kubeconfig, strings.Fields("logs "+args+" -n "+namespace)...)
		require.ErrorContains(t, err, want, args)
	}
}
