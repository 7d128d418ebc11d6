package relay

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/observe/stall"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	reloadCredentialsEvery = 5 * time.Second
	watchPartitionsEvery   = 15 * time.Second
)

// reloadCredentials follows rotations. If new credentials fail, the old ones stay in use.
func (r *Relay) reloadCredentials(ctx context.Context) {
	for pipeline.Sleep(ctx, reloadCredentialsEvery) == nil {
		if err := r.db.Refresh(ctx); err != nil && ctx.Err() == nil {
			r.observe(pipeline.TaskFailed{Task: "reload credentials of the database", Err: err})
		}
		if err := r.producers[0].Credentials().Refresh(ctx); err != nil && ctx.Err() == nil {
			r.observe(pipeline.TaskFailed{Task: "reload credentials of the broker", Err: err})
		}
	}
}

// watchPartitions notices added partitions while the relay is idle. They matter only for ordering.
func (r *Relay) watchPartitions(ctx context.Context) {
	if r.settings.Ordering.Mode != settings.OrderKey || r.settings.Topic == "" {
		return
	}
	for pipeline.Sleep(ctx, watchPartitionsEvery) == nil {
		if r.BrokerAvailable() {
			_ = r.producers[r.workers()].Probe(ctx) // The next send reports a failure.
		}
	}
}

func (r *Relay) watchStalls(ctx context.Context) {
	stall.Watch(ctx, func(d time.Duration) { r.observe(observe.ProcessStalled{Duration: d}) })
}

func (r *Relay) listen(ctx context.Context) {
	if r.listener != nil && r.WaitForDatabase(ctx) == nil {
		r.listener.Run(ctx)
	}
}

func (r *Relay) listenerChanged(working bool, err error) {
	if working {
		err = nil
	}
	r.observe(observe.ListenerChanged{Err: err})
}
