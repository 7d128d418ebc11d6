package stack

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// Logs collects the relay logs of a namespace, because Kubernetes deletes a log with its pod.
type Logs struct {
	// Stop stops collecting and keeps the lines.
	Stop func()

	kubectl   Kubectl
	namespace string
	readers   sync.WaitGroup

	mu sync.Mutex
	// lines holds each fleet's lines without duplicates: a reopened log starts from the beginning.
	lines map[string][]string
	known map[string]bool
}

// ReadLogs reads on until Stop is called; a cluster that cannot be reached is asked again.
// It uses kubectl, so that the demo without a cluster need not compile client-go.
func (s *Stack) ReadLogs(ctx context.Context, namespace string) *Logs {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	l := &Logs{kubectl: s.Kubectl, namespace: namespace, lines: map[string][]string{}, known: map[string]bool{}}
	l.readers.Go(func() { l.watchPods(ctx) })
	l.Stop = func() { cancel(); l.readers.Wait() }
	return l
}

func (l *Logs) watchPods(ctx context.Context) {
	const columns = `jsonpath={.status.phase} {.metadata.labels.app\.kubernetes\.io/instance} {.metadata.name}{"\n"}`
	followed := map[string]bool{}
	for ctx.Err() == nil {
		_ = l.kubectl.stream(ctx, func(line string) { // A watch that ends is begun again.
			if pod := strings.Fields(line); len(pod) == 3 && pod[0] == "Running" && !followed[line] {
				followed[line] = true
				l.readers.Go(func() { l.follow(ctx, pod[1], pod[2]) })
			}
		}, "get", "pods", "--watch", "-n", l.namespace, "-l", "app.kubernetes.io/component=relay", "-o", columns)
		_ = service.Sleep(ctx, time.Second)
	}
}

// follow reads a pod's log, over restarts of its container, until the pod is gone.
func (l *Logs) follow(ctx context.Context, fleet, pod string) {
	for ctx.Err() == nil {
		err := l.kubectl.stream(ctx, func(line string) { l.add(fleet, pod, line) }, "logs", "--follow", "-n", l.namespace, pod)
		if err != nil && strings.Contains(err.Error(), `pods "`+pod+`" not found`) {
			return
		}
		_ = service.Sleep(ctx, time.Second)
	}
}

func (l *Logs) add(fleet, pod, line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if key := pod + line; !l.known[key] {
		l.known[key] = true
		l.lines[fleet] = append(l.lines[fleet], line)
	}
}

// Of returns a function that reads a fleet's log so far.
func (l *Logs) Of(fleet string) func() (string, error) {
	return func() (string, error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		return strings.Join(l.lines[fleet], ""), nil
	}
}
