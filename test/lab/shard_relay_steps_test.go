package lab

import (
	"reflect"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// shardRelay is a simulated relay.
type shardRelay struct {
	name  string
	db    *postgres.DB
	store *shards.Store
	// mayFail: its session was terminated, which one call may report.
	mayFail       bool
	poisonWaiting bool
}

// knowsDeadDelayedRows says whether the store has met many dead delayed or FAILED rows. Its backlog
// samples then count such rows of a new key only after the next complete listing. The store doesn't
// export this state. Reading it needs no lock, because a history runs one step at a time.
func (r *shardRelay) knowsDeadDelayedRows() bool {
	return reflect.ValueOf(r.store).Elem().FieldByName("deadDelayedRows").FieldByName("found").Bool()
}

type shardBatch struct {
	event.Batch
	relay *shardRelay
	rows  []*queueRow
	// stale: the session of the claim has ended.
	stale bool
}

func (m *shardMachine) startStore(r *shardRelay) {
	store, err := shards.New(r.db, m.config)
	require.NoError(m.t, err)
	m.t.Cleanup(store.End)
	r.store, r.mayFail, r.poisonWaiting = store, false, false
}

func (m *shardMachine) requireExpected(r *shardRelay, err error) {
	if err != nil && r.mayFail && postgres.Classify(err).Code == problem.Unreachable {
		r.mayFail = false
		return
	}
	require.NoError(m.t, err)
}

func (m *shardMachine) balance(r *shardRelay) {
	before := len(r.store.Owned())
	m.requireExpected(r, r.store.Balance(m.t.Context()))
	if owned := r.store.Owned(); len(owned) != before {
		m.note("rebalance", r.name, owned)
	}
}

func (m *shardMachine) maintain(r *shardRelay) {
	m.note("maintain", r.name)
	m.requireExpected(r, r.store.FollowChanges(m.t.Context(), true))
}

// measure requires exact counts from the first sample. Only a store that has met many dead rows
// gets the time that docs/reference/database-load.md allows it.
func (m *shardMachine) measure(r *shardRelay) {
	m.note("backlog", r.name)
	require.NoError(m.t, r.store.FindLowRows(m.t.Context()))
	due := slices.DeleteFunc(m.withStatus(ready), func(w *queueRow) bool { return w.delayed })
	queued := m.numbersWhere("sent_at IS NULL AND failed_at IS NULL AND next_attempt_at IS NULL")
	for begun := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		backlog, err := r.store.Backlog(m.t.Context())
		require.NoError(m.t, err)
		require.GreaterOrEqual(m.t, backlog.Eligible, len(queued), "queued rows are always counted at once")
		isBehind := backlog.Failed < len(m.withStatus(failed)) || backlog.Eligible+backlog.Blocked < len(due)
		if isBehind && r.knowsDeadDelayedRows() && time.Since(begun) < 30*time.Second {
			m.note("backlog behind", r.name)
			continue
		}
		require.Len(m.t, m.withStatus(failed), backlog.Failed)
		require.Len(m.t, due, backlog.Eligible+backlog.Blocked)
		return
	}
}

// someBytes is a limit for a claim, of which 0 is none.
func (m *shardMachine) someBytes() int64 { return oneOf(m.random, []int64{0, 0, maxPayloadBytes}) }

func (m *shardMachine) claim(r *shardRelay) {
	request := event.ClaimRequest{
		Rows: 1 + m.random.IntN(6), Bytes: m.someBytes(),
		SuspectedPoison: m.oneIn(2) && r.poisonWaiting, MaxAttempts: 1000,
	}
	batch, err := r.store.Claim(m.t.Context(), request)
	m.requireExpected(r, err)
	require.LessOrEqual(m.t, len(batch.Events), request.Rows)
	m.hold(r, batch)
}

func (m *shardMachine) poll(r *shardRelay) {
	m.balance(r)
	m.maintain(r)
	m.claim(r)
}

func (m *shardMachine) pollUntilBatch() {
	const maxRounds = 50
	for round := 0; len(m.batches) == 0; round++ {
		require.Less(m.t, round, maxRounds, "no relay claims %v", m.claimable())
		if round >= maxRounds/2 {
			m.surveyRepairedKeys()
		}
		for _, r := range m.relays {
			m.poll(r)
		}
	}
}

// surveyRepairedKeys runs the search and the sample that real relays run every few seconds. A store
// that has met many dead rows learns only from these that a user has deleted a FAILED row, or has
// cleared its failed_at. Other stores, and all other rows, must do without them.
func (m *shardMachine) surveyRepairedKeys() {
	blocked, needsSearch := m.numbersWhere("next_attempt_at = 'infinity'"), false
	for _, w := range m.claimable() {
		if !w.isCleared && !slices.Contains(blocked, w.number) {
			return
		}
		needsSearch = needsSearch || w.isCleared
	}
	m.note("survey")
	time.Sleep(500 * time.Millisecond) // A store spaces its complete listings by time.
	for _, r := range m.relays {
		if !r.knowsDeadDelayedRows() {
			continue
		}
		if needsSearch {
			require.NoError(m.t, r.store.FindLowRows(m.t.Context()))
		}
		_, err := r.store.Backlog(m.t.Context())
		require.NoError(m.t, err)
	}
}

func (m *shardMachine) numbersWhere(condition string) []int64 {
	return database.Query[[]int64](m.t, m.Owner, "SELECT array_agg(id) FROM "+m.Table.SQL()+" WHERE "+condition)
}

// hold checks the result of a claim and adds it to the model.
func (m *shardMachine) hold(r *shardRelay, batch event.Batch) {
	r.poisonWaiting = batch.PoisonWaiting
	b := &shardBatch{Batch: batch, relay: r}
	for _, e := range batch.Events {
		w := m.find(e.ID)
		b.rows = append(b.rows, w)
		if !batch.Isolated { // An isolated event also counts the crashes of its shard.
			require.Equal(m.t, w.attempts+1, e.Attempts, "%s", w)
		}
	}
	m.note("claim", r.name, b.rows)
	require.NoError(m.t, m.checkBatch(b.rows))
	if len(b.rows) > 0 {
		m.batches = append(m.batches, b)
		m.requireExclusiveShards()
	}
}

func (m *shardMachine) endAnyBatch() {
	if len(m.batches) > 0 {
		oneOf(m.random, []func(*shardBatch){m.acknowledge, m.refuseSome, m.refuseSome, m.refuseSome, m.loseOutcomes})(oneOf(m.random, m.batches))
	}
}

func (m *shardMachine) publishAll(b *shardBatch) {
	for _, w := range b.rows {
		require.NoError(m.t, w.publish())
	}
}

// acknowledge publishes and settles a whole batch, and may claim the next one with it.
func (m *shardMachine) acknowledge(b *shardBatch) {
	m.publishAll(b)
	if m.oneIn(3) || !m.settleAndClaim(b) {
		m.settleBatch(b, slices.Repeat([]event.Settlement{{Action: event.Sent}}, len(b.rows)))
	}
}

func (m *shardMachine) settleAndClaim(b *shardBatch) bool {
	next, settled := b.relay.store.SettleAndClaim(m.t.Context(), b.Batch, m.someBytes())
	if !settled {
		return false
	}
	m.note("settle and claim", b.relay.name, b.rows)
	require.False(m.t, b.stale, "a stale batch was settled")
	for _, w := range b.rows {
		w.status = sent
	}
	m.forget(b)
	m.hold(b.relay, next)
	return true
}

// refuseSome leaves the events after an unpublished one of their key unsent, as a publisher does.
func (m *shardMachine) refuseSome(b *shardBatch) {
	outcomes := []event.Settlement{
		{Action: event.Sent},
		{Action: event.Sent},
		{Action: event.Leave},
		{Action: event.Retry, Delay: time.Hour, Reason: "refused"},
		{Action: event.Fail, Reason: "rejected"},
	}
	settlements := make([]event.Settlement, len(b.rows))
	var unpublished []*queueRow
	for i, w := range b.rows {
		if slices.ContainsFunc(unpublished, func(other *queueRow) bool { return m.precedes(other, w) }) {
			continue
		}
		settlements[i] = oneOf(m.random, outcomes)
		if settlements[i].Action == event.Sent {
			require.NoError(m.t, w.publish())
		} else {
			unpublished = append(unpublished, w)
		}
	}
	m.settleBatch(b, settlements)
}

// failFirstEvent gives a drained table a FAILED row without any delayed one, which random steps
// rarely do.
func (m *shardMachine) failFirstEvent() {
	key := oneOf(m.random, m.keys)
	m.insertWith(m.Owner, key, ready)
	m.pollUntilBatch()
	m.settleBatch(m.batches[0], []event.Settlement{{Action: event.Fail, Reason: "rejected"}})
	m.insertWith(m.Owner, key, ready)
}

func (m *shardMachine) settleBatch(b *shardBatch, settlements []event.Settlement) {
	kind, want := "settle", event.RowCounts{}
	for i, s := range settlements {
		if !b.stale {
			want = want.Add(m.settle(b.rows[i], s.Action, b.Events[i].Attempts))
		} else if s.Action != event.Leave {
			kind, want.Stale = "stale settle", want.Stale+1
		}
	}
	m.note(kind, b.relay.name, b.rows, settlements)
	counts, err := b.relay.store.Settle(m.t.Context(), b.Batch, settlements)
	require.NoError(m.t, err)
	require.Equal(m.t, want, counts)
	b.relay.store.Finish(m.t.Context(), b.Batch, false)
	m.forget(b)
}

// loseOutcomes ends a batch without acknowledgements, in an outage or with a healthy broker.
func (m *shardMachine) loseOutcomes(b *shardBatch) {
	if m.oneIn(2) {
		m.publishAll(b)
	}
	isBrokerHealthy := m.oneIn(2)
	m.note("unknown outcomes", b.relay.name, b.rows, isBrokerHealthy)
	if isBrokerHealthy && b.Isolated && !b.stale {
		m.settle(b.rows[0], event.Retry, b.Events[0].Attempts)
	}
	b.relay.store.Finish(m.t.Context(), b.Batch, isBrokerHealthy)
	m.forget(b)
}

func (m *shardMachine) forget(b *shardBatch) {
	m.batches = slices.DeleteFunc(m.batches, func(other *shardBatch) bool { return other == b })
}

// loseSession prefers a relay with a batch, whose outcomes then come too late.
func (m *shardMachine) loseSession() {
	r := oneOf(m.random, m.relays)
	if len(m.batches) > 0 {
		r = oneOf(m.random, m.batches).relay
	}
	m.terminateSession(r)
}

// terminateSession does what the server does after a lease. The relay is not told.
func (m *shardMachine) terminateSession(r *shardRelay) {
	m.note("session ends", r.name)
	const terminate = `SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
		WHERE datname = current_database() AND application_name = $1 AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory')`
	require.Eventually(m.t, func() bool { return database.Query[int](m.t, m.relayRole, terminate, r.name) == 0 }, waitTimeout, time.Millisecond)
	r.mayFail = true
	for _, b := range m.batches {
		b.stale = b.stale || b.relay == r
	}
}

func (m *shardMachine) crash(r *shardRelay) {
	m.note("crash", r.name)
	m.terminateSession(r)
	m.batches = slices.DeleteFunc(m.batches, func(b *shardBatch) bool { return b.relay == r })
	m.startStore(r)
}
