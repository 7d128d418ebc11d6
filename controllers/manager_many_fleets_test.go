package controllers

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

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/effort"
)

// manyResources: two hundred cost the API server two minutes of processor time.
var manyResources = effort.Pick(20, 200)

// atOnce is how many requests the test itself makes at a time.
const atOnce = 8

// Many resources under one operator: after its restart each of them is asked
// and decided within two polls, although one is edited all the time; then only what
// moves is written, and seldom.
func TestManyResources(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	many := make([]*v1alpha1.OutboxRelay, manyResources)
	// age is the backlog's in seconds, by resource.
	age := make([]atomic.Int64, manyResources)
	each(many, func(i int) {
		many[i] = w.outbox(quick, func(o *v1alpha1.OutboxRelay) { o.Name = fmt.Sprintf("orders-%03d", i) })
		w.create(many[i])
		pod := w.pod(many[i], well)
		r := healthy()
		r.Namespace, r.Resource, r.Pod = w.namespace, string(many[i].UID), string(pod.UID)
		w.relays.set(pod.Status.PodIP+":8080", func() (report.Report, error) {
			now := r
			now.Backlog = &report.Backlog{OldestEligibleAgeSeconds: float64(age[i].Load())}
			return now, nil
		})
	})
	interval := effort.Pick(20*time.Second, time.Minute)
	slowly := func(o *Options) { o.PollInterval = interval }
	stop := w.startOperator(slowly)
	w.allDeployed()
	w.every("ready", patience, func(o *v1alpha1.OutboxRelay) bool {
		return meta.IsStatusConditionTrue(o.Status.Conditions, v1alpha1.ConditionReady)
	})
	stop()

	for i := range age {
		age[i].Store(90)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var editing sync.WaitGroup
	editing.Go(func() { edit(ctx, t, many[0]) })
	stop = w.startOperator(slowly)
	w.every("decided", 2*interval, func(o *v1alpha1.OutboxRelay) bool { return *o.Status.Scaling.DesiredReplicas == 2 })
	cancel()
	editing.Wait()
	stop()

	// Every second one moves at every look, by more than a factor of two.
	for i := range age {
		age[i].Store(10)
	}
	w.startOperator(func(o *Options) { o.PollInterval = backlog.MinInterval })
	w.allDeployed()
	w.every("calm", patience, func(o *v1alpha1.OutboxRelay) bool { return *o.Status.Backlog.OldestEligibleAgeSeconds == 10 })
	w.requests.anew()
	for begin := time.Now(); time.Since(begin) < stepInterval/2; time.Sleep(time.Second) {
		for i := 0; i < manyResources; i += 2 {
			age[i].Store(10 + 15*(time.Since(begin).Milliseconds()/4000%2))
		}
	}
	writes := w.requests.anew()
	for i, o := range many {
		path := fmt.Sprintf("/apis/outbox.relayfleet.io/v1alpha1/namespaces/%s/outboxrelays/%s/status", w.namespace, o.Name)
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
	for first := range atOnce {
		running.Go(func() {
			for i := first; i < len(list); i += atOnce {
				do(i)
			}
		})
	}
	running.Wait()
}

// edit changes the spec again and again until ctx ends.
func edit(ctx context.Context, t *testing.T, o *v1alpha1.OutboxRelay) {
	t.Helper()
	for n := 1; ctx.Err() == nil; n++ {
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"batchSize":%d}}`, 1+n%1000))
		if err := admin.Patch(ctx, o.DeepCopy(), patch); err != nil && ctx.Err() == nil {
			t.Errorf("edit: %v", err)
		}
	}
}

// allDeployed counts as the Deployment controller does, for all resources.
func (w *world) allDeployed() {
	w.Helper()
	var list appsv1.DeploymentList
	for deadline := time.Now().Add(patience); len(list.Items) < manyResources; time.Sleep(10 * pause) {
		require.True(w, time.Now().Before(deadline), "%d of %d have a Deployment", len(list.Items), manyResources)
		require.NoError(w, admin.List(w.Context(), &list, client.InNamespace(w.namespace)))
	}
	each(list.Items, func(i int) {
		d := &list.Items[i]
		d.ResourceVersion = "" // The operator may be writing the spec.
		n := *d.Spec.Replicas
		d.Status = appsv1.DeploymentStatus{
			ObservedGeneration: d.Generation, Replicas: n, UpdatedReplicas: n, ReadyReplicas: n, AvailableReplicas: n,
		}
		assert.NoError(w, admin.Status().Update(w.Context(), d))
	})
}

// every waits until all resources are as the condition asks.
func (w *world) every(what string, limit time.Duration, condition func(*v1alpha1.OutboxRelay) bool) {
	w.Helper()
	var late []string
	for deadline := time.Now().Add(limit); ; time.Sleep(10 * pause) {
		var list v1alpha1.OutboxRelayList
		require.NoError(w, admin.List(w.Context(), &list, client.InNamespace(w.namespace)))
		late = nil
		for i := range list.Items {
			if !condition(&list.Items[i]) {
				late = append(late, list.Items[i].Name)
			}
		}
		if len(late) == 0 {
			return
		}
		if time.Now().After(deadline) {
			w.Fatalf("%s: %d resources are late after %s: %v", what, len(late), limit, late)
		}
	}
}
