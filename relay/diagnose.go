package relay

import (
	"errors"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Diagnose translates an error of PostgreSQL or Kafka for the pipeline.
func Diagnose(d Dependency, err error) Cause {
	if d != Broker {
		problem := outbox.Classify(err)
		return Cause{Code: report.Code(problem.Code), Slots: problem.Slots, Overload: problem.Overload, Splittable: rows.FewerMayDo(err)}
	}
	if problem, ok := errors.AsType[*publish.Problem](err); ok {
		return Cause{Code: report.Code(problem.Code), Slots: problem.Slots}
	}
	return Cause{Code: report.BrokerFailed}
}
