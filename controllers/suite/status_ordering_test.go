package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

// partitionsAdded backdates the addition of partitions.
func (f *fixture) partitionsAdded(ago time.Duration) {
	f.Helper()
	o := f.get()
	require.NotNil(f, o.Status.Topic.PartitionsAddedAt)
	base := o.DeepCopy()
	o.Status.Topic.PartitionsAddedAt = new(metav1.NewTime(time.Now().Add(-ago)))
	require.NoError(f, admin.Status().Patch(f.Context(), o, client.MergeFrom(base)))
}

func TestKeyOrderIsUnknownWithPerRowTopics(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Topic, o.Spec.Mapping.Preset, o.Spec.Ordering.Mode = "", v1beta1.PresetDebezium, v1beta1.OrderingKey
	}))
	f.startOperator()
	f.waitFor(v1beta1.ConditionKeyOrderKept, metav1.ConditionUnknown, conditions.ReasonTopicsOfRows)
}
