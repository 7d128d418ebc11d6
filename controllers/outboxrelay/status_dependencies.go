package outboxrelay

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/report"
)

// fleetHealth combines the relays' reports about one dependency.
type fleetHealth struct {
	// code is OK, the most frequent problem, or Unchecked if no relay has reported.
	code    report.Code
	details []string
	// affected counts the relays with a problem, answered those that have checked.
	affected, answered int
	// lasted is the longest time for which a relay has had the problem.
	lasted time.Duration
}

// message omits the number of affected relays: a large fleet is sampled, so it changes with each poll.
func (h fleetHealth) message(spec *v1alpha1.OutboxRelaySpec, r remedies.Remedy) string {
	text := r.Message(spec, h.details)
	if h.affected < h.answered {
		text = "some of the relays: " + text
	}
	return text
}

func databaseHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health { return r.Database })
}

func schemaHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health { return r.Schema })
}

func brokerHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health { return r.Broker })
}

func registryHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health {
		return ptr.Deref(r.SchemaRegistry, report.Health{Code: report.Unchecked})
	})
}

// combineHealth picks the most frequent problem. A healthy relay does not hide the problem of another one.
func combineHealth(o backlog.Observation, pick func(report.Report) report.Health) fleetHealth {
	found := fleetHealth{code: report.Unchecked}
	byCode := map[report.Code]*fleetHealth{}
	for _, answer := range o.Responses {
		health := pick(answer.Report)
		if health.Code == report.Unchecked {
			continue
		}
		found.answered++
		if health.Code == report.OK {
			continue
		}
		found.affected++
		if byCode[health.Code] == nil {
			byCode[health.Code] = &fleetHealth{details: health.Details}
		}
		byCode[health.Code].affected++
		byCode[health.Code].lasted = max(byCode[health.Code].lasted, time.Duration(health.ForSeconds)*time.Second)
	}
	if found.answered > 0 {
		found.code = report.OK
	}
	most := 0
	for _, code := range report.Codes() {
		if t := byCode[code]; t != nil && t.affected > most {
			found.code, found.details, found.lasted, most = code, t.details, t.lasted, t.affected
		}
	}
	return found
}

func (s *relayScope) setDatabaseReachable(status *v1alpha1.OutboxRelayStatus) {
	s.setHealth(status, v1alpha1.ConditionDatabaseReachable, databaseHealth(s.observation), remedies.Database,
		conditions.ReasonReachable, "the relays can use the database")
}

func (s *relayScope) setSchemaValid(status *v1alpha1.OutboxRelayStatus) {
	s.setHealth(status, v1alpha1.ConditionSchemaValid, schemaHealth(s.observation), remedies.Schema,
		conditions.ReasonValid, "table "+remedies.TableName(&s.relay.Spec)+" can serve as an outbox"+remedies.WarningsNote(s.observation.Findings()))
}

func (s *relayScope) setBrokerReachable(status *v1alpha1.OutboxRelayStatus) {
	health := brokerHealth(s.observation)
	if topics := s.observation.RefusingTopics(); len(topics) > 0 && health.code == report.OK {
		s.set(status, v1alpha1.ConditionBrokerReachable, metav1.ConditionFalse, conditions.ReasonTopicUnavailable, remedies.RefusingTopics(topics))
		return
	}
	s.setHealth(status, v1alpha1.ConditionBrokerReachable, health, remedies.Broker,
		conditions.ReasonReachable, "the relays can publish to "+remedies.TopicName(&s.relay.Spec))
}

func (s *relayScope) setSchemaRegistryReachable(status *v1alpha1.OutboxRelayStatus) {
	if s.relay.Spec.SchemaRegistry == nil {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionSchemaRegistryReachable)
		return
	}
	s.setHealth(status, v1alpha1.ConditionSchemaRegistryReachable, registryHealth(s.observation), remedies.Registry,
		conditions.ReasonReachable, "the relays can read "+remedies.RegistryName(&s.relay.Spec))
}

func (s *relayScope) setHealth(
	status *v1alpha1.OutboxRelayStatus, condition string, h fleetHealth, table remedies.Table, reason, message string,
) {
	switch h.code {
	case report.OK:
		s.set(status, condition, metav1.ConditionTrue, reason, message)
	case report.Unchecked:
		s.set(status, condition, metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has reported a check yet")
	default:
		r := table.For(h.code)
		s.set(status, condition, metav1.ConditionFalse, r.Reason, h.message(&s.relay.Spec, r))
	}
}

type dependencyProblem struct {
	health fleetHealth
	remedy remedies.Remedy
}

// dependencyProblems are in the order in which they must be fixed.
func (s *relayScope) dependencyProblems() []dependencyProblem {
	var list []dependencyProblem
	for _, dependency := range []struct {
		health   fleetHealth
		remedies remedies.Table
	}{
		{databaseHealth(s.observation), remedies.Database},
		{schemaHealth(s.observation), remedies.Schema},
		{s.ownershipHealth(), remedies.Ownership},
		{brokerHealth(s.observation), remedies.Broker},
		{registryHealth(s.observation), remedies.Registry},
	} {
		if dependency.health.affected > 0 {
			list = append(list, dependencyProblem{dependency.health, dependency.remedies.For(dependency.health.code)})
		}
	}
	return list
}
