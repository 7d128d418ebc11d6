package plugin

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/streaming/pkg/httpstream/wsstream"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// withRelayAnswer answers every exec as a kubelet does. The command fails if it writes to stderr.
func withRelayAnswer(t *testing.T, stdout, stderr string) (kubeconfig string, requests <-chan *http.Request) {
	t.Helper()
	seen := make(chan *http.Request, 10)
	return withKubelet(t, "exec", func(w http.ResponseWriter, r *http.Request) {
		seen <- r
		conn := wsstream.NewConn(map[string]wsstream.ChannelProtocolConfig{"v5.channel.k8s.io": {
			Binary: true, Channels: []wsstream.ChannelType{wsstream.IgnoreChannel, wsstream.WriteChannel, wsstream.WriteChannel, wsstream.WriteChannel},
		}})
		_, streams, err := conn.Open(w, r)
		if !assert.NoError(t, err) {
			return
		}
		defer conn.Close()
		status := `{"status": "Success"}`
		if stderr != "" {
			status = `{"status": "Failure", "reason": "NonZeroExitCode", "details": {"causes": [{"reason": "ExitCode", "message": "1"}]}}`
		}
		for i, text := range []string{stdout, stderr, status} {
			_, _ = io.WriteString(streams[i+1], text) // The plugin hangs up on too much output.
		}
	}), seen
}

func TestFailedListAsksAReadyRelayOfThisFleet(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	createRelayPod(t, relay, "a-predecessor", func(pod *corev1.Pod) { markPodReady(pod); pod.Labels[resources.LabelResource] = "other" })
	terminating := createRelayPod(t, relay, "b-terminating", func(pod *corev1.Pod) { markPodReady(pod); pod.Finalizers = []string{"test.invalid/keep"} })
	require.NoError(t, plugintest.Admin.Delete(t.Context(), terminating))
	createRelayPod(t, relay, "c-pending", markPodPending)
	createRelayPod(t, relay, "d-running", nil)
	kubeconfig, requests := withRelayAnswer(t, `[{"id": "7", "key": "a\u001b[2J\u009b", "attempts": 3, "error": "too\nlarge"}]`, "")

	stdout, _, err := runWith(t, kubeconfig, "failed", "list", "orders", "-n", relay.Namespace, "--key", `"a,""b"""`, "--key=--config=x", "--error=--help")
	require.NoError(t, err)
	require.Regexp(t, "\n7 +- +a\uFFFD\\[2J\uFFFD +3 +- +- +too large\n$", stdout)
	request := <-requests
	require.Equal(t, "d-running", request.PathValue("pod"))
	require.Equal(t, []string{
		"/relayfleet", "--config=/etc/relayfleet/settings/settings.yaml", "failed", "list", "--output=json", "--limit=50",
		`--key="a,""b"""`, `--key="--config=x"`, "--error=--help",
	}, request.URL.Query()["command"])

	createRelayPod(t, relay, "e-ready", markPodReady)
	stdout, stderr, err := runWith(t, kubeconfig, "failed", "list", "orders", "-n", relay.Namespace, "-o", "json", "--limit=1")
	require.NoError(t, err)
	require.Equal(t, "e-ready", (<-requests).PathValue("pod"))
	require.Contains(t, stderr, "Raise --limit")
	require.NotContains(t, stdout, "\u009b")
	var events []fleet.FailedEvent
	require.NoError(t, json.Unmarshal([]byte(stdout), &events))
	require.Equal(t, "a\x1b[2J\u009b", *events[0].Key)
}

func TestFailedListFormats(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	createRelayPod(t, relay, "relay", nil)
	one, _ := withRelayAnswer(t, `[{"id": "7", "topic": "t\u001b", "attempts": 3, "createdAt": "2026-12-01T10:00:00Z", "payloadBytes": 2048, "error": "large"}]`, "")
	none, _ := withRelayAnswer(t, `[]`, "")
	for _, test := range []struct {
		kubeconfig, flags string
		want              []string
	}{
		{one, "--no-headers", []string{"7 - - 3 - - large"}},
		{one, "-o name", []string{"7"}},
		{one, "-o wide", []string{"ID EVENT KEY ATTEMPTS FAILED BLOCKS TOPIC CREATED BYTES ERROR", "7 - - 3 - - t\uFFFD 2026-12-01T10:00:00Z 2,048 large"}},
		{one, "-o yaml", []string{"- attempts: 3", `createdAt: "2026-12-01T10:00:00Z"`, "error: large", `id: "7"`, "payloadBytes: 2048", `topic: "t\e"`}},
		{none, "--no-headers", nil},
		{none, "-o name", nil},
		{none, "-o yaml", []string{"[]"}},
	} {
		stdout, _, err := runWith(t, test.kubeconfig, strings.Fields("failed list "+relay.Namespace+"/orders "+test.flags)...)
		require.NoError(t, err)
		assert.Equal(t, test.want, squeezedLines(stdout), test.flags)
	}
}

func TestFailedShowKeepsLayoutAndDropsControlCharacters(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	createRelayPod(t, relay, "relay", nil)
	kubeconfig, requests := withRelayAnswer(t, "id: 7\n\n\t{\x1b]0;title\a}\n", "")
	stdout, _, err := runWith(t, kubeconfig, "failed", "show", "-n", relay.Namespace, "--", "orders", "--payload")
	require.NoError(t, err)
	require.Equal(t, "id: 7\n\n\t{\uFFFD]0;title\uFFFD}\n", stdout)
	require.Equal(t, []string{"failed", "show", "--payload=false", "--", "--payload"}, (<-requests).URL.Query()["command"][2:])
}

func TestFailedNamesWhatStopsIt(t *testing.T) {
	namespace := plugintest.Namespace(t)
	createRelayPod(t, plugintest.Fleet(t, namespace, "orders", nil), "relay", nil)
	plugintest.Fleet(t, namespace, "suspended", func(relay *v1beta1.OutboxRelay) { relay.Spec.Suspend = true })
	plugintest.Fleet(t, namespace, "empty", nil)
	refusing, _ := withRelayAnswer(t, "", "relayfleet: the table is missing\n")
	flooding, _ := withRelayAnswer(t, strings.Repeat("x", 33<<20), "")
	for _, test := range []struct{ kubeconfig, args, want string }{
		{refusing, "list orders", "relay relay: the table is missing"},
		{refusing, "list suspended", "resume the fleet first"},
		{refusing, "list empty", "has no running relay"},
		{refusing, "list orders --limit=0", "--limit must be at least 1"},
		{refusing, "list orders -o xml", "is not text, wide, name, json or yaml"},
		{refusing, "find orders", `unknown command "find"`},
		{flooding, "show orders 7", "larger than 32 MiB"},
		// The refused WebSocket is followed by SPDY, whose error is the one shown.
		{userWithRule(t, namespace, ruleToListPods), "list orders", "you need the right to create pods/exec in namespace " + namespace},
	} {
		stdout, _, err := runWith(t, test.kubeconfig, strings.Fields("failed "+test.args+" -n "+namespace)...)
		require.ErrorContains(t, err, test.want)
		require.Empty(t, stdout)
	}
}
