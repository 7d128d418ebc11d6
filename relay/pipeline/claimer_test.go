package pipeline

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPayloadsNeverExceedTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const budget = 40 << 10
		f := newFixture(500)
		f.store.payload = 1 << 10
		f.publisher.took = 50 * time.Millisecond
		var most int64
		events := -1
		f.withWorkers(3, func(c *Config) {
			c.MaxBytes = budget
			on(c, func(n InFlightChanged) { events, most = n.Events, max(most, n.Bytes) })
		})
		stop := f.start(t)
		time.Sleep(30 * time.Second)
		stop()
		sent, _, _, _ := f.store.snapshot()
		require.Len(t, sent, 500)
		require.LessOrEqual(t, most, int64(budget))
		require.Greater(t, most, int64(budget/2), "and it is used")
		require.Zero(t, events)
		require.EqualValues(t, budget/4, f.store.asked[0].Bytes)
	})
}

func TestClaimerWaitsOnlyAfterPartialBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(95)
		f.publisher.took = 0
		var at []time.Time
		c := f.config()
		on(&c, func(Claimed) { at = append(at, time.Now()) })
		f.pipeline = New(c)
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		require.Less(t, at[9].Sub(at[0]), time.Millisecond, "nine full ones and the part one")
		rest := at[10].Sub(at[9])
		require.GreaterOrEqual(t, rest, 2*time.Millisecond)
		require.LessOrEqual(t, rest, 5*time.Millisecond)
	})
}
