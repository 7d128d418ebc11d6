package relay

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
)

// fixture is a pipeline over fakes, for use with synctest.
type fixture struct {
	store            *fakeStore
	publisher        *fakePublisher
	database, broker fakeCheck
	relay            *Relay
}

func newFixture(rows int) *fixture {
	ids := make([]string, rows)
	for i := range ids {
		ids[i] = strconv.Itoa(i)
	}
	f := &fixture{store: newFakeStore(ids...), publisher: &fakePublisher{took: time.Millisecond}}
	f.relay = New(f.config())
	return f
}

func (f *fixture) config() Config {
	return Config{
		Store: f.store, Abilities: capable, Publishers: []Publisher{f.publisher}, CheckDatabase: f.database.check, CheckBroker: f.broker.check,
		BatchSize: 10, Retry: testPolicy, Grace: 10 * time.Second,
	}
}

// start runs the relay; the returned function stops it and waits for its end.
func (f *fixture) start(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f.relay.Run(ctx)
	}()
	return func() { cancel(); <-ended }
}

func TestEveryRowIsPublishedAndSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(25)
		stop := f.start(t)
		time.Sleep(5 * time.Second)
		stop()
		sent, released, _, _ := f.store.snapshot()
		require.Len(t, sent, 25)
		require.Empty(t, released)
		require.True(t, f.relay.Ready())
	})
}

func TestNoClaimUntilDependenciesAreHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		f.broker.set(errors.New("no such topic"))
		stop := f.start(t)
		time.Sleep(time.Minute)
		_, _, _, claims := f.store.snapshot()
		require.Zero(t, claims)
		require.False(t, f.relay.Ready())
		require.Less(t, f.broker.count(), 30, "the check backs off")

		f.broker.set(nil)
		time.Sleep(10 * time.Second)
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 5, "it goes on by itself")
		stop()
	})
}

func TestOutageReleasesUnsentEventsAndStopsClaiming(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			f.broker.set(errors.New("connection refused"))
			outcomes := allOfKind(batch, event.Unsent)
			outcomes[0].Kind = event.Unknown
			return outcomes, errors.New("connection refused")
		}
		stop := f.start(t)
		time.Sleep(time.Minute)
		sent, released, unknown, claims := f.store.snapshot()
		require.Empty(t, sent)
		require.ElementsMatch(t, []string{"1", "2", "3", "4"}, released)
		require.Equal(t, []string{"0"}, unknown, "kept by its lease, its attempt given back")
		require.LessOrEqual(t, claims, 3, "no claim while the broker is out")

		f.publisher.mu.Lock()
		f.publisher.answer = nil
		f.publisher.mu.Unlock()
		f.broker.set(nil)
		time.Sleep(10 * time.Second)
		sent, _, _, _ = f.store.snapshot()
		require.ElementsMatch(t, []string{"1", "2", "3", "4"}, sent)
		stop()
	})
}

func TestSettleIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		f.store.settleErr = []error{errors.New("reset"), errors.New("reset"), errors.New("reset")}
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 3)
	})
}

func TestSettleGivesUpAtLeaseEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		for range 1000 {
			f.store.settleErr = append(f.store.settleErr, errors.New("down"))
		}
		unrecorded, begin := 0, time.Now()
		var after time.Duration
		c := f.config()
		c.Events = Events{Abandoned: func(_ event.Batch, rows int, _ error) { unrecorded, after = rows, time.Since(begin) }}
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(40 * time.Second)
		stop()
		require.Equal(t, 3, unrecorded)
		require.Equal(t, f.store.lease, after, "another relay may have the rows from then on")
		sent, released, _, _ := f.store.snapshot()
		require.Empty(t, sent)
		require.Empty(t, released)
	})
}

// lockOneOf500 settles a batch with ten keys while its 251st row stays locked.
func lockOneOf500(t *testing.T, ordered bool) (sent []string, unrecorded int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(500)
		f.store.locked, f.store.keys = "250", 10
		c := f.config()
		c.BatchSize, c.Ordered = 500, ordered
		c.Events = Events{Abandoned: func(_ event.Batch, rows int, _ error) { unrecorded += rows }}
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(f.store.lease + time.Second)
		stop()
		sent, _, _, _ = f.store.snapshot()
	})
	return sent, unrecorded
}

func TestLockedRowDoesNotBlockOthers(t *testing.T) {
	sent, unrecorded := lockOneOf500(t, false)
	require.Len(t, sent, 499)
	require.Equal(t, 1, unrecorded)
}

// The locked event is published again, and would follow the later events of its key if those were recorded.
func TestLockedRowBlocksLaterEventsOfItsKey(t *testing.T) {
	sent, unrecorded := lockOneOf500(t, true)
	require.Len(t, sent, 475)
	require.Contains(t, sent, "240")
	require.NotContains(t, sent, "260")
	require.Equal(t, 25, unrecorded)
}

func TestSettleAfterStallCountsStaleRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			time.Sleep(2 * batch.Lease)
			return allOfKind(batch, event.Published), nil
		}
		stale, paused := 0, 0
		c := f.config()
		c.Events = Events{
			Settled: func(_ event.Batch, done event.Settled, _ time.Duration) { stale += done.Stale },
			Paused:  func(Dependency, error) { paused++ },
		}
		f.relay = New(c)
		stop := f.start(t)
		time.Sleep(2 * time.Minute)
		stop()
		require.Equal(t, 3, stale, "the guard refuses them, and they are counted")
		require.Zero(t, paused, "the database is not to blame")
	})
}

func TestBreakerReportsOnlyChangedCauses(t *testing.T) {
	var reported []error
	g := newBreaker(Database, Tee(Events{Paused: func(_ Dependency, err error) { reported = append(reported, err) }}))
	down := &outbox.Problem{Code: outbox.Unreachable, Err: errors.New("refused")}
	wrong := &outbox.Problem{Code: outbox.AuthenticationFailed, Err: errors.New("wrong password")}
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

func TestShutdownFinishesStartedBatchesAndReleasesOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(30)
		f.publisher.took = 3 * time.Second
		stop := f.start(t)
		time.Sleep(time.Second) // One batch is being sent, one is claimed and waits.
		begin := time.Now()
		stop()
		require.Less(t, time.Since(begin), 4*time.Second)
		sent, released, _, _ := f.store.snapshot()
		require.Len(t, sent, 10)
		require.Len(t, released, 10)
	})
}

func TestShutdownRetriesLastSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.took = time.Hour
		failing := errors.New("reset")
		f.store.releaseErr = []error{failing, failing, failing}
		stop := f.start(t)
		time.Sleep(time.Second)
		stop() // The grace ends the sends, and with them the context of all work.
		_, _, unknown, _ := f.store.snapshot()
		require.Len(t, unknown, 10, "their attempts are given back at the fourth try")
	})
}

func TestShutdownEndsWithUnresponsiveBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.took = time.Hour
		stop := f.start(t)
		time.Sleep(time.Second)
		begin := time.Now()
		stop()
		require.LessOrEqual(t, time.Since(begin), 10*time.Second+SettleGrace)
		_, _, unknown, _ := f.store.snapshot()
		require.Len(t, unknown, 10)
	})
}

func TestTheWrongNumberOfOutcomesSettlesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		f.publisher.answer = func(event.Batch) ([]event.Outcome, error) {
			f.broker.set(errors.New("stay tripped"))
			return []event.Outcome{{Kind: event.Published}}, nil
		}
		stop := f.start(t)
		time.Sleep(5 * time.Second)
		stop()
		sent, _, unknown, _ := f.store.snapshot()
		require.Empty(t, sent)
		require.Len(t, unknown, 3)
	})
}

func TestIdlePollingBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		_, _, _, claims := f.store.snapshot()
		require.Less(t, claims, 100)
		require.Greater(t, claims, 50)
	})
}

func TestSuccessResetsBreakerBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(5)
		failures := 3
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			if failures--; failures >= 0 {
				return allOfKind(batch, event.Unsent), errors.New("away")
			}
			return allOfKind(batch, event.Published), nil
		}
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 5)
		require.Zero(t, f.relay.broker.mu.failures, "the next one is probed at once")
	})
}
