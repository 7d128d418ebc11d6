package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestRefusedCredentialsAreAWarning(t *testing.T) {
	t.Parallel()
	statusWith := func(before v1beta1.OutboxRelayStatus, database problem.Code, refused ...report.Credentials) v1beta1.OutboxRelayStatus {
		s := runningScope(func(r *report.Report) {
			r.Database.Code, r.SchemaRegistry, r.Collector = database, &report.Health{Code: problem.OK}, problem.OK
			r.RefusedCredentials = map[report.Credentials]report.Health{}
			for _, of := range refused {
				r.RefusedCredentials[of] = report.Health{Code: problem.AuthenticationFailed}
			}
		}, healthy())
		s.relay.Spec.Database.URIFrom.SecretKeyRef = v1beta1.KeyReference{Name: "db", Key: "uri"}
		s.relay.Spec.SchemaRegistry = &v1beta1.SchemaRegistry{URL: "https://registry"}
		s.relay.Spec.Tracing = &v1beta1.Tracing{Collector: &v1beta1.Collector{}}
		return s.status(before)
	}
	var status v1beta1.OutboxRelayStatus
	for of, want := range map[report.Credentials]struct{ condition, reason, names string }{
		report.OfDatabase:  {v1beta1.ConditionDatabaseReachable, "DatabaseCredentialsRefused", `Secret "db"`},
		report.OfBroker:    {v1beta1.ConditionBrokerReachable, "BrokerCredentialsRefused", "spec.kafka.authentication"},
		report.OfRegistry:  {v1beta1.ConditionSchemaRegistryReachable, "RegistryCredentialsRefused", "spec.schemaRegistry.authentication"},
		report.OfCollector: {v1beta1.ConditionSpansExported, "CollectorCredentialsRefused", "spec.tracing.collector"},
	} {
		status = statusWith(status, problem.OK, of)
		require.Equal(t, "Warning "+want.reason, headlineOf(status))
		require.True(t, meta.IsStatusConditionTrue(status.Conditions, want.condition))
		require.True(t, meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionReady))
		require.Contains(t, meta.FindStatusCondition(status.Conditions, want.condition).Message, want.names)
		require.NotEmpty(t, conditions.Action(want.condition, want.reason))
	}
	status = statusWith(status, problem.OK, report.OfDatabase, report.OfBroker)
	require.Len(t, conditions.Problems(&v1beta1.OutboxRelaySpec{}, &status), 2, "one warning does not hide the other")
	require.Equal(t, "Outage DatabaseUnreachable", headlineOf(statusWith(status, problem.Unreachable, report.OfDatabase)))
	require.Equal(t, "Publishing RelaysRunning", headlineOf(statusWith(status, problem.OK)))
}
