package observe

import (
	"log/slog"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/report"
)

// These notices are about the schema registry and the collector.
type (
	// RegistryChanged carries the schema registry's problem, or nil. Claims go on unless its circuit breaker trips too.
	RegistryChanged struct{ Problem *report.Problem }
	// SpansCounted counts the spans that the collector has accepted, and those that are lost.
	SpansCounted struct{ Exported, Dropped int }
)

// Cause has the code OK if there is no problem.
func (n RegistryChanged) Cause() pipeline.Cause {
	if n.Problem == nil {
		return pipeline.Cause{Code: report.OK}
	}
	return pipeline.Cause{Code: n.Problem.Code, Details: n.Problem.Details}
}

func (n RegistryChanged) gaugeValue() float64 {
	if n.Problem == nil {
		return 1
	}
	return 0
}

// logRegistry gets its notices one at a time.
func logRegistry(log *slog.Logger) pipeline.Observer {
	hasFailed := false
	return func(notice any) {
		switch n, ok := notice.(RegistryChanged); {
		case !ok:
		case n.Problem != nil:
			hasFailed = true
			log.Warn("schemas cannot be read, events without a cached one wait", "code", n.Problem.Code, "error", n.Problem.Err)
		case hasFailed:
			log.Info("schemas can be read again")
		}
	}
}
