package pipeline

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestNoClaimUntilDependenciesAreHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		f.broker.set(errors.New("no such topic"))
		stop := f.start(t)
		time.Sleep(time.Minute)
		_, _, _, claims := f.store.snapshot()
		require.Zero(t, claims)
		require.False(t, f.pipeline.Ready())
		require.Less(t, f.broker.count(), 30, "the check backs off")

		f.broker.set(nil)
		time.Sleep(10 * time.Second)
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 5, "it goes on by itself")
		stop()
	})
}

func TestBreakerReportsOnlyChangedCauses(t *testing.T) {
	var reported []error
	c := Config{Diagnose: diagnoseFake}
	on(&c, func(n BreakerTripped) { reported = append(reported, n.Err) })
	g := newBreaker(Database, c)
	down := &fakeError{problem.Problem{Code: problem.Unreachable}}
	wrong := &fakeError{problem.Problem{Code: problem.AuthenticationFailed}}
	for _, err := range []error{down, down, wrong, wrong, down} {
		g.trip(err)
	}
	require.Equal(t, []error{down, wrong, down}, reported)
	g.reset()
	g.trip(down)
	require.Len(t, reported, 4)
}

func TestFailingClaimBacksOffDespiteHealthyCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		for range 100_000 {
			f.store.claimErr = append(f.store.claimErr, errors.New("a trigger raises"))
		}
		stop := f.start(t)
		time.Sleep(time.Minute)
		stop()
		_, _, _, claims := f.store.snapshot()
		require.Less(t, claims, 40)
		require.Greater(t, claims, 5)
	})
}

func TestSuccessResetsBreakerBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		failures := 3
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			failures--
			if failures >= 0 {
				return allOfKind(batch, event.Unsent), errors.New("away")
			}
			return allOfKind(batch, event.Published), nil
		}
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 5)
		require.Zero(t, f.pipeline.broker.mu.failures, "the next one is probed at once")
	})
}

func TestBrokerCheckHasTimeForSeveralSlowConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		f.withWorkers(1, func(c *Config) {
			c.CheckBroker = func(ctx context.Context) error { return job.SleepExactly(ctx, 40*time.Second) }
		})
		defer f.start(t)()
		time.Sleep(45 * time.Second)
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 5)
	})
}
