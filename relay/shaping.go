package relay

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/shape"
	"github.com/relayfleet/relayfleet/relay/shape/registry"
	"github.com/relayfleet/relayfleet/relay/tracing"
)

// checkRegistryEvery bounds how late an outage of the schema registry, and its end, are noticed.
const checkRegistryEvery = 5 * time.Second

func (r *Relay) openRegistry() (err error) {
	s := r.settings
	if s.SchemaRegistry == nil {
		return nil
	}
	r.registry, err = registry.New(registry.Config{
		SchemaRegistry: *s.SchemaRegistry, Topic: s.Topic, MaxBackoff: s.Retry.MaxBackoff(),
		Changed: func(problem *report.Problem) { r.observe(observe.RegistryChanged{Problem: problem}) },
		ReloadFailed: func(err error) {
			r.observe(pipeline.TaskFailed{Task: "reload credentials of the schema registry", Err: err})
		},
	})
	return err
}

func (r *Relay) openExporter(name string) {
	s := r.settings
	if s.Tracing == nil || s.Tracing.Collector == nil {
		return
	}
	r.exporter = tracing.New(tracing.Config{
		Collector: *s.Tracing.Collector, Fleet: s.Fleet, Instance: name, Topic: s.Topic,
		Counted: func(exported, dropped int) { r.observe(observe.SpansCounted{Exported: exported, Dropped: dropped}) },
		Failed:  func(err error) { r.observe(pipeline.TaskFailed{Task: "export spans", Err: err}) },
	})
}

// withShaping puts the steps that the settings ask for in front of a producer.
func (r *Relay) withShaping(publisher pipeline.Publisher) pipeline.Publisher {
	if r.exporter != nil {
		publisher = r.exporter.Observing(publisher)
	}
	return shape.Before(publisher, r.settings, r.registry)
}

// watchRegistry leaves a tripped circuit breaker to its own checks.
func (r *Relay) watchRegistry(ctx context.Context) {
	for r.registry != nil && r.WaitForRegistry(ctx) == nil && pipeline.Sleep(ctx, checkRegistryEvery) == nil {
		if err := r.registry.Check(ctx); err != nil && ctx.Err() == nil {
			r.RegistryFailed(err)
		}
		r.registry.Refresh(ctx)
	}
}
