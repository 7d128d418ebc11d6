package fleet

import (
	"context"
	"maps"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Snapshot has all watched objects of a namespace, or else the error that has interrupted the
// watch.
type Snapshot[T client.Object] struct {
	Namespace string
	Objects   []T
	Err       error
}

// IsPermanent reports whether a watch has failed with an error that a retry will not fix.
func IsPermanent(err error) bool {
	return apierrors.IsUnauthorized(err) || apierrors.IsForbidden(err) || apierrors.IsNotFound(err)
}

// WatchFleets sends a snapshot after every change, until ctx ends. An empty name means all fleets
// that match the Selector.
func (c *Cluster) WatchFleets(ctx context.Context, namespaces []string, name string) <-chan Snapshot[*v1beta1.OutboxRelay] {
	snapshots := make(chan Snapshot[*v1beta1.OutboxRelay])
	for _, namespace := range namespaces {
		key := client.ObjectKey{Namespace: namespace, Name: name}
		go watcher[*v1beta1.OutboxRelay]{c, &v1beta1.OutboxRelayList{}, key, c.Selector, snapshots}.run(ctx)
	}
	return snapshots
}

// WatchReplay sends a snapshot after every change of one replay, until ctx ends.
func (c *Cluster) WatchReplay(ctx context.Context, key client.ObjectKey) <-chan Snapshot[*v1beta1.OutboxReplay] {
	snapshots := make(chan Snapshot[*v1beta1.OutboxReplay])
	go watcher[*v1beta1.OutboxReplay]{c, &v1beta1.OutboxReplayList{}, key, labels.Everything(), snapshots}.run(ctx)
	return snapshots
}

// watcher lists and watches objects, and sends snapshots of them. An informer would hide a lost
// connection, which the user must learn of.
type watcher[T client.Object] struct {
	cluster   *Cluster
	emptyList client.ObjectList
	key       client.ObjectKey
	selector  labels.Selector
	snapshots chan<- Snapshot[T]
}

func (w watcher[T]) run(ctx context.Context) {
	const shortestDelay, longestDelay = 500 * time.Millisecond, 15 * time.Second
	for delay := shortestDelay; ; delay = min(2*delay, longestDelay) {
		started := time.Now()
		if err := w.listAndWatch(ctx); err != nil && ctx.Err() == nil {
			w.send(ctx, Snapshot[T]{Namespace: w.key.Namespace, Err: w.cluster.Explain(err)})
		}
		if time.Since(started) > time.Minute {
			delay = shortestDelay
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(delay):
		}
	}
}

// listAndWatch sends a snapshot after the initial list and after each change. It returns nil when
// the API server ends the watch, as it does after at most an hour.
func (w watcher[T]) listAndWatch(ctx context.Context) error {
	options := []client.ListOption{client.InNamespace(w.key.Namespace), client.MatchingLabelsSelector{Selector: w.selector}}
	if w.key.Name != "" {
		options = append(options, client.MatchingFields{metav1.ObjectNameField: w.key.Name})
	}
	list := w.emptyList.DeepCopyObject().(client.ObjectList)
	if err := w.cluster.Client.List(ctx, list, options...); err != nil {
		return err
	}
	objects := map[client.ObjectKey]T{}
	_ = meta.EachListItem(list, func(item runtime.Object) error { // Cannot fail for a list.
		objects[client.ObjectKeyFromObject(item.(T))] = item.(T)
		return nil
	})
	sinceList := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: list.GetResourceVersion()}}
	events, err := w.cluster.Client.Watch(ctx, list, append(options, sinceList)...)
	if err != nil {
		return err
	}
	defer events.Stop()
	for {
		w.send(ctx, Snapshot[T]{Namespace: w.key.Namespace, Objects: slices.Collect(maps.Values(objects))})
		event := <-events.ResultChan()
		object, isObject := event.Object.(T)
		switch {
		case !isObject: // The watch has ended. If an error persists, the next list reports it.
			return nil
		case event.Type == watch.Deleted:
			delete(objects, client.ObjectKeyFromObject(object))
		default:
			objects[client.ObjectKeyFromObject(object)] = object
		}
	}
}

func (w watcher[T]) send(ctx context.Context, snapshot Snapshot[T]) {
	select {
	case w.snapshots <- snapshot:
	case <-ctx.Done():
	}
}
