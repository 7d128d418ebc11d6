package shards_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// newDailyQueue has the partitions day1 to dayN, and a default one.
func newDailyQueue(t *testing.T, days int) *queue {
	q := newQueue(t)
	q.Exec(`ALTER TABLE outbox RENAME TO whole;
		CREATE TABLE outbox (LIKE whole INCLUDING DEFAULTS, PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at); DROP TABLE whole;
		CREATE SEQUENCE outbox_id_seq OWNED BY outbox.id; ALTER TABLE outbox ALTER id SET DEFAULT nextval('outbox_id_seq');
		CREATE TABLE other PARTITION OF outbox DEFAULT; GRANT SELECT, UPDATE, DELETE ON outbox TO PUBLIC; GRANT SELECT ON outbox_id_seq TO PUBLIC`)
	q.StoreConfig.Mapping.PartitionKey = "created_at"
	q.recreateIndexes()
	q.addDays(1, days)
	return q
}

func day(n int) string { return fmt.Sprintf("(date '2030-01-01' + %d)", n) }

func boundsOf(n int) string { return "FOR VALUES FROM (" + day(n) + ") TO (" + day(n+1) + ")" }

func (q *queue) addDays(first, last int) {
	var sql []byte
	for n := first; n <= last; n++ {
		sql = fmt.Appendf(sql, "CREATE TABLE day%d PARTITION OF outbox %s;", n, boundsOf(n))
	}
	q.Exec(string(sql))
}

func insertOn(n int, name string) string {
	return fmt.Sprintf("INSERT INTO outbox (key, payload, created_at) VALUES ('%s', '%s', %s);", name[:1], name, day(n))
}

func TestOrderHoldsAcrossEmptyPartitions(t *testing.T) {
	q := newDailyQueue(t, 24)
	checks := 0
	q.StoreConfig.Check = func(context.Context) error { checks++; return nil }
	r := q.idleRelay()
	q.Exec(insertOn(10, "a1"))
	require.Equal(t, "a1", r.Drain(), "all partitions were empty")

	q.Exec(insertOn(3, "a2") + insertOn(10, "a3") + insertOn(99, "a4") + insertOn(11, "a5") + insertOn(10, "a6"))
	require.Equal(t, series("a", 2, 6), r.Drain(), "an old day, the default partition and a new day")

	open := q.Begin(insertOn(5, "a7"))
	q.Exec(insertOn(10, "b1"))
	require.Equal(t, "b1", r.Drain())
	database.Exec(t, open, "COMMIT;"+insertOn(10, "a8"))
	require.Equal(t, "a7 a8", r.Drain(), "an open transaction")

	q.Exec(insertOn(10, "a9"))
	b := r.Claim()
	q.Exec(insertOn(7, "a10") + insertOn(10, "a11"))
	require.Equal(t, 1, r.Settle(b, outboxtest.Sent).Sent, "a partition fills between claim and settle")
	r.Finish(b)
	r.Refuse["a10"] = outboxtest.Fail
	require.Empty(t, r.Drain(), "a FAILED row halts its key in other partitions")
	require.Zero(t, checks, "none of this counts as a change of the table")

	// The table that replaces a skipped partition has the first event of the key.
	q.Exec("CREATE TABLE late (LIKE outbox INCLUDING DEFAULTS); INSERT INTO late (key, payload, created_at) VALUES ('c', 'c1', " + day(20) + ");" +
		"ALTER TABLE outbox DETACH PARTITION day20; ALTER TABLE outbox ATTACH PARTITION late " + boundsOf(20) + ";" + insertOn(10, "c2"))
	require.Equal(t, "c1 c2", r.Drain())
}

// Each try of the claim finds that another partition has got a row.
func TestClaimSucceedsDuringABackfill(t *testing.T) {
	q, next := newDailyQueue(t, 20), 0
	q.StoreConfig.QueueOwnershipCheck = func(*pgx.Batch) {
		if 0 < next && next <= 8 {
			q.Exec(insertOn(next, fmt.Sprint("a", next)))
			next++
		}
	}
	r := q.idleRelay()
	next = 1
	require.Equal(t, series("a", 1, 8), r.Drain())
}

func TestLocksFollowThePartitionsWithRows(t *testing.T) {
	q := newDailyQueue(t, 10)
	// A deferred trigger counts the locks of a settle after its last statement.
	q.Exec(`CREATE TABLE held (locks int); GRANT INSERT ON held TO PUBLIC;
		CREATE FUNCTION count_locks() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO held SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND relation::regclass::text LIKE 'day%'; RETURN NULL; END $$;
		CREATE CONSTRAINT TRIGGER count_locks AFTER DELETE ON outbox INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION count_locks()`)
	q.Exec("DROP TABLE other")
	require.Equal(t, []problem.Code{problem.AutovacuumSlow}, q.partitionWarnings(), "the plans read no partition")
	locks := func() int {
		r := q.relay()
		defer q.kill(r)
		q.Exec("TRUNCATE held;" + insertOn(5, "a1"))
		require.Equal(t, "a1", r.Drain())
		// A statement that planned an empty partition would wait for this lock on its index.
		lock := q.Begin("ALTER INDEX day1_pkey SET TABLESPACE pg_default")
		defer database.Exec(t, lock, "ROLLBACK")
		q.Exec(insertOn(5, "a2") + insertOn(5, "a3"))
		r.Refuse["a2"] = event.Settlement{Action: event.Retry}
		r.Await("a2 a3")
		return database.Query[int](t, q.Owner, "SELECT max(locks) FROM held")
	}
	few := locks()
	require.Positive(t, few)
	q.addDays(11, 40)
	require.Equal(t, few, locks())
	require.Equal(t, []problem.Code{problem.AutovacuumSlow}, q.partitionWarnings())

	q.Exec("INSERT INTO outbox (created_at, sent_at) SELECT date '2030-01-01' + n, now() FROM generate_series(1, 40) AS n")
	require.Contains(t, q.partitionWarnings(), problem.ManyPartitions)
}

func (q *queue) partitionWarnings() []problem.Code {
	c := q.StoreConfig
	checked, err := schema.New(q.db, c.Table, c.Mapping, schema.Use{Order: c.Order, Retention: c.Retention}).CheckAll(q.t.Context())
	require.NoError(q.t, err)
	require.NoError(q.t, schema.Blocks(checked.Findings))
	return schema.Codes(checked.Findings, schema.Warning)
}
