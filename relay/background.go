package relay

import (
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/relay/standstill"
)

const (
	reloadCredentialsEvery = 5 * time.Second
	watchPartitionsEvery   = 15 * time.Second
)

// reloadCredentials follows rotations. If new credentials fail, the old ones stay in use.
func (o *Opened) reloadCredentials(ctx context.Context) {
	for Sleep(ctx, reloadCredentialsEvery) == nil {
		if err := o.db.Refresh(ctx); err != nil && ctx.Err() == nil {
			o.observe(TaskFailed{Task: "reload credentials of the database", Err: err})
		}
		if err := o.producers[0].Credentials().Refresh(ctx); err != nil && ctx.Err() == nil {
			o.observe(TaskFailed{Task: "reload credentials of the broker", Err: err})
		}
	}
}

// watchPartitions notices added partitions while the relay is idle. They matter only for ordering.
func (o *Opened) watchPartitions(ctx context.Context) {
	if o.settings.Ordering.Mode != settings.OrderKey || o.settings.Topic == "" {
		return
	}
	for Sleep(ctx, watchPartitionsEvery) == nil {
		if o.BrokerAvailable() {
			_ = o.producers[workers].Probe(ctx) // The next send reports a failure.
		}
	}
}

func (o *Opened) watchStalls(ctx context.Context) {
	standstill.Watch(ctx, func(d time.Duration) { o.observe(ProcessStalled{Duration: d}) })
}

func (o *Opened) listen(ctx context.Context) {
	if o.listener != nil && o.WaitForDatabase(ctx) == nil {
		o.listener.Run(ctx)
	}
}

func (o *Opened) listenerChanged(working bool, err error) {
	if working {
		err = nil
	}
	o.observe(ListenerChanged{Err: err})
}
