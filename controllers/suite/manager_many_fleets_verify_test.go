//go:build verify

//verify:check operator/api_server

package suite

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/manager"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// manyResources: two hundred cost the API server two minutes of processor time.
var manyResources = effort.Pick(20, 200)

// concurrentRequests bounds the test's own concurrent requests.
const concurrentRequests = 8

// After a restart each fleet is scaled within two polls, even while one is edited constantly.
// Afterwards only changed numbers cause writes.
func TestManyResources(t *testing.T) {
	f := newFixture(t)
	many := make([]*v1beta1.OutboxRelay, manyResources)
	// age is the backlog's in seconds, by resource.
	age := make([]atomic.Int64, manyResources)
	each(many, func(i int) {
		many[i] = f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) { o.Name = fmt.Sprintf("orders-%03d", i) })
		f.create(many[i])
		pod := f.pod(many[i], noProblem)
		r := healthy()
		r.Namespace, r.Resource, r.Pod = f.namespace, string(many[i].UID), string(pod.UID)
		f.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) {
			now := r
			now.Backlog = &report.Backlog{OldestEligibleAgeSeconds: float64(age[i].Load())}
			return now, nil
		})
	})
	interval := effort.Pick(20*time.Second, time.Minute)
	slowly := func(o *manager.Options) { o.PollInterval = interval }
	stop := f.startOperator(slowly)
	f.markAllDeployed()
	f.waitForAll("ready", waitTimeout, func(o *v1beta1.OutboxRelay) bool {
		return meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionReady)
	})
	stop()

	for i := range age {
		age[i].Store(90)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var editing sync.WaitGroup
	editing.Go(func() { edit(ctx, t, many[0]) })
	stop = f.startOperator(slowly)
	f.waitForAll("decided", 2*interval, func(o *v1beta1.OutboxRelay) bool { return *o.Status.Scaling.DesiredReplicas == 2 })
	cancel()
	editing.Wait()
	stop()
	t.Parallel() // The time limit above needs the API server without the load of other tests.

	// The age of every second fleet changes by more than a factor of two at each poll.
	for i := range age {
		age[i].Store(10)
	}
	f.startOperator(func(o *manager.Options) { o.PollInterval = backlog.MinInterval })
	f.markAllDeployed()
	f.waitForAll("backlog age of 10 s", waitTimeout, func(o *v1beta1.OutboxRelay) bool { return *o.Status.Backlog.OldestEligibleAgeSeconds == 10 })
	// The end of a rollout is written at once, and the operator may notice it after the first poll.
	f.waitForAll("two ready relays", waitTimeout, func(o *v1beta1.OutboxRelay) bool { return *o.Status.ReadyReplicas == 2 })
	f.requests.takeWrites()
	for begin := time.Now(); time.Since(begin) < reconciling.StepInterval/2; time.Sleep(time.Second) {
		for i := 0; i < manyResources; i += 2 {
			age[i].Store(10 + 15*(time.Since(begin).Milliseconds()/4000%2))
		}
	}
	writes := f.requests.takeWrites()
	for i, o := range many {
		path := fmt.Sprintf("/apis/outbox.relayfleet.io/v1beta1/namespaces/%s/outboxrelays/%s/status", f.namespace, o.Name)
		n := writes[path]
		delete(writes, path)
		if i%2 == 0 {
			require.LessOrEqual(t, n, 1, o.Name)
		} else {
			require.Zero(t, n, o.Name)
		}
	}
	require.Empty(t, writes, "nothing else is written")
}

// each runs do for every index, a few at a time.
func each[T any](list []T, do func(i int)) {
	var running sync.WaitGroup
	for first := range concurrentRequests {
		running.Go(func() {
			for i := first; i < len(list); i += concurrentRequests {
				do(i)
			}
		})
	}
	running.Wait()
}

// edit changes the spec again and again until ctx ends.
func edit(ctx context.Context, t *testing.T, o *v1beta1.OutboxRelay) {
	t.Helper()
	for n := 1; ctx.Err() == nil; n++ {
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"batchSize":%d}}`, 1+n%1000))
		if err := admin.Patch(ctx, o.DeepCopy(), patch); err != nil && ctx.Err() == nil {
			t.Errorf("edit: %v", err)
		}
	}
}

// markAllDeployed marks all Deployments as rolled out and ready.
func (f *fixture) markAllDeployed() {
	f.Helper()
	var list appsv1.DeploymentList
	for deadline := time.Now().Add(waitTimeout); len(list.Items) < manyResources; time.Sleep(10 * waitInterval) {
		require.True(f, time.Now().Before(deadline), "%d of %d have a Deployment", len(list.Items), manyResources)
		require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace)))
	}
	each(list.Items, func(i int) {
		d := &list.Items[i]
		d.ResourceVersion = "" // The operator may be writing the spec.
		n := *d.Spec.Replicas
		d.Status = appsv1.DeploymentStatus{
			ObservedGeneration: d.Generation, Replicas: n, UpdatedReplicas: n, ReadyReplicas: n, AvailableReplicas: n,
		}
		assert.NoError(f, admin.Status().Update(f.Context(), d))
	})
}
