package suite

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

// storeAsV1alpha1 rewrites the replay in etcd, because the API server doesn't serve that version.
func (f replayFixture) storeAsV1alpha1() {
	r := f.get()
	resourceVersion := r.ResourceVersion
	r.APIVersion, r.Kind, r.ResourceVersion = v1beta1.GroupVersion.Group+"/v1alpha1", "OutboxReplay", ""
	for i := range r.ManagedFields {
		r.ManagedFields[i].APIVersion = r.APIVersion
	}
	putInEtcd(f.T, v1beta1.GroupVersion.Group+"/outboxreplays/"+f.namespace+"/"+r.Name, must(json.Marshal(r)))
	require.Eventually(f, func() bool { return f.get().ResourceVersion != resourceVersion }, waitTimeout, waitInterval)
}

// The Job is gone, so only the stored status keeps the replay from running again.
func TestStoredReplayKeepsItsResult(t *testing.T) {
	t.Parallel()
	f := newReplayFixture(t, executed)
	f.create(f.outbox())
	stop := f.startOperator()
	job := f.job("again-replay", "")
	f.completeJob(job, f.startJob(job, report.Replay{}), report.Replay{Selected: new(int64(3)), Replayed: new(int64(3)), Done: true})
	before := f.waitFor(conditions.ReasonReplayed)
	stop()
	require.NoError(t, admin.Delete(t.Context(), job, client.PropagationPolicy(metav1.DeletePropagationBackground)))

	f.storeAsV1alpha1()
	require.Equal(t, before.Spec, f.get().Spec)
	require.Equal(t, before.Status, f.get().Status)

	f.startOperator()
	f.change(func(s *v1beta1.OutboxReplaySpec) { s.RowsPerSecond = 7 })
	require.Eventually(t, func() bool { return f.get().Status.ObservedGeneration == f.get().Generation }, waitTimeout, waitInterval)
	before.Status.ObservedGeneration++
	require.Equal(t, before.Status, f.get().Status)
	var jobs batchv1.JobList
	require.NoError(t, admin.List(t.Context(), &jobs, client.InNamespace(f.namespace)))
	require.Empty(t, jobs.Items)
}
