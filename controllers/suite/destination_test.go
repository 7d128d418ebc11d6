package suite

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func protected(o *v1beta1.OutboxRelay) { o.Spec.Destination.Protect = new(true) }

func TestRefusedFleetIsToldWhatToWrite(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(fastScaling, func(o *v1beta1.OutboxRelay) { o.Spec.Scaling.MinReplicas = 3 })
	f.create(o)
	pod := f.pod(o, func(r *report.Report) {
		r.State, r.Table = report.Waiting, report.Health{Code: problem.DestinationProtected}
		r.Ownership.Refusing = &report.Destination{Fleet: "shop/orders", ClusterID: "abc", Topic: "pay", TopicColumn: "topic", TopicTemplate: "line\nbreak"}
		r.Ownership.Own = &report.Destination{Fleet: "staging/orders", ClusterID: "abc", Topic: "orders.events", TopicColumn: "topic"}
	})
	f.startOperator()
	f.markDeployed(0)
	c := f.waitFor(v1beta1.ConditionTableOwned, metav1.ConditionFalse, string(problem.DestinationProtected))
	require.Contains(t, c.Message, `if it is meant to replace fleet "shop/orders", set spec.destination.replaces: {clusterID: "abc", topic: "pay", topicFrom: {column: "topic"}}`)
	require.Regexp(t, `^table "public.outbox" belongs to fleet "shop/orders", .* topic "pay", but this fleet has topic "orders.events"; if this fleet is a copy, give it its own table`, c.Message)
	f.waitFor(v1beta1.ConditionStalled, metav1.ConditionTrue, string(problem.DestinationProtected))
	f.waitForDecision(scaling.TableOwnedBy, 1)
	require.Equal(t, status.FailedStatus, f.kstatus())

	f.setReport(o, pod, func(r *report.Report) {
		r.State, r.Table = report.Waiting, report.Health{Code: problem.DestinationProtected}
		r.Publishing = report.Publishing{Code: problem.TableUnusable, Cause: problem.DestinationProtected, Dependency: "table"}
		r.Ownership.Refusing = &report.Destination{Fleet: "shop/orders", ClusterID: "abc"}
		r.Ownership.Own = &report.Destination{Fleet: "shop/orders", ClusterID: "xyz"}
	})
	for _, condition := range []string{v1beta1.ConditionTableOwned, v1beta1.ConditionStalled, v1beta1.ConditionPublishing} {
		f.waitForText(condition, string(problem.DestinationProtected),
			`fleet "shop/orders" with another uid, and is protected for another destination: it was recorded with Kafka cluster "abc", but this fleet has Kafka cluster "xyz"`)
	}

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Destination.Replaces = &v1beta1.Replaced{Topic: "pay"} })
	f.setReport(o, pod, func(r *report.Report) {
		tableOwnedBy("elsewhere")(r)
		r.Ownership.OtherFleet = new("shop/orders")
	})
	f.waitForText(v1beta1.ConditionTableOwned, string(problem.TableOwnedBy), `fleet "shop/orders" works on table`)
	f.requireSettingsOf(f.deployment().Spec.Template, "destination:\n  protect: false\n  replaces:\n    topic: pay\n")
}

func TestOwnerWarnsOfARivalAndOfMissingProtection(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(protected)
	f.create(o)
	pod := f.pod(o, func(r *report.Report) { r.Ownership.OtherFleet = new("staging/orders") })
	f.startOperator()
	f.markDeployed(1)
	f.waitForText(v1beta1.ConditionTableOwned, conditions.ReasonRivalWaiting, `fleet "staging/orders" waits for table "public.outbox"`)
	f.wait("the state Warning", func(o *v1beta1.OutboxRelay) bool { return o.Status.Summary.State == string(conditions.Warning) })
	require.Equal(t, status.CurrentStatus, f.kstatus(), "a rival must not fail the owner's deployment")
	require.Equal(t, corev1.EventTypeWarning, f.event(conditions.ReasonRivalWaiting).Type)

	f.setReport(o, pod, func(r *report.Report) { r.Ownership.CannotRecord = true })
	f.waitForText(v1beta1.ConditionTableOwned, conditions.ReasonDestinationUnprotected, "schema apply")
	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Destination.Protect = new(false) })
	f.waitFor(v1beta1.ConditionTableOwned, metav1.ConditionTrue, conditions.ReasonOwned)
}

// requireSettingsOf requires that the pods' settings file has that text.
func (f *fixture) requireSettingsOf(pods corev1.PodTemplateSpec, text string) {
	f.Helper()
	name := resources.SettingsOf(&appsv1.Deployment{Spec: appsv1.DeploymentSpec{Template: pods}}).Name
	var mounted corev1.ConfigMap
	require.NoError(f, admin.Get(f.Context(), client.ObjectKey{Namespace: f.namespace, Name: name}, &mounted))
	require.Contains(f, mounted.Data[resources.SettingsKey], text)
}

// event returns the only event of that reason.
func (f *fixture) event(reason string) eventsv1.Event {
	f.Helper()
	require.Equal(f, 1, f.countEvents(reason))
	var list eventsv1.EventList
	require.NoError(f, admin.List(f.Context(), &list, client.InNamespace(f.namespace)))
	return list.Items[slices.IndexFunc(list.Items, func(e eventsv1.Event) bool { return e.Reason == reason })]
}

func TestProvisionRecordsWhatItCreatesAndExplainsANewName(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	jobs := replayFixture{f}
	f.create(f.outbox(protected, func(o *v1beta1.OutboxRelay) {
		o.Spec.Provision = v1beta1.Provision{Table: &v1beta1.ProvisionTable{}, Topic: &v1beta1.ProvisionTopic{}}
	}))
	f.startOperator()
	job := jobs.job("orders-provision", "")
	f.requireSettingsOf(job.Spec.Template, "destination:\n  protect: true\n")
	f.endProvision(job, 0, `{"created": {"table": true, "topic": true, "partitions": 6, "replicas": 1,
		"publications": [{"name": "copy", "newTables": ["outbox", "line\nbreak"]}, {"name": "report", "alteredTables": ["replay"]}]}}`, 0)
	f.waitFor(v1beta1.ConditionProvisioned, metav1.ConditionTrue, conditions.ReasonProvisioned)
	require.Equal(t, `created table "public.outbox"`, f.event("TableCreated").Note)
	require.Equal(t, corev1.EventTypeNormal, f.event("TableCreated").Type)
	topic := f.event("TopicCreated")
	require.Contains(t, topic.Note, `topic "orders.events" (partitions: 6, replicas: 1)`)
	require.Contains(t, topic.Note, "give it three replicas and min.insync.replicas=2")
	require.Equal(t, corev1.EventTypeWarning, topic.Type, "the spec did not ask for one replica")
	replicated := f.event("SubscribersNeedDDL")
	require.Equal(t, corev1.EventTypeWarning, replicated.Type)
	require.Regexp(t, `^publication copy .*subscriber.*: outbox, ; publication report .*: the new columns of replay$`, replicated.Note)
	before := f.deployment().Spec.Template

	f.change(func(s *v1beta1.OutboxRelaySpec) { s.Topic = "orders.evnets" })
	f.endProvision(jobs.job(job.Name, job.UID), 1, `{"step": "Topic", "code": "DestinationProtected", "previous": "orders.events"}`, -time.Hour)
	f.waitForText(v1beta1.ConditionStalled, string(problem.DestinationProtected), `set spec.destination.replaces: {topic: "orders.events"}`)
	require.Equal(t, before, f.deployment().Spec.Template)
}

func TestProvisionOfACopyNamesTheOriginal(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create(f.outbox(protected, func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Topic = &v1beta1.ProvisionTopic{} }))
	f.startOperator()
	f.endProvision(replayFixture{f}.job("orders-provision", ""), 1, `{"step": "Topic", "code": "DestinationProtected", "previous": "prod.events",
		"refusing": {"fleet": "prod/orders", "topic": "prod.events", "topicTemplate": "line\nbreak"}, "own": {"fleet": "staging/orders", "topic": "orders.events"}}`, 0)
	f.waitForText(v1beta1.ConditionStalled, string(problem.DestinationProtected), `table "public.outbox" belongs to fleet "prod/orders", and is protected for another destination: `+
		`it was recorded with topic "prod.events", but this fleet has topic "orders.events"; if this fleet is a copy, give it its own table`)
}
