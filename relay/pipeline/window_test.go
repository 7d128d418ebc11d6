package pipeline

import (
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestEveryClaimFollowsTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var window atomic.Int64
		window.Store(1000)
		f, store := newShardFixture(30, 1, func(c *Config) { c.Window, c.MaxBytes = window.Load, 5000 })
		store.payload = 100
		var sizes []int
		f.publisher.during = func(b event.Batch, begin bool) {
			if begin {
				sizes = append(sizes, len(b.Events))
				window.Store(400)
			}
		}
		f.runFor(t, time.Minute)
		require.Equal(t, []int{10, 4, 4, 4, 4, 4}, sizes)
		require.Equal(t, 1, store.combined, "the second claim shared the round trip of a settle")
		require.EqualValues(t, 5000, store.asked[0].ReadBytes)
	})
}

func TestEventsAboveTheWindowTakeTurns(t *testing.T) {
	for payload, want := range map[int]int{100: 4, 200: 2, 900: 1} {
		synctest.Test(t, func(t *testing.T) {
			f, store := newShardFixture(20, 4, func(c *Config) {
				c.Window, c.BatchSize = func() int64 { return 100 }, 1
			})
			store.payload = payload
			// Each send ends at its own moment. Otherwise two workers could both find room for a claim.
			var sends atomic.Int64
			f.publisher.answer = func(b event.Batch) ([]event.Outcome, error) {
				time.Sleep(time.Nanosecond << sends.Add(1))
				return allOfKind(b, event.Published), nil
			}
			f.runFor(t, time.Minute)
			require.Len(t, store.sent, 20)
			require.Equal(t, want, store.maxOpen, "events of %d bytes", payload)
		})
	}
}

// While a large event fills the link, a worker that has settled a small one must not claim either.
func TestWorkerDoesNotClaimWhileTheLinkIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var window atomic.Int64
		window.Store(math.MaxInt64)
		f, store := newShardFixture(20, 2, func(c *Config) { c.Window, c.BatchSize = window.Load, 1 })
		store.payload = 900
		var sends atomic.Int64
		f.publisher.answer = func(b event.Batch) ([]event.Outcome, error) {
			n := sends.Add(1)
			time.Sleep(time.Duration(n*n) * time.Second) // The first takes 1 s, and the second 4 s.
			return allOfKind(b, event.Published), nil
		}
		defer f.start(t)()
		time.Sleep(time.Second / 2)
		window.Store(100)
		time.Sleep(2 * time.Second)
		require.EqualValues(t, 2, sends.Load())
	})
}
