//go:build verify

//verify:check publishing/relays

package tables

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	withSettings = ` --config relay.yaml --database-url "$DATABASE_URL"`
	applySchema  = "relayfleet schema apply" + withSettings
	checkSchema  = "relayfleet schema check" + withSettings
	drainTable   = "exec relayfleet relay" + withSettings + ` --brokers "$BROKERS" --drain --listen= --metrics-listen=`
	replayAll    = "relayfleet failed replay" + withSettings +
		` --until "$(date -u +%FT%T.%NZ)" --reason test --requested-by test --rows-per-second 5000 --execute`
	uuidColumns = "id uuid NOT NULL DEFAULT gen_random_uuid(), aggregate_id text NOT NULL, payload jsonb NOT NULL, " +
		"created_at timestamptz NOT NULL DEFAULT clock_timestamp()"
)

// history is a kind of table that keeps its published rows, and has no column that orders them.
type history struct {
	// columns and partitions complete the CREATE TABLE. mark and reset are assignments.
	columns, partitions, mark, reset string
	filter, applyFlags, delivery     string
}

func TestPublishedHistoryIsLeftAloneAndCanBeSentAgain(t *testing.T) {
	buildProgram(t)
	const (
		status = ", status text NOT NULL DEFAULT 'PENDING' CHECK (status IN ('PENDING', 'SENT', 'FAILED')), published_at timestamptz"
		halves = ` PARTITION BY RANGE (created_at);
			CREATE TABLE early PARTITION OF outbox FOR VALUES FROM (MINVALUE) TO ('2020-01-01 00:10Z');
			CREATE TABLE late PARTITION OF outbox DEFAULT`
		once = " --delivery ExactlyOnce"
	)
	for name, h := range map[string]history{
		"time":    {columns: ", published_at timestamptz", mark: "published_at = created_at", reset: "published_at = NULL", delivery: once},
		"boolean": {columns: ", sent boolean NOT NULL DEFAULT false", mark: "sent = true", reset: "sent = false"},
		"status":  {columns: status, mark: "status = 'SENT', published_at = created_at", reset: "status = 'PENDING'"},
		"partitioned status": {
			columns: status, partitions: halves, mark: "status = 'SENT', published_at = created_at", reset: "status = 'PENDING'",
		},
		"filter": {
			columns: ", published_at timestamptz, target text DEFAULT 'kafka'", mark: "published_at = created_at", reset: "published_at = NULL",
			filter: "{column: target, values: [kafka]}",
		},
		"skip":             {applyFlags: " --existing-rows skip", reset: "relay_sent_at = NULL"},
		"partitioned skip": {partitions: halves, applyFlags: " --existing-rows skip", reset: "relay_sent_at = NULL", delivery: once},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h.test(newUser(t))
		})
	}
}

func (h history) test(u *user) {
	// The one key has more published rows than a batch, so that claims end among equal numbers.
	const published, all = 1200, 1220
	const versions = "SELECT md5(string_agg(xmin::text || ctid, ' ' ORDER BY id)) FROM outbox WHERE (payload -> 'n')::int <= $1"
	t, key := u.t, "id"
	if h.partitions != "" {
		key = "id, created_at"
	}
	u.sql("CREATE TABLE outbox (" + uuidColumns + h.columns + ", PRIMARY KEY (" + key + "))" + h.partitions)
	var events []string
	insertUpTo := func(last int) {
		database.Exec(t, u.db, `INSERT INTO outbox (aggregate_id, payload, created_at)
			SELECT 'k', jsonb_build_object('n', n), timestamptz '2020-01-01 00:00Z' + n * interval '1 s' FROM generate_series($1::int, $2::int) AS n`,
			len(events)+1, last)
		for len(events) < last {
			events = append(events, fmt.Sprintf(`k {"n": %d}`, len(events)+1))
		}
	}
	drain := func() []string {
		before := len(u.records())
		u.run(drainTable + h.delivery)
		return u.records()[before:]
	}
	insertUpTo(published)
	if h.mark != "" {
		u.sql("UPDATE outbox SET " + h.mark)
		insertUpTo(published + 10)
	}
	u.suggest("--table", "outbox", "--topic", "orders")
	if h.mark == "" {
		u.edit("    sentAt: relay_sent_at")
	}
	if h.filter != "" {
		u.edit("  preset: Queue\n  filter: " + h.filter)
	}
	before := database.Query[string](t, u.db, versions, published)
	u.run(applySchema + h.applyFlags + h.delivery)
	require.Equal(t, before, database.Query[string](t, u.db, versions, published), "published rows were written")
	insertUpTo(all)
	require.Equal(t, events[published:], drain())

	database.Exec(t, u.db, "UPDATE outbox SET "+h.reset+" WHERE (payload -> 'n')::int <= $1", published)
	said, _ := u.run(checkSchema)
	require.Contains(t, said, "may be out of order")
	require.ElementsMatch(t, events[:published], drain())

	said = u.refused(replayAll + " --republish")
	require.Contains(t, said, "cannot keep their order")
	require.Contains(t, said, `with the same "created_at" is unknown`)
	require.Empty(t, drain())

	const numbers = "SELECT array_agg(relay_seq ORDER BY id) FROM outbox"
	u.sql("BEGIN; " + guideBlocks(t)("failed/number-history"))
	byTheManual := database.Query[[]int64](t, u.db, numbers)
	u.sql("ROLLBACK")
	u.sql(printedUpdate.FindString(said))
	require.Equal(t, byTheManual, database.Query[[]int64](t, u.db, numbers))
	u.run(replayAll + " --republish")
	require.Equal(t, events, drain())
}

// The times are reported, and never fail the test.
func TestApplyOnALargeHistory(t *testing.T) {
	buildProgram(t)
	const waiting, runs = 100, 3
	for _, published := range []int{100_000, 1_000_000} {
		t.Run(fmt.Sprint(published), func(t *testing.T) {
			u := newUser(t)
			number := func(query string) int64 { return database.Query[int64](t, u.db, query) }
			const megabytes = "SELECT pg_total_relation_size('outbox') / 1000000"
			var times []time.Duration
			for range runs {
				u.sql("DROP TABLE IF EXISTS outbox, relayfleet_crashes; CREATE TABLE outbox (" + uuidColumns + ", published_at timestamptz)")
				database.Exec(t, u.db, `INSERT INTO outbox (aggregate_id, payload, published_at)
					SELECT n % 50000, jsonb_build_object('text', repeat(md5(n::text), 12)), CASE WHEN n <= $1 THEN now() END
					FROM generate_series(1, $2::int) AS n`, published, published+waiting)
				u.sql("ALTER TABLE outbox ADD PRIMARY KEY (id)")
				u.sql("VACUUM ANALYZE outbox")
				u.suggest("--table", "outbox", "--topic", "orders")
				size, insertedBy, started := number(megabytes), number("SELECT xmin::text::int8 FROM outbox LIMIT 1"), time.Now()
				u.run(applySchema)
				took := time.Since(started).Round(time.Millisecond)
				updated := number(fmt.Sprintf("SELECT count(*) FROM outbox WHERE xmin <> '%d'", insertedBy))
				t.Logf("apply took %s and updated %d rows; the table had %d MB, and has %d", took, updated, size, number(megabytes))
				require.EqualValues(t, waiting, updated)
				times = append(times, took)
			}
			slices.Sort(times)
			t.Logf("median for %d published rows: %s", published, times[runs/2])
		})
	}
}
