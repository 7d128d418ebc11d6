package outboxrelay

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// fleetOfOne is the cache and the relay that a poller sees.
type fleetOfOne struct {
	client.Reader
	relay  *v1beta1.OutboxRelay
	served []byte
}

func (f fleetOfOne) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	switch list := list.(type) {
	case *v1beta1.OutboxRelayList:
		list.Items = []v1beta1.OutboxRelay{*f.relay}
	case *corev1.PodList:
		list.Items = []corev1.Pod{{
			ObjectMeta: metav1.ObjectMeta{
				Name: "orders-relay-1-a", Labels: map[string]string{"pod-template-hash": "1"},
				OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "orders-relay-1", Controller: new(true)}},
			},
			Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "127.0.0.1"},
		}}
	}
	return nil
}

func (f fleetOfOne) Read(context.Context, string) (report.Report, error) {
	return report.Decode(f.served)
}

// scopeAfterPoll is a reconcile whose report was encoded, polled, decoded and clamped.
func scopeAfterPoll(t *testing.T, r report.Report) *relayScope {
	t.Helper()
	s := scopeWith(outbox(withEveryDependency))
	r.Namespace = s.relay.Namespace
	served, err := json.Marshal(r)
	require.NoError(t, err)
	fleet := fleetOfOne{relay: s.relay, served: served}
	poller, err := backlog.New(backlog.Options{Client: fleet, Reader: fleet, Interval: backlog.MinInterval})
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	go func() { <-poller.Triggers(); stop() }()
	require.NoError(t, poller.Start(ctx))
	s.observation = poller.Observation(s.now, s.relay.UID).For("")
	require.Len(t, s.observation.Responses, 1)
	return s
}

// withEveryDependency starts each name with "new-".
func withEveryDependency(o *v1beta1.OutboxRelay) {
	const spec = `{"table": "new-table", "topic": "new-topic", "kafka": {"bootstrapServers": ["new-broker:9092"]},
		"database": {"uriFrom": {"secretKeyRef": {"name": "new-secret", "key": "uri"}}}, "ordering": {"mode": "Key"},
		"schemaRegistry": {"url": "https://new-registry.invalid"}, "tracing": {"collector": {}},
		"wakeUp": {"mode": "Notify", "channel": "new-channel"}}`
	if err := json.Unmarshal([]byte(spec), &o.Spec); err != nil {
		panic(err)
	}
}

var conditionOfDependency = map[problem.Dependency]string{
	problem.Database: v1beta1.ConditionDatabaseReachable, problem.Schema: v1beta1.ConditionSchemaValid,
	problem.Ownership: v1beta1.ConditionTableOwned, problem.Broker: v1beta1.ConditionBrokerReachable,
	problem.Registry: v1beta1.ConditionSchemaRegistryReachable, problem.Collector: v1beta1.ConditionSpansExported,
	problem.Notifications: v1beta1.ConditionNotificationsHeard,
}

// reportOf is the report of a relay with this problem.
func reportOf(row problem.Row, details ...string) report.Report {
	r, health := healthy(), report.Health{Code: row.Code, Details: details, ForSeconds: 600}
	switch row.Dependency {
	case problem.Collector:
		r.Collector, r.CollectorDetails = row.Code, details
		return r
	case problem.Notifications:
		r.Notifications = row.Code
		return r
	case problem.Database:
		r.Database = health
	case problem.Schema:
		r.Schema = health
	case problem.Ownership:
		r.Table = health
	case problem.Broker:
		r.Broker = health
	default:
		r.SchemaRegistry = &health
	}
	breaker := row.Dependency
	if breaker == problem.Schema {
		breaker = problem.Database
	}
	r.State = report.Waiting
	r.Publishing = report.Publishing{Code: problem.RowsNotServed, Dependency: string(breaker), Cause: row.Code, Details: details}
	return r
}

func conditionFor(s *relayScope, row problem.Row) metav1.Condition {
	condition := conditionOfDependency[row.Dependency]
	if row.Code == problem.RelaysOfBefore {
		condition = v1beta1.ConditionReconciling
	}
	return valueOf(meta.FindStatusCondition(s.status(s.relay.Status).Conditions, condition))
}

func TestEveryMessageReachesItsCondition(t *testing.T) {
	t.Parallel()
	for dependency := range conditionOfDependency {
		for _, row := range dependency.Rows() {
			cases := [][]string{nil}
			for _, variant := range row.Variants {
				cases = append(cases, []string{variant.Detail})
			}
			for _, details := range cases {
				s, name := scopeAfterPoll(t, reportOf(row, details...)), fmt.Sprint(dependency, " ", row.Code, details)
				c := conditionFor(s, row)
				assert.Equal(t, row.Reason, c.Reason, name)
				assert.Contains(t, c.Message, remedies.Message(row, &s.relay.Spec, details), name)
				assert.NotRegexp(t, `^$|\{\w+\}`, c.Message, name)
			}
		}
	}
	for _, code := range problem.WarningCodes() {
		row, _ := code.Warning()
		s := scopeAfterPoll(t, reporting(func(r *report.Report) { r.Findings = []problem.Code{code} }))
		assert.Contains(t, conditionFor(s, problem.Row{Dependency: problem.Schema}).Message, row.Message)
	}
}

func TestNamesInDetailsReachTheCondition(t *testing.T) {
	t.Parallel()
	check := func(row problem.Row, want string, details ...string) {
		assert.Contains(t, conditionFor(scopeAfterPoll(t, reportOf(row, details...)), row).Message, want, row.Code)
	}
	for _, preset := range settings.Presets() {
		check(problem.Schema.Row(problem.PresetMismatch), "preset "+preset, preset)
	}
	for _, row := range append(problem.Database.Rows(), problem.Schema.Rows()...) {
		if strings.Contains(row.Message, "{columns}") {
			check(row, "generation, payload", "payload", "generation")
		}
		if strings.Contains(row.Message, "{ofSessions}") {
			check(row, "pid 7 (role app)", problem.SessionDetail(7, "app"))
		}
		if strings.Contains(row.Message, "{affectedTable}") {
			check(row, "relayfleet_journal", problem.DetailJournal)
		}
	}
	check(problem.Schema.Row(problem.ColumnsMissing), "AggregateId", problem.DetailRecordUnmapped, "key", problem.DetailCandidatePrefix+"AggregateId")
	check(problem.Database.Row(problem.CredentialsInvalid), "parameter sslrootcert", problem.DetailParameterPrefix+"sslrootcert")
	check(problem.Database.Row(problem.CredentialsMissing), `Secret "new-secret"`, problem.DetailURI)
}

func TestPreviousRelaysProblemNeverGetsTheNewNames(t *testing.T) {
	t.Parallel()
	for dependency := range conditionOfDependency {
		for _, row := range dependency.Rows() {
			if row.Code == problem.RelaysOfBefore { // Only a new relay waits for previous ones.
				continue
			}
			s := scopeAfterPoll(t, reportOf(row))
			s.observation.Responses[0].IsOutdated = true
			assert.Equal(t, row.Reason, conditionFor(s, row).Reason, "the problem is not hidden")
			for _, c := range s.status(s.relay.Status).Conditions {
				assert.NotEqual(t, v1beta1.ConditionStalled, c.Type, row.Code)
				if c.Reason != "NotReported" {
					assert.NotContains(t, c.Message, "new-", "%s in %s", row.Code, c.Type)
				}
			}
		}
	}
}

func TestPreviousRelaysCountWhileTheyPublish(t *testing.T) {
	t.Parallel()
	denied, missing := problem.Schema.Row(problem.PermissionDenied), problem.Schema.Row(problem.TableMissing)
	beside := func(previous, current report.Report) *relayScope {
		s := scopeWith(outbox(), previous, previous, current)
		s.observation.Responses[0].IsOutdated, s.observation.Responses[1].IsOutdated = true, true
		return s
	}
	assert.Regexp(t, "^some of the relays: the database user", conditionFor(beside(healthy(), reportOf(denied)), denied).Message)
	assert.Equal(t, metav1.ConditionTrue, conditionFor(beside(reportOf(missing), healthy()), missing).Status)
	all := beside(reportOf(missing), reportOf(denied)).status(v1beta1.OutboxRelayStatus{}).Conditions
	assert.Equal(t, "Ready PermissionDenied", all[0].Type+" "+all[0].Reason)
	assert.NotContains(t, fmt.Sprint(all), "TableMissing")
}

func TestJobFailureEndsWithItsSpec(t *testing.T) {
	t.Parallel()
	s := scopeWith(outbox(func(o *v1beta1.OutboxRelay) { o.Spec.Provision.Table = &v1beta1.ProvisionTable{} }))
	s.provisioning = provisioning{status: metav1.ConditionFalse, reason: "ExistingRows"}
	failed := s.status(s.relay.Status)
	s.provisioning = provisioning{} // An earlier step fails from here on.
	require.Contains(t, fmt.Sprint(s.status(failed).Conditions), "ExistingRows")
	s.relay.Generation++
	require.NotContains(t, fmt.Sprint(s.status(failed).Conditions), "ExistingRows")
}
