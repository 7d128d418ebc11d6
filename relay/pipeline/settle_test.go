package pipeline

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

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
		on(&c, func(n SettleFailed) { unrecorded, after = n.Rows, time.Since(begin) })
		f.pipeline = New(c)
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
		on(&c, func(n SettleFailed) { unrecorded += n.Rows })
		f.pipeline = New(c)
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

// The locked event is published again, and would follow the later events of its key if those were
// recorded.
func TestLockedRowBlocksLaterEventsOfItsKey(t *testing.T) {
	sent, unrecorded := lockOneOf500(t, true)
	require.Len(t, sent, 475)
	require.Contains(t, sent, "240")
	require.NotContains(t, sent, "260")
	require.Equal(t, 25, unrecorded)
}

// Only a timeout says that writes are too large. Of the eight parts into which a locked row divides
// a settle, the seven without it stay whole, even if they come after its first failure.
func TestLockedRowLeavesTheOtherPartsOfASettleWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(512)
		f.store.locked = "0"
		var sizes []int
		f.withWorkers(1, func(c *Config) {
			c.BatchSize = 512
			on(c, func(n Settled) { sizes = append(sizes, n.Rows.Sent) })
		})
		stop := f.start(t)
		time.Sleep(f.store.lease - time.Second)
		stop()
		require.Equal(t, slices.Repeat([]int{64}, 7), sizes[:7])
	})
}

// slowSettles times out on more than ten rows.
type slowSettles struct{ *fakeStore }

func (s slowSettles) Settle(ctx context.Context, b event.Batch, settlements []event.Settlement) (event.RowCounts, error) {
	if len(indexes(settlements, func(s event.Settlement) bool { return s.Action != event.Leave })) > 10 {
		time.Sleep(5 * time.Second)
		return event.RowCounts{}, &fakeError{problem.Problem{Code: problem.DatabaseFailed, Overload: true, Splittable: true}}
	}
	return s.fakeStore.Settle(ctx, b, settlements)
}

func TestTimeoutDividesAllPartsOfASettle(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(500)
			f.withWorkers(1, func(c *Config) { c.Store, c.BatchSize, c.Ordered = slowSettles{f.store}, 500, ordered })
			defer f.start(t)()
			time.Sleep(12 * time.Second)
			sent, _, _, _ := f.store.snapshot()
			require.Len(t, sent, 500, "two timeouts are enough")
			if ordered { // A crash between two parts must not leave an event whose successors are recorded.
				for i, id := range sent {
					require.Equal(t, strconv.Itoa(i), id)
				}
			}
		})
	}
}

// spellOfTimeouts lets the first settles time out whatever their size. Each later one takes a round
// trip, and perRow for each row.
type spellOfTimeouts struct {
	*fakeStore
	timeouts []time.Duration
	perRow   time.Duration
	calls    int
}

func (s *spellOfTimeouts) Settle(ctx context.Context, b event.Batch, settlements []event.Settlement) (event.RowCounts, error) {
	s.calls++
	if s.calls <= len(s.timeouts) {
		time.Sleep(s.timeouts[s.calls-1])
		return event.RowCounts{}, errors.Join(&fakeError{problem.Problem{Code: problem.Unreachable, Splittable: true}}, context.DeadlineExceeded)
	}
	rows := len(indexes(settlements, func(s event.Settlement) bool { return s.Action != event.Leave }))
	time.Sleep(30*time.Millisecond + time.Duration(rows)*s.perRow)
	return s.fakeStore.Settle(ctx, b, settlements)
}

func TestSettleGrowsAgainAfterQuickSuccesses(t *testing.T) {
	const statement, response = 5 * time.Second, 10 * time.Second
	for name, spell := range map[string]spellOfTimeouts{
		"statements time out": {timeouts: slices.Repeat([]time.Duration{statement}, 4)},
		"the path is silent":  {timeouts: []time.Duration{response, statement, statement, statement}},
		"rows stay slow":      {timeouts: []time.Duration{statement}, perRow: 40 * time.Millisecond},
	} {
		for _, ordered := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				f, store, slowest := newFixture(500), spell, time.Duration(0)
				store.fakeStore, f.store.keys = f.store, 10
				f.withWorkers(1, func(c *Config) {
					c.Store, c.BatchSize, c.Ordered = &store, 500, ordered
					on(c, func(n Settled) { slowest = max(slowest, n.Took) })
				})
				stop := f.start(t)
				time.Sleep(f.store.lease - time.Second)
				sent, _, _, _ := f.store.snapshot()
				stop()
				require.Len(t, sent, 500, name)
				require.Less(t, slowest, statement, name)
				require.True(t, !ordered || isInOrderByKey(sent, f.store.keys), name)
			})
		}
	}
}

// isInOrderByKey reports whether the ids of each of the fake store's keys rise.
func isInOrderByKey(ids []string, keys int) bool {
	latest := map[int]int{}
	for _, text := range ids {
		id, err := strconv.Atoi(text)
		if err != nil || id < latest[id%keys] {
			return false
		}
		latest[id%keys] = id
	}
	return true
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
		on(&c, func(n Settled) { stale += n.Rows.Stale })
		on(&c, func(BreakerTripped) { paused++ })
		f.pipeline = New(c)
		stop := f.start(t)
		time.Sleep(2 * time.Minute)
		stop()
		require.Equal(t, 3, stale, "the guard refuses them, and they are counted")
		require.Zero(t, paused, "the database is not to blame")
	})
}

func TestSettlerKeepsNoPayloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(10)
		f.store.payload = 100
		kept := 0
		c := f.config()
		on(&c, func(n Settled) {
			for _, e := range n.Batch.Events {
				kept += len(e.Payload)
			}
		})
		f.pipeline = New(c)
		stop := f.start(t)
		time.Sleep(time.Second)
		stop()
		require.Zero(t, kept)
	})
}
