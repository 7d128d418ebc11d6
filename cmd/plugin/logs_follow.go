package plugin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// reopenLogAfter is the wait before an ended log stream is reopened, as when a proxy has cut it.
// After a restart of the relay, the pod watch reopens it at once.
const reopenLogAfter = 15 * time.Second

// logFollower streams logs for --follow, with one goroutine for each pod.
type logFollower struct {
	*relayLogs

	started time.Time
	fail    context.CancelCauseFunc
	// changes tells a pod's reader that the pod has changed. It is closed when the pod is deleted.
	changes map[types.UID]chan struct{}
	readers sync.WaitGroup
	// writing guards both outputs, and lastNote.
	writing  sync.Mutex
	lastNote string
}

// follow streams the logs of current and future relays until the user interrupts it.
func (l *relayLogs) follow(ctx context.Context) error {
	pods, err := l.pods(ctx)
	if err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	f := &logFollower{relayLogs: l, started: time.Now(), fail: fail, changes: map[types.UID]chan struct{}{}}
	defer f.readers.Wait()
	defer fail(nil)
	for i := range pods {
		f.notice(ctx, &pods[i], l.options)
	}
	if len(f.changes) == 0 {
		fmt.Fprintln(l.notes, "No relay has started. Waiting for one.")
	}
	for isFirst := true; ctx.Err() == nil; isFirst = false {
		switch err := f.watchPods(ctx); {
		case err == nil || ctx.Err() != nil:
		case isFirst:
			fail(err)
		default: // Retry even Forbidden, which an API server can return just after its start.
			f.noteRetry(err)
		}
		select { // The API server ends each watch after a while.
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// watchPods starts and stops log readers as pods come and go. The watch begins with the existing
// pods, so none is missed between two watches. Resource version 0 takes them from the API server's
// cache, because with an old etcd, a wait for the newest version fails until some pod changes.
func (f *logFollower) watchPods(ctx context.Context) error {
	fromCache := metav1.ListOptions{LabelSelector: f.selector, ResourceVersion: "0"}
	watcher, err := f.cluster.Kubernetes.CoreV1().Pods(f.cluster.Namespace).Watch(ctx, fromCache)
	if err != nil {
		return f.cluster.Explain(err)
	}
	defer watcher.Stop()
	fromStart := f.options
	fromStart.TailLines, fromStart.SinceSeconds = nil, nil
	for event := range watcher.ResultChan() {
		pod, isPod := event.Object.(*corev1.Pod)
		switch {
		case !isPod:
			return nil // The next watch recovers, or reports the cause.
		case event.Type != watch.Deleted:
			f.notice(ctx, pod, fromStart)
		case f.changes[pod.UID] != nil:
			close(f.changes[pod.UID])
			delete(f.changes, pod.UID)
		}
	}
	return nil
}

// notice starts a goroutine that streams the pod's log. If one is running, notice tells it that the
// pod has changed, so that it reopens an ended log at once.
func (f *logFollower) notice(ctx context.Context, pod *corev1.Pod, options corev1.PodLogOptions) {
	if changes, isRead := f.changes[pod.UID]; isRead {
		select {
		case changes <- struct{}{}:
		default:
		}
	} else if containerHasLog(fleet.RelayContainer(pod), false) {
		changes = make(chan struct{}, 1)
		f.changes[pod.UID] = changes
		f.readers.Go(func() { f.followPod(ctx, pod.Name, options, changes) })
	}
}

// followPod reopens the log whenever it has ended, and continues after the last line that it has
// printed.
func (f *logFollower) followPod(ctx context.Context, pod string, options corev1.PodLogOptions, changes <-chan struct{}) {
	var newest time.Time
	for isFirst := true; ; isFirst = false {
		printedUntil := newest
		err := f.read(ctx, pod, options, func(line logLine) {
			if printedUntil.IsZero() || line.time.After(printedUntil) { // sinceTime has only whole seconds.
				newest = line.time
				f.write(line)
			}
		})
		isDenied := apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err)
		switch {
		case ctx.Err() != nil || apierrors.IsNotFound(err):
			return
		case isFirst && isDenied:
			f.fail(err)
		case err != nil:
			f.noteRetry(err)
		}
		if !newest.IsZero() {
			options.TailLines, options.SinceSeconds, options.SinceTime = nil, nil, &metav1.Time{Time: newest}
		} else if err == nil {
			options.TailLines, options.SinceSeconds, options.SinceTime = nil, nil, &metav1.Time{Time: f.started}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(reopenLogAfter):
		case _, exists := <-changes:
			if !exists {
				return
			}
		}
	}
}

// noteRetry prints an error that will be retried, unless the same error has just been printed.
func (f *logFollower) noteRetry(err error) {
	f.writing.Lock()
	defer f.writing.Unlock()
	if note := printable(err.Error()) + "; trying again"; note != f.lastNote {
		f.lastNote = note
		fmt.Fprintln(f.notes, note)
	}
}

func (f *logFollower) write(line logLine) {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.lastNote = ""
	if err := line.writeTo(f.out); err != nil {
		f.fail(err)
	}
}
