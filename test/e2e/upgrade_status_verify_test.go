//go:build verify

package e2e

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// statusDelay is how long a status may lag behind the pods. It includes the time without a leader.
const statusDelay = 30 * time.Second

// observedFleet is a resource with its pods, which were read after it.
type observedFleet struct {
	v1beta1.OutboxRelay
	// readyImages has an entry for each pod that is ready and not being deleted.
	readyImages []string
	pods        int
}

func readFleets(ctx context.Context, namespace string) (map[string]*observedFleet, error) {
	var relays v1beta1.OutboxRelayList
	if err := testStack.Kubectl.Get(ctx, &relays, "outboxrelays", "-n", namespace); err != nil {
		return nil, err
	}
	var pods corev1.PodList
	if err := testStack.Kubectl.Get(ctx, &pods, "pods", "-n", namespace, "-l", "app.kubernetes.io/component=relay"); err != nil {
		return nil, err
	}
	fleets := map[string]*observedFleet{}
	for _, relay := range relays.Items {
		fleets[relay.Name] = &observedFleet{OutboxRelay: relay}
	}
	isReady := func(c corev1.PodCondition) bool { return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue }
	for _, pod := range pods.Items {
		if f := fleets[pod.Labels["app.kubernetes.io/instance"]]; f != nil {
			f.pods++
			if pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, isReady) {
				f.readyImages = append(f.readyImages, pod.Spec.Containers[0].Image)
			}
		}
	}
	return fleets, nil
}

func (f *observedFleet) is(condition string) bool {
	return meta.IsStatusConditionTrue(f.Status.Conditions, condition)
}

func (f *observedFleet) isSettled() bool {
	return len(f.falseClaims()) == 0 && len(f.outdatedClaims()) == 0 && !f.is(v1beta1.ConditionReconciling) && f.pods == 2 &&
		f.is(v1beta1.ConditionBacklogKnown)
}

// falseClaims lists what must never be said of a fleet that publishes all the time.
func (f *observedFleet) falseClaims() (claims []string) {
	mustNotBeFalse := []string{
		v1beta1.ConditionDatabaseReachable, v1beta1.ConditionBrokerReachable, v1beta1.ConditionSchemaValid,
		v1beta1.ConditionTableOwned, v1beta1.ConditionKeyOrderKept,
	}
	for _, c := range f.Status.Conditions {
		if c.Type == v1beta1.ConditionStalled || c.Status == "False" && slices.Contains(mustNotBeFalse, c.Type) ||
			c.Status != "True" && (c.Type == v1beta1.ConditionReady || c.Type == v1beta1.ConditionAvailable) {
			claims = append(claims, fmt.Sprintf("%s is %s with %s: %s", c.Type, c.Status, c.Reason, c.Message))
		}
	}
	if len(f.readyImages) == 0 {
		claims = append(claims, "no relay is ready")
	}
	if !f.is(v1beta1.ConditionReconciling) && !slices.Contains(f.readyImages, f.Status.Image) {
		claims = append(claims, "the rollout is reported as done, and no ready relay has "+f.Status.Image)
	}
	return claims
}

// outdatedClaims lists the fields that disagree with spec and pods, which they may do for
// statusDelay.
func (f *observedFleet) outdatedClaims() (fields []string) {
	if f.Status.ObservedGeneration != f.Generation {
		fields = append(fields, "observedGeneration")
	}
	if f.Status.ReadyReplicas == nil || int(*f.Status.ReadyReplicas) != len(f.readyImages) {
		fields = append(fields, "readyReplicas")
	}
	if !f.is(v1beta1.ConditionReconciling) && slices.ContainsFunc(f.readyImages, func(image string) bool { return image != f.Status.Image }) {
		fields = append(fields, "image")
	}
	return fields
}

// statusWatch compares the statuses of the named fleets with their pods.
type statusWatch struct {
	names   []string
	samples int
	// outdatedSince is by fleet and field, and lies by text.
	outdatedSince, lies map[string]time.Time
}

func (w *statusWatch) add(fleets map[string]*observedFleet, now time.Time) {
	w.samples++
	outdatedSince := map[string]time.Time{}
	for _, name := range w.names {
		for _, claim := range fleets[name].falseClaims() {
			w.lies[name+": "+claim] = now
		}
		for _, field := range fleets[name].outdatedClaims() {
			key := name + ": " + field
			since, known := w.outdatedSince[key]
			if !known {
				since = now
			}
			outdatedSince[key] = since
			if now.Sub(since) > statusDelay {
				w.lies[key+" stays outdated"] = now
			}
		}
	}
	w.outdatedSince = outdatedSince
}

// watchStatuses takes a sample every second. The function that it returns ends that, and fails if a
// status was wrong.
func watchStatuses(t *testing.T, namespace string, names []string) (finish func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	w := statusWatch{names: names, lies: map[string]time.Time{}}
	var watching sync.WaitGroup
	watching.Go(func() {
		for service.Sleep(ctx, time.Second) == nil {
			if fleets, err := readFleets(ctx, namespace); err == nil {
				w.add(fleets, time.Now())
			} else if ctx.Err() == nil {
				w.lies[err.Error()] = time.Now()
			}
		}
	})
	t.Cleanup(func() { stop(); watching.Wait(); t.Logf("%d samples of the statuses; wrong: %v", w.samples, w.lies) })
	return func() {
		t.Helper()
		stop()
		watching.Wait()
		require.Empty(t, w.lies)
		require.Greater(t, w.samples, 10)
	}
}
