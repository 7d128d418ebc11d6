package ui

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"sync"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// mirror is a local cache of Kubernetes objects, which a client-go reflector keeps up to date.
// After an error, the reflector retries with a growing delay of up to a minute.
type mirror struct {
	store cache.Store

	mutex  sync.Mutex
	health health
}

// health says whether a mirror is loaded and up to date.
type health struct {
	Loaded bool `json:"loaded"`
	// Error says why the mirror gets no updates.
	Error string `json:"error,omitempty"`
}

func mirrorFleets(ctx context.Context, l *login, namespace string) *mirror {
	return startMirror(ctx, l, &v1beta1.OutboxRelay{}, customSource(l, namespace, l.cluster().Selector, &v1beta1.OutboxRelayList{}))
}

func mirrorReplays(ctx context.Context, l *login, namespace string) *mirror {
	return startMirror(ctx, l, &v1beta1.OutboxReplay{}, customSource(l, namespace, labels.Everything(), &v1beta1.OutboxReplayList{}))
}

func mirrorPods(ctx context.Context, l *login, key client.ObjectKey) *mirror {
	selector := fleet.PodSelector(&v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Name: key.Name}}).String()
	return startMirror(ctx, l, &corev1.Pod{}, source{
		list: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			options.LabelSelector = selector
			return l.cluster().Kubernetes.CoreV1().Pods(key.Namespace).List(ctx, options)
		},
		watch: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			options.LabelSelector = selector
			return l.cluster().Kubernetes.CoreV1().Pods(key.Namespace).Watch(ctx, options)
		},
	})
}

type source struct {
	list  cache.ListWithContextFunc
	watch cache.WatchFuncWithContext
}

func customSource(l *login, namespace string, selector labels.Selector, empty client.ObjectList) source {
	return source{
		list: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			list := empty.DeepCopyObject().(client.ObjectList)
			selected := &client.ListOptions{Namespace: namespace, LabelSelector: selector, Raw: &options}
			return list, l.cluster().Client.List(ctx, list, selected)
		},
		watch: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			return l.cluster().Client.Watch(ctx, empty, &client.ListOptions{Namespace: namespace, LabelSelector: selector, Raw: &options})
		},
	}
}

// listFirst makes the reflector list all objects before it watches, instead of streaming the
// initial list through the watch. The start of a watch then shows that the cache is loaded.
type listFirst struct{ *cache.ListWatch }

func (listFirst) IsWatchListSemanticsUnSupported() bool { return true }

func startMirror(ctx context.Context, l *login, kind runtime.Object, from source) *mirror {
	m := &mirror{store: cache.NewStore(cache.MetaNamespaceKeyFunc)}
	reporting := listFirst{&cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			list, err := from.list(ctx, options)
			if err != nil {
				m.report(false, l.check(err))
			}
			return list, err
		},
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			watcher, err := m.openWatch(ctx, from, options)
			m.report(true, l.check(err))
			return watcher, err
		},
	}}
	quiet := logr.NewContext(ctx, logr.Discard()) // The page shows the errors.
	go cache.NewReflector(reporting, kind, m.store, 0).RunWithContext(quiet)
	return m
}

// watchPatience is how long opening a watch may take before the mirror reports an error.
const watchPatience = 5 * time.Second

var errNoAnswer = errors.New("the cluster cannot be reached: connections to it are closed, or get no answer")

// openWatch opens a watch, and reports errNoAnswer if the cluster does not respond. On its own,
// client-go retries for minutes, and then returns an empty watch without an error.
func (m *mirror) openWatch(ctx context.Context, from source, options metav1.ListOptions) (watch.Interface, error) {
	reported := make(chan struct{})
	late := time.AfterFunc(watchPatience, func() {
		m.report(false, errNoAnswer)
		close(reported)
	})
	watcher, err := from.watch(ctx, options)
	if !late.Stop() {
		<-reported
	}
	if reflect.TypeOf(watcher) == reflect.TypeOf(watch.NewEmptyWatch()) {
		return nil, errNoAnswer
	}
	return watcher, err
}

func (m *mirror) report(isLoaded bool, err error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.health = health{Loaded: m.health.Loaded || isLoaded}
	if err != nil {
		m.health.Error = err.Error()
	}
}

// read returns the objects of all mirrors, and their combined health: loaded only if all are, with
// the first error. The objects are shared, so callers must not change them.
func read[T any](mirrors ...*mirror) (objects []*T, worst health) {
	worst.Loaded = true
	for _, m := range mirrors {
		m.mutex.Lock()
		worst.Loaded = worst.Loaded && m.health.Loaded
		worst.Error = cmp.Or(worst.Error, m.health.Error)
		m.mutex.Unlock()
		for _, object := range m.store.List() {
			objects = append(objects, object.(*T))
		}
	}
	return objects, worst
}
