package shards_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/journal"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// lockRecord locks the record of a key's shard, as a settle does that has arrived in part.
func (q *journaledQueue) lockRecord(key string) (unlock func()) {
	conn := q.Begin("SELECT FROM relayfleet_journal WHERE shard = hashtextextended('" + key + "', 0) & 31 FOR UPDATE")
	return func() { database.Exec(q.t, conn, "ROLLBACK") }
}

func (q *journaledQueue) awaitDrain(r relay) (published string) {
	q.t.Helper()
	outboxtest.Eventually(q.t, "events are published", func() bool { published = q.drain(r); return published != "" })
	return published
}

func TestShardWithALockedRecordGetsNoClaimAndTheOthersGoOn(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	q.kill(q.idleRelay())
	unlock := q.lockRecord("a")
	q.Insert("a1 b1 c1")
	r := q.relay()
	require.Equal(t, "b1 c1", q.drain(r))
	unlock()
	require.Equal(t, "a1", q.awaitDrain(r))
	q.requireInDoubt(r, 0)
}

func TestRecordThatIsLockedUnderItsOwnerStopsOnlyItsShard(t *testing.T) {
	t.Parallel()
	q := newJournaledQueue(t)
	r := q.idleRelay()
	unlock := q.lockRecord("a")
	q.Insert("a1 b1")
	b := r.Claim()
	require.ErrorIs(t, b.Journal.Write(t.Context(), event.Progress{Entry: entryOf(b)}), journal.ErrOvertaken)
	r.Finish(b)
	require.Equal(t, "b1", q.drain(r))
	unlock()
	require.Equal(t, "a1", q.awaitDrain(r))
	q.requireInDoubt(r, 0)
}

// One of the two keys has the entry's home.
func TestEntryWithALockedRecordHoldsOnlyItsShards(t *testing.T) {
	t.Parallel()
	for _, locked := range []string{"a", "b"} {
		t.Run(locked, func(t *testing.T) {
			q := newJournaledQueue(t)
			next := q.killWithEntry("a1 b1")
			unlock := q.lockRecord(locked)
			q.Insert("c1")
			require.Equal(t, "c1", q.awaitDrain(next))
			unlock()
			q.finish(next, q.awaitRepeat(next, "a1 b1"), "")
			require.Empty(t, q.drain(next))
			q.requireInDoubt(next, 0)
		})
	}
}
