package plugin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

const (
	bundleMissingFile = "missing.txt"
	componentLabel    = "app.kubernetes.io/component"
)

// bundle collects the files of a support archive. If it cannot read something, it notes that in
// missing.txt and continues.
type bundle struct {
	cluster *fleet.Cluster
	relay   *v1beta1.OutboxRelay
	version string
	// objects are the collected objects, each as kind/name.
	objects map[types.UID]string

	mu      sync.Mutex
	files   map[string][]byte
	missing []string
}

func (b *bundle) collect(ctx context.Context) {
	b.files, b.objects = map[string][]byte{}, map[types.UID]string{}
	b.addObject("outboxrelay", b.relay)
	b.collectRelays(ctx)
	b.collectReplays(ctx)
	pods := b.collectPods(ctx)
	b.collectEvents(ctx)
	managers := b.findManagers(ctx)
	b.collectLogs(ctx, pods, managers)
	b.collectVersions(pods, managers)
	slices.Sort(b.missing)
	b.add(bundleMissingFile, []byte(cmp.Or(strings.Join(b.missing, "\n"), "Everything could be read.")+"\n"))
}

func (b *bundle) add(name string, content []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.files[name] = content
}

// noteResult adds an error to the list of missing parts, and reports whether err is nil.
func (b *bundle) noteResult(what string, err error) (ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil {
		b.missing = append(b.missing, printable(what+": "+b.cluster.Explain(err).Error()))
	}
	return err == nil
}

func (b *bundle) addObject(kind string, object metav1.Object) {
	name := kind + "/" + object.GetName()
	b.objects[object.GetUID()] = name
	b.addRedacted(name+".yaml", object)
}

func (b *bundle) addRedacted(file string, object any) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if !b.noteResult(file, err) {
		return
	}
	redact(fields)
	if content, err := yaml.Marshal(fields); b.noteResult(file, err) {
		b.add(file, content)
	}
}

// selecting returns list options that select the fleet's objects with this component label.
func (b *bundle) selecting(component string) metav1.ListOptions {
	return metav1.ListOptions{LabelSelector: labels.Merge(resources.Selector(b.relay), labels.Set{componentLabel: component}).String()}
}

func (b *bundle) collectRelays(ctx context.Context) {
	api, namespace := b.cluster.Kubernetes, b.relay.Namespace
	relays := metav1.ListOptions{LabelSelector: fleet.PodSelector(b.relay).String()}
	deployment, err := api.AppsV1().Deployments(namespace).Get(ctx, resources.Name(b.relay), metav1.GetOptions{})
	if b.noteResult("the Deployment", err) {
		b.addObject("deployment", deployment)
	}
	if list, err := api.AppsV1().ReplicaSets(namespace).List(ctx, relays); b.noteResult("ReplicaSets", err) {
		for i := range list.Items {
			b.addObject("replicaset", &list.Items[i])
		}
	}
	// The ConfigMaps of replays are left out, because they contain event keys.
	if list, err := api.CoreV1().ConfigMaps(namespace).List(ctx, relays); b.noteResult("the settings", err) {
		for i := range list.Items {
			if resources.Owns(b.relay, &list.Items[i]) {
				b.addObject("configmap", &list.Items[i])
			}
		}
	}
}

func (b *bundle) collectReplays(ctx context.Context) {
	var replays v1beta1.OutboxReplayList
	if b.noteResult("OutboxReplays", b.cluster.Client.List(ctx, &replays, client.InNamespace(b.relay.Namespace))) {
		for i := range replays.Items {
			if replay := &replays.Items[i]; replay.Spec.Relay.Name == b.relay.Name {
				redactReplay(replay)
				b.addObject("outboxreplay", replay)
			}
		}
	}
	list, err := b.cluster.Kubernetes.BatchV1().Jobs(b.relay.Namespace).List(ctx, b.selecting(resources.ComponentReplay))
	if b.noteResult("Jobs", err) {
		for i := range list.Items {
			b.addObject("job", &list.Items[i])
		}
	}
}

func (b *bundle) collectPods(ctx context.Context) (pods []corev1.Pod) {
	components := []string{resources.Selector(b.relay)[componentLabel], resources.ComponentReplay, resources.ProvisionContainer}
	for _, component := range components {
		list, err := b.cluster.Kubernetes.CoreV1().Pods(b.relay.Namespace).List(ctx, b.selecting(component))
		if b.noteResult(component+" pods", err) {
			pods = append(pods, list.Items...)
		}
	}
	for i := range pods {
		redactPodStatus(&pods[i].Status)
		b.addObject("pod", &pods[i])
	}
	return pods
}

func (b *bundle) collectEvents(ctx context.Context) {
	list, err := b.cluster.Kubernetes.CoreV1().Events(b.relay.Namespace).List(ctx, metav1.ListOptions{})
	if !b.noteResult("events", err) {
		return
	}
	list.Items = slices.DeleteFunc(list.Items, func(event corev1.Event) bool { return b.objects[event.InvolvedObject.UID] == "" })
	for i := range list.Items {
		redactEvent(&list.Items[i])
	}
	slices.SortStableFunc(list.Items, func(x, y corev1.Event) int { return x.CreationTimestamp.Compare(y.CreationTimestamp.Time) })
	b.addRedacted("events.yaml", list)
}

func (b *bundle) collectVersions(pods, managers []corev1.Pod) {
	lines := []string{"plugin: " + b.version}
	if server, err := b.cluster.Kubernetes.Discovery().ServerVersion(); b.noteResult("the version of Kubernetes", err) {
		lines = append(lines, "Kubernetes: "+server.GitVersion)
	}
	for _, pod := range slices.Concat(managers, pods) {
		for _, container := range pod.Spec.Containers {
			if isOwnContainer(container.Name) {
				lines = append(lines, fmt.Sprintf("%s %s: %s", container.Name, pod.Name, container.Image))
			}
		}
	}
	b.add("versions.txt", []byte(strings.Join(lines, "\n")+"\n"))
}
