package plugin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	managerContainer        = "manager"
	managerSelector         = "app.kubernetes.io/name=relayfleet," + componentLabel + "=manager"
	defaultManagerNamespace = "relayfleet-system"

	bundleLogLines = 5000
	bundleLogBytes = 5 << 20
	// bundleLogTimeout limits the read of one log, so that an unreachable node cannot block it.
	bundleLogTimeout = 20 * time.Second
)

var errNoManager = errors.New("no pod has the labels " + managerSelector)

func (b *bundle) findManagers(ctx context.Context) []corev1.Pod {
	api, managers := b.cluster.Kubernetes.CoreV1(), metav1.ListOptions{LabelSelector: managerSelector}
	list, err := api.Pods(metav1.NamespaceAll).List(ctx, managers)
	for _, namespace := range []string{defaultManagerNamespace, b.relay.Namespace} {
		if apierrors.IsForbidden(err) {
			if visible, problem := api.Pods(namespace).List(ctx, managers); problem == nil && len(visible.Items) > 0 {
				list, err = visible, nil
			}
		}
	}
	if err == nil && len(list.Items) == 0 {
		err = errNoManager
	}
	if !b.noteResult("the operator's log", err) {
		return nil
	}
	return list.Items
}

// collectLogs adds the current and previous logs of Relayfleet's own containers. It leaves out the
// logs of sidecars, which may contain secrets.
func (b *bundle) collectLogs(ctx context.Context, pods, managers []corev1.Pod) {
	var reads errgroup.Group
	reads.SetLimit(parallelLogReads)
	for _, pod := range slices.Concat(pods, managers) {
		for _, status := range pod.Status.ContainerStatuses {
			for _, previous := range []bool{false, true} {
				if isOwnContainer(status.Name) && containerHasLog(status, previous) {
					reads.Go(func() error { b.collectLog(ctx, &pod, status.Name, previous); return nil })
				}
			}
		}
	}
	_ = reads.Wait() // collectLog records its errors.
}

func (b *bundle) collectLog(ctx context.Context, pod *corev1.Pod, container string, previous bool) {
	ctx, cancel := context.WithTimeout(ctx, bundleLogTimeout)
	defer cancel()
	file := "logs/" + pod.Name + ".log"
	if previous {
		file = "logs/" + pod.Name + ".previous.log"
	}
	options := &corev1.PodLogOptions{
		Container:  container,
		Previous:   previous,
		TailLines:  new(int64(bundleLogLines)),
		LimitBytes: new(int64(bundleLogBytes)),
	}
	result := b.cluster.Kubernetes.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, options).Do(ctx)
	if !b.noteResult(file, result.Error()) {
		return
	}
	log, _ := result.Raw() // Checked above with Error, which has the API server's own message.
	if container == managerContainer {
		log = b.linesAboutFleet(log)
	}
	b.add(file, log)
}

// linesAboutFleet returns the lines of the operator's log that concern this fleet, so that the
// archive reveals nothing about other teams' fleets.
func (b *bundle) linesAboutFleet(log []byte) (kept []byte) {
	objects := slices.Collect(maps.Values(b.objects))
	for line := range bytes.Lines(log) {
		var about struct {
			Namespace  string `json:"namespace"`
			Controller string `json:"controller"`
			Name       string `json:"name"`
			Pod        string `json:"pod"`
			// Fleet has no fixed type: the poller logs the fleet's name here, and a controller logs
			// an object.
			Fleet any `json:"outboxrelay"`
		}
		if json.Unmarshal(line, &about) != nil || about.Namespace != b.relay.Namespace {
			continue
		}
		namesCollectedObject := slices.Contains(objects, about.Controller+"/"+about.Name) || slices.Contains(objects, "pod/"+about.Pod)
		if about.Fleet == b.relay.Name || namesCollectedObject {
			kept = append(kept, line...)
		}
	}
	return kept
}
