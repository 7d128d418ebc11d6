package outboxrelay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

func TestRequeueWhenPartitionsAddedExpires(t *testing.T) {
	t.Parallel()
	now := time.Now()
	o := &v1beta1.OutboxRelay{Spec: v1beta1.OutboxRelaySpec{Topic: "t", Ordering: v1beta1.Ordering{Mode: v1beta1.OrderingKey}}}
	for age, want := range map[time.Duration]time.Duration{
		time.Minute: reconciling.ResyncInterval, 59 * time.Minute: time.Minute, 2 * time.Hour: reconciling.ResyncInterval,
	} {
		s := &relayScope{relay: o, now: now}
		s.setKeyOrderKept(&v1beta1.OutboxRelayStatus{Topic: &v1beta1.TopicStatus{PartitionsAddedAt: new(metav1.NewTime(now.Add(-age)))}})
		result, err := s.result()
		require.NoError(t, err)
		require.Equal(t, want, result.RequeueAfter)
	}
}

func TestTemplateWithoutAColumnIsTheFleetsTopic(t *testing.T) {
	t.Parallel()
	for template, want := range map[string][2]string{
		"orders":          {conditions.ReasonPartitionsAdded, `topic "orders" has grown from 3 to 6 partitions`},
		"orders.{region}": {conditions.ReasonTopicsOfRows, "each row chooses its own topic"},
	} {
		s := &relayScope{now: time.Now(), relay: &v1beta1.OutboxRelay{Spec: v1beta1.OutboxRelaySpec{
			TopicFrom: &v1beta1.TopicFrom{Template: template}, Ordering: v1beta1.Ordering{Mode: v1beta1.OrderingKey},
		}}}
		status := v1beta1.OutboxRelayStatus{Topic: &v1beta1.TopicStatus{
			Name: "orders", Partitions: new(int32(6)), PartitionsBefore: new(int32(3)), PartitionsAddedAt: new(metav1.NewTime(s.now)),
		}}
		s.setTopic(&status)
		s.setKeyOrderKept(&status)
		require.Equal(t, want[0], status.Conditions[0].Reason)
		require.Contains(t, status.Conditions[0].Message, want[1])
	}
}
