package controllers

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/report"
)

// fleetHealth combines the relays' reports about one dependency.
type fleetHealth struct {
	// code is OK, the most frequent problem, or Unchecked if no relay has reported.
	code    report.Code
	details []string
	// affected counts the relays with a problem, answered those that have checked.
	affected, answered int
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
	}
	if found.answered > 0 {
		found.code = report.OK
	}
	most := 0
	for _, code := range report.Codes() {
		if t := byCode[code]; t != nil && t.affected > most {
			found.code, found.details, most = code, t.details, t.affected
		}
	}
	return found
}

func (s *relayScope) setDatabaseReachable(status *v1alpha1.OutboxRelayStatus) {
	s.setHealth(status, v1alpha1.ConditionDatabaseReachable, databaseHealth(s.observation), databaseRemedies,
		reasonReachable, "the relays can use the database")
}

func (s *relayScope) setSchemaValid(status *v1alpha1.OutboxRelayStatus) {
	s.setHealth(status, v1alpha1.ConditionSchemaValid, schemaHealth(s.observation), schemaRemedies,
		reasonValid, "table "+tableName(&s.relay.Spec)+" can serve as an outbox"+warningsNote(s.observation.Findings()))
}

func (s *relayScope) setBrokerReachable(status *v1alpha1.OutboxRelayStatus) {
	s.setHealth(status, v1alpha1.ConditionBrokerReachable, brokerHealth(s.observation), brokerRemedies,
		reasonReachable, "the relays can publish to "+topicName(&s.relay.Spec))
}

func (s *relayScope) setHealth(
	status *v1alpha1.OutboxRelayStatus, condition string, h fleetHealth, table map[report.Code]remedy, reason, message string,
) {
	switch h.code {
	case report.OK:
		s.set(status, condition, metav1.ConditionTrue, reason, message)
	case report.Unchecked:
		s.set(status, condition, metav1.ConditionUnknown, reasonNotReported, "no relay has reported a check yet")
	default:
		r := remedyFor(table, h.code)
		s.set(status, condition, metav1.ConditionFalse, r.reason, r.fleetMessage(&s.relay.Spec, h))
	}
}

type dependencyProblem struct {
	health fleetHealth
	remedy remedy
}

// dependencyProblems are in the order in which they must be fixed.
func (s *relayScope) dependencyProblems() []dependencyProblem {
	var list []dependencyProblem
	for _, dependency := range []struct {
		health   fleetHealth
		remedies map[report.Code]remedy
	}{
		{databaseHealth(s.observation), databaseRemedies},
		{schemaHealth(s.observation), schemaRemedies},
		{s.ownershipHealth(), ownershipRemedies},
		{brokerHealth(s.observation), brokerRemedies},
	} {
		if dependency.health.affected > 0 {
			list = append(list, dependencyProblem{dependency.health, remedyFor(dependency.remedies, dependency.health.code)})
		}
	}
	return list
}
