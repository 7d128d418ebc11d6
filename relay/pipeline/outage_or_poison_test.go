package pipeline

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

var errNoAck = errors.New("no answer")

// neverAcknowledge gives unknown outcomes to every batch that contains the event.
func neverAcknowledge(id string) func(event.Batch) ([]event.Outcome, error) {
	return func(b event.Batch) ([]event.Outcome, error) {
		for _, e := range b.Events {
			if e.ID == id {
				return allOfKind(b, event.Unknown), errNoAck
			}
		}
		return allOfKind(b, event.Published), nil
	}
}

func countFailures(suspected, paused *int) func(*Config) {
	return func(c *Config) {
		on(c, func(PoisonSuspected) { *suspected++ })
		on(c, func(BreakerTripped) { *paused++ })
	}
}

func TestUnknownOutcomeFromHealthyBrokerSuggestsPoison(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(40)
		f.publisher.answer = neverAcknowledge("0")
		suspected, paused := 0, 0
		f.withWorkers(3, countFailures(&suspected, &paused))
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		sent, released, unknown, _ := f.store.snapshot()
		require.Len(t, sent, 30, "the other batches go on")
		require.Empty(t, unknown, "its attempts stay charged")
		require.Empty(t, released)
		require.Equal(t, []int{1, 0}, []int{suspected, paused})
	})
}

func TestUnsentEventsOfPoisonBatchAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		first := true
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			outcomes := allOfKind(batch, event.Published)
			if !first {
				return outcomes, nil
			}
			first = false
			outcomes[0].Kind, outcomes[1].Kind = event.Unknown, event.Unsent
			return outcomes, errNoAck
		}
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		sent, released, unknown, _ := f.store.snapshot()
		require.Len(t, sent, 9)
		require.Equal(t, []string{"1"}, released)
		require.Empty(t, unknown)
	})
}

func TestUnsentBatchIsNotSuspectedPoison(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) { return allOfKind(batch, event.Unsent), errNoAck }
		suspected, paused := 0, 0
		f.withWorkers(1, countFailures(&suspected, &paused))
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		require.Zero(t, suspected)
		require.Positive(t, paused)
		require.Less(t, paused, 20, "the breaker backs off")
	})
}

func TestFailedHealthCheckMeansOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			f.broker.set(errNoAck)
			return allOfKind(batch, event.Unknown), errNoAck
		}
		suspected, paused := 0, 0
		f.withWorkers(3, countFailures(&suspected, &paused))
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		_, _, unknown, _ := f.store.snapshot()
		require.Len(t, unknown, 10, "attempts are given back")
		require.Equal(t, []int{0, 1}, []int{suspected, paused})
	})
}

func TestBrokerWithoutReplicasIsAnOutageAlthoughItsHealthCheckPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.publisher.answer = neverAcknowledge("0")
		suspected, paused := 0, 0
		f.withWorkers(1, func(c *Config) {
			countFailures(&suspected, &paused)(c)
			c.Diagnose = func(Dependency, error) problem.Problem {
				return problem.Problem{Code: problem.BrokerFailed, Outage: true}
			}
		})
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		require.Zero(t, suspected)
		require.Positive(t, paused)
	})
}

func TestSlowHealthCheckMeansOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.store.lease = 10 * time.Second
		f.publisher.took = 7 * time.Second
		f.publisher.answer = neverAcknowledge("0")
		f.broker.hangsAfter = 1
		suspected, paused := 0, 0
		f.withWorkers(1, countFailures(&suspected, &paused))
		stop := f.start(t)
		time.Sleep(9500 * time.Millisecond)
		_, _, unknown, _ := f.store.snapshot()
		stop()
		require.Len(t, unknown, 10, "in time: before the lease ends")
		require.Equal(t, []int{0, 1}, []int{suspected, paused})
	})
}

func TestBrokerIsHealthy(t *testing.T) {
	batch := func(ids ...string) (b event.Batch) {
		for _, id := range ids {
			b.Events = append(b.Events, event.Event{ID: id})
		}
		return b
	}
	for name, tc := range map[string]struct {
		unacknowledged []string
		published      bool
		poison         bool
		broken         error
		healthy        bool
		asked          int
	}{
		"the check decides":                               {healthy: true, asked: 1},
		"the check fails":                                 {broken: errNoAck, asked: 1},
		"other events have no answer either":              {unacknowledged: []string{"x", "y"}},
		"some of the same events have had no answer":      {unacknowledged: []string{"x", "b"}, healthy: true, asked: 1},
		"others had none, but something was published":    {unacknowledged: []string{"x"}, published: true, healthy: true, asked: 1},
		"others had none, and these are suspected poison": {unacknowledged: []string{"x"}, poison: true, healthy: true, asked: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(0)
				f.broker.set(tc.broken)
				if tc.unacknowledged != nil {
					f.pipeline.outageDetector.sawUnknown(batch(tc.unacknowledged...))
				}
				if tc.published {
					f.pipeline.outageDetector.sawPublished()
				}
				held := &leasedBatch{batch: batch("a", "b"), claimedAsPoison: tc.poison, end: time.Now().Add(30 * time.Second)}
				require.Equal(t, tc.healthy, f.pipeline.examineBroker(t.Context(), held))
				require.Equal(t, tc.asked, f.broker.count())
			})
		})
	}
}

// The broker may have failed right after another worker's success.
func TestOtherWorkersSuccessDoesNotRuleOutOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(20)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			if batch.Events[0].ID == "0" {
				time.Sleep(time.Second)
				f.broker.set(errNoAck)
				return allOfKind(batch, event.Unknown), errNoAck
			}
			return allOfKind(batch, event.Published), nil
		}
		suspected, paused := 0, 0
		f.withWorkers(2, countFailures(&suspected, &paused))
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		sent, _, unknown, _ := f.store.snapshot()
		require.Len(t, sent, 10)
		require.Len(t, unknown, 10)
		require.Equal(t, []int{0, 1}, []int{suspected, paused})
	})
}

func TestOnlyPublishedEventResetsOutageDetector(t *testing.T) {
	for kind, leaseEnd := range map[event.OutcomeKind]bool{event.Published: true, event.RetriableError: false, event.Unsent: false} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(1)
			f.pipeline.outageDetector.sawUnknown(event.Batch{})
			f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) { return allOfKind(batch, kind), nil }
			stop := f.start(t)
			time.Sleep(time.Second)
			stop()
			require.Equal(t, leaseEnd, f.pipeline.outageDetector.unacknowledged == nil)
		})
	}
}

// A broker that passes its health check and acknowledges nothing would otherwise use up the
// attempts of all events.
func TestRepeatedUnknownOutcomesMeanOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(200)
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) { return allOfKind(batch, event.Unknown), errNoAck }
		suspected, paused := 0, 0
		f.withWorkers(3, countFailures(&suspected, &paused))
		stop := f.start(t)
		time.Sleep(5 * time.Minute)
		stop()
		require.Equal(t, 1, suspected)
		require.Greater(t, paused, 5)
		require.Len(t, f.store.unknown, 190)
	})
}

func TestIsolatedUnacknowledgedEventFailsAtLastAttempt(t *testing.T) {
	for name, tc := range map[string]struct {
		attempts int
		broken   error
		failed   int
		charged  bool
	}{
		"used up":           {3, nil, 1, false},
		"not yet":           {2, nil, 0, true},
		"broker unhealthy":  {3, errNoAck, 0, false},
		"more than used up": {7, nil, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(0)
				f.store.poison = []string{"poison"}
				f.store.attempts = tc.attempts
				f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
					f.broker.set(tc.broken)
					return allOfKind(batch, event.Unknown), errNoAck
				}
				stop := f.start(t)
				time.Sleep(10 * time.Second)
				stop()
				require.Len(t, f.store.failed, tc.failed)
				if tc.failed == 1 {
					require.Contains(t, f.store.failed["poison"], "may have been published")
				}
				require.Equal(t, tc.charged, len(f.store.failed) == 0 && len(f.store.unknown) == 0)
			})
		})
	}
}
