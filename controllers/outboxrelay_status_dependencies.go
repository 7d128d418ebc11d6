package controllers

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/report"
)

// finding is what the relays together say of one thing that they depend on.
type finding struct {
	// code is OK, Unchecked when none has said, or what is wrong.
	code  report.Code
	slots []string
	// affected of answered relays say so.
	affected, answered int
}

func databaseFinding(o backlog.Observation) finding {
	return findingOf(o, func(r report.Report) report.Health { return r.Database })
}

func schemaFinding(o backlog.Observation) finding {
	return findingOf(o, func(r report.Report) report.Health { return r.Schema })
}

func brokerFinding(o backlog.Observation) finding {
	return findingOf(o, func(r report.Report) report.Health { return r.Broker })
}

// findingOf takes the trouble that most relays have. A relay that has not looked
// yet says nothing; one that is well does not hide another's trouble.
func findingOf(o backlog.Observation, pick func(report.Report) report.Health) finding {
	found := finding{code: report.Unchecked}
	troubles := map[report.Code]*finding{}
	for _, answer := range o.Answers {
		health := pick(answer.Report)
		if health.Code == report.Unchecked {
			continue
		}
		found.answered++
		if health.Code == report.OK {
			continue
		}
		found.affected++
		if troubles[health.Code] == nil {
			troubles[health.Code] = &finding{slots: health.Slots}
		}
		troubles[health.Code].affected++
	}
	if found.answered > 0 {
		found.code = report.OK
	}
	most := 0
	for _, code := range report.Codes() {
		if t := troubles[code]; t != nil && t.affected > most {
			found.code, found.slots, most = code, t.slots, t.affected
		}
	}
	return found
}

func (s *scope) setDatabaseReachable(status *v1alpha1.OutboxRelayStatus) {
	s.setFinding(status, v1alpha1.ConditionDatabaseReachable, databaseFinding(s.observation), databaseAdvice,
		reasonReachable, "the relays can use the database")
}

func (s *scope) setSchemaValid(status *v1alpha1.OutboxRelayStatus) {
	s.setFinding(status, v1alpha1.ConditionSchemaValid, schemaFinding(s.observation), schemaAdvice,
		reasonValid, "table "+table(&s.relay.Spec)+" can serve as an outbox"+warned(s.observation.Findings()))
}

func (s *scope) setBrokerReachable(status *v1alpha1.OutboxRelayStatus) {
	s.setFinding(status, v1alpha1.ConditionBrokerReachable, brokerFinding(s.observation), brokerAdvice,
		reasonReachable, "the relays can publish to "+topic(&s.relay.Spec))
}

func (s *scope) setFinding(
	status *v1alpha1.OutboxRelayStatus, condition string, f finding, table map[report.Code]advice, reason, message string,
) {
	switch f.code {
	case report.OK:
		s.set(status, condition, metav1.ConditionTrue, reason, message)
	case report.Unchecked:
		s.set(status, condition, metav1.ConditionUnknown, reasonNotReported, "no relay has been able to look yet")
	default:
		a := adviceFor(table, f.code)
		s.set(status, condition, metav1.ConditionFalse, a.reason, a.say(&s.relay.Spec, f))
	}
}

// complaint is one finding that is not well.
type complaint struct {
	finding finding
	advice  advice
}

// trouble lists what is not well, in the order in which it has to be mended.
func (s *scope) trouble() []complaint {
	var list []complaint
	for _, subject := range []struct {
		finding finding
		advice  map[report.Code]advice
	}{
		{databaseFinding(s.observation), databaseAdvice},
		{schemaFinding(s.observation), schemaAdvice},
		{s.tableFinding(), tableAdvice},
		{brokerFinding(s.observation), brokerAdvice},
	} {
		if subject.finding.affected > 0 {
			list = append(list, complaint{subject.finding, adviceFor(subject.advice, subject.finding.code)})
		}
	}
	return list
}
