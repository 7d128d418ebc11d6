package outboxtest

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func discard(t *testing.T, f fixture) {
	f.Exec("GRANT DELETE ON outbox TO " + f.Role)
	r := f.relay()
	r.Refuse["a1"], r.Refuse["b1"], r.Refuse["c1"] = Fail, Fail, Fail
	f.Insert("a1 b1 c1 a2 b2 b3 d1")
	r.Await("d1")
	backlog := r.Backlog()
	require.Equal(t, []string{"2", "1"}, backlog.BlockedBy, "c1 blocks nothing")
	listed, err := r.store.List(t.Context(), sqlstore.Selection{Before: backlog.SampledAt}, 10, false)
	require.NoError(t, err)
	blocked := map[string]int64{}
	for _, row := range listed {
		blocked[row.ID] = *row.Blocked
	}
	require.Equal(t, map[string]int64{"1": 1, "2": 2, "3": 0}, blocked)

	request := sqlstore.Replay{
		Selection: sqlstore.Selection{Before: backlog.SampledAt, IDs: []string{"2"}}, Discard: true,
		Request: []byte(rand.Text()), Reason: "not needed", RequestedBy: "test",
	}
	found, err := r.store.Find(t.Context(), request, 10)
	require.NoError(t, err)
	notFailed := database.Query[string](t, f.Owner, "SELECT event_id::text FROM outbox WHERE id = 5")
	discarded, err := r.store.Replay(t.Context(), request, append(found, sqlstore.RowKey{ID: "5", Partition: notFailed}))
	require.NoError(t, err)
	require.Equal(t, found, discarded)
	r.Await("b2 b3")
	require.Equal(t, "a1 c1 a2", f.Unsent())
	require.Equal(t, "b1, too large, test", database.Query[string](t, f.Owner, `SELECT
		format('%s, %s, %s', convert_from((json_populate_record(NULL::outbox, discarded_row)).payload, 'UTF8'), previous_error, requested_by)
		FROM relayfleet_replay WHERE reason = 'not needed'`))
	require.Equal(t, []string{"1"}, r.Backlog().BlockedBy)
}

// estimate needs no statistics: the table is never analysed.
func estimate(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1")
	require.Zero(t, r.Backlog().EstimatedRows)
	rows := effort.Pick(12_000, 400_000) // Only the second is sampled.
	f.Exec("INSERT INTO outbox (key, payload) SELECT n, 'x' FROM generate_series(1, $1::int) AS n", rows)
	backlog := r.Backlog()
	require.Equal(t, sqlstore.BacklogCap, backlog.Eligible)
	require.InEpsilon(t, rows, backlog.EstimatedRows, effort.Pick(0.001, 0.15))
}

func recount(t *testing.T, f fixture) {
	const rows = 21_000 // Four fill a page.
	f.Exec("INSERT INTO outbox (key, payload) SELECT n, '"+strings.Repeat("x", 1700)+"' FROM generate_series(1, $1::int) AS n", rows)
	require.EqualValues(t, rows, f.relay().Backlog().EstimatedRows)
}
