// Package stall measures process stalls: a frozen process or machine, CPU starvation or CPU
// throttling. Leases keep running during a stall.
package stall

import (
	"context"
	"io/fs"
	"os"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// reportEvery is the least time between two reports. It leaves half a tick of slack, so that a
// report falls on every full second.
const reportEvery = time.Second - event.Tick/2

// Watch reports the longest stall of each second until ctx ends. All CPU throttling of that second
// counts as one stall. Other stalls are measured as the delay of a timer, and can seem up to
// event.Tick shorter.
func Watch(ctx context.Context, report func(time.Duration)) {
	watch(ctx, os.DirFS("/"), report)
}

func watch(ctx context.Context, root fs.FS, report func(time.Duration)) {
	throttled := throttling(root)
	last := time.Now()
	reported, longest := last, time.Duration(0)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(event.UntilNext(event.Tick)):
		}
		now := time.Now()
		longest = max(longest, elapsed(last, now)-event.Tick)
		last = now
		if took := elapsed(reported, now); took >= reportEvery {
			report(max(longest, min(throttled(), took)))
			reported, longest = now, 0
		}
	}
}

// elapsed returns the time between two instants. It also reads the wall clock, because the
// monotonic one stops while the machine is suspended.
func elapsed(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from.Round(0)))
}
