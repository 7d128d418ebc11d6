package lab

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// Three relays take random steps (see machine.run) on one table and on an in-memory model. The
// numbers refer to docs/contributing/invariants.md. After each step the table must equal the model
// (I2, I3, I7), as seen by another connection, which shows that claims are committed (I4). Relays
// with different config hashes must not claim together (I11). At the end every event must have been
// sent (I1) with its own ID (I5).
//
// A failure prints a minimal history and how to repeat it. Add that history as a named test.

// checks is how many histories each preset gets; -rapid.checks overrides it.
const checks = "6"

func TestRandomHistories(t *testing.T) {
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		require.NoError(t, flag.Set("rapid.checks", checks))
	}
	for preset := range presets {
		t.Run(preset, func(t *testing.T) {
			g := newReplicatedTable(t, preset)
			rapid.Check(t, func(r *rapid.T) {
				m := newMachine(t, r, g)
				defer m.endRelays()
				m.run(r)
			})
		})
	}
}

// held is a claim that a relay has made.
type held struct {
	batch event.Batch
	rows  []*row
	// counters are the rows' attempt counters right after the claim.
	counters []int
}

func (c *held) owns(w *row) bool { return w.isLeased() && w.owner == c }

// simRelay is a simulated relay: a store and its claims, which may be stale.
type simRelay struct {
	store *rows.Store
	table *ownership.Ownership
	order sqlstore.Order
	// config hash must be equal among relays that claim together.
	configHash uint32
	// owns is true while the relay owns the table.
	owns, sawOtherConfigHash bool
	held                     []*held
}

const (
	simRelays   = 3
	maxAttempts = 3
	// retention is how long published events are kept.
	retention = time.Hour
)

type machine struct {
	model
	*replicatedTable
	t      *testing.T
	order  sqlstore.Order
	relays []*simRelay
}

func newMachine(t *testing.T, r *rapid.T, g *replicatedTable) *machine {
	t.Helper()
	g.clear(t)
	m := &machine{t: t, replicatedTable: g, model: model{mapping: g.Mapping}}
	m.order = rapid.SampledFrom(m.orders()).Draw(r, "order")
	for range simRelays {
		m.relays = append(m.relays, m.newRelay(m.order))
	}
	return m
}

// orders returns the table's ordering modes. Ordering by key has a different config hash.
func (m *machine) orders() []sqlstore.Order {
	orders := []sqlstore.Order{{}}
	if m.Mapping.Priority != "" {
		orders = append(orders, sqlstore.Order{ByPriority: true, OldestPercent: 25})
	}
	if m.hasSequence() {
		orders = append(orders, sqlstore.Order{ByKey: true, Halt: true})
	}
	return orders
}

// hasSequence reports whether a column records the order of insertion.
func (m *machine) hasSequence() bool { return m.Mapping.Order() != m.Mapping.EventID }

func (m *machine) newRelay(o sqlstore.Order) *simRelay {
	config := rows.Config{Table: m.Table, Mapping: m.Mapping, Lease: lease, Order: o, Retention: &sqlstore.Retention{Window: retention}}
	h := &simRelay{order: o, configHash: config.ConfigHash()}
	h.table = ownership.New(m.db, ownership.Config{Table: m.Table, Fleet: 1, ConfigHash: h.configHash, Claims: config.ClaimedUntil})
	config.QueueOwnershipCheck = h.table.QueueCheck
	var err error
	h.store, err = rows.New(m.db, config)
	require.NoError(m.t, err)
	return h
}

func (m *machine) run(r *rapid.T) {
	m.insert(r)
	r.Repeat(map[string]func(*rapid.T){
		"insert":             m.insert,
		"claim":              m.claimRows,
		"claim again":        m.claimRows, // Most steps need one.
		"claim poison":       m.claimPoisonRows,
		"send":               m.send,
		"settle":             m.settleRows,
		"release":            m.releaseRows,
		"renew":              m.renew,
		"leases end":         m.expire,
		"waits pass":         m.becomeDue,
		"crash":              m.crash,
		"wrong clock":        m.wrongClock,
		"replay":             m.replayRows,
		"events grow old":    m.growOld,
		"purge":              m.purgeRows,
		"sessions end":       m.endSessions,
		"standby catches up": m.catchUp,
		"fail over":          m.promote,
		"":                   m.compare,
	})
	m.drain(r)
}

func (m *machine) endRelays() {
	for _, h := range m.relays {
		h.end(m.t)
	}
}

// compare checks the whole table against the model. It also sends the owners' heartbeats.
func (m *machine) compare(r *rapid.T) {
	for _, h := range m.relays {
		if h.owns {
			require.NoError(r, h.table.Keep(m.t.Context()))
		}
	}
	generation, reason := "0", "true"
	if m.Mapping.Generation != "" {
		generation = quote(m.Mapping.Generation)
	}
	if m.Mapping.LastError != "" {
		reason = quote(m.Mapping.LastError) + " IS NOT NULL"
	}
	found, err := m.Owner.Query(m.t.Context(), fmt.Sprintf("SELECT %s::text, %s::text, %s::int, %s::int, %s IS NOT NULL, %s FROM %s",
		quote(m.Mapping.EventID), quote(m.Mapping.Status), quote(m.Mapping.Counter()), generation, quote(m.Mapping.LeaseUntil), reason, m.Table.SQL()))
	require.NoError(r, err)
	type stored struct {
		ID, Status          string
		Counter, Generation int
		Leased, HasError    bool
	}
	list, err := pgx.CollectRows(found, pgx.RowToStructByPos[stored])
	require.NoError(r, err)
	require.Len(r, list, len(m.filter((*row).exists)))
	words := map[string]string{ready: m.Mapping.Ready, inProgress: m.Mapping.ClaimedStatus(), sent: m.Mapping.Sent, failed: m.Mapping.Failed}
	for _, l := range list {
		w := m.find(l.ID)
		want := stored{ID: w.id, Status: words[w.status], Counter: w.counter, Leased: w.status == inProgress, HasError: l.HasError || w.status == failed}
		if m.Mapping.Generation != "" {
			want.Generation = w.generation
		}
		require.Equal(r, want, l)
	}
}

func (m *machine) find(id string) *row {
	return m.rows[slices.IndexFunc(m.rows, func(w *row) bool { return w.id == id })]
}

// drain has a fault-free relay publish all remaining events, including replayed FAILED ones.
func (m *machine) drain(r *rapid.T) {
	for _, w := range m.filter((*row).isLeased) {
		m.endLease(w)
	}
	m.exec(m.t, fmt.Sprintf("UPDATE %%s SET %[1]s = clock_timestamp() WHERE %[2]s = '%[3]s' AND %[1]s > clock_timestamp()",
		quote(m.Mapping.NextAttemptAt), quote(m.Mapping.Status), m.Mapping.Ready))
	m.endRelays()
	m.awaitOwnerSessions(r)
	last := m.newRelay(sqlstore.Order{})
	m.relays = []*simRelay{last}
	require.True(r, m.mayClaim(r, last), "no other relay owns the table")
	m.finish(r, last)
	if m.Mapping.Failed != "" {
		m.replaySelected(r, last, lastReplay, m.filter((*row).exists))
		m.finish(r, last)
	}
	for _, w := range m.filter((*row).exists) {
		require.Equal(r, sent, w.status, "%s was left behind", w.id)
	}
	for _, w := range m.rows {
		require.True(r, w.status == lost || w.sent > 0, "%s is %s and was never sent", w.id, w.status)
	}
	m.compare(r)
}

// finish claims, sends and settles until nothing is left.
func (m *machine) finish(r *rapid.T, last *simRelay) {
	for done := -1; done != 0; {
		done = 0
		for _, poison := range []bool{false, true} {
			done += m.finishSome(r, last, event.ClaimRequest{Rows: 10, SuspectedPoison: poison, MaxAttempts: maxAttempts})
		}
	}
}

func (m *machine) finishSome(r *rapid.T, last *simRelay, ask event.ClaimRequest) (done int) {
	if ask.SuspectedPoison {
		m.abandon()
	}
	batch, err := last.store.Claim(m.t.Context(), ask)
	require.NoError(r, err)
	c := m.recordClaim(r, last, batch)
	settled, err := last.store.Settle(m.t.Context(), batch, slices.Repeat([]event.Settlement{{Action: event.Sent}}, len(batch.Events)))
	require.NoError(r, err)
	require.Equal(r, len(batch.Events), settled.Sent)
	for _, w := range c.rows {
		w.sent++
		require.True(r, m.settle(c, w, event.Sent))
	}
	return len(batch.Events) + len(batch.PoisonFailed)
}

// replicatedTable is a preset's table with a copy that simulates a standby.
//
// To a relay, a promoted standby differs only in its older data, new sessions and server start
// time. Restoring the copy and ending all sessions is equivalent and takes a thousandth of the
// time. The server is really restarted only for presets that fence claims by its start time.
type replicatedTable struct {
	fixture
	db *postgres.DB
}

const standbySuffix = "_standby"

func newReplicatedTable(t *testing.T, preset string) *replicatedTable {
	t.Helper()
	g := &replicatedTable{fixture: newFixture(t, preset, kindGuarded, 20)}
	g.db = g.Open(t)
	require.NoError(t, g.db.Refresh(t.Context()))
	g.exec(t, "GRANT DELETE ON %s TO "+quote(g.Role))
	for _, table := range g.tables() {
		database.Exec(t, g.Owner, fmt.Sprintf("CREATE TABLE %s (LIKE %s)", standbyOf(table), table.SQL()))
	}
	return g
}

// tables returns the tables that a relay writes.
func (g *replicatedTable) tables() []outbox.Table {
	if g.Mapping.Failed == "" { // There is nothing to replay.
		return []outbox.Table{g.Table}
	}
	return []outbox.Table{g.Table, sqlstore.OwnSchemas{}.Table(g.Table, sqlstore.AuditTableName)}
}

func standbyOf(table outbox.Table) string {
	table.Name += standbySuffix
	return table.SQL()
}

func (g *replicatedTable) clear(t *testing.T) {
	t.Helper()
	for _, table := range g.tables() {
		database.Exec(t, g.Owner, "TRUNCATE "+table.SQL())
	}
}

func (g *replicatedTable) restart(t *testing.T) {
	t.Helper()
	require.NoError(t, database.Server(t).Restart(t.Context()))
	g.Owner = g.Connect(t, database.Owner)
	g.db.Reconnect()
}

// subset draws a random subset.
func subset(r *rapid.T, all []*row, label string) []*row {
	return slices.DeleteFunc(all, func(*row) bool { return !rapid.Bool().Draw(r, label) })
}
