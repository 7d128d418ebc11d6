package pipeline

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestSuspectedPoisonIsPublishedInIsolation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(60)
		f.store.poison = []string{"s1", "s2", "s3"}
		f.publisher.took = time.Second
		inFlight, alone := 0, true
		f.publisher.during = func(batch event.Batch, begin bool) {
			if begin {
				inFlight++
			}
			if batch.Events[0].ID[0] == 's' {
				alone = alone && inFlight == 1
			}
			if !begin {
				inFlight--
			}
		}
		f.withWorkers(3, nil)
		stop := f.start(t)
		time.Sleep(time.Minute)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 63)
		require.True(t, alone)
		require.Equal(t, testPolicy.MaxAttempts, f.store.asked[1].MaxAttempts)
	})
}

func TestPoisonAndOrdinaryClaimsAlternate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(1000)
		for i := range 200 {
			f.store.poison = append(f.store.poison, "s"+strconv.Itoa(i))
		}
		stop := f.start(t)
		time.Sleep(10 * time.Second)
		stop()
		for i, request := range f.store.asked {
			poisonLeft := i < 40
			require.Equal(t, poisonLeft && i%2 == 1, request.SuspectedPoison, "claim %d", i)
		}
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 1200)
	})
}

func TestSuspectedPoisonWaitsForNoNotification(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		for i := range 50 {
			f.store.poison = append(f.store.poison, "s"+strconv.Itoa(i))
		}
		f.withWorkers(1, func(c *Config) { c.Notifications, c.Listening = make(chan struct{}), func() bool { return true } })
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 50)
	})
}

func TestEmptyPoisonClaimsBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(0)
		f.store.poisonElsewhere = true
		stop := f.start(t)
		time.Sleep(time.Minute)
		stop()
		poison := 0
		for _, request := range f.store.asked {
			if request.SuspectedPoison {
				poison++
			}
		}
		require.LessOrEqual(t, poison, 11)
		require.Greater(t, poison, 5)
		require.Less(t, len(f.store.asked), 1000)
	})
}

func TestShutdownSkipsPoisonClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.store.poison = []string{"s"}
		f.publisher.took = 5 * time.Second
		stop := f.start(t)
		time.Sleep(time.Second) // The claimer waits for the first batch to end.
		begin := time.Now()
		stop()
		require.Less(t, time.Since(begin), 6*time.Second)
		require.Equal(t, []string{"s"}, f.store.poison, "not claimed")
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 10)
	})
}

func TestNoPoisonClaimDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.store.poison = []string{"s"}
		f.publisher.answer = func(batch event.Batch) ([]event.Outcome, error) {
			f.broker.set(errors.New("away"))
			return allOfKind(batch, event.Unsent), errors.New("away")
		}
		stop := f.start(t)
		time.Sleep(time.Minute)
		stop()
		require.Equal(t, []string{"s"}, f.store.poison)
	})
}
