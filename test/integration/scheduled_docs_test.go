package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// scheduledOutbox is a database with the table and the function of docs/guides/scheduled-events.md.
type scheduledOutbox struct {
	*laptop
	app *pgx.Conn
}

func newScheduledOutbox(t *testing.T) *scheduledOutbox {
	t.Helper()
	l := newLaptop(t)
	l.printed(guideBlock(t, "app-tests/table"))
	role := l.addRole("app")
	l.exec(strings.Replace(guideBlock(t, "scheduled/table"), "TO app", "TO "+role, 1) + guideBlock(t, "scheduled/function"))
	return &scheduledOutbox{laptop: l, app: l.connectAs(role)}
}

// asApp runs a block as the application, and returns PostgreSQL's command tag.
func (o *scheduledOutbox) asApp(name string) string {
	o.t.Helper()
	tag, err := o.app.Exec(o.t.Context(), guideBlock(o.t, name))
	require.NoError(o.t, err)
	return tag.String()
}

func (o *scheduledOutbox) move() string {
	o.t.Helper()
	return strings.TrimSpace(o.printed(guideBlock(o.t, "scheduled/move")))
}

func (o *scheduledOutbox) makeAllDue() {
	o.t.Helper()
	o.exec("UPDATE outbox_scheduled SET due_at = due_at - interval '3 days'")
}

// beginMove moves the due events in a transaction that stays open.
func (o *scheduledOutbox) beginMove() (tx pgx.Tx, moved int) {
	o.t.Helper()
	tx, err := o.connectAs(o.topic).Begin(o.t.Context())
	require.NoError(o.t, err)
	require.NoError(o.t, tx.QueryRow(o.t.Context(), "SELECT move_due_events()").Scan(&moved))
	return tx, moved
}

func TestScheduledEventWaitsWithoutBlockingItsKey(t *testing.T) {
	t.Parallel()
	o := newScheduledOutbox(t)
	o.asApp("scheduled/insert")
	// SQLAlchemy writes headers=None as JSON's null, and PHP writes an empty array as a list.
	o.exec("UPDATE outbox_scheduled SET headers = '[]'; UPDATE outbox_scheduled SET headers = 'null'")
	id := o.value("SELECT event_id FROM outbox_scheduled")
	o.exec(`INSERT INTO outbox (key, payload) VALUES ('order-7', '"later"')`)
	require.Equal(t, "0", o.move())
	o.relay("--create", "--drain").requireExit(0)
	require.EqualValues(t, 1, o.records())

	o.makeAllDue()
	require.Equal(t, "1", o.move())
	require.Equal(t, "0", o.move())
	o.relay("--drain").requireExit(0)
	require.Regexp(t, `^order-7 "later" .*\norder-7 \{"type": "PaymentReminder"\} event-id=`+id+`,.*\n$`,
		o.printed(`kcat -b localhost:9092 -t orders -C -e -q -f '%k %s %h\n'`))
}

func TestScheduledEventCanBeCancelledUntilItIsMoved(t *testing.T) {
	t.Parallel()
	o := newScheduledOutbox(t)
	o.asApp("scheduled/insert")
	o.makeAllDue()
	require.Equal(t, "DELETE 1", o.asApp("scheduled/cancel"))
	require.Equal(t, "0", o.move())

	o.asApp("scheduled/insert")
	o.makeAllDue()
	tx, _ := o.beginMove()
	cancel := o.recipe(`psql "$DATABASE_URL" -c "$CANCEL"`, "CANCEL="+guideBlock(t, "scheduled/cancel"))
	require.Eventually(t, func() bool {
		return o.value("SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'") == "1"
	}, soon, 20*time.Millisecond, "the DELETE waits for the job")
	require.NoError(t, tx.Commit(t.Context()))
	cancel.requireExit(0, "DELETE 0")
	require.Equal(t, "1", o.value("SELECT count(*) FROM outbox"))
}

func TestOverlappingJobsMoveEachScheduledEventOnce(t *testing.T) {
	t.Parallel()
	o := newScheduledOutbox(t)
	// The rows are stored in the reverse order of their due times.
	o.exec(`INSERT INTO outbox_scheduled (due_at, key, payload)
		SELECT now() - n * interval '1 second', 'order-7', to_json(n) FROM generate_series(1, 10050) AS n`)
	first, moved := o.beginMove()
	require.Equal(t, 10000, moved)
	require.Equal(t, "50", o.move(), "the second job does not wait for the first")
	require.NoError(t, first.Commit(t.Context()))

	assert.Equal(t, "0", o.value("SELECT count(*) FROM outbox_scheduled"))
	assert.Equal(t, "10050 10050", o.value("SELECT count(*) || ' ' || count(DISTINCT event_id) FROM outbox"))
	assert.Equal(t, "0", o.value("SELECT count(*) FROM outbox WHERE id + payload::text::int <> 10051"), "the ids follow the due times")
}

// The test's PostgreSQL has no pg_cron, so a function of the same name runs the job's command once.
func TestCommandForPgCronMovesScheduledEvents(t *testing.T) {
	t.Parallel()
	o := newScheduledOutbox(t)
	o.asApp("scheduled/insert")
	o.makeAllDue()
	o.exec(`CREATE SCHEMA cron;
		CREATE FUNCTION cron.schedule(name text, schedule text, command text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE command; END'`)
	o.exec(guideBlock(t, "scheduled/pg-cron"))
	require.Equal(t, "1", o.value("SELECT count(*) FROM outbox"))
}

// This is why the guide warns against scheduling in the outbox itself.
func TestEventScheduledByNextAttemptAtBlocksItsKey(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.printed(guideBlock(t, "app-tests/table"))
	l.exec(`INSERT INTO outbox (key, payload, next_attempt_at)
		VALUES ('order-7', '1', now() + interval '3 days'), ('order-7', '2', NULL), ('order-8', '3', NULL)`)
	l.relay("--create", "--drain").requireExit(0, "not due yet")
	require.Equal(t, "order-8 3\n", l.printed(guideBlock(t, "app-tests/read")))
}
