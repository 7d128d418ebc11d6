package lab

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// queuePreset claims by shard.
const queuePreset = "Queue"

// fixture is one table for one scenario, in its own schema.
type fixture struct {
	database.Database
	preset string
	kind   string
}

func newFixture(t *testing.T, preset, kind string, number int) fixture {
	t.Helper()
	table := outbox.Table{Schema: fmt.Sprintf("lab_%s_%d", kind, number), Name: cmp.Or(presets[preset], "outbox")}
	return fixture{Database: database.NewPreset(t, preset, table), preset: preset, kind: kind}
}

// indexForTableOrder replaces the preset's indexes with those of ordering mode Table.
func (b fixture) indexForTableOrder(t *testing.T) {
	t.Helper()
	config := shards.Config{Table: b.Table, Mapping: b.Mapping, Order: sqlstore.Order{ByKey: true, OrdersTable: true}}
	for _, index := range config.Indexes(sqlstore.Layout{}) {
		database.Exec(t, b.Owner, "DROP INDEX "+quote(b.Table.Schema)+"."+quote(index.Name)+";"+index.Create)
	}
}

func (b fixture) worker(t *testing.T) worker {
	t.Helper()
	if b.kind == kindUnsafe {
		return &unsafe{conn: b.Connect(t, database.Owner), table: b.Table, m: b.Mapping}
	}
	w, err := newGuarded(b.Open(t), b.Table, b.Mapping)
	require.NoError(t, err)
	return w
}

// claimAndKill kills a worker process after it has printed its claim. An earlier kill would test a
// rollback.
func (b fixture) claimAndKill(t *testing.T) (claimed string) {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), childVariable+"="+b.kind, "LAB_SCHEMA="+b.Table.Schema, "LAB_TABLE="+b.Table.Name,
		"LAB_PRESET="+b.preset, "LAB_URL="+database.Server(t).URL(b.Name, database.Owner),
		"LAB_URI_FILE="+b.URIFile, "LAB_CA_FILE="+database.Server(t).CAFile())
	cmd.Stderr = os.Stderr
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	line, readErr := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, cmd.Process.Kill())
	_ = cmd.Wait() // The status is checked below.
	require.NoError(t, readErr)
	status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus)
	require.True(t, ok && status.Signaled() && status.Signal() == syscall.SIGKILL, "it ended by %v", cmd.ProcessState)
	return line[:len(line)-1]
}

// insert commits n due events, the oldest first.
func (b fixture) insert(t *testing.T, n int) []string {
	t.Helper()
	var ids []string
	for i := range n {
		ids = append(ids, b.insertOne(t, fmt.Sprintf("key %d", i), i))
	}
	return ids
}

// insertOne commits an event that has been due for a minute, less order milliseconds.
func (b fixture) insertOne(t *testing.T, key string, order int) string {
	t.Helper()
	return b.insertDue(t, key, fmt.Sprintf("clock_timestamp() - interval '1 minute' + %d * interval '1 ms'", order))
}

// insertDue commits an event that is due at the time of an expression.
func (b fixture) insertDue(t *testing.T, key, due string) string {
	t.Helper()
	return b.insertAs(t, uuid.NewString(), key, due)
}

// insertAs is insertDue with a given event ID.
func (b fixture) insertAs(t *testing.T, id, key, due string) string {
	t.Helper()
	m := b.Mapping
	columns, values := quote(m.EventID)+", "+quote(m.Key)+", "+quote(m.NextAttemptAt), "$2, $1, "+due
	switch b.preset {
	case queuePreset: // It has no scheduled events.
		columns, values = "event_id, key", "$2, $1"
	case "StatusCodes":
		columns, values = columns+", payload", values+", '{}'"
	case "Token":
		columns, values = columns+", payload", values+", 'text'"
	case "Debezium":
		columns, values = columns+", aggregatetype, type", values+", 'order', 'Placed'"
	}
	return database.Query[string](t, b.Owner,
		fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s) RETURNING %s::text", b.Table.SQL(), columns, values, quote(m.EventID)), key, id)
}

// state is the stored state of an event.
type state struct {
	// status is READY, INPROGRESS, SENT, FAILED, or the table's own word.
	status string
	// claims counts the claims of this row, where the table counts them.
	claims int64
	all    string
}

func (b fixture) readState(t *testing.T, id string) state {
	t.Helper()
	m := b.Mapping
	rows, err := b.Owner.Query(t.Context(), fmt.Sprintf(`SELECT %s::text, coalesce(%s::text, ''), %s::bigint, o::text FROM %s AS o WHERE %s::text = $1`,
		quote(m.Status), tokenOr(m), quote(m.Counter()), b.Table.SQL(), quote(m.EventID)), id)
	require.NoError(t, err)
	type found struct {
		Status, Token string
		Claims        int64
		All           string
	}
	f, err := pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[found])
	require.NoError(t, err)
	words := map[string]string{m.Ready: "READY", m.InProgress: "INPROGRESS", m.Sent: "SENT", m.Failed: "FAILED"}
	status, ok := words[f.Status]
	if !ok {
		status = f.Status
	}
	if m.InProgress == "" && status == "READY" && f.Token != "" {
		status = "INPROGRESS"
	}
	return state{status: status, claims: f.Claims, all: f.All}
}

func tokenOr(m outbox.Mapping) string {
	if m.ClaimToken == "" {
		return "''"
	}
	return quote(m.ClaimToken)
}

// expire ends an event's lease immediately.
func (b fixture) expire(t *testing.T, id string) {
	t.Helper()
	b.exec(t, fmt.Sprintf("UPDATE %%s SET %s = clock_timestamp() WHERE %s::text = $1", quote(b.Mapping.LeaseUntil), quote(b.Mapping.EventID)), id)
}

// supersede replaces a claim with a newer one, as a reclaim would.
func (b fixture) supersede(t *testing.T, id string) {
	t.Helper()
	m := b.Mapping
	set := fmt.Sprintf("%s = clock_timestamp() + interval '10 minutes'", quote(m.LeaseUntil))
	if m.Generation != "" {
		set += fmt.Sprintf(", %[1]s = %[1]s + 1", quote(m.Generation))
	}
	if m.ClaimToken != "" {
		set += fmt.Sprintf(", %s = gen_random_uuid()", quote(m.ClaimToken))
	}
	b.exec(t, fmt.Sprintf("UPDATE %%s SET %s WHERE %s::text = $1", set, quote(m.EventID)), id)
}

func (b fixture) exec(t *testing.T, statement string, args ...any) {
	t.Helper()
	database.Exec(t, b.Owner, fmt.Sprintf(statement, b.Table.SQL()), args...)
}

// unsettled counts the events that are not recorded as published.
func (b fixture) unsettled(t *testing.T) int {
	t.Helper()
	query := "SELECT count(*) FROM " + b.Table.SQL()
	if m := b.Mapping; !m.ByShard() {
		query += fmt.Sprintf(" WHERE %s <> '%s'", quote(m.Status), m.Sent)
	}
	return database.Query[int](t, b.Owner, query)
}

// shardOwners maps each locked shard to the application name of its session.
func (b fixture) shardOwners(t *testing.T) map[int64]string {
	t.Helper()
	key, _ := shards.LockKeys(b.Table)
	return database.Query[map[int64]string](t, b.Owner, `SELECT jsonb_object_agg(objid, application_name)
		FROM pg_locks LEFT JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory' AND classid = $1::int4::oid
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`, key)
}
