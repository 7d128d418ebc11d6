package outboxtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

var audits = []testCase{
	{"a probe sees a row until it is served", probeSeesWaitingRow},
	{"a probe sees no row that has to wait", probeSkipsIneligibleRows},
	{"a probe sees a row below the positions of claims", probeSeesLowRow},
	{"a probe knows when rows are hidden", probeKnowsHiddenRows},
	{"times that were left unset distort no age", unsetTimes},
	{"an age is at least the time for which a row was seen", agesOfSeenRows},
	{"rows that come and go have no age", noAgeWhileKeepingUp},
	{"rows that have to wait are unsent, but not eligible", agesOfDelayedRows},
}

// look repeats a probe that a busy machine has cut short.
func (r *Relay) look() (snapshot event.QueueSnapshot) {
	Eventually(r.t, "a probe reads all heads", func() bool {
		var err error
		snapshot, err = r.store.NewProbe()(r.t.Context())
		require.NoError(r.t, err)
		return snapshot.HasOldestRows
	})
	return snapshot
}

func probeSeesWaitingRow(t *testing.T, f fixture) {
	r := f.relay()
	r.Request.Rows = 1
	f.Begin(InsertSQL("b1") + "; ROLLBACK")
	require.Empty(t, r.look().OldestRows)
	f.Insert("a1 a2")
	first := r.look().OldestRows
	require.Len(t, first, 1)
	require.Equal(t, first, r.look().OldestRows)
	r.Publish(r.Claim())
	second := r.look()
	require.Len(t, second.OldestRows, 1)
	require.NotEqual(t, first, second.OldestRows)
	require.Empty(t, second.FreeShards)
	require.Equal(t, "a2", r.Drain())
	require.Empty(t, r.look().OldestRows)
}

func probeSkipsIneligibleRows(t *testing.T, f fixture) {
	r := f.relay()
	r.Refuse["a1"], r.Refuse["b1"] = RetryLater, Fail
	f.Insert("a1 a2 b1 b2")
	require.Empty(t, r.Drain())
	require.Empty(t, r.look().OldestRows)
	f.Exec("UPDATE outbox SET next_attempt_at = now() WHERE payload = 'a1'")
	require.Len(t, r.look().OldestRows, 1, "a due retry is eligible")
}

func probeSeesLowRow(t *testing.T, f fixture) {
	r, probe := f.relay(), f.relay().store.NewProbe()
	f.Exec("SELECT setval('outbox_id_seq', 1000000)")
	f.Insert("a1")
	require.Equal(t, "a1", r.Drain())
	_, err := probe(t.Context())
	require.NoError(t, err)
	f.Exec(InsertWithIDSQL(5, "b1") + "; UPDATE outbox SET next_attempt_at = next_attempt_at - interval '1 year' WHERE payload = 'b1'")
	Eventually(t, "the probe finds the row", func() bool {
		snapshot, err := probe(t.Context())
		require.NoError(t, err)
		return len(snapshot.OldestRows) == 1
	})
}

func probeKnowsHiddenRows(t *testing.T, f fixture) {
	r := f.relay()
	defer f.Exec("ALTER TABLE outbox DISABLE ROW LEVEL SECURITY; DROP POLICY IF EXISTS everything ON outbox; DROP POLICY IF EXISTS tenant ON outbox")
	require.False(t, r.look().RowsHidden)
	f.Exec("ALTER TABLE outbox ENABLE ROW LEVEL SECURITY")
	require.True(t, r.look().RowsHidden)
	f.Exec("CREATE POLICY everything ON outbox USING (true)")
	require.False(t, r.look().RowsHidden)
	f.Exec("CREATE POLICY tenant ON outbox AS RESTRICTIVE FOR SELECT USING (key = 'a')")
	require.True(t, r.look().RowsHidden)
}

func unsetTimes(t *testing.T, f fixture) {
	f.Exec("ALTER TABLE outbox ALTER created_at DROP NOT NULL")
	defer f.Exec("DELETE FROM outbox; ALTER TABLE outbox ALTER created_at SET NOT NULL")
	r := f.relay()
	for _, unset := range []string{"'-infinity'", "'infinity'", "'0001-01-01'", "'1970-01-01'", "NULL", "'9999-12-31'"} {
		f.Insert("a1 a2")
		// With claims by shard the due time stays NULL.
		f.Exec(fmt.Sprintf(`UPDATE outbox SET created_at = now() - interval '1 hour', next_attempt_at = next_attempt_at - interval '1 hour';
			UPDATE outbox SET created_at = %s, next_attempt_at = CASE WHEN next_attempt_at IS NOT NULL THEN LEAST(%[1]s, next_attempt_at) END
			WHERE payload = 'a1'`, unset))
		backlog := r.Backlog()
		require.InDelta(t, 1, backlog.OldestEligible.Hours(), 0.1, unset)
		require.InDelta(t, 1, backlog.OldestUnsent.Hours(), 0.1, unset)
		b := r.Claim()
		require.Equal(t, time.Time{}, b.Events[0].CreatedAt, unset)
		require.Zero(t, b.Events[0].Age, unset)
		r.Publish(b)
		r.Drain()
		require.Empty(t, f.Unsent())
	}
}
