//go:build verify

//verify:check load/database

package cost

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	singleCommits = 100
	backlogEvents = 8_000
)

// writeBudgets limit what a relay writes for each event, in batches of one event and in a drain.
// Single events use up to 25 more transaction ids in a run, so their limits lie just below one more
// id per batch.
var writeBudgets = []struct {
	delivery      settings.Delivery
	single, drain writes
}{
	{settings.AtLeastOnce, writes{150, 1.9}, writes{75, 0.005}},
	{settings.ExactlyOnce, writes{850, 2.9}, writes{125, 0.01}},
}

// The figures are in docs/reference/database-load.md#wal-and-transaction-ids. WAL and transaction
// ids belong to the whole server, so the cases take turns on a server of their own.
func TestWALAndTransactionIDsKeepTheirBudgets(t *testing.T) {
	t.Parallel()
	server := startServer(t)
	for _, b := range writeBudgets {
		t.Run(string(b.delivery), func(t *testing.T) {
			f := newFixture(t, server, budgetOf(settings.PresetQueue, b.delivery))
			singleInsert := f.writesPerEvent(singleCommits, func() {
				for range singleCommits {
					f.insert(1)
				}
			})
			bulkInsert := f.writesPerEvent(backlogEvents, func() { f.insert(backlogEvents) })

			// The relay's start, its schema check and its first drain are not counted.
			var isChecked atomic.Bool
			published := make(chan struct{}, 1)
			f.start(func(notice pipeline.Notice) {
				switch notice.(type) {
				case pipeline.SchemaChecked:
					isChecked.Store(true)
				case pipeline.Published:
					select {
					case published <- struct{}{}:
					default:
					}
				}
			})
			f.await("the first schema check ends", isChecked.Load)
			f.awaitEmptyOutbox()
			<-published
			database.Exec(t, f.Owner, "VACUUM outbox")

			single := f.writesPerEvent(singleCommits, func() {
				for range singleCommits {
					f.insert(1)
					select {
					case <-published:
					case <-time.After(patience):
						require.FailNow(t, "the event is not published")
					}
				}
				f.awaitEmptyOutbox()
			}).minus(singleInsert)
			drain := f.writesPerEvent(backlogEvents, func() {
				f.insert(backlogEvents)
				f.awaitEmptyOutbox()
			}).minus(bulkInsert)
			vacuum := f.writesPerEvent(singleCommits+backlogEvents, func() { database.Exec(t, f.Owner, "VACUUM outbox") })

			t.Logf("per event in single commits: INSERT %+v, relay %+v", singleInsert, single)
			t.Logf("per event in a backlog: INSERT %+v, relay %+v, VACUUM %+v", bulkInsert, drain, vacuum)
			require.Positive(t, min(single.walBytes, single.transactionIDs, drain.walBytes, drain.transactionIDs))
			assert.LessOrEqual(t, single.walBytes, b.single.walBytes, "WAL of a single event")
			assert.LessOrEqual(t, single.transactionIDs, b.single.transactionIDs, "transaction ids of a single event")
			assert.LessOrEqual(t, drain.walBytes, b.drain.walBytes, "WAL per event of a drain")
			assert.LessOrEqual(t, drain.transactionIDs, b.drain.transactionIDs, "transaction ids per event of a drain")
		})
	}
}

// writes is what the server has written or used up, without full-page images.
type writes struct{ walBytes, transactionIDs float64 }

func (w writes) minus(other writes) writes {
	return writes{w.walBytes - other.walBytes, w.transactionIDs - other.transactionIDs}
}

func (f *fixture) writesPerEvent(events float64, work func()) writes {
	read := func() (w writes) {
		const positions = "SELECT (pg_current_wal_insert_lsn() - '0/0')::float8, pg_snapshot_xmax(pg_current_snapshot())::text::float8"
		require.NoError(f.t, f.admin.QueryRow(f.t.Context(), positions).Scan(&w.walBytes, &w.transactionIDs))
		return w
	}
	before := read()
	work()
	used := read().minus(before)
	return writes{used.walBytes / events, used.transactionIDs / events}
}

func (f *fixture) awaitEmptyOutbox() {
	f.await("the outbox is empty", func() (isEmpty bool) {
		require.NoError(f.t, f.admin.QueryRow(f.t.Context(), "SELECT NOT EXISTS (SELECT FROM outbox)").Scan(&isEmpty))
		return isEmpty
	})
}
