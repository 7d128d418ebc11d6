// Package job starts, paces and stops the background jobs of a relay. A job is a function that
// works until its context ends.
package job

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"
)

// Job works until ctx ends. It may return earlier if the settings leave it nothing to do. A job
// that meets an error logs it with LogFailure, and tries again.
type Job func(ctx context.Context)

// Start runs each job in its own goroutine, until ctx ends or stop is called. stop returns when all
// the jobs have returned. Pass context.WithoutCancel for jobs that must keep running while the
// relay shuts down.
func Start(ctx context.Context, jobs ...Job) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, run := range jobs {
		running.Go(func() { run(ctx) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// LogFailure logs an error of a task that its job will try again.
func LogFailure(log *slog.Logger, task string, err error) {
	log.Warn("background task failed, will retry", "task", task, "error", err)
}

// Sleep waits for Jittered(d) or until ctx ends.
func Sleep(ctx context.Context, d time.Duration) error { return SleepExactly(ctx, Jittered(d)) }

// SleepExactly waits for d or until ctx ends. It is for jobs that must report within a fixed time.
func SleepExactly(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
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
