package shards_test

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func look(t *testing.T, probe event.Probe) event.QueueSnapshot {
	snapshot, err := probe(t.Context())
	require.NoError(t, err)
	return snapshot
}

func TestProbeFindsShardsWithoutAWorkingOwner(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.relay()
	probe := r.store.NewProbe()
	require.Len(t, look(t, probe).FreeShards, shards.Count)
	key, _ := shards.LockKeys(q.Table)
	q.Exec("SELECT pg_advisory_lock($1, 7)", key)
	r.Drain()
	snapshot := look(t, probe)
	require.Empty(t, snapshot.FreeShards)
	require.Positive(t, snapshot.LacksShardsFor)
	q.Exec("SELECT pg_advisory_unlock_all()")
	require.NoError(t, r.store.Balance(t.Context()))
	require.Zero(t, look(t, probe).LacksShardsFor)
}

func TestProbePassesAPublishedRowThatIsLocked(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.relay()
	q.Insert("a1")
	const share = "SELECT FROM outbox FOR KEY SHARE"
	for _, lockers := range [][]string{
		{"SELECT FROM outbox FOR UPDATE"},
		{"SAVEPOINT a; " + share},
		{"SAVEPOINT a; " + share + "; RELEASE a"},
		{share + "; SAVEPOINT a; SELECT FROM outbox FOR UPDATE"},
		{share, "SAVEPOINT a; " + share},
	} {
		var open []*pgx.Conn
		for _, sql := range lockers {
			open = append(open, q.Begin(sql))
		}
		q.Exec("SELECT pg_current_xact_id()") // Snapshots list only transactions that are older than one that has ended.
		for _, conn := range open {
			require.Empty(t, look(t, r.store.NewProbe()).OldestRows, lockers)
			database.Exec(t, conn, "COMMIT")
		}
		require.Len(t, look(t, r.store.NewProbe()).OldestRows, 1, lockers)
	}
	q.Begin("SAVEPOINT a; " + share + "; ROLLBACK TO a")
	q.Exec("SELECT pg_current_xact_id()")
	require.Len(t, look(t, r.store.NewProbe()).OldestRows, 1)
}

func TestProbePassesTheRowsThatStayBehindALockedOne(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.idleRelay()
	q.Insert("a1 a2 a3")
	q.Lock("a1")
	require.Equal(t, "a1 a2 a3", r.Drain())
	require.Equal(t, "a1 a2 a3", q.Unsent())
	probe := r.store.NewProbe()
	require.Empty(t, look(t, probe).OldestRows)
	q.insertNeighbour("n1")
	require.Len(t, look(t, probe).OldestRows, 1, "another key of the shard")
}

// makeDue turns events into retries that are due.
func (q *queue) makeDue(names string) {
	q.Exec(`UPDATE outbox SET attempts = 1, next_attempt_at = now()
		WHERE convert_from(payload, 'UTF8') = ANY (string_to_array($1, ' '))`, names)
}

func TestOwnerAndOtherRelaysPassALockedRetryAndItsKey(t *testing.T) {
	t.Parallel()
	for _, retries := range []string{"a1", "a2", "a1 a2"} {
		t.Run(retries, func(t *testing.T) {
			q := newQueue(t)
			q.Insert("a1 a2")
			q.makeDue(retries)
			q.Lock("a1")
			r := q.relay()
			r.Await("a1 a2")
			q.Insert("a3")
			r.Await("a3")
			require.Equal(t, "a1 a2 a3", q.Unsent())
			probes := []event.Probe{r.store.NewProbe(), q.relay().store.NewProbe()}
			for _, probe := range probes {
				snapshot := look(t, probe)
				require.True(t, snapshot.HasOldestRows)
				require.Empty(t, snapshot.OldestRows)
			}
			q.insertNeighbour("n1")
			q.makeDue("n1")
			for _, probe := range probes {
				seen := look(t, probe).OldestRows
				require.Len(t, seen, 1, "another key of the shard")
				require.True(t, seen[0].IsRetry)
			}
		})
	}
}

func TestOwnerAndOtherRelaysSeeARetryThatATriggerKeeps(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	q.Insert("a1")
	q.makeDue("a1")
	q.keepRow("a1")
	r := q.relay()
	r.Await("a1")
	require.Len(t, look(t, r.store.NewProbe()).OldestRows, 1)
	require.Len(t, look(t, q.relay().store.NewProbe()).OldestRows, 1)
}

func TestOwnerAndOtherRelaysSeeAPublishedRowThatATriggerKeeps(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.idleRelay()
	release := q.keepRow("a1")
	q.Insert("a1 a2 b1")
	require.Equal(t, "a1 a2 b1", r.Drain())
	probe := r.store.NewProbe()
	seen := look(t, probe).OldestRows
	require.Len(t, seen, 1)
	require.Equal(t, seen, look(t, q.relay().store.NewProbe()).OldestRows)
	release()
	r.follow(t)
	require.Empty(t, look(t, probe).OldestRows)
}

func TestLockedRowHidesNoKeptRowOfItsShard(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	r := q.idleRelay()
	q.keepRow("n1")
	q.Insert("a1")
	q.insertNeighbour("n1")
	q.Lock("a1")
	require.Equal(t, "a1 n1", r.Drain())
	require.Len(t, look(t, r.store.NewProbe()).OldestRows, 1)
}

func TestProbesDoNotReadDeadRowsOfAHeldSnapshotAgain(t *testing.T) {
	q := newMeasuredQueue(t)
	r := q.relay()
	q.leaveDeadRows(r)
	probe := r.store.NewProbe()
	outboxtest.Eventually(t, "a probe reads all heads", func() bool { return look(t, probe).HasOldestRows })
	q.Insert("a1")
	require.NoError(t, r.store.FindLowRows(t.Context()))
	w := q.measure(func() { require.Len(t, look(t, probe).OldestRows, 1) })
	require.Less(t, w.Tuples, 1000)
}

func TestProbeThatTimesOutReadsOnlyTheCatalogForAWhile(t *testing.T) {
	t.Parallel()
	q := newQueue(t)
	probe := q.relay().store.NewProbe()
	q.Insert("a1")
	repair := q.timeOut("audit_heads")
	require.False(t, look(t, probe).HasOldestRows)
	repair()
	require.False(t, look(t, probe).HasOldestRows)
}
