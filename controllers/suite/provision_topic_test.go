package suite

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

func TestRefusalOfASingleReplicaEndsOnceTheTopicIsFixed(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	jobs := replayFixture{f}
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Topic = &v1beta1.ProvisionTopic{Partitions: 12} }))
	f.startOperator()
	job := jobs.job("orders-provision", "")
	f.endProvision(job, 1, `{"step": "Replicas"}`, time.Minute)
	for _, advice := range []string{`"orders.events" already exists with a single replica`, "delete it", "add replicas", "replicationFactor: 1"} {
		f.waitForText(v1beta1.ConditionStalled, conditions.ReasonProvisionFailed, advice)
	}

	f.endProvision(jobs.job(job.Name, job.UID), 0, `{"created": {"partitions": 1}}`, 0)
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, conditions.ReasonProvisioned)
	event := f.event("TopicExists")
	require.Equal(t, corev1.EventTypeWarning, event.Type)
	require.Contains(t, event.Note, "only 1 of the 12 partitions")
}

func TestNewTopicWithTooFewReplicasInSyncIsAWarningEvent(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Topic = &v1beta1.ProvisionTopic{} }))
	f.startOperator()
	const result = `{"created": {"topic": true, "partitions": 1, "replicas": 3, "tooFewInSync": true}}`
	f.endProvision(replayFixture{f}.job("orders-provision", ""), 0, result, 0)
	event := f.event("TopicCreated")
	require.Equal(t, corev1.EventTypeWarning, event.Type)
	require.Contains(t, event.Note, "gone but still registered")
}
