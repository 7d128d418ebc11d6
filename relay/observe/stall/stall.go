// Package stall measures process stalls: a frozen process or machine, CPU starvation or CPU throttling.
// Leases keep running during a stall.
package stall

import (
	"context"
	"io/fs"
	"os"
	"time"
)

const (
	// tick is the period of the timer whose delay is measured. A stall can seem that much shorter; a faster timer would be
	// the largest cost of an idle relay.
	tick        = 100 * time.Millisecond
	reportEvery = time.Second
)

// Watch reports the longest stall of each second until ctx ends. All CPU throttling of that second counts as one
// stall.
func Watch(ctx context.Context, report func(time.Duration)) {
	watch(ctx, os.DirFS("/"), report)
}

func watch(ctx context.Context, root fs.FS, report func(time.Duration)) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	throttled := throttling(root)
	last := time.Now()
	reported, longest := last, time.Duration(0)
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		now := time.Now()
		longest = max(longest, elapsed(last, now)-tick)
		last = now
		if took := elapsed(reported, now); took >= reportEvery {
			report(max(longest, min(throttled(), took)))
			reported, longest = now, 0
		}
	}
}

// elapsed also reads the wall clock, because the monotonic one stops while the machine is suspended.
func elapsed(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from.Round(0)))
}
