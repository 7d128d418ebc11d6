//go:build verify

//verify:check publishing/packages

package shards_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func TestClaimsDoNotStepOverDeadRowsBeyondTheCapOfASample(t *testing.T) {
	t.Parallel()
	requireNoGrowth(t, 400, func(q *queue, dead int) int {
		// These rows precede those of key a in both indexes that have them.
		q.Exec(`INSERT INTO outbox (key, next_attempt_at, failed_at)
			SELECT k.key, now() + interval '1 h', f.at FROM generate_series(1, $1::int), unnest(ARRAY[NULL, now() - interval '1 h']) AS f (at),
			(SELECT n::text AS key FROM generate_series(1, 10000) AS n WHERE hashtextextended(n::text, 0) & 31 = 0
			 ORDER BY hashtextextended(n::text, 0) LIMIT 1) AS k`, sqlstore.BacklogCap+1)
		q.leaveDeadRetries(dead)
		r := q.relay()
		require.Empty(t, r.Drain())
		q.survey(r)
		q.survey(r)
		r.lookAtRetries(t)
		return q.buffersOf("outbox", func() { q.retryOnce(r) })
	})
}

func TestSamplesDoNotStepOverDeadRowsThatTheRelayHasNeverSeen(t *testing.T) {
	for name, id := range map[string]string{"dense numbers": "n", "sparse numbers": "1e15 + n * 1000001::int8"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			requireNoGrowth(t, 1200, func(q *queue, dead int) int {
				watcher := q.relay()
				q.Exec("INSERT INTO outbox (id) OVERRIDING SYSTEM VALUE SELECT "+id+" FROM generate_series(1, $1::int) AS n", dead)
				q.Exec("SELECT setval('outbox_id_seq', max(id)) FROM outbox; DELETE FROM outbox")
				require.Zero(t, watcher.eligible(t))
				buffers := q.measure(func() { watcher.eligible(t) }).Buffers
				q.Exec("INSERT INTO outbox (id) OVERRIDING SYSTEM VALUE SELECT "+id+" FROM CAST($1 AS int) AS n", dead+1)
				require.Equal(t, 1, watcher.eligible(t), "no position has passed the next number")
				return buffers
			})
		})
	}
}

func TestRetriesDoNotStepOverDeadRecordsOfCrashes(t *testing.T) {
	t.Parallel()
	requireNoGrowth(t, 200, func(q *queue, dead int) int {
		r := q.idleRelay()
		q.retryOnce(r)
		q.Exec(fmt.Sprintf(`DO $$ BEGIN FOR n IN 1..%d LOOP
			UPDATE relayfleet_crashes SET recorded_at = clock_timestamp() WHERE retries; END LOOP; END $$`, dead))
		return q.buffersOf("relayfleet_crashes", func() { q.retryOnce(r) })
	})
}
