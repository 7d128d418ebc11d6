package plugin

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// bundleCanary stands wherever a secret or an event's key can be.
const bundleCanary = "canary"

func readBundle(t *testing.T, path string) map[string]string {
	t.Helper()
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	compressed, err := gzip.NewReader(file)
	require.NoError(t, err)
	files := map[string]string{}
	for archive := tar.NewReader(compressed); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		require.NoError(t, err)
		content, err := io.ReadAll(archive)
		require.NoError(t, err)
		_, name, _ := strings.Cut(header.Name, "/")
		files[name] = string(content)
	}
}

// createOperatorObjects creates a replay, and what the operator creates for it and for the fleet.
func createOperatorObjects(t *testing.T, relay *v1beta1.OutboxRelay) (settings string) {
	t.Helper()
	replay := &v1beta1.OutboxReplay{
		ObjectMeta: metav1.ObjectMeta{Namespace: relay.Namespace, Name: "again", Annotations: map[string]string{corev1.LastAppliedConfigAnnotation: bundleCanary}},
		Spec: v1beta1.OutboxReplaySpec{
			Relay: v1beta1.ObjectReference{Name: relay.Name}, Reason: bundleCanary, RequestedBy: "me",
			Selection: v1beta1.ReplaySelection{FailedBefore: metav1.Now(), Keys: []string{bundleCanary}, IDs: []string{bundleCanary}, ErrorPattern: bundleCanary},
		},
	}
	require.NoError(t, plugintest.Admin.Create(t.Context(), replay))
	replay.Status.Sample = []string{bundleCanary}
	require.NoError(t, plugintest.Admin.Status().Update(t.Context(), replay))
	fleetSettings, err := resources.RenderSettings(relay)
	require.NoError(t, err)
	replaySettings, err := resources.RenderReplay(relay, replay)
	require.NoError(t, err)
	inputs := resources.Fleet{Replicas: 1, Image: "relayfleet:test", Settings: fleetSettings.Name}
	for _, child := range []runtime.ApplyConfiguration{
		resources.Deployment(relay, inputs), resources.ConfigMap(relay, fleetSettings),
		resources.ReplayJob(relay, replay, inputs), resources.ReplayConfigMap(relay, replay, replaySettings),
	} {
		require.NoError(t, plugintest.Admin.Apply(t.Context(), child, client.FieldOwner(resources.FieldOwner)))
	}
	return fleetSettings.Name
}

func injectSidecar(pod *corev1.Pod) {
	words := []string{bundleCanary}
	sidecar := corev1.Container{Name: "mesh", Image: "mesh:1", Command: words, Args: words, Env: []corev1.EnvVar{{Name: "TOKEN", Value: bundleCanary}}}
	pod.Annotations = map[string]string{"mesh.invalid/token": bundleCanary}
	pod.Spec.Containers[0].Args, pod.Spec.Containers[0].Env = words, sidecar.Env
	pod.Spec.InitContainers = []corev1.Container{{Name: "setup", Image: "mesh:1", Args: words}}
	pod.Spec.Containers = append(pod.Spec.Containers, sidecar)
	pod.Spec.Volumes = []corev1.Volume{{Name: "vault", VolumeSource: corev1.VolumeSource{
		CSI: &corev1.CSIVolumeSource{Driver: "vault", VolumeAttributes: map[string]string{"token": bundleCanary}},
	}}}
	pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, corev1.ContainerStatus{
		Name: "mesh", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: bundleCanary}},
	})
}

func TestBundleHasTheFleetAndNoSecrets(t *testing.T) {
	namespace := plugintest.Namespace(t)
	relay := plugintest.Fleet(t, namespace, "orders", func(relay *v1beta1.OutboxRelay) {
		relay.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: bundleCanary}
		relay.Spec.Pod.Annotations = map[string]v1beta1.AnnotationValue{"mesh.invalid/token": bundleCanary}
	})
	settings := createOperatorObjects(t, relay)
	pod := createRelayPod(t, relay, "relay", func(pod *corev1.Pod) { markPodRestarted(pod); injectSidecar(pod) })
	neighbour := createRelayPod(t, plugintest.Fleet(t, namespace, bundleCanary, nil), bundleCanary, nil)
	manager := createRelayPod(t, relay, "operator", func(pod *corev1.Pod) {
		pod.Labels[componentLabel], pod.Spec.Containers[0].Name, pod.Status.ContainerStatuses[0].Name = "manager", "manager", "manager"
	})
	defer func() { require.NoError(t, plugintest.Admin.Delete(t.Context(), manager)) }()
	for message, about := range map[string]corev1.ObjectReference{
		"relay pulled":            {UID: pod.UID, FieldPath: "spec.containers{relay}"},
		bundleCanary + " in hook": {UID: pod.UID, FieldPath: "spec.containers{mesh}"},
		bundleCanary + " started": {UID: neighbour.UID},
	} {
		about.Namespace = namespace
		event := &corev1.Event{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, GenerateName: "event-"}, InvolvedObject: about, Message: message}
		require.NoError(t, plugintest.Admin.Create(t.Context(), event))
	}
	ours := fmt.Sprintf(`{"namespace":%[1]q,"outboxrelay":"orders"}
{"namespace":%[1]q,"controller":"outboxrelay","name":"orders","OutboxRelay":{"name":"orders"}}
{"namespace":%[1]q,"controller":"outboxreplay","name":"again"}
`, namespace)
	kubeconfig := withKubelet(t, "log", func(w http.ResponseWriter, r *http.Request) {
		assert.NotEmpty(t, r.FormValue("limitBytes"))
		switch r.FormValue("container") {
		case "relay":
			fmt.Fprint(w, "previous="+r.FormValue("previous"))
		case "manager":
			fmt.Fprintf(w, "%s{\"namespace\":%q,\"outboxrelay\":%[3]q}\n{\"namespace\":%[3]q,\"outboxrelay\":\"orders\"}\n%[3]s\n", ours, namespace, bundleCanary)
		default:
			fmt.Fprint(w, bundleCanary)
		}
	})

	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	_, _, err := runWith(t, kubeconfig, "bundle", "orders", "-n", namespace, "--file", path)
	require.NoError(t, err)
	files := readBundle(t, path)
	require.ElementsMatch(t, []string{
		"outboxrelay/orders.yaml", "deployment/orders-relay.yaml", "configmap/" + settings + ".yaml", "pod/relay.yaml",
		"outboxreplay/again.yaml", "job/again-dry-run.yaml", "events.yaml", "versions.txt", "missing.txt",
		"logs/relay.log", "logs/relay.previous.log", "logs/operator.log",
	}, slices.Collect(maps.Keys(files)))
	for name, content := range files {
		assert.NotContains(t, content, bundleCanary, name)
	}
	require.Equal(t, ours, files["logs/operator.log"])
	require.Equal(t, "previous=true", files["logs/relay.previous.log"])
	require.Equal(t, "Everything could be read.\n", files["missing.txt"])
	require.Contains(t, files["events.yaml"], "relay pulled")
	require.Contains(t, files["pod/relay.yaml"], "image: mesh:1")
	require.Regexp(t, `^plugin: \S+\nKubernetes: v1\.\S+\nmanager operator: relayfleet:test\nrelay relay: relayfleet:test\n$`, files["versions.txt"])
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())

	_, _, err = runWith(t, kubeconfig, "bundle", "orders", "-n", namespace, "--file", path)
	require.ErrorContains(t, err, "exists already")
	require.Equal(t, files, readBundle(t, path))
}

func TestBundleListsWhatItMayNotRead(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	createRelayPod(t, relay, "relay", nil)
	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	stdout, _, err := runWith(t, userWithRule(t, relay.Namespace, ruleToListPods), "bundle", "orders", "-n", relay.Namespace, "--file", path)
	require.NoError(t, err)
	require.Contains(t, stdout, "missing.txt")
	files := readBundle(t, path)
	require.Contains(t, files, "pod/relay.yaml")
	for _, part := range []string{"the Deployment", "ReplicaSets", "the settings", "OutboxReplays", "Jobs", "events", "logs/relay.log", "the operator's log"} {
		require.Regexp(t, "(?m)^"+part+": .*forbidden", files["missing.txt"])
	}
}
