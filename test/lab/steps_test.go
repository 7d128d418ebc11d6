package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

// The steps of a history: each does something to the table and the same to the model.

func (m *machine) insert(r *rapid.T) {
	for range rapid.IntRange(1, 3).Draw(r, "events") {
		w := &row{key: fmt.Sprintf("key %d", rapid.IntRange(0, 3).Draw(r, "key")), record: record{status: ready, due: m.now()}}
		w.id = m.insertDue(m.t, w.key, "clock_timestamp()")
		if m.Mapping.Priority != "" {
			w.priority = rapid.IntRange(0, 2).Draw(r, "priority")
			m.change(w, q(m.Mapping.Priority)+" = $2", w.priority)
		}
		m.rows = append(m.rows, w)
	}
}

// change changes the columns of one event, behind the backs of all workers.
func (m *machine) change(w *row, set string, args ...any) {
	m.exec(m.t, fmt.Sprintf("UPDATE %%s SET %s WHERE %s::text = $1", set, q(m.Mapping.EventID)), append([]any{w.id}, args...)...)
}

func (m *machine) hand(r *rapid.T) *hand {
	return m.hands[rapid.IntRange(0, len(m.hands)-1).Draw(r, "worker")]
}

// mayClaim has a worker ask for the table, as a relay does before it claims: workers
// with another contract, and their claims, must have ended (I11).
func (m *machine) mayClaim(r *rapid.T, h *hand) bool {
	may := m.admits(h)
	err := h.table.Keep(m.t.Context())
	for range 10 {
		if err == nil || outbox.Classify(err).Code != outbox.Unreachable {
			break
		}
		err = h.table.Keep(m.t.Context()) // On a busy machine the answer can be late.
	}
	if may {
		require.NoError(r, err)
		h.owns, h.known = true, false
		return true
	}
	require.Error(r, err, "workers whose claims do not go together have the table")
	require.Equal(r, outbox.RelaysOfBefore, outbox.Classify(err).Code)
	m.requireNotOwned(r, h)
	return false
}

func (m *machine) admits(h *hand) bool {
	if h.owns {
		return true
	}
	for _, other := range m.hands {
		if other.owns {
			h.known = h.known || other.contract != h.contract
			return other.contract == h.contract
		}
	}
	return len(m.those(func(w *row) bool {
		if m.Mapping.ClaimToken == "" { // Nothing tells whose claim it is.
			return w.isLiving() && h.known
		}
		return w.isLiving() && w.contract != h.contract
	})) == 0
}

// requireNotOwned: neither a claim nor a renewal is possible.
func (m *machine) requireNotOwned(r *rapid.T, h *hand) {
	_, err := h.store.Claim(m.t.Context(), event.Ask{Rows: 1})
	require.Error(r, err)
	require.Equal(r, outbox.TableNotOwned, outbox.Classify(err).Code)
	for _, c := range h.held {
		_, err := h.store.Renew(m.t.Context(), c.batch)
		require.Error(r, err)
		require.Equal(r, outbox.TableNotOwned, outbox.Classify(err).Code)
	}
}

func (m *machine) claimRows(r *rapid.T) {
	h, limit := m.hand(r), rapid.IntRange(1, 4).Draw(r, "limit")
	if !m.mayClaim(r, h) {
		return
	}
	suspectsWait, queue, want := len(m.those((*row).isSuspect)) > 0, m.queue(h.order), m.claim(h.order, limit)
	batch, err := h.store.Claim(m.t.Context(), event.Ask{Rows: limit})
	require.NoError(r, err)
	require.Equal(r, suspectsWait, batch.SuspectsWait)
	require.Subset(r, ids(queue), identities(batch))
	require.LessOrEqual(r, len(batch.Events), limit)
	isHidden := func(w *row) bool { return w.hidden }
	switch {
	case h.order.ByKey:
		require.Equal(r, len(queue) > 0, len(batch.Events) > 0)
		m.requirePrefixes(r, queue, batch)
	case h.order.ByPriority || m.hasPlaces() && !slices.ContainsFunc(queue, isHidden):
		require.ElementsMatch(r, ids(want), identities(batch))
	default: // A watermark may pass over some, and without places nothing tells two of one time apart.
		sure := slices.DeleteFunc(queue, isHidden)
		require.GreaterOrEqual(r, len(batch.Events), min(limit, len(sure)), "due events were passed over")
	}
	m.note(r, h, batch)
}

// requirePrefixes: of each key the first rows are taken, and none behind one that is left.
func (m *machine) requirePrefixes(r *rapid.T, queue []*row, batch event.Batch) {
	left := map[string]bool{}
	for _, w := range m.those(func(w *row) bool { return slices.Contains(queue, w) }) {
		isTaken := slices.Contains(identities(batch), w.id)
		require.False(r, isTaken && left[w.key], "%s overtakes an earlier event of %s", w.id, w.key)
		left[w.key] = left[w.key] || !isTaken
	}
}

func ids(list []*row) []string {
	all := make([]string, len(list))
	for i, w := range list {
		all[i] = w.id
	}
	return all
}

func identities(b event.Batch) []string {
	all := make([]string, len(b.Events))
	for i, e := range b.Events {
		all[i] = e.ID
	}
	return all
}

func (m *machine) claimSuspectRows(r *rapid.T) {
	h, limit := m.hand(r), rapid.IntRange(1, 4).Draw(r, "limit")
	if !m.mayClaim(r, h) {
		return
	}
	abandoned := m.abandon()
	want := m.claimSuspects(h.order, limit)
	batch, err := h.store.Claim(m.t.Context(), event.Ask{Rows: limit, Suspects: true, MaxAttempts: budget})
	require.NoError(r, err)
	require.Equal(r, abandoned, batch.Abandoned)
	require.ElementsMatch(r, ids(want), identities(batch))
	require.Equal(r, len(want) == 1, batch.Lone)
	m.note(r, h, batch)
}

// note has the model know of a claim.
func (m *machine) note(r *rapid.T, h *hand, batch event.Batch) *held {
	c := &held{batch: batch}
	if len(batch.Events) == 0 {
		return c
	}
	var taken []*row
	for _, e := range batch.Events {
		taken = append(taken, m.find(e.ID))
	}
	m.take(c, h.contract, taken, batch.Lone)
	for i, e := range batch.Events {
		require.Equal(r, c.counters[i], e.Attempts)
	}
	h.held = append(h.held, c)
	return c
}

// pick is one of the claims that anybody believes to hold.
func (m *machine) pick(r *rapid.T) (*hand, *held) {
	var hands []*hand
	var all []*held
	for _, h := range m.hands {
		for _, c := range h.held {
			hands, all = append(hands, h), append(all, c)
		}
	}
	if len(all) == 0 {
		r.Skip("nobody holds anything")
	}
	i := rapid.IntRange(0, len(all)-1).Draw(r, "claim")
	return hands[i], all[i]
}

// send hands a claim to the broker; one that comes late does so all the same.
func (m *machine) send(r *rapid.T) {
	_, c := m.pick(r)
	for _, w := range c.rows {
		w.sent++
	}
}

func (m *machine) settleRows(r *rapid.T) {
	h, c := m.pick(r)
	actions := []event.Action{event.Leave, event.Sent, event.Retry}
	if m.Mapping.Failed != "" {
		actions = append(actions, event.Fail)
	}
	settlements := make([]event.Settlement, len(c.rows))
	counts := map[event.Action]int{}
	refused := 0
	for i, w := range c.rows {
		action := rapid.SampledFrom(actions).Draw(r, "outcome")
		if action == event.Sent && w.sent == 0 {
			action = event.Leave // Only what was sent is ever recorded as sent.
		}
		settlements[i] = event.Settlement{Action: action, Delay: time.Hour, Reason: "said so"}
		switch {
		case action == event.Leave:
		case m.settle(c, w, action):
			counts[action]++
		default:
			refused++
		}
	}
	settled, err := h.store.Settle(m.t.Context(), c.batch, settlements)
	require.NoError(r, err)
	requireSettled(r, event.Settled{Sent: counts[event.Sent], Retried: counts[event.Retry], Failed: counts[event.Fail]}, refused, settled)
}

func requireSettled(r *rapid.T, want event.Settled, refused int, got event.Settled) {
	require.Equal(r, refused, got.Refused(), "%+v", got)
	got.Stale, got.AlreadyMine, got.Overtaken = 0, 0, 0
	require.Equal(r, want, got)
}

func (m *machine) releaseRows(r *rapid.T) {
	h, c := m.pick(r)
	cause := rapid.SampledFrom([]event.ReleaseCause{event.Stopping, event.Outage, event.Unanswered}).Draw(r, "cause")
	released, now := 0, m.now()
	var named []int
	for i := range c.rows {
		if !rapid.Bool().Draw(r, "named") {
			continue
		}
		named = append(named, i)
		if m.release(c, i, cause, now) {
			released++
		}
	}
	settled, err := h.store.Release(m.t.Context(), c.batch, named, cause)
	require.NoError(r, err)
	requireSettled(r, event.Settled{Released: released}, len(named)-released, settled)
}

func (m *machine) renew(r *rapid.T) {
	h, c := m.pick(r)
	if !h.owns {
		m.requireNotOwned(r, h)
		return
	}
	renewed := 0
	for _, w := range c.rows {
		if c.owns(w) {
			renewed++
		}
	}
	settled, err := h.store.Renew(m.t.Context(), c.batch)
	require.NoError(r, err)
	requireSettled(r, event.Settled{Renewed: renewed}, len(c.rows)-renewed, settled)
}

// expire lets leases run out, as pauses and deaths do.
func (m *machine) expire(r *rapid.T) {
	for _, w := range some(r, m.those((*row).isLiving), "lease") {
		m.endLease(w)
	}
}

func (m *machine) endLease(w *row) {
	m.bench.expire(m.t, w.id)
	w.living, w.hidden, w.ended = false, false, m.now()
}

func (m *machine) becomeDue(r *rapid.T) {
	for _, w := range some(r, m.those(func(w *row) bool { return w.delayed }), "wait") {
		m.change(w, q(m.Mapping.NextAttemptAt)+" = clock_timestamp()")
		w.delayed, w.hidden, w.due = false, false, m.now()
	}
}

// crash takes everything away from a worker but what the table says. The next one may
// be of another roll-out, with another order.
func (m *machine) crash(r *rapid.T) {
	i := rapid.IntRange(0, len(m.hands)-1).Draw(r, "worker")
	if rapid.IntRange(0, 3).Draw(r, "roll out") == 0 {
		m.order = rapid.SampledFrom(m.orders()).Draw(r, "order")
	}
	m.hands[i].end(m.t)
	m.hands[i] = m.newHand(m.order)
	m.awaitKeepers(r)
}

func (h *hand) end(t *testing.T) {
	t.Helper()
	h.table.End(t.Context())
	h.owns = false
}

// awaitKeepers waits until the server has noticed who has gone.
func (m *machine) awaitKeepers(r *rapid.T) {
	owners := 0
	for _, h := range m.hands {
		if h.owns {
			owners++
		}
	}
	require.Eventually(r, func() bool { return m.Keepers(m.t) == owners }, patience, time.Millisecond)
}

// wrongClock sets what a worker believes about its claims' age. Nothing that the
// table decides depends on it.
func (m *machine) wrongClock(r *rapid.T) {
	_, c := m.pick(r)
	c.batch.Started = c.batch.Started.Add(rapid.SampledFrom([]time.Duration{-24 * time.Hour, 24 * time.Hour}).Draw(r, "clock"))
}

// lastReplay is the bit of the replay that ends a history; those of the steps have others.
const lastReplay = 1 << 2

// replayRows asks for any rows: only FAILED ones are replayed, and once by each replay.
func (m *machine) replayRows(r *rapid.T) {
	if m.Mapping.Failed == "" {
		r.Skip("the table knows no FAILED")
	}
	m.replayThose(r, m.hand(r), 1<<rapid.IntRange(0, 1).Draw(r, "replay"), some(r, m.those((*row).isThere), "replayed"))
}

func (m *machine) replayThose(r *rapid.T, h *hand, replay uint, asked []*row) {
	var want, keys []string
	now := m.now()
	for _, w := range asked {
		key := database.Query[string](m.t, m.Owner, fmt.Sprintf("SELECT %s::text FROM %s WHERE %s::text = $1", q(m.Mapping.ID), m.Table.SQL(), q(m.Mapping.EventID)), w.id)
		keys = append(keys, key)
		if m.replay(w, replay, now) {
			want = append(want, key)
		}
	}
	named := make([]rows.Key, len(keys))
	for i, key := range keys {
		named[i].ID = key
	}
	replayed, err := h.store.Replay(m.t.Context(), rows.Replay{
		Selection: rows.Selection{Before: time.Now().Add(time.Hour)}, Request: []byte{byte(replay)}, Reason: "mended", RequestedBy: "the history",
	}, named)
	require.NoError(r, err)
	var got []string
	for _, key := range replayed {
		got = append(got, key.ID)
	}
	require.ElementsMatch(r, want, got)
}

// growOld has events be done for longer than published ones are kept.
func (m *machine) growOld(r *rapid.T) {
	since := map[string]string{sent: orElse(m.Mapping.SentAt, m.Mapping.NextAttemptAt), failed: orElse(m.Mapping.FailedAt, m.Mapping.NextAttemptAt)}
	for _, w := range some(r, m.those(func(w *row) bool { return since[w.status] != "" }), "old") {
		m.change(w, fmt.Sprintf("%s = clock_timestamp() - $2::interval", q(since[w.status])), 2*kept)
		w.old = true
	}
}

func (m *machine) purgeRows(r *rapid.T) {
	deleted, more, err := m.hand(r).store.Purge(m.t.Context())
	require.NoError(r, err)
	require.False(r, more)
	require.Equal(r, m.purge(), deleted)
}

// endSessions takes the table from everybody: nobody claims who has not got it again.
func (m *machine) endSessions(r *rapid.T) {
	m.EndKeepers(m.t)
	for _, h := range m.hands {
		h.owns = false
	}
	m.requireNotOwned(r, m.hand(r))
}

// catchUp has the standby get all that was committed.
func (m *machine) catchUp(*rapid.T) {
	for _, table := range m.tables() {
		database.Exec(m.t, m.Owner, fmt.Sprintf("TRUNCATE %[1]s; INSERT INTO %[1]s TABLE %[2]s", standbyOf(table), table.SQL()))
	}
	m.copyToStandby()
}

// promote fails over to the standby; see ground.
func (m *machine) promote(r *rapid.T) {
	if m.standby == nil {
		r.Skip("there is no standby")
	}
	fencedByStart := m.Mapping.ClaimToken == ""
	if fencedByStart && rapid.IntRange(0, 9).Draw(r, "restart") > 0 {
		r.Skip("a restart takes long")
	}
	promotion := []string{"BEGIN"}
	for _, table := range m.tables() {
		promotion = append(promotion, fmt.Sprintf("DELETE FROM %[1]s; INSERT INTO %[1]s OVERRIDING SYSTEM VALUE TABLE %[2]s", table.SQL(), standbyOf(table)))
	}
	database.Exec(m.t, m.Owner, strings.Join(promotion, "; ")+"; COMMIT")
	m.failOver()
	if fencedByStart {
		m.restart(m.t)
		for _, h := range m.hands {
			h.end(m.t) // Else whoever waits for the table hears first that its connection is gone.
		}
	}
	m.endSessions(r)
}
