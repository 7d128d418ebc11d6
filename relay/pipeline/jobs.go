package pipeline

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
)

// jobs are the background jobs of the pipeline that end as soon as the relay is told to stop.
func (p *Pipeline) jobs() []job.Job {
	return []job.Job{
		p.database.prober(p.config.CheckDatabase),
		p.broker.prober(notingSuccess(p.config.CheckBroker, &p.reachedBroker)),
		p.registry.prober(notingSuccess(p.config.CheckRegistry, &p.reachedRegistry)),
		p.sampleBacklog,
		p.runRetention,
	}
}

func (b *breaker) prober(check Check) job.Job {
	return func(ctx context.Context) { b.probeWhileTripped(ctx, check) }
}

func notingSuccess(check Check, hasPassed *atomic.Bool) Check {
	return func(ctx context.Context) error {
		err := check(ctx)
		if err == nil {
			hasPassed.Store(true)
		}
		return err
	}
}

const sampleEvery = 5 * time.Second

func (p *Pipeline) sampleBacklog(ctx context.Context) {
	for p.database.waitHealthy(ctx) == nil {
		b, err := p.config.Store.Backlog(ctx)
		switch {
		case err == nil:
			p.observe(BacklogSampled{Backlog: b})
		case ctx.Err() == nil:
			job.LogFailure(p.config.Log, "sample the backlog", err)
		}
		if job.Sleep(ctx, sampleEvery) != nil {
			return
		}
	}
}

// Purge deletes a few published rows and says whether there may be more.
type Purge func(ctx context.Context) (deleted int, more bool, err error)

const purgeEvery = 15 * time.Second

// purgePace spaces the deletes of one purge, which leaves most of the database's time to claims.
var purgePace = job.Pace{Factor: 2}

// runRetention deletes published rows until ctx ends. Its failures trip no breaker.
func (p *Pipeline) runRetention(ctx context.Context) {
	if p.config.Purge == nil {
		return
	}
	for job.Sleep(ctx, purgeEvery) == nil && p.database.waitHealthy(ctx) == nil && p.ownership.waitHealthy(ctx) == nil {
		for more := true; more && ctx.Err() == nil; {
			more = p.purgeOnce(ctx)
		}
	}
}

func (p *Pipeline) purgeOnce(ctx context.Context) (more bool) {
	begin := time.Now()
	deleted, more, err := p.config.Purge(ctx)
	took := time.Since(begin)
	switch {
	case err == nil && deleted > 0:
		p.observe(Purged{Rows: deleted, Took: took})
	case err != nil && ctx.Err() == nil:
		job.LogFailure(p.config.Log, "delete published rows", err)
	}
	return err == nil && more && job.Sleep(ctx, purgePace.After(took)) == nil
}
