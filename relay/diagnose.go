package relay

import (
	"errors"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Diagnose translates an error of a dependency for the pipeline.
func Diagnose(d pipeline.Dependency, err error) pipeline.Cause {
	if d != pipeline.Broker && d != pipeline.SchemaRegistry {
		problem := outbox.Classify(err)
		return pipeline.Cause{Code: problem.Code, Details: problem.Details, Overload: problem.Overload, Splittable: sqlstore.SmallerBatchMayWork(err)}
	}
	if problem, ok := errors.AsType[*publish.Problem](err); ok {
		return pipeline.Cause{Code: problem.Code, Details: problem.Details, Outage: publish.LacksReplicas(problem)}
	}
	return pipeline.Cause{Code: report.BrokerFailed}
}
