package lab

import (
	"cmp"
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
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

// A random history of three workers on one table, beside a model in memory. The
// workers claim in one order or another, send, settle, renew, retry, release, pause,
// crash, are rolled out anew and have wrong clocks; leases end and waits pass when the
// history says so; FAILED events are replayed, published ones grow old and are deleted,
// and a standby that lags behind takes over. After each step the table must be as the
// model says (I2, I3, I7), workers whose claims do not go together must not claim side
// by side (I11), and in the end every event must have been sent (I1) under its own
// identity (I5). What is claimed is committed before it is used (I4) because the model
// is compared after every step, by another connection.
//
// A failure prints a short history and how to run it again; it then becomes a
// named test of its own.

// checks is how many histories each preset gets; -rapid.checks overrides it.
const checks = "6"

func TestRandomHistories(t *testing.T) {
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		require.NoError(t, flag.Set("rapid.checks", checks))
	}
	for preset := range presets {
		t.Run(preset, func(t *testing.T) {
			g := newGround(t, preset)
			rapid.Check(t, func(r *rapid.T) {
				m := newMachine(t, r, g)
				defer m.leave()
				m.run(r)
			})
		})
	}
}

// held is a claim in the hands of a worker.
type held struct {
	batch event.Batch
	rows  []*row
	// counters are those that the claim left.
	counters []int
}

func (c *held) owns(w *row) bool { return w.isLiving() && w.owner == c }

// hand is a worker with the claims that it believes to hold.
type hand struct {
	store *rows.Store
	table *ownership.Ownership
	order rows.Order
	// contract is what it must have in common with workers beside it.
	contract uint32
	// owns: it may claim. known: it has met workers with another contract.
	owns, known bool
	held        []*held
}

const (
	workers = 3
	budget  = 3
	// kept is how long published events are.
	kept = time.Hour
)

type machine struct {
	model
	*ground
	t     *testing.T
	order rows.Order
	hands []*hand
}

func newMachine(t *testing.T, r *rapid.T, g *ground) *machine {
	t.Helper()
	g.clear(t)
	m := &machine{t: t, ground: g, model: model{mapping: g.Mapping}}
	m.order = rapid.SampledFrom(m.orders()).Draw(r, "order")
	for range workers {
		m.hands = append(m.hands, m.newHand(m.order))
	}
	return m
}

// orders are those that the table can be claimed in. By key is a contract of its own.
func (m *machine) orders() []rows.Order {
	orders := []rows.Order{{}}
	if m.Mapping.Priority != "" {
		orders = append(orders, rows.Order{ByPriority: true, OldestPercent: 25})
	}
	if m.hasPlaces() {
		orders = append(orders, rows.Order{ByKey: true, Halt: true})
	}
	return orders
}

// hasPlaces: a column says in which order rows were inserted.
func (m *machine) hasPlaces() bool { return m.Mapping.Order() != m.Mapping.EventID }

func (m *machine) newHand(o rows.Order) *hand {
	config := rows.Config{Table: m.Table, Mapping: m.Mapping, Lease: lease, Order: o, Retention: &rows.Retention{Window: kept}}
	h := &hand{order: o, contract: config.Contract()}
	h.table = ownership.New(m.db, ownership.Config{Table: m.Table, Fleet: 1, Contract: h.contract, Claims: config.ClaimedUntil})
	config.Guard = h.table.Guard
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
		"claim suspects":     m.claimSuspectRows,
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

// leave has all workers give the table up.
func (m *machine) leave() {
	for _, h := range m.hands {
		h.end(m.t)
	}
}

// compare looks at the whole table. Meanwhile those who own it say that they still live.
func (m *machine) compare(r *rapid.T) {
	for _, h := range m.hands {
		if h.owns {
			require.NoError(r, h.table.Keep(m.t.Context()))
		}
	}
	generation, reason := "0", "true"
	if m.Mapping.Generation != "" {
		generation = q(m.Mapping.Generation)
	}
	if m.Mapping.LastError != "" {
		reason = q(m.Mapping.LastError) + " IS NOT NULL"
	}
	found, err := m.Owner.Query(m.t.Context(), fmt.Sprintf("SELECT %s::text, %s::text, %s::int, %s::int, %s IS NOT NULL, %s FROM %s",
		q(m.Mapping.EventID), q(m.Mapping.Status), q(m.Mapping.Counter()), generation, q(m.Mapping.LeaseUntil), reason, m.Table.SQL()))
	require.NoError(r, err)
	type looked struct {
		ID, Status          string
		Counter, Generation int
		Leased, Explained   bool
	}
	list, err := pgx.CollectRows(found, pgx.RowToStructByPos[looked])
	require.NoError(r, err)
	require.Len(r, list, len(m.those((*row).isThere)))
	words := map[string]string{ready: m.Mapping.Ready, inProgress: m.Mapping.ClaimedStatus(), sent: m.Mapping.Sent, failed: m.Mapping.Failed}
	for _, l := range list {
		w := m.find(l.ID)
		want := looked{ID: w.id, Status: words[w.status], Counter: w.counter, Leased: w.status == inProgress, Explained: l.Explained || w.status == failed}
		if m.Mapping.Generation != "" {
			want.Generation = w.generation
		}
		require.Equal(r, want, l)
	}
}

func (m *machine) find(id string) *row {
	return m.rows[slices.IndexFunc(m.rows, func(w *row) bool { return w.id == id })]
}

// drain lets a relay that never fails finish what the history has left, repair what has
// FAILED, and finish that.
func (m *machine) drain(r *rapid.T) {
	for _, w := range m.those((*row).isLiving) {
		m.endLease(w)
	}
	m.exec(m.t, fmt.Sprintf("UPDATE %%s SET %[1]s = clock_timestamp() WHERE %[2]s = '%[3]s' AND %[1]s > clock_timestamp()",
		q(m.Mapping.NextAttemptAt), q(m.Mapping.Status), m.Mapping.Ready))
	m.leave()
	m.awaitKeepers(r)
	last := m.newHand(rows.Order{})
	m.hands = []*hand{last}
	require.True(r, m.mayClaim(r, last), "nobody else wants the table")
	m.finish(r, last)
	if m.Mapping.Failed != "" {
		m.replayThose(r, last, lastReplay, m.those((*row).isThere))
		m.finish(r, last)
	}
	for _, w := range m.those((*row).isThere) {
		require.Equal(r, sent, w.status, "%s was left behind", w.id)
	}
	for _, w := range m.rows {
		require.True(r, w.status == lost || w.sent > 0, "%s is %s and was never sent", w.id, w.status)
	}
	m.compare(r)
}

// finish claims, sends and settles until nothing is left.
func (m *machine) finish(r *rapid.T, last *hand) {
	for done := -1; done != 0; {
		done = 0
		for _, suspects := range []bool{false, true} {
			done += m.finishSome(r, last, event.Ask{Rows: 10, Suspects: suspects, MaxAttempts: budget})
		}
	}
}

func (m *machine) finishSome(r *rapid.T, last *hand, ask event.Ask) (done int) {
	if ask.Suspects {
		m.abandon()
	}
	batch, err := last.store.Claim(m.t.Context(), ask)
	require.NoError(r, err)
	c := m.note(r, last, batch)
	settled, err := last.store.Settle(m.t.Context(), batch, slices.Repeat([]event.Settlement{{Action: event.Sent}}, len(batch.Events)))
	require.NoError(r, err)
	require.Equal(r, len(batch.Events), settled.Sent)
	for _, w := range c.rows {
		w.sent++
		require.True(r, m.settle(c, w, event.Sent))
	}
	return len(batch.Events) + batch.Abandoned
}

// ground is a preset's table with a copy of it, which is a standby.
//
// A standby that is promoted holds what its primary had after one of its commits, and
// nothing of what came later; its sessions are new ones, and so is the time at which the
// server was started. Relays look at nothing else. So the copy of a moment that is put
// back in one transaction, with all sessions ended, is the same to them as the standby
// of that moment, for a thousandth of the time. Where the start of the server is what
// fences claims it is really restarted.
type ground struct {
	bench
	db *outbox.DB
}

// lag is what the names of copies end in.
const lag = "_standby"

func newGround(t *testing.T, preset string) *ground {
	t.Helper()
	g := &ground{bench: newBench(t, preset, kindGuarded, 20)}
	g.db = g.Open(t)
	require.NoError(t, g.db.Refresh(t.Context()))
	g.exec(t, "GRANT DELETE ON %s TO "+q(g.Role))
	for _, table := range g.tables() {
		database.Exec(t, g.Owner, fmt.Sprintf("CREATE TABLE %s (LIKE %s)", standbyOf(table), table.SQL()))
	}
	return g
}

// tables are all that a relay writes.
func (g *ground) tables() []outbox.Table {
	if g.Mapping.Failed == "" { // There is nothing to replay.
		return []outbox.Table{g.Table}
	}
	return []outbox.Table{g.Table, rows.AuditTable(g.Table)}
}

func standbyOf(table outbox.Table) string {
	table.Name += lag
	return table.SQL()
}

func (g *ground) clear(t *testing.T) {
	t.Helper()
	for _, table := range g.tables() {
		database.Exec(t, g.Owner, "TRUNCATE "+table.SQL())
	}
}

// restart ends the server and begins it anew.
func (g *ground) restart(t *testing.T) {
	t.Helper()
	require.NoError(t, database.Server.Restart(t.Context()))
	g.Owner = g.Connect(t, database.Owner)
	g.db.Reconnect()
}

// some are those of which the history says yes.
func some(r *rapid.T, all []*row, label string) []*row {
	return slices.DeleteFunc(all, func(*row) bool { return !rapid.Bool().Draw(r, label) })
}

func orElse(column, other string) string { return cmp.Or(column, other) }
