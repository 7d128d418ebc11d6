package pipeline

import (
	"context"
	"time"
)

// Purge deletes a few published rows and says whether there may be more.
type Purge func(ctx context.Context) (deleted int, more bool, err error)

const (
	purgeEvery = 15 * time.Second
	// purgeWaitFactor times the duration of a delete is the wait after it, so that claims come first.
	purgeWaitFactor = 2
)

// runRetention deletes published rows until ctx ends. Its failures trip no breaker.
func (p *Pipeline) runRetention(ctx context.Context) {
	if p.config.Purge == nil {
		return
	}
	for Sleep(ctx, purgeEvery) == nil && p.database.waitHealthy(ctx) == nil && p.ownership.waitHealthy(ctx) == nil {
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
		p.observe(TaskFailed{Task: "delete published rows", Err: err})
	}
	return err == nil && more && Sleep(ctx, purgeWaitFactor*took) == nil
}
