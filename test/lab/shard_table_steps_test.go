package lab

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const maxPayloadBytes = 100

// findKeys returns two keys in each of three shards that are far apart, and "" for no key.
func (m *shardMachine) findKeys() []string {
	return database.Query[[]string](m.t, m.Owner, `SELECT array_agg(key) || ''::text FROM unnest('{0,15,31}'::int[]) AS shard, LATERAL (
		SELECT 'k' || n AS key FROM generate_series(1, 1000) AS n WHERE hashtextextended('k' || n, 0) & $1 = shard LIMIT 2) AS k`, shards.Count-1)
}

func (m *shardMachine) insertWith(conn *pgx.Conn, key, status string) *queueRow {
	w := &queueRow{id: newID(m.random), key: key, queueRecord: queueRecord{status: status}}
	require.NoError(m.t, conn.QueryRow(m.t.Context(), "INSERT INTO "+m.Table.SQL()+` (event_id, key, payload) VALUES ($1, nullif($2, ''), $3)
		RETURNING id, coalesce(hashtextextended(key, 0), id) & $4`,
		w.id, w.key, make([]byte, m.random.IntN(maxPayloadBytes)), shards.Count-1).Scan(&w.number, &w.shard))
	if m.order.OrdersTable {
		w.shard = 0
	}
	w.follows = m.earlier(w, ready, failed)
	m.rows = append(m.rows, w)
	m.note("insert", w, "shard", w.shard, status)
	return w
}

func (m *shardMachine) commitEvents() {
	for range 1 + m.random.IntN(5) {
		m.insertWith(m.Owner, oneOf(m.random, m.keys), ready)
	}
}

// lateWriter commits its numbers after higher ones. Its transaction is open while it has rows.
type lateWriter struct {
	conn *pgx.Conn
	rows []*queueRow
}

func (m *shardMachine) insertLate() {
	w := oneOf(m.random, m.writers)
	if len(w.rows) == 0 {
		database.Exec(m.t, w.conn, "BEGIN")
	}
	w.rows = append(w.rows, m.insertWith(w.conn, oneOf(m.random, m.keys), uncommitted))
}

func (m *shardMachine) endWriter(w *lateWriter) {
	if len(w.rows) == 0 {
		return
	}
	statement, status := "COMMIT", ready
	if m.oneIn(5) {
		statement, status = "ROLLBACK", lost
	}
	m.note("late "+statement, w.rows)
	database.Exec(m.t, w.conn, statement)
	for _, inserted := range w.rows {
		inserted.status = status
	}
	w.rows = nil
}

// outlastWatermark keeps a transaction open for more than the second that the watermark waits for
// it.
func (m *shardMachine) outlastWatermark() {
	m.note("long transaction")
	m.insertLate()
	for _, wait := range []time.Duration{time.Second, 0, 0} {
		m.commitEvents()
		m.catchUp()
		for _, r := range m.relays {
			m.poll(r)
		}
		time.Sleep(wait)
	}
}

func (m *shardMachine) makeRetriesDue() {
	m.note("retries become due")
	m.exec(m.t, "UPDATE %s SET next_attempt_at = now() WHERE "+awaitsRetry)
	for _, w := range m.rows {
		w.delayed = false
	}
}

func (m *shardMachine) repairAny() {
	if all := m.withStatus(failed); len(all) > 0 {
		oneOf(m.random, []func(*queueRow){m.replay, m.clearFailure, m.deleteFailed})(oneOf(m.random, all))
	}
}

func (m *shardMachine) replay(w *queueRow) {
	m.note("replay", w)
	replayed, err := oneOf(m.random, m.relays).store.Replay(m.t.Context(), sqlstore.Replay{
		Selection: sqlstore.Selection{Before: time.Now().Add(time.Hour)}, Request: []byte(newID(m.random)), Reason: "fixed", RequestedBy: "the history",
	}, []sqlstore.RowKey{{ID: strconv.FormatInt(w.number, 10)}})
	require.NoError(m.t, err)
	require.Len(m.t, replayed, 1)
	w.queueRecord = queueRecord{status: ready}
}

func (m *shardMachine) clearFailure(w *queueRow) {
	m.note("clear failed_at", w)
	m.exec(m.t, "UPDATE %s SET failed_at = NULL WHERE id = $1", w.number)
	w.status, w.isCleared = ready, true
}

func (m *shardMachine) deleteFailed(w *queueRow) {
	m.note("delete", w)
	m.exec(m.t, "DELETE FROM %s WHERE id = $1", w.number)
	w.status, w.skipped = gone, true
}

func (m *shardMachine) replicateOrFailOver() {
	if m.standby != nil {
		m.failOver()
		return
	}
	m.note("replicate")
	m.exec(m.t, fmt.Sprintf("DELETE FROM %[1]s; INSERT INTO %[1]s TABLE %%s", standbyOf(m.Table)))
	m.standby = map[*queueRow]queueRecord{}
	for _, w := range m.withStatus(ready, failed, sent, gone) {
		m.standby[w] = w.queueRecord
	}
}

// failOver restores the standby's rows; see replicatedTable. New events get the numbers of lost
// ones.
func (m *shardMachine) failOver() {
	for _, w := range m.writers {
		m.endWriter(w)
	}
	for _, r := range m.relays {
		m.terminateSession(r)
	}
	m.note("fail over")
	m.exec(m.t, "DELETE FROM %[1]s; INSERT INTO %[1]s OVERRIDING SYSTEM VALUE TABLE "+standbyOf(m.Table))
	highest := int64(1)
	for _, w := range m.rows {
		w.queueRecord = cmp.Or(m.standby[w], queueRecord{status: lost})
		if w.status != lost {
			highest = max(highest, w.number)
		}
	}
	database.Exec(m.t, m.Owner, "SELECT setval(pg_get_serial_sequence($1, 'id'), $2)", m.Table.SQL(), highest)
	m.standby = nil
}
