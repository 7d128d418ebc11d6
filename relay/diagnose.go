package relay

import (
	"errors"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// Diagnose classifies an error of the database, the broker or the schema registry as a Problem.
func Diagnose(d pipeline.Dependency, err error) problem.Problem {
	if d != pipeline.Broker && d != pipeline.SchemaRegistry {
		p := postgres.Classify(err)
		return problem.Problem{Code: p.Code, Details: p.Details, Overload: p.Overload, Splittable: sqlstore.SmallerBatchMayWork(err)}
	}
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return problem.Problem{Code: p.Code, Details: p.Details, Outage: wire.LacksReplicas(p)}
	}
	return problem.Problem{Code: problem.BrokerFailed}
}

// diagnose is Diagnose for the problems that a relay reports.
func (r *Relay) diagnose(d pipeline.Dependency, err error) problem.Problem {
	p := Diagnose(d, err)
	p.Details = r.checker.WithServed(p.Code, p.Details)
	return p
}
