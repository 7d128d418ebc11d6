package outboxtest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// mappings cover the tables that ORMs and outbox libraries make. Each changes the table, so it gets
// its own.
var mappings = []testCase{
	{"times without a zone are UTC", zonelessTimes},
	{"a boolean marks published rows", booleanMark},
	{"a key of bytes", byteKeys},
	{"ids of fixed length", paddedIDs},
	{"headers in text, and constants", textHeaders},
	{"a filter leaves other rows alone", filter},
	{"own tables in their own schema", ownSchema},
}

func runMappings(t *testing.T, subject Subject) {
	for _, test := range mappings {
		t.Run(test.name, func(t *testing.T) {
			o := NewOutbox(t, subject.Preset)
			o.Exec("GRANT UPDATE, DELETE ON outbox TO " + o.Role)
			o.StoreConfig.Retention = &sqlstore.Retention{Window: time.Hour}
			test.run(t, fixture{o, subject, o.Open(t)})
		})
	}
}

// alter changes the table, and makes the indexes that the mapping needs then.
func (f fixture) alter(changes string) {
	f.Exec(database.Query[string](f.t, f.Owner,
		"SELECT 'DROP INDEX ' || string_agg(indexrelid::regclass::text, ', ') FROM pg_index WHERE indrelid = 'outbox'::regclass AND NOT indisunique"))
	f.Exec(database.Query[string](f.t, f.Owner,
		"SELECT coalesce('ALTER TABLE outbox ' || string_agg('DROP CONSTRAINT ' || conname, ', '), '') FROM pg_constraint WHERE conrelid = 'outbox'::regclass AND contype = 'c'"))
	f.Exec("ALTER TABLE outbox " + changes)
	layout, err := f.StoreConfig.ReadLayout(f.t.Context(), f.Owner)
	require.NoError(f.t, err)
	indexes := rows.Config(f.StoreConfig).Indexes
	if f.StoreConfig.Mapping.ByShard() {
		indexes = shards.Config(f.StoreConfig).Indexes
	}
	for _, index := range indexes(layout) {
		f.Exec(index.Create)
	}
}

// requireEveryOutcome takes the queued events a1 a2 a3 b1 through a retry, a failure, blocking and
// a replay.
func requireEveryOutcome(t *testing.T, r *Relay) {
	require.Equal(t, 4, r.Backlog().Eligible)
	r.Refuse = map[string]event.Settlement{"a2": Fail, "b1": {Action: event.Retry, Delay: time.Millisecond, Reason: "busy"}}
	r.Await("a1 b1")
	backlog := r.Backlog()
	require.Equal(t, []int{1, 1}, []int{backlog.Failed, backlog.Blocked})
	require.Zero(t, r.Replay(sqlstore.Selection{Keys: []string{"b"}}))
	require.Equal(t, 1, r.Replay(sqlstore.Selection{Keys: []string{"a"}}))
	r.Await("a2 a3")
}

func requirePurge(t *testing.T, r *Relay, want int) {
	deleted, _, err := r.store.Purge(t.Context())
	require.NoError(t, err)
	require.Equal(t, want, deleted)
}

// zonelessTimes leaves the lease as it is, so that the two kinds of time meet.
func zonelessTimes(t *testing.T, f fixture) {
	const utc = "(now() AT TIME ZONE 'UTC')"
	f.Exec("ALTER DATABASE " + f.Name + " SET TimeZone = 'Pacific/Auckland'; SET TimeZone = 'America/Lima'")
	changes := "ALTER created_at TYPE timestamp(3), ALTER next_attempt_at TYPE timestamp, ALTER failed_at TYPE timestamp, ALTER sent_at TYPE timestamp(0), " +
		"ALTER created_at SET DEFAULT " + utc + " - interval '10 minutes'"
	if !f.StoreConfig.Mapping.ByShard() {
		changes += ", ALTER next_attempt_at SET DEFAULT " + utc
	}
	f.alter(changes)
	f.Insert("a1 a2 a3 b1")
	r := f.relay()
	require.InDelta(t, 10, r.Backlog().OldestUnsent.Minutes(), 1)
	b := r.Claim()
	require.WithinDuration(t, time.Now().Add(-10*time.Minute), b.Events[0].CreatedAt, time.Minute)
	r.Release(b, event.KeepDueTime, []int{0, 1, 2, 3}[:len(b.Events)]...)
	requireEveryOutcome(t, r)
	require.Equal(t, "a1 a2 a3 b1", f.Where("abs(extract(epoch FROM sent_at - "+utc+")) < 120"))
	requirePurge(t, r, 0)
}

func booleanMark(t *testing.T, f fixture) {
	f.StoreConfig.Mapping.SentAt = "published"
	f.alter("DROP sent_at, ADD published boolean NOT NULL DEFAULT false")
	f.Insert("a1 a2 a3 b1")
	r := f.relay()
	requireEveryOutcome(t, r)
	require.Equal(t, "a1 a2 a3 b1", f.Where("published"))
	require.Equal(t, 1, r.Replay(sqlstore.Selection{Republish: true, Keys: []string{"b"}}))
	require.Equal(t, "b1", f.Where("NOT published"))
	f.Exec("UPDATE outbox SET created_at = now() - interval '1 day', next_attempt_at = now() - interval '1 day' WHERE payload <> 'a3'")
	f.Exec("UPDATE outbox SET created_at = '0001-01-01', next_attempt_at = '0001-01-01' WHERE payload = 'a1'") // The flag says that it was sent.
	requirePurge(t, r, 2)
	require.Equal(t, "a3 b1", f.Where("true"))
}

// byteKeys inserts under another bytea_output, with which a cast to text would index other hashes.
func byteKeys(t *testing.T, f fixture) {
	f.alter("ALTER key TYPE bytea USING key::bytea")
	f.Exec("SET bytea_output = escape")
	f.Exec(strings.Replace(InsertSQL("a1 a2 a3 b1"), "left(n, 1)", "left(n, 1)::bytea", 1))
	r := f.relay()
	requireEveryOutcome(t, r)
	f.Exec(`INSERT INTO outbox (key, payload) VALUES ('\x00ff5c', 'c1')`)
	require.Equal(t, []byte{0, 0xff, '\\'}, r.claimAfterErrors().Events[0].Key)
}

func paddedIDs(t *testing.T, f fixture) {
	m := &f.StoreConfig.Mapping
	m.ID, m.EventID, m.Sequence = "ulid", "ulid", "id"
	f.alter("DROP CONSTRAINT outbox_pkey, ADD ulid char(40) PRIMARY KEY DEFAULT gen_random_uuid(), ALTER key TYPE char(5)")
	f.Insert("a1 a2 a3 b1")
	r := f.relay()
	requireEveryOutcome(t, r)
	require.Empty(t, f.Unsent())
	f.Insert("c1")
	e := r.claimAfterErrors().Events[0]
	require.Len(t, e.ID, 36)
	require.Equal(t, "c", string(e.Key))
}

func textHeaders(t *testing.T, f fixture) {
	f.StoreConfig.Mapping.ConstantHeaders = []settings.HeaderColumn{{Name: "source", Value: "it's @shop"}}
	f.alter("ALTER headers DROP DEFAULT, ALTER headers TYPE varchar(100), ALTER created_at DROP NOT NULL")
	f.Exec(`INSERT INTO outbox (key, payload, headers, created_at) VALUES ('a', 'a1', '{"version": 2, "traceparent": null}', NULL), ('a', 'a2', '', NULL)`)
	b := f.relay().Claim()
	require.Equal(t, "a1 a2", Names(b))
	source := event.Header{Key: "source", Value: []byte("it's @shop")}
	require.Equal(t, []event.Header{{Key: "version", Value: []byte("2")}, source}, b.Events[0].Headers)
	require.Equal(t, []event.Header{source}, b.Events[1].Headers)
	require.Empty(t, b.Events[0].Invalid+b.Events[1].Invalid)
	require.Zero(t, b.Events[0].CreatedAt)
}

// filter has other rows in every state, with the keys of the served rows and before them.
func filter(t *testing.T, f fixture) {
	const ours, others = `Kafka.on("x", @id) 'a' \`, "listener = 'mail'"
	f.Exec("CREATE TYPE listener AS ENUM ('mail', 'unused', " + postgres.Literal(ours) + ")")
	f.StoreConfig.Mapping.Filter = settings.Filter{Column: "listener", Values: []string{ours, "unused"}}
	f.alter("ADD listener listener DEFAULT 'mail'")
	f.Insert("a7 a8 a9 b7 b8")
	f.Exec(`UPDATE outbox SET failed_at = now() WHERE payload = 'a7'; UPDATE outbox SET next_attempt_at = now() + interval '1 hour' WHERE payload = 'b7';
		UPDATE outbox SET sent_at = now() - interval '1 day' WHERE payload = 'a9'`)
	if !f.StoreConfig.Mapping.ByShard() {
		f.Exec(`UPDATE outbox SET status = 'FAILED' WHERE payload = 'a7'; UPDATE outbox SET status = 'SENT' WHERE payload = 'a9';
			UPDATE outbox SET status = 'INPROGRESS', attempts = 5, lease_until = now() WHERE payload = 'b8'`)
	}
	untouched := f.Versions()
	f.Exec("ALTER TABLE outbox ALTER listener SET DEFAULT " + postgres.Literal(ours))
	f.Insert("a1 a2 a3 b1")
	r := f.relay()
	requireEveryOutcome(t, r)
	require.Empty(t, r.Drain())
	require.Zero(t, r.Backlog().OldestUnsent)
	f.Exec("UPDATE outbox SET sent_at = now() - interval '1 day' WHERE NOT " + others)
	requirePurge(t, r, 4)
	require.Zero(t, r.Replay(sqlstore.Selection{Republish: true}))
	require.Equal(t, untouched, f.Versions())
	require.Empty(t, database.Query[[]string](t, f.Owner,
		"SELECT ARRAY(SELECT indexname::text FROM pg_indexes WHERE tablename = 'outbox' AND indexdef NOT LIKE '%UNIQUE%' AND indexdef NOT LIKE '%listener = ANY%')"))
}

// ownSchema moves the tables under a running relay, and then puts tables of another fleet beside
// the outbox.
func ownSchema(t *testing.T, f fixture) {
	f.Insert("a1 a2 a3 b1")
	r := f.relay()
	r.Backlog()
	f.Exec("CREATE SCHEMA relayfleet; GRANT USAGE ON SCHEMA relayfleet TO " + f.Role)
	for _, name := range []string{sqlstore.AuditTableName, sqlstore.CrashTableName} {
		f.Exec("ALTER TABLE IF EXISTS " + name + " SET SCHEMA relayfleet; CREATE TABLE " + name + " ()")
	}
	Eventually(t, "the relay finds the tables", func() bool {
		_, err := r.store.Find(t.Context(), sqlstore.Replay{}, 1)
		return err == nil
	})
	requireEveryOutcome(t, r)
	require.Equal(t, 1, database.Query[int](t, f.Owner, "SELECT count(*) FROM relayfleet.relayfleet_replay"))
}
