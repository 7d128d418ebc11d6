package relay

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
func (r *Relay) runRetention(ctx context.Context) {
	if r.config.Purge == nil {
		return
	}
	for Sleep(ctx, purgeEvery) == nil && r.database.waitHealthy(ctx) == nil && r.table.waitHealthy(ctx) == nil {
		for more := true; more && ctx.Err() == nil; {
			more = r.purgeOnce(ctx)
		}
	}
}

func (r *Relay) purgeOnce(ctx context.Context) (more bool) {
	begin := time.Now()
	deleted, more, err := r.config.Purge(ctx)
	took := time.Since(begin)
	switch {
	case err == nil && deleted > 0:
		r.observe(Purged{Rows: deleted, Took: took})
	case err != nil && ctx.Err() == nil:
		r.observe(TaskFailed{Task: "delete published rows", Err: err})
	}
	return err == nil && more && Sleep(ctx, purgeWaitFactor*took) == nil
}
