package pipeline

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for Jittered(d) or until ctx ends.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(Jittered(d))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Jittered returns d ± 10 %, so that the relays of a fleet do not act in step.
func Jittered(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.9 + 0.2*rand.Float64())) //nolint:gosec // Jitter needs no secrecy.
}
