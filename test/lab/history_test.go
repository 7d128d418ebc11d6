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

	"github.com/relayfleet/relayfleet/hack/database/pgbouncer"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/effort"
)

var historySeed = flag.Uint64("history", 0, "the seed of the history that all setups are given; 0: as package effort says")

// setups cover the presets, and with them each number of slots, each batch size and
// each way to the database, with an order and without. The first five have each of these once.
var setups = []setup{
	{Preset: "Relayfleet", Slots: 1, Batch: 7, Ordered: true, Pooled: true},
	{Preset: "Lab", Slots: 1, Batch: 1},
	{Preset: "StatusCodes", Slots: 6, Batch: 7, Pooled: true},
	{Preset: "Token", Slots: 3, Batch: 100, Pooled: true},
	{Preset: "Debezium", Slots: 3, Batch: 7, Ordered: true},
	{Preset: "Relayfleet", Slots: 3, Batch: 100},
	{Preset: "Lab", Slots: 6, Batch: 100, Ordered: true},
	{Preset: "StatusCodes", Slots: 3, Batch: 1, Ordered: true},
	{Preset: "Token", Slots: 6, Batch: 7},
	{Preset: "Debezium", Slots: 1, Batch: 100, Pooled: true},
}

// One history of commits, roll-backs, refusals, lost answers, deaths, freezes and
// stops is given to two relay processes in every setup. Each time the same events
// must come out of the topic, and by key in the order of their commits where that is
// asked for.
func TestOneHistoryPublishesTheSameInEverySetup(t *testing.T) {
	seed := cmp.Or(*historySeed, effort.Seed())
	t.Logf("again: go test ./test/lab -run %s -history %d", t.Name(), seed)
	h := newHistory(seed)
	for _, s := range effort.Pick(setups[:5], setups) {
		t.Run(s.String(), func(t *testing.T) {
			b := newBench(t, s.Preset, kindRelay, 30) // One after the other: databases have one template.
			t.Parallel()
			got := h.play(t, s, b)
			require.ElementsMatch(t, h.committed(), slices.Collect(maps.Keys(got.first)))
			if s.Ordered {
				require.Equal(t, h.byKey(func(e planned) int { return e.number }), h.byKey(func(e planned) int { return got.first[e.id] }))
			}
			t.Logf("%d events, %d duplicates", len(got.first), got.records-len(got.first))
		})
	}
}

// history is what happens to the table, the broker and the relays.
type history []step

// step commits events and, when half of all so far are out, does something to a relay.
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
	// refused is how many requests with it the broker refuses, unheard how many it
	// fulfils and does not acknowledge.
	refused, unheard int
}

type fault string

const (
	killed  fault = "killed"
	frozen  fault = "frozen beyond its lease"
	stopped fault = "stopped"
	severed fault = "cut off from the database"
)

const pair = 2

func newHistory(seed uint64) history {
	r := rand.New(rand.NewPCG(seed, 0))
	faults := []fault{killed, frozen, stopped, severed, killed, severed}
	r.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	var h history
	number := 0
	for _, f := range faults {
		s := step{fault: f, relay: r.IntN(pair)}
		for range 5 + r.IntN(20) {
			number++
			e := planned{number: number, id: newID(r), key: fmt.Sprintf("key %d", r.IntN(5)), rolledBack: r.IntN(8) == 0}
			switch r.IntN(10) {
			case 0:
				e.due = time.Duration(500+r.IntN(1000)) * time.Millisecond
			case 1:
				e.refused = 1 + r.IntN(5)
			case 2:
				e.unheard = 1 + r.IntN(5)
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

// published is what is in a topic.
type published struct {
	records int
	// first is by event the place of its first record.
	first map[string]int
}

// play gives the history to relays of a setup and returns what they have published.
func (h history) play(t *testing.T, s setup, b bench) published {
	t.Helper()
	p := newPlay(t, s, b)
	committed := 0
	for _, step := range h {
		for _, e := range step.events {
			p.commit(e)
			if !e.rolledBack {
				committed++
			}
		}
		p.await(committed / 2)
		p.strike(step)
	}
	p.thawing.Wait()
	p.await(committed)
	m := p.Mapping
	require.Eventually(t, func() bool { // What is published is recorded, too.
		return database.Query[bool](t, p.Owner, fmt.Sprintf("SELECT NOT EXISTS (SELECT FROM %s WHERE %s <> '%s')", p.Table.SQL(), q(m.Status), m.Sent))
	}, patience, often)
	for _, r := range p.relays {
		r.end(t, syscall.SIGTERM)
	}
	return p.await(committed)
}

const (
	// patience is far more than anything takes on a busy machine.
	patience = 2 * time.Minute
	often    = 20 * time.Millisecond
)

// play is one run of a history.
type play struct {
	bench
	t        *testing.T
	broker   *kfake.Cluster
	settings relaySettings
	relays   [pair]*process
	thawing  sync.WaitGroup
	consumer *kgo.Client
	seen     published
}

func newPlay(t *testing.T, s setup, b bench) *play {
	t.Helper()
	p := &play{t: t, bench: b, seen: published{first: map[string]int{}}}
	var err error
	p.broker, err = kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, topic, ownTopic))
	require.NoError(t, err)
	t.Cleanup(p.broker.Close)
	p.consumer, err = kgo.NewClient(kgo.SeedBrokers(p.broker.ListenAddrs()...), kgo.ConsumeTopics(topicOf(s.Preset)),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(often))
	require.NoError(t, err)
	t.Cleanup(p.consumer.Close)
	p.settings = relaySettings{Setup: s, Table: p.Table, Database: p.Config(), Broker: p.broker.ListenAddrs()}
	if s.Pooled {
		pooler := pgbouncer.StartForTest(t, database.Server, pgbouncer.Options{Roles: []string{p.Role}, PoolSize: 3})
		p.WriteURI(t, pooler.URI(p.Name, p.Role))
		p.settings.Database.Pooling = outbox.TransactionPooling
	}
	for i := range p.relays {
		p.relays[i] = startRelay(t, p.settings)
		t.Cleanup(func() { _ = p.relays[i].Process.Kill() })
	}
	return p
}

// commit commits an event, or rolls it back.
func (p *play) commit(e planned) {
	p.t.Helper()
	p.refuse(e, kerr.UnsupportedForMessageFormat, e.refused)
	p.refuse(e, kerr.RequestTimedOut, e.unheard) // This broker appends before it says so.
	database.Exec(p.t, p.Owner, "BEGIN")
	p.insertAs(p.t, e.id, e.key, fmt.Sprintf("clock_timestamp() + %d * interval '1 ms'", e.due.Milliseconds()))
	if e.rolledBack {
		database.Exec(p.t, p.Owner, "ROLLBACK")
		return
	}
	database.Exec(p.t, p.Owner, "COMMIT")
}

// refuse gives requests that hold the event an error for an answer.
func (p *play) refuse(e planned, answer *kerr.Error, requests int) {
	if requests == 0 {
		return
	}
	p.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: answer, Count: requests, When: func(r kmsg.Request) bool {
		produce, ok := r.(*kmsg.ProduceRequest)
		return ok && bytes.Contains(produce.Topics[0].Partitions[0].Records, []byte(e.id))
	}})
}

// await reads the topic until so many events have appeared in it.
func (p *play) await(events int) published {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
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

func (p *play) hasMore() bool {
	return int64(p.seen.records) < p.broker.PartitionInfo(topicOf(p.preset), 0).HighWatermark
}

// strike does to a relay what the step says, and has another take its place.
func (p *play) strike(s step) {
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
	case severed:
		super, err := database.Server.Connect(p.t.Context(), p.Name)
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
