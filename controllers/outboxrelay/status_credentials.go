package outboxrelay

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// warnOfRefusedCredentials puts a warning on a dependency's condition if relays work only with
// their previous credentials. It runs after those conditions are set, and does not overwrite an
// outage or a wrong topic, which are more urgent.
func (s *relayScope) warnOfRefusedCredentials(status *v1beta1.OutboxRelayStatus) {
	for _, d := range []struct {
		credentials       report.Credentials
		dependency        problem.Dependency
		condition, reason string
	}{
		{report.OfDatabase, problem.Database, v1beta1.ConditionDatabaseReachable, conditions.ReasonDatabaseCredentialsRefused},
		{report.OfBroker, problem.Broker, v1beta1.ConditionBrokerReachable, conditions.ReasonBrokerCredentialsRefused},
		{report.OfRegistry, problem.Registry, v1beta1.ConditionSchemaRegistryReachable, conditions.ReasonRegistryCredentialsRefused},
		{report.OfCollector, problem.Collector, v1beta1.ConditionSpansExported, conditions.ReasonCollectorCredentialsRefused},
	} {
		// One relay with rejected credentials is enough, because a changed Secret reaches the pods
		// one by one.
		refused := combineHealth(s.observation, func(r report.Report) report.Health {
			if health, ok := r.RefusedCredentials[d.credentials]; ok {
				return health
			}
			return report.Health{Code: problem.Unchecked}
		})
		c := meta.FindStatusCondition(status.Conditions, d.condition)
		if c == nil || refused.affected == 0 {
			continue
		}
		// SpansExported stays Unknown until an event has a sampled trace context.
		awaitsFirstSpan := c.Status == metav1.ConditionUnknown && d.dependency == problem.Collector
		isHealthy := c.Status == metav1.ConditionTrue || awaitsFirstSpan
		if !isHealthy || c.Reason == conditions.ReasonTopicUnavailable {
			continue
		}
		cause := "the collector's credentials are missing, malformed or refused: correct the objects that spec.tracing.collector names"
		if d.dependency != problem.Collector || refused.isOutdated {
			cause = refused.cause(&s.relay.Spec, d.dependency.Row(refused.code))
		}
		s.set(status, d.condition, metav1.ConditionTrue, d.reason,
			"running relays continue with their previous login, but a relay that restarts cannot connect: "+cause)
	}
}
