package lab

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
)

var historySeed = flag.Uint64("history", 0, "seed of the history for all setups, and of those by shard; 0 uses effort.Seed")

// setups combine presets, worker counts, batch sizes, pooling, ordering and spares. A quick run has
// the first three.
var setups = []setup{
	{Preset: "Relayfleet", Workers: 1, Batch: 7, Ordered: true, Pooled: true},
	{Preset: queuePreset, Workers: 3, Batch: 7, Ordered: true},
	{Preset: queuePreset, Workers: 3, Batch: 100, Ordered: true, Spares: true},
	{Preset: "Lab", Workers: 1, Batch: 1},
	{Preset: "StatusCodes", Workers: 6, Batch: 7, Pooled: true},
	{Preset: "Token", Workers: 3, Batch: 100, Pooled: true},
	{Preset: "Debezium", Workers: 3, Batch: 7, Ordered: true},
	{Preset: queuePreset, Workers: 1, Batch: 1, Ordered: true},
	{Preset: queuePreset, Workers: 6, Batch: 100},
	{Preset: "Relayfleet", Workers: 3, Batch: 100},
	{Preset: "Lab", Workers: 6, Batch: 100, Ordered: true},
	{Preset: "StatusCodes", Workers: 3, Batch: 1, Ordered: true},
	{Preset: "Token", Workers: 6, Batch: 7},
	{Preset: "Debezium", Workers: 1, Batch: 100, Pooled: true},
	{Preset: queuePreset, Workers: 3, Batch: 7, Ordered: true, OrdersTable: true},
}

// Two relay processes go through one history of commits, rollbacks, rejections, lost
// acknowledgements and relay faults. Every setup must publish the same events, in the order
// that it promises.
func TestOneHistoryPublishesTheSameInEverySetup(t *testing.T) {
	seed := cmp.Or(*historySeed, effort.Seed())
	t.Logf("again: go test ./test/lab -run %s -history %d", t.Name(), seed)
	h := newHistory(seed)
	for _, s := range effort.Pick(setups[:3], setups) {
		t.Run(s.String(), func(t *testing.T) {
			b := newFixture(t, s.Preset, kindRelay, 30) // Before t.Parallel: databases share one template.
			t.Parallel()
			got := h.run(t, s, b)
			require.ElementsMatch(t, h.committed(), slices.Collect(maps.Keys(got.first)))
			if s.Ordered {
				require.Equal(t, h.byKey(func(e planned) int { return e.number }), h.byKey(func(e planned) int { return got.first[e.id] }))
			}
			if s.OrdersTable { // The topic has one partition.
				byPosition := func(a, b string) int { return cmp.Compare(got.first[a], got.first[b]) }
				require.Equal(t, h.committed(), slices.SortedFunc(maps.Keys(got.first), byPosition))
			}
			t.Logf("%d events, %d duplicates", len(got.first), got.records-len(got.first))
		})
	}
}

// history is a sequence of commits and faults.
type history []step

// step commits events, waits until half of all events so far are published, and injects a fault
// into one relay.
type step struct {
	events []planned
	fault  fault
	relay  int
}

type planned struct {
	number  int
	id, key string
	// due is how long after its commit it is due.
	due        time.Duration
	rolledBack bool
	// The broker rejects the event in refused requests, and appends it without acknowledgement in
	// unacknowledged ones.
	refused, unacknowledged int
}

type fault string

const (
	killed       fault = "killed"
	frozen       fault = "frozen beyond its lease"
	stopped      fault = "stopped"
	disconnected fault = "cut off from the database"
)

const relayCount = 2

func newHistory(seed uint64) history {
	r := rand.New(rand.NewPCG(seed, 0))
	faults := []fault{killed, frozen, stopped, disconnected, killed, disconnected}
	r.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	var h history
	number := 0
	for _, f := range faults {
		s := step{fault: f, relay: r.IntN(relayCount)}
		for range 5 + r.IntN(20) {
			number++
			e := planned{number: number, id: newID(r), key: fmt.Sprintf("key %d", r.IntN(5)), rolledBack: r.IntN(8) == 0}
			switch r.IntN(10) {
			case 0:
				e.due = time.Duration(500+r.IntN(1000)) * time.Millisecond
			case 1:
				e.refused = 1 + r.IntN(5)
			case 2:
				e.unacknowledged = 1 + r.IntN(5)
			}
			s.events = append(s.events, e)
		}
		h = append(h, s)
	}
	return h
}

func newID(r *rand.Rand) string {
	var id uuid.UUID
	for i := range id {
		id[i] = byte(r.UintN(256))
	}
	return id.String()
}

func (h history) events() (all []planned) {
	for _, s := range h {
		all = append(all, s.events...)
	}
	return slices.DeleteFunc(all, func(e planned) bool { return e.rolledBack })
}

func (h history) committed() (ids []string) {
	for _, e := range h.events() {
		ids = append(ids, e.id)
	}
	return ids
}

// byKey are the committed events of each key, sorted by a number.
func (h history) byKey(number func(planned) int) map[string][]string {
	events := h.events()
	slices.SortFunc(events, func(a, b planned) int { return cmp.Compare(number(a), number(b)) })
	keys := map[string][]string{}
	for _, e := range events {
		keys[e.key] = append(keys[e.key], e.id)
	}
	return keys
}

// published summarizes a topic's records.
type published struct {
	records int
	// first maps an event ID to the position of its first record.
	first map[string]int
}

// run executes the history in one setup.
func (h history) run(t *testing.T, s setup, b fixture) published {
	t.Helper()
	p := newHistoryRun(t, s, b)
	committed := 0
	for _, step := range h {
		for _, e := range step.events {
			p.commit(e)
			if !e.rolledBack {
				committed++
			}
		}
		p.await(committed / 2)
		p.inject(step)
	}
	p.thawing.Wait()
	p.await(committed)
	require.Eventually(t, func() bool { return p.unsettled(t) == 0 }, waitTimeout, pollInterval, "every publication must also be settled")
	for _, r := range p.relays {
		r.end(t, syscall.SIGTERM)
	}
	return p.await(committed)
}

const (
	// waitTimeout leaves a wide margin for a busy machine.
	waitTimeout  = 2 * time.Minute
	pollInterval = 20 * time.Millisecond
)

// historyRun is one execution of a history.
type historyRun struct {
	fixture
	t        *testing.T
	broker   *kfake.Cluster
	settings relaySettings
	relays   [relayCount]*process
	thawing  sync.WaitGroup
	consumer *kgo.Client
	seen     published
}

func newHistoryRun(t *testing.T, s setup, b fixture) *historyRun {
	t.Helper()
	p := &historyRun{t: t, fixture: b, seen: published{first: map[string]int{}}}
	var err error
	p.broker, err = kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, topic, debeziumTopic))
	require.NoError(t, err)
	t.Cleanup(p.broker.Close)
	p.consumer, err = kgo.NewClient(kgo.SeedBrokers(p.broker.ListenAddrs()...), kgo.ConsumeTopics(topicOf(s.Preset)),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(pollInterval))
	require.NoError(t, err)
	t.Cleanup(p.consumer.Close)
	p.settings = relaySettings{Setup: s, Table: p.Table, Database: p.Config(), Broker: p.broker.ListenAddrs()}
	if s.OrdersTable {
		b.indexForTableOrder(t)
	}
	if s.Pooled {
		pooler := pgbouncer.StartForTest(t, database.Server(t), pgbouncer.Options{Roles: []string{p.Role}, PoolSize: 3})
		p.WriteURI(t, pooler.URI(p.Name, p.Role))
		p.settings.Database.Pooling = settings.PoolingTransaction
	}
	for i := range p.relays {
		p.relays[i] = startRelay(t, p.settings)
		t.Cleanup(func() { _ = p.relays[i].Process.Kill() })
	}
	return p
}

// commit commits an event, or rolls it back.
func (p *historyRun) commit(e planned) {
	p.t.Helper()
	p.refuse(e, kerr.UnsupportedForMessageFormat, e.refused)
	p.refuse(e, kerr.RequestTimedOut, e.unacknowledged) // The fake broker appends before it returns this error.
	database.Exec(p.t, p.Owner, "BEGIN")
	p.insertAs(p.t, e.id, e.key, fmt.Sprintf("clock_timestamp() + %d * interval '1 ms'", e.due.Milliseconds()))
	if e.rolledBack {
		database.Exec(p.t, p.Owner, "ROLLBACK")
		return
	}
	database.Exec(p.t, p.Owner, "COMMIT")
}

// refuse makes the broker return an error for produce requests that contain the event.
func (p *historyRun) refuse(e planned, answer *kerr.Error, requests int) {
	if requests == 0 {
		return
	}
	p.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: answer, Count: requests, When: func(r kmsg.Request) bool {
		produce, ok := r.(*kmsg.ProduceRequest)
		return ok && bytes.Contains(produce.Topics[0].Partitions[0].Records, []byte(e.id))
	}})
}

// await reads the topic until it has seen the given number of distinct events.
func (p *historyRun) await(events int) published {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), waitTimeout)
	defer cancel()
	_, identity := headersOf(p.preset)
	for len(p.seen.first) < events || p.hasMore() {
		fetches := p.consumer.PollFetches(ctx)
		require.NoError(p.t, fetches.Err(), "%d of %d events have appeared", len(p.seen.first), events)
		for _, r := range fetches.Records() {
			p.seen.records++
			at := slices.IndexFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == identity })
			if id := string(r.Headers[at].Value); p.seen.first[id] == 0 {
				p.seen.first[id] = p.seen.records
			}
		}
	}
	return p.seen
}

func (p *historyRun) hasMore() bool {
	return int64(p.seen.records) < p.broker.PartitionInfo(topicOf(p.preset), 0).HighWatermark
}

// inject applies the step's fault and replaces the relay if the fault ended it.
func (p *historyRun) inject(s step) {
	p.t.Helper()
	r := p.relays[s.relay]
	switch s.fault {
	case frozen:
		r.signal(p.t, syscall.SIGSTOP)
		p.thawing.Go(func() {
			time.Sleep(shortLease + time.Second)
			_ = r.Process.Signal(syscall.SIGCONT) // It may have been killed meanwhile.
		})
		return
	case disconnected:
		super, err := p.Server.Connect(p.t.Context(), p.Name)
		require.NoError(p.t, err)
		defer super.Close(p.t.Context())
		database.Exec(p.t, super, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = $1", p.Role)
		return
	case killed:
		r.end(p.t, syscall.SIGKILL)
	case stopped:
		r.end(p.t, syscall.SIGTERM)
	}
	p.relays[s.relay] = startRelay(p.t, p.settings)
}
