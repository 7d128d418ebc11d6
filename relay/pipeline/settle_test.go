package pipeline

import (
	"context"
	"errors"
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
		})
	}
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
