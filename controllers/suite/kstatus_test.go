package suite

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// The test checks every stored version of the resource, including intermediate ones.
func TestKstatusThroughoutLifecycle(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	history := f.watchKstatus(o)
	history.expect(status.InProgressStatus) // No operator has run yet.

	f.startOperator()
	f.waitFor(v1beta1.ConditionReconciling, metav1.ConditionTrue, conditions.ReasonRolloutInProgress)
	pod := f.pod(o, noProblem)
	f.markDeployed(1)
	history.expect(status.CurrentStatus)

	f.setReport(o, pod, brokerProblem(problem.Unreachable))
	f.waitFor(v1beta1.ConditionBrokerReachable, metav1.ConditionFalse, "BrokerUnreachable")
	f.setReport(o, pod, databaseProblem(problem.Unreachable))
	f.waitFor(v1beta1.ConditionDatabaseReachable, metav1.ConditionFalse, "DatabaseUnreachable")
	f.setReport(o, pod, noProblem)
	f.waitFor(v1beta1.ConditionDatabaseReachable, metav1.ConditionTrue, conditions.ReasonReachable)

	f.setReport(o, pod, databaseProblem(problem.PoolingMismatch))
	history.expect(status.FailedStatus)
	f.setReport(o, pod, noProblem)
	history.expect(status.CurrentStatus)

	o = f.change(func(s *v1beta1.OutboxRelaySpec) { s.BatchSize = 7 })
	history.expect(status.InProgressStatus)
	f.wait("the new template", func(got *v1beta1.OutboxRelay) bool {
		return got.Status.ObservedGeneration == o.Generation
	})
	f.markDeployed(1)
	history.expect(status.CurrentStatus)

	// The suite has no garbage collector, so a foreground deletion never ends.
	require.NoError(t, admin.Delete(t.Context(), o, client.PropagationPolicy(metav1.DeletePropagationForeground)))
	history.expect(status.TerminatingStatus)
}

// kstatusHistory records the kstatus of each version of a resource, without repetitions.
type kstatusHistory struct {
	*fixture
	mu         sync.Mutex
	states     []status.Status
	wanted     []status.Status
	violations []string
}

// watchKstatus records this version of the resource and all later ones. A busy API server ends
// watches, so the watch resumes where it has ended.
func (f *fixture) watchKstatus(first *v1beta1.OutboxRelay) *kstatusHistory {
	f.Helper()
	watcher, err := client.NewWithWatch(adminConfig, client.Options{Scheme: admin.Scheme()})
	require.NoError(f, err)
	versions, err := watchtools.NewRetryWatcherWithContext(f.Context(), first.ResourceVersion, &toolscache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			return watcher.Watch(ctx, &v1beta1.OutboxRelayList{}, &client.ListOptions{Namespace: f.namespace, Raw: &options})
		},
	})
	require.NoError(f, err)
	l := &kstatusHistory{fixture: f}
	l.record(first)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for event := range versions.ResultChan() {
			if o, ok := event.Object.(*v1beta1.OutboxRelay); ok {
				l.record(o)
			}
		}
	}()
	f.Cleanup(func() { versions.Stop(); <-ended })
	return l
}

func (l *kstatusHistory) record(o *v1beta1.OutboxRelay) {
	l.mu.Lock()
	defer l.mu.Unlock()
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		l.violations = append(l.violations, err.Error())
		return
	}
	result, err := status.Compute(&unstructured.Unstructured{Object: object})
	if err != nil {
		l.violations = append(l.violations, err.Error())
		return
	}
	if n := len(l.states); n == 0 || l.states[n-1] != result.Status {
		l.states = append(l.states, result.Status)
	}
	l.violations = append(l.violations, statusViolations(o)...)
}

// statusViolations checks the invariants of every status.
func statusViolations(o *v1beta1.OutboxRelay) (found []string) {
	if o.Status.ObservedGeneration < 0 {
		return nil
	}
	if meta.FindStatusCondition(o.Status.Conditions, v1beta1.ConditionReady) == nil {
		found = append(found, "no Ready")
	}
	for _, kind := range []string{v1beta1.ConditionReconciling, v1beta1.ConditionStalled} {
		if c := meta.FindStatusCondition(o.Status.Conditions, kind); c != nil && c.Status != metav1.ConditionTrue {
			found = append(found, kind+" is present and not True")
		}
	}
	if meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionReconciling) &&
		meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionStalled) {
		found = append(found, "Reconciling and Stalled")
	}
	for _, c := range o.Status.Conditions {
		if c.Reason == "" || c.Message == "" || c.ObservedGeneration > o.Generation {
			found = append(found, "condition "+c.Type+" is incomplete")
		}
	}
	return found
}

// expect waits for the next kstatus and fails if another one came first.
func (l *kstatusHistory) expect(next status.Status) {
	l.Helper()
	l.wanted = append(l.wanted, next)
	l.wait("kstatus "+next.String(), func(*v1beta1.OutboxRelay) bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.states) >= len(l.wanted)
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	require.Equal(l, l.wanted, l.states)
	require.Empty(l, l.violations)
}
