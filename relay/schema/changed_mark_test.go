package schema_test

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const contentColumns = "id bigserial PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(), key text, payload text, lane text DEFAULT 'a'"

// confirmMark requires that Apply refuses the mapping with the text, and accepts it only after the
// SQL that it prints has been answered. answers are pairs of a placeholder and its value, and by
// default the earlier mark was right.
func confirmMark(t *testing.T, d database.Database, use schema.Use, change string, answers ...string) {
	t.Helper()
	shown, report := apply(t, ownerChecker(t, d, use), false, "")
	require.Empty(t, shown)
	found := find(report, problem.MarkChanged)
	require.NotNil(t, found, report.Findings)
	require.Contains(t, found.Message, change)
	script := strings.Join(found.Statements, "\n")
	_, err := d.Owner.Exec(t.Context(), script)
	require.ErrorContains(t, err, `"was_right" does not exist`)
	database.Exec(t, d.Owner, strings.NewReplacer(append(answers, "WAS_RIGHT", "true")...).Replace(script))
	_, report = apply(t, ownerChecker(t, d, use), false, "")
	require.NoError(t, schema.Blocks(report.Findings))
	require.False(t, report.NoteIndexes(func(warning string) { t.Log(warning) }), "an index of the new mark is missing")
}

func TestMarksInRowsAreReadFromTheIndexes(t *testing.T) {
	t.Parallel()
	for columnType, values := range map[string][4]string{
		"text": {`it's "new", {a}`, `a\b`, "NULL", "it's over"}, "varchar(9)": {"a", "b", "c", "d"}, "char(3)": {"a", "b", "c", "d"},
		"smallint": {"0", "1", "2", "-3"}, "integer": {"0", "1", "2", "3"}, `"My Enum"`: {"a", "b", "c", "d"}, "over_enum": {"a", "b", "c", "d"},
		"boolean": {"false", "", "true", ""},
	} {
		t.Run(columnType, func(t *testing.T) {
			t.Parallel()
			d, use := database.NewEmpty(t, publicOutbox), schema.Use{Order: byShard.Order}
			database.Exec(t, d.Owner, `CREATE TYPE "My Enum" AS ENUM ('a', 'b', 'c', 'd'); CREATE DOMAIN over_enum AS "My Enum";
				CREATE TABLE outbox (`+contentColumns+`, "St""ate" `+columnType+` NOT NULL)`)
			m := &d.Mapping
			*m = settings.PresetRelayfleet.Mapping()
			m.Status, m.Filter = `St"ate`, settings.Filter{Column: "lane", Values: []string{"a"}}
			m.Ready, m.InProgress, m.Sent, m.Failed = values[0], values[1], values[2], values[3]
			_, report := apply(t, ownerChecker(t, d, use), false, "")
			require.NoError(t, schema.Blocks(report.Findings))
			states := slices.DeleteFunc([]string{m.Ready, m.Sent, m.Failed}, func(value string) bool { return value == "" })
			database.Exec(t, d.Owner, `INSERT INTO outbox ("St""ate") SELECT unnest($1::text[])::`+columnType, states)

			m.Filter.Values = []string{"a", "b"}
			require.Nil(t, find(checkAll(t, ownerChecker(t, d, use)), problem.MarkChanged), "a filter is no part of the mark")
			m.Ready, m.Sent, states[0], states[1] = m.Sent, m.Ready, states[1], states[0]
			requireCode(t, ownerChecker(t, d, use).Check(t.Context()), problem.MarkChanged)
			confirmMark(t, d, use, "from ready ")
			require.Equal(t, states, database.Query[[]string](t, d.Owner, `SELECT array_agg("St""ate"::text ORDER BY id) FROM outbox`))
		})
	}
}

func requireCode(t *testing.T, err error, code problem.Code) {
	t.Helper()
	var found *problem.Problem
	require.ErrorAs(t, err, &found)
	require.Equal(t, code, found.Code)
}

func TestEveryRowKeepsItsStateThroughChangesOfTheMark(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	database.Exec(t, d.Owner, `CREATE DOMAIN flag AS boolean; CREATE TABLE outbox (`+contentColumns+`, phase text NOT NULL DEFAULT 'READY',
			"isDone" flag, sent_at timestamptz, failed_at timestamptz) PARTITION BY RANGE (id);
		CREATE TABLE everything PARTITION OF outbox DEFAULT;
		INSERT INTO outbox (payload, sent_at, failed_at) VALUES ('waiting', NULL, NULL), ('published', now(), NULL), ('failed', NULL, now())`)
	requireStates := func(published, failed string) {
		t.Helper()
		require.Equal(t, "waiting published failed", database.Query[string](t, d.Owner,
			"SELECT string_agg(CASE WHEN "+published+" THEN 'published' WHEN "+failed+" THEN 'failed' ELSE 'waiting' END, ' ' ORDER BY id) FROM outbox"))
	}
	use := func(m outbox.Mapping) { d.Mapping, d.Mapping.PartitionKey = m, "id" }
	queue, inRows := settings.PresetQueue.Mapping(), settings.PresetRelayfleet.Mapping()
	use(queue)
	apply(t, ownerChecker(t, d, byShard), false, "")

	d.Mapping.SentAt, d.Mapping.FailedAt = "isDone", "gave_up_at"
	confirmMark(t, d, byShard, `from sentAt "sent_at", failedAt "failed_at" to sentAt "isDone", failedAt "gave_up_at"`)
	requireStates(`"isDone"`, "gave_up_at IS NOT NULL")

	inRows.Status, inRows.NextAttemptAt, inRows.Attempts = "phase", "due_at", "tries"
	use(inRows)
	confirmMark(t, d, schema.Use{}, `from sentAt "isDone", failedAt "gave_up_at" to status "phase"`)
	requireStates("phase = 'SENT'", "phase = 'FAILED'")

	d.Mapping.Failed = "DEAD"
	confirmMark(t, d, schema.Use{}, `from failed "FAILED" to failed "DEAD"`)
	requireStates("phase = 'SENT'", "phase = 'DEAD'")

	queue.SentAt, queue.FailedAt = "relay_sent_at", "relay_failed_at"
	use(queue)
	confirmMark(t, d, byShard, `to sentAt "relay_sent_at"`)
	requireStates("relay_sent_at IS NOT NULL", "relay_failed_at IS NOT NULL")
}

func TestMarkFollowsRenames(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox RENAME sent_at TO done_at; ALTER TABLE outbox RENAME TO events")
	d.Table.Name = "events"
	changed := find(checkAll(t, ownerChecker(t, d, byShard)), problem.MarkChanged)
	require.NotNil(t, changed)
	require.Contains(t, changed.Message, `from sentAt "done_at" to sentAt "sent_at"`)
	d.Mapping.SentAt = "done_at"
	require.Nil(t, find(checkAll(t, ownerChecker(t, d, byShard)), problem.MarkChanged))
}

func TestRelaysStopForAnotherMarkOnlyIfTheyWouldResendARow(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, threeEvents+"ALTER TABLE outbox ADD done_at timestamptz; GRANT ALL ON outbox TO "+d.Role)
	d.Mapping.SentAt = "done_at"
	relay := schema.New(d.Open(t), d.Table, d.Mapping, byShard)
	require.NoError(t, relay.Check(t.Context()))
	report, err := relay.Monitor(t.Context())
	require.NoError(t, err)
	require.Contains(t, schema.Codes(report.Findings, schema.Warning), problem.MarkChanged)
	require.Empty(t, find(report, problem.IndexDifferent).Statements, "an index would confirm the mark")

	database.Exec(t, d.Owner, "UPDATE outbox SET sent_at = now(), next_attempt_at = now() - interval '1 s' WHERE id = 2")
	requireProblem(t, relay.Check(t.Context()), problem.MarkChanged,
		"old_sentAt_sent_at", "old_failedAt_failed_at", "new_sentAt_done_at", "new_failedAt_failed_at")
}

// The check passes if this search times out, so it must not grow with the table's history.
func TestSearchForAResentRowReadsNoHistory(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	require.NoError(t, checkOnce(t, d, asRelay))
	database.Exec(t, d.Owner, "ALTER TABLE outbox ADD done_at timestamptz; GRANT ALL ON outbox TO "+d.Role)
	index := database.Query[string](t, d.Owner, "SELECT pg_get_indexdef('outbox_shards'::regclass)")
	database.Exec(t, d.Owner, strings.NewReplacer("sent_at", "done_at", "outbox_shards", "outbox_shards1").Replace(index))
	database.Exec(t, d.Owner, "INSERT INTO outbox (sent_at, done_at) SELECT now(), now() FROM generate_series(1, 5000); ANALYZE outbox")
	require.NoError(t, checkOnce(t, d, asCommand))

	// With a precision of seconds, the mark of a published row can equal its time of creation.
	database.Exec(t, d.Owner, "INSERT INTO outbox (created_at, done_at) VALUES (now(), now())")
	requireCode(t, checkOnce(t, d, asCommand), problem.MarkChanged)
	database.Exec(t, d.Owner, "UPDATE outbox SET next_attempt_at = now() WHERE id = 5001")
	requireCode(t, checkOnce(t, d, asCommand), problem.MarkChanged)
	require.NoError(t, checkOnce(t, d, asRelay), "relays trust the indexes of their own mark")
	const rowsRead = "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'outbox'"
	require.Less(t, database.Query[int](t, d.Owner, rowsRead), 5000)
}

func asRelay(ctx context.Context, c *schema.Checker) error { return c.Check(ctx) }

func asCommand(ctx context.Context, c *schema.Checker) error {
	report, err := c.CheckAll(ctx)
	return cmp.Or(err, schema.Blocks(report.Findings))
}

// checkOnce runs a check, and waits until its sessions have ended, which reports their statistics.
func checkOnce(t *testing.T, d database.Database, check func(context.Context, *schema.Checker) error) error {
	db := d.Open(t)
	err := check(t.Context(), schema.New(db, d.Table, d.Mapping, byShard))
	db.Close()
	require.Eventually(t, func() bool {
		return database.Query[bool](t, d.Owner, "SELECT NOT EXISTS (SELECT FROM pg_stat_activity WHERE usename = $1)", d.Role)
	}, time.Minute, 10*time.Millisecond)
	return err
}

// Carried back, such a mark would cover every waiting row.
func TestMarkThatRelaysCannotWriteGetsNoSQL(t *testing.T) {
	t.Parallel()
	d := newQueue(t)
	database.Exec(t, d.Owner, "ALTER TABLE outbox ADD updated_at timestamptz NOT NULL DEFAULT now()")
	d.Mapping.SentAt = "updated_at"
	report := requireRefusal(t, d, byShard)
	require.Equal(t, []problem.Code{problem.MarkChanged, problem.ColumnsUnwritable}, schema.Codes(report.Findings, schema.Blocking))
	require.Empty(t, report.Findings[0].Statements)
	require.ErrorContains(t, report.Refusal(), "once this is fixed: "+report.Findings[1].Message)
	requireCode(t, schema.New(d.Open(t), d.Table, d.Mapping, byShard).Check(t.Context()), problem.MarkChanged)
}

// The Job logs the refusal, and no other finding.
func TestRefusalOfANewStatusNamesTheConstraintThatForbidsIt(t *testing.T) {
	t.Parallel()
	d := newServed(t, settings.PresetRelayfleet.Mapping(), schema.Use{},
		"status text NOT NULL CONSTRAINT known CHECK (status IN ('READY', 'INPROGRESS', 'SENT', 'FAILED'))")
	d.Mapping.Ready = "NEW"
	_, report := apply(t, ownerChecker(t, d, schema.Use{}), false, "")
	requireCode(t, report.Refusal(), problem.MarkChanged)
	require.ErrorContains(t, report.Refusal(), `once this is fixed: the constraint "known" of column "status" refuses NEW`)
	require.Empty(t, report.ChangedMark().Statements)
}

func TestIndexesOfAnOldPollerAreNoEvidence(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	d.Mapping = settings.PresetQueue.Mapping()
	database.Exec(t, d.Owner, `CREATE TABLE outbox (`+contentColumns+`, created_at timestamptz, phase text, due timestamptz, dead timestamptz, done timestamptz);
		CREATE INDEX outbox_queue ON outbox (created_at) WHERE phase = ANY ('{NEW,BUSY}');
		CREATE INDEX ON outbox ((CASE WHEN due IS NOT NULL THEN due ELSE created_at END)) WHERE phase = ANY ('{NEW,BUSY}');
		CREATE INDEX ON outbox (hashtextextended(lane, 0), id) WHERE dead IS NULL AND done IS NULL;
		CREATE INDEX outbox_due ON outbox (due, id) WHERE due IS NOT NULL AND dead IS NULL AND done IS NULL;
		CREATE INDEX outbox_failed ON outbox (dead, id) WHERE dead IS NOT NULL AND done IS NULL`)
	_, report := apply(t, ownerChecker(t, d, byShard), false, "")
	require.NoError(t, schema.Blocks(report.Findings))
}

func TestCorrectedStatusOfWaitingRowsLosesNothing(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: strings.Repeat("long", 15)})
	table := d.Table.SQL()
	database.Exec(t, d.Owner, "CREATE TABLE "+table+" ("+contentColumns+", status text NOT NULL);"+
		"INSERT INTO "+table+" (status) VALUES ('HOLD'), ('SENT'), ('NEW'), ('FAILED')")
	d.Mapping = settings.PresetRelayfleet.Mapping()
	d.Mapping.Ready = "NWE"
	apply(t, ownerChecker(t, d, schema.Use{}), false, "")
	d.Mapping.Ready, d.Mapping.Failed = "NEW", "DEAD"
	require.NoError(t, ownerChecker(t, d, schema.Use{}).Check(t.Context()))
	confirmMark(t, d, schema.Use{}, `from ready "NWE", failed "FAILED" to ready "NEW", failed "DEAD"`, "WERE_SENT", "false")
	statuses := "SELECT string_agg(status, ' ' ORDER BY id) FROM " + table
	require.Equal(t, "HOLD SENT NEW DEAD", database.Query[string](t, d.Owner, statuses))

	database.Exec(t, d.Owner, "INSERT INTO "+table+" (status) VALUES ('OPEN')")
	d.Mapping.Ready, d.Mapping.Sent = "OPEN", "DONE"
	requireCode(t, ownerChecker(t, d, schema.Use{}).Check(t.Context()), problem.MarkChanged)
	confirmMark(t, d, schema.Use{}, `from ready "NEW" to ready "OPEN"`, "WERE_SENT", "false")
	require.Equal(t, "HOLD SENT OPEN DEAD OPEN", database.Query[string](t, d.Owner, statuses))
}

func TestChangeOfTheMarkCoversRowsOutsideTheFilterAndSparesTheUsersIndexes(t *testing.T) {
	t.Parallel()
	d := database.NewEmpty(t, publicOutbox)
	database.Exec(t, d.Owner, `CREATE TABLE outbox (`+contentColumns+`, sent_at timestamptz, created_at timestamptz);
		CREATE INDEX outbox_not_sent ON outbox (created_at) WHERE sent_at IS NULL;
		CREATE UNIQUE INDEX outbox_due ON outbox (event_id, key) WHERE sent_at IS NULL;
		CREATE INDEX outbox_sent ON outbox (key) WHERE sent_at IS NOT NULL;
		INSERT INTO outbox (lane, sent_at) VALUES ('b', now())`)
	d.Mapping = settings.PresetQueue.Mapping()
	apply(t, ownerChecker(t, d, byShard), false, "")
	d.Mapping.SentAt, d.Mapping.Filter = "done_at", settings.Filter{Column: "lane", Values: []string{"a"}}
	confirmMark(t, d, byShard, "done_at")
	require.True(t, database.Query[bool](t, d.Owner, "SELECT done_at = sent_at FROM outbox"))
	require.Equal(t, "outbox_due outbox_not_sent outbox_sent", database.Query[string](t, d.Owner,
		"SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes WHERE tablename = 'outbox' AND indexdef ~ 'sent_at'"))
}

func TestRowsThatAlreadyHaveANewStatusNeedASecondAnswer(t *testing.T) {
	t.Parallel()
	m := settings.PresetRelayfleet.Mapping()
	m.Ready, m.InProgress, m.Sent, m.Failed = "0", "", "1", ""
	d := newServed(t, m, schema.Use{}, "status int NOT NULL")
	database.Exec(t, d.Owner, "INSERT INTO outbox (status) VALUES (1), (0)")
	d.Mapping.Ready, d.Mapping.Sent = "1", "2"
	script := strings.Join(find(checkAll(t, ownerChecker(t, d, schema.Use{})), problem.MarkChanged).Statements, "\n")
	_, err := d.Owner.Exec(t.Context(), strings.ReplaceAll(script, "WAS_RIGHT", "true"))
	require.ErrorContains(t, err, `"were_sent" does not exist`)
	confirmMark(t, d, schema.Use{}, `to ready "1"`, "WERE_SENT", "true")
	require.Equal(t, []int{2, 1}, database.Query[[]int](t, d.Owner, "SELECT array_agg(status ORDER BY id) FROM outbox"))
}

func TestCheckThatAdmitsClaimsPausesThePurgeOfADoubtfulMark(t *testing.T) {
	t.Parallel()
	use := schema.Use{Order: byShard.Order, Retention: &sqlstore.Retention{Window: time.Hour}}
	queue := newServed(t, settings.PresetQueue.Mapping(), use, "other_at timestamptz")
	inRows := newServed(t, settings.PresetRelayfleet.Mapping(), schema.Use{}, "status text NOT NULL, phase text NOT NULL")
	for name, tc := range map[string]struct {
		database.Database
		edit   func(m *outbox.Mapping)
		pauses bool
	}{
		"the same mark":         {queue, func(*outbox.Mapping) {}, false},
		"another sentAt":        {queue, func(m *outbox.Mapping) { m.SentAt = "other_at" }, true},
		"another failedAt":      {queue, func(m *outbox.Mapping) { m.FailedAt = "other_at" }, false},
		"another status column": {inRows, func(m *outbox.Mapping) { m.Status = "phase" }, true},
		"another ready":         {inRows, func(m *outbox.Mapping) { m.Ready = "NEW" }, false},
		"sent was ready":        {inRows, func(m *outbox.Mapping) { m.Ready, m.Sent = "NEW", "READY" }, true},
		"sent was failed":       {inRows, func(m *outbox.Mapping) { m.Failed, m.Sent = "", "FAILED" }, true},
	} {
		tc.edit(&tc.Mapping)
		relay := ownerChecker(t, tc.Database, use)
		require.False(t, relay.MayPurge(), "nothing has been checked yet")
		require.NoError(t, relay.Check(t.Context()), name)
		require.Equal(t, tc.pauses, !relay.MayPurge(), name)
	}

	queue.Mapping.SentAt = "other_at"
	relay := ownerChecker(t, queue, use)
	require.NoError(t, relay.Check(t.Context()))
	confirmMark(t, queue, use, "other_at")
	_, err := relay.Monitor(t.Context())
	require.NoError(t, err)
	require.True(t, relay.MayPurge())
}
