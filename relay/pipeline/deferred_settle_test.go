package pipeline

import (
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// notifiedRelay is an idle relay by shard that claims only when a commit notifies it.
type notifiedRelay struct {
	*fixture
	shards        *fakeShardStore
	notifications chan struct{}
	commits       int
	// sent, inFlight and mostInFlight are what the relay has told its observers.
	sent, inFlight, mostInFlight atomic.Int64
}

func newNotifiedRelay(workers int) *notifiedRelay {
	r := &notifiedRelay{notifications: make(chan struct{}, 1)}
	r.fixture, r.shards = newShardFixture(0, workers, func(c *Config) {
		c.Notifications, c.Listening = r.notifications, func() bool { return true }
		on(c, func(n Settled) { r.sent.Add(int64(n.Rows.Sent)) })
		on(c, func(n InFlightChanged) {
			r.inFlight.Store(int64(n.Events))
			r.mostInFlight.Store(max(r.mostInFlight.Load(), int64(n.Events)))
		})
	})
	r.shards.defers = true
	return r
}

// commit inserts an event after a short pause, notifies the relay, and then sleeps for wait.
func (r *notifiedRelay) commit(wait time.Duration) {
	time.Sleep(2 * shardBatchWait)
	r.commits++
	r.store.mu.Lock()
	r.store.ready = append(r.store.ready, strconv.Itoa(r.commits))
	r.store.mu.Unlock()
	r.notify()
	time.Sleep(wait)
	synctest.Wait()
}

func (r *notifiedRelay) notify() { signal(r.notifications) }

func TestSettleSharesTheNextClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(4)
		defer r.start(t)()
		for range 20 {
			r.commit(10 * time.Millisecond)
		}
		require.Equal(t, 19, r.shards.combined)
		require.Equal(t, 1+20, r.store.claims, "one at the start, and one for each commit")
		require.Equal(t, []int64{19, 1}, []int64{r.sent.Load(), r.inFlight.Load()})
	})
}

func TestSettleWaitsAtMost50Milliseconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(4)
		defer r.start(t)()
		r.commit(r.publisher.took + 49*time.Millisecond)
		require.Zero(t, r.sent.Load())
		time.Sleep(time.Millisecond)
		synctest.Wait()
		require.Equal(t, []int64{1, 0}, []int64{r.sent.Load(), r.inFlight.Load()})
		require.Zero(t, r.shards.open)
	})
}

func TestStopSettlesADeferredBatchAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(4)
		stop := r.start(t)
		r.commit(10 * time.Millisecond)
		require.Zero(t, r.sent.Load())
		begin := time.Now()
		stop()
		require.Zero(t, time.Since(begin))
		require.Len(t, r.store.sent, 1)
		require.Zero(t, r.shards.open)
	})
}

func TestDeclinedSettleGoesBackToItsWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(4)
		r.shards.declines = true
		defer r.start(t)()
		r.commit(10 * time.Millisecond)
		r.commit(10 * time.Millisecond)
		require.Equal(t, []string{"1"}, r.store.sent)
		require.Equal(t, []int64{1, 1}, []int64{r.sent.Load(), r.inFlight.Load()}, "the second event is claimed all the same")
	})
}

// A claim skips the shards of a batch that is being sent, and no second notification announces
// their rows.
func TestClaimDuringASendIsRepeatedWithTheSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(4)
		r.publisher.took = 20 * time.Millisecond
		defer r.start(t)()
		r.commit(10 * time.Millisecond)
		r.notify()
		time.Sleep(10 * time.Millisecond)
		synctest.Wait()
		require.Equal(t, 1, r.shards.combined)
	})
}

func TestLastFreeWorkerDefersNoSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(1)
		defer r.start(t)()
		r.commit(r.publisher.took)
		require.EqualValues(t, 1, r.sent.Load())
	})
}

// The first batch is published while the claimer claims the second, which then takes the last free
// worker.
func TestDeferredSettleFreesItsWorkerWhenNoOtherIsFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(2)
		r.store.claimTakes, r.publisher.took = 10*time.Millisecond, 2*shardBatchWait+7*time.Millisecond
		defer r.start(t)()
		time.Sleep(time.Second)
		r.commit(10 * time.Millisecond) // The first batch is sent from 10 to 33 ms.
		r.commit(10 * time.Millisecond) // The second is claimed from 26 to 36 ms, and sent until 59 ms.
		r.notify()
		time.Sleep(shardBatchWait + time.Millisecond)
		synctest.Wait()
		r.store.mu.Lock()
		defer r.store.mu.Unlock()
		require.Equal(t, []string{"1"}, r.store.sent, "the next claim has not waited for the second batch")
	})
}

func TestDeferredBatchEndsBeforeTheNextOneBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNotifiedRelay(4)
		defer r.start(t)()
		for range 50 {
			r.commit(10 * time.Millisecond)
		}
		require.EqualValues(t, 1, r.mostInFlight.Load())
	})
}
