package lab

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// Three shard stores, two late writers and a user take random steps on one table and on a model.
// Each batch must keep the order of its keys (I6) and its shards to itself. After each step the
// table must equal the model, which ignores stale outcomes (I2). At the end the same stores must
// publish all that is left (I1).
//
// The seed fixes the steps. Session ids and timers still vary, so a failure prints the whole
// history.
func TestRandomShardHistories(t *testing.T) {
	seed := cmp.Or(*historySeed, effort.Seed())
	t.Logf("again: go test ./test/lab -run %s -history %d", t.Name(), seed)
	halt, skip, deletes := sqlstore.Order{ByKey: true, Halt: true}, sqlstore.Order{ByKey: true}, &sqlstore.Retention{}
	cases := []struct {
		name   string
		config shards.Config
	}{
		{"Halt", shards.Config{Order: halt, Retention: deletes}},
		{"Skip", shards.Config{Order: skip, Retention: deletes}},
		{"Halt, rows kept", shards.Config{Order: halt}},
		{"any order", shards.Config{Retention: deletes}},
		{"whole table, Halt", shards.Config{Order: sqlstore.Order{ByKey: true, OrdersTable: true, Halt: true}, Retention: deletes}},
		{"whole table, Skip, rows kept", shards.Config{Order: sqlstore.Order{ByKey: true, OrdersTable: true}}},
	}
	for i, c := range effort.Pick(cases[:len(cases)-1], cases) {
		t.Run(c.name, func(t *testing.T) {
			m := newShardMachine(t, c.config, rand.New(rand.NewPCG(seed, uint64(i))))
			for range effort.Pick(2, 12) {
				m.failFirstEvent()
				m.run(effort.Pick(100, 150))
				m.drain()
			}
			t.Logf("%d events; %v", len(m.rows), m.reached)
		})
	}
}

type shardMachine struct {
	shardModel
	fixture
	t      *testing.T
	random *rand.Rand
	config shards.Config
	keys   []string
	relays []*shardRelay
	// batches are claimed and not finished.
	batches []*shardBatch
	writers []*lateWriter
	standby map[*queueRow]queueRecord
	// relayRole is a connection that may terminate the relays' sessions.
	relayRole *pgx.Conn
	trace     []string
	// reached counts the entries of trace by kind.
	reached map[string]int
}

func newShardMachine(t *testing.T, config shards.Config, random *rand.Rand) *shardMachine {
	t.Helper()
	b := newFixture(t, queuePreset, kindGuarded, 40)
	config.Table, config.Mapping, config.Lease = b.Table, b.Mapping, lease
	m := &shardMachine{
		shardModel: shardModel{order: config.Order}, fixture: b, t: t, random: random, config: config,
		relayRole: b.Connect(t, b.Role), reached: map[string]int{},
		writers: []*lateWriter{{conn: b.Connect(t, database.Owner)}, {conn: b.Connect(t, database.Owner)}},
	}
	if config.Order.OrdersTable {
		b.indexForTableOrder(t)
	}
	m.keys = m.findKeys()
	m.exec(t, "CREATE TABLE "+standbyOf(b.Table)+" (LIKE %s)")
	for i := range simRelays {
		c := b.Config()
		c.ApplicationName = fmt.Sprintf("relay-%d", i)
		r := &shardRelay{name: c.ApplicationName, db: database.Open(t, c)}
		m.startStore(r)
		m.relays = append(m.relays, r)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("history:\n" + strings.Join(m.trace, "\n"))
		}
	})
	return m
}

func (m *shardMachine) run(steps int) {
	times := func(weight int, step func()) []func() { return slices.Repeat([]func(){step}, weight) }
	byRelay := func(step func(*shardRelay)) func() { return func() { step(oneOf(m.random, m.relays)) } }
	weighted := slices.Concat(
		times(12, m.commitEvents), times(4, m.insertLate), times(3, func() { m.endWriter(oneOf(m.random, m.writers)) }),
		times(12, byRelay(m.claim)), times(8, m.endAnyBatch), times(5, byRelay(m.balance)), times(5, byRelay(m.maintain)),
		times(30, byRelay(func(r *shardRelay) { m.poll(r); m.endAnyBatch() })),
		times(4, m.makeRetriesDue), times(6, m.repairAny), times(2, m.catchUp), times(1, byRelay(m.measure)),
		times(2, m.loseSession), times(1, byRelay(m.crash)), times(1, m.replicateOrFailOver),
	)
	for i := range steps {
		if i == steps/2 {
			m.outlastWatermark()
		}
		oneOf(m.random, weighted)()
		m.compare()
	}
}

func oneOf[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

func (m *shardMachine) oneIn(n int) bool { return m.random.IntN(n) == 0 }

func (m *shardMachine) note(kind string, details ...any) {
	m.reached[kind]++
	m.trace = append(m.trace, fmt.Sprint(kind, " ", details))
}

// compare checks the whole table against the model, and that no shard has moved during a batch.
func (m *shardMachine) compare() {
	var want []string
	for _, w := range m.withStatus(ready, failed, sent) {
		if w.status != sent || m.config.Retention == nil {
			want = append(want, fmt.Sprint(w.number, " ", w.status, " ", w.attempts, " ", w.delayed))
		}
	}
	require.Equal(m.t, want, database.Query[[]string](m.t, m.Owner, `SELECT array_agg(concat_ws(' ', id,
		CASE WHEN sent_at IS NOT NULL THEN 'SENT' WHEN failed_at IS NOT NULL THEN 'FAILED' ELSE 'READY' END,
		coalesce(attempts, 0), ((`+awaitsRetry+`) IS TRUE)::text) ORDER BY id) FROM `+m.Table.SQL()))
	m.requireExclusiveShards()
}

const awaitsRetry = "next_attempt_at > now() AND isfinite(next_attempt_at)"

func (m *shardMachine) requireExclusiveShards() {
	live := slices.DeleteFunc(slices.Clone(m.batches), func(b *shardBatch) bool { return b.stale })
	if len(live) == 0 {
		return
	}
	owners, users := m.shardOwners(m.t), map[int64]*shardBatch{}
	for _, b := range live {
		for _, w := range b.rows {
			require.Equal(m.t, b.relay.name, owners[w.shard], "the owner of the shard of %s", w)
			require.Same(m.t, b, cmp.Or(users[w.shard], b), "two batches have the shard of %s", w)
			users[w.shard] = b
		}
	}
}

// catchUp runs the relays without faults until every event that is left waits for a retry or a
// repair. It calls Backlog only after a repair, since a sample would also find the rows that a
// wrong watermark has passed.
func (m *shardMachine) catchUp() {
	m.note("catch up")
	for len(m.claimable())+len(m.batches) > 0 {
		m.pollUntilBatch()
		m.acknowledge(m.batches[0])
	}
}

func (m *shardMachine) drain() {
	for _, w := range m.writers {
		m.endWriter(w)
	}
	m.makeRetriesDue()
	for _, w := range m.withStatus(failed) {
		m.replay(w)
	}
	m.catchUp()
	m.compare()
	for _, w := range m.withStatus(uncommitted, ready, failed, sent) {
		require.True(m.t, w.status == sent && w.published, "%s was left behind", w)
	}
}
