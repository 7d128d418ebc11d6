package fleet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"
	"k8s.io/streaming/pkg/httpstream"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

const (
	// The program and its settings have these paths in the relays of every version.
	relayProgram  = "/relayfleet"
	relaySettings = "/etc/relayfleet/settings/" + resources.SettingsKey

	maxRelayOutput = 32 << 20
	maxRelayError  = 4 << 10
	execTimeout    = 2 * time.Minute
)

var (
	errOutputTooLarge = errors.New("the relay's answer is larger than 32 MiB: ask for fewer events, or leave the payload out")
	errExecTimeout    = errors.New("the relay has not answered within two minutes: check the fleet's database")
)

// PodSelector selects the relays of a fleet.
func PodSelector(relay *v1beta1.OutboxRelay) labels.Selector {
	return resources.Selector(relay).AsSelector()
}

// RunInRelay runs a command of relayfleet with the fleet's settings in one of its relays, because
// only they can reach the table. The user needs the right to create pods/exec. Only the output of a
// command that succeeds is written.
func (c *Cluster) RunInRelay(ctx context.Context, key client.ObjectKey, stdout io.Writer, args ...string) error {
	pod, err := c.chooseRelay(ctx, key)
	if err != nil {
		return err
	}
	executor, err := c.relayExecutor(pod, append([]string{relayProgram, "--config=" + relaySettings}, args...))
	if err != nil {
		return err
	}
	ctx, stopTimer := context.WithTimeoutCause(ctx, execTimeout, errExecTimeout)
	defer stopTimer()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	output := &boundedText{limit: maxRelayOutput, onOverflow: func() { cancel(errOutputTooLarge) }}
	stderr := &boundedText{limit: maxRelayError, onOverflow: func() {}}
	err = executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: output, Stderr: stderr})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return c.explainExec(err, pod, stderr.String())
	}
	_, err = io.WriteString(stdout, output.String())
	return err
}

// chooseRelay picks a running relay of the fleet, preferably a ready one. A relay that is not ready
// may still reach the table, for example while its broker is down. Among equals it picks the
// newest, which during a rollout has the current configuration.
func (c *Cluster) chooseRelay(ctx context.Context, key client.ObjectKey) (*corev1.Pod, error) {
	relay, err := c.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	// Select by UID too: the relays of a deleted fleet with the same name may read another table.
	own := labels.Merge(resources.Selector(relay), labels.Set{resources.LabelResource: string(relay.UID)})
	list, err := c.Kubernetes.CoreV1().Pods(key.Namespace).List(ctx, metav1.ListOptions{LabelSelector: own.String()})
	if err != nil {
		return nil, c.Explain(err)
	}
	running := slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool {
		return pod.DeletionTimestamp != nil || RelayContainer(&pod).State.Running == nil
	})
	slices.SortStableFunc(running, func(a, b corev1.Pod) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	switch {
	case len(running) > 0:
		return &running[max(0, slices.IndexFunc(running, isPodReady))], nil
	case relay.Spec.Suspend:
		return nil, fmt.Errorf("fleet %s is suspended, and only a running relay can read its table: resume the fleet first", key.Name)
	default:
		return nil, fmt.Errorf("fleet %s has no running relay, and only a relay can read its table: "+
			"`kubectl relayfleet status %s -n %s` says why",
			key.Name, key.Name, key.Namespace)
	}
}

// RelayContainer is the status of a pod's relay. It is empty before the kubelet has reported.
func RelayContainer(pod *corev1.Pod) corev1.ContainerStatus {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == resources.ContainerName {
			return status
		}
	}
	return corev1.ContainerStatus{}
}

// isPodReady reads the pod's Ready condition. The container statuses would not do, because they go
// stale when a node is lost.
func isPodReady(pod corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// relayExecutor uses WebSocket, or SPDY where an API server or proxy refuses that.
func (c *Cluster) relayExecutor(pod *corev1.Pod, command []string) (remotecommand.Executor, error) {
	options := &corev1.PodExecOptions{Container: resources.ContainerName, Command: command, Stdout: true, Stderr: true}
	address := c.Kubernetes.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("exec").
		VersionedParams(options, scheme.ParameterCodec).URL()
	webSocket, err := remotecommand.NewWebSocketExecutor(c.Config, http.MethodGet, address.String())
	if err != nil {
		return nil, err
	}
	spdy, err := remotecommand.NewSPDYExecutor(c.Config, http.MethodPost, address)
	if err != nil {
		return nil, err
	}
	return remotecommand.NewFallbackExecutor(webSocket, spdy, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	})
}

func (c *Cluster) explainExec(err error, pod *corev1.Pod, stderr string) error {
	_, hasExited := errors.AsType[exec.CodeExitError](err)
	message := strings.TrimPrefix(strings.TrimSpace(strings.ToValidUTF8(stderr, "")), "relayfleet: ")
	switch {
	case hasExited && message != "":
		return fmt.Errorf("relay %s: %s", pod.Name, message)
	case strings.Contains(err.Error(), `cannot create resource "pods/exec"`): // SPDY keeps only the text of the API server's refusal.
		return fmt.Errorf("only a relay can read the table, so you need the right to create pods/exec in namespace %s: %w",
			pod.Namespace, err)
	default:
		return c.Explain(fmt.Errorf("run a command in relay %s: %w", pod.Name, err))
	}
}

// boundedText is a writer that collects up to limit bytes and drops the rest. It has a lock because
// a cancelled stream may still write.
type boundedText struct {
	limit      int
	onOverflow func()

	mu   sync.Mutex
	text strings.Builder
}

func (b *boundedText) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	free := b.limit - b.text.Len()
	b.text.Write(p[:min(len(p), free)])
	if len(p) > free {
		b.onOverflow()
	}
	return len(p), nil
}

func (b *boundedText) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
