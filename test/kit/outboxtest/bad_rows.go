package outboxtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	huge         = "repeat('x', 101 << 20)"
	toText       = "ALTER TABLE outbox ALTER payload TYPE text USING NULL;"
	toJSON       = "ALTER TABLE outbox ALTER payload TYPE json USING NULL;"
	toJSONB      = "ALTER TABLE outbox ALTER payload TYPE jsonb USING NULL;"
	uncompressed = "ALTER TABLE outbox ALTER payload SET STORAGE EXTERNAL;"
	anyBytes     = "UPDATE pg_database SET encoding = pg_char_to_encoding('SQL_ASCII') WHERE datname = current_database()"
	// damageToast adds a wrong chunk to each value that is stored out of line. PostgreSQL allows that
	// only in an ordinary table.
	damageToast = `DO $$ DECLARE toast regclass := (SELECT reltoastrelid FROM pg_class WHERE oid = 'outbox'::regclass); BEGIN
		UPDATE pg_class SET relkind = 'r' WHERE oid = toast;
		EXECUTE format('INSERT INTO %s SELECT chunk_id, 99, chunk_data FROM %1$s WHERE chunk_seq = 0', toast);
		UPDATE pg_class SET relkind = 't' WHERE oid = toast; END $$`
)

// badRow is a way to spoil a row. A superuser runs before and after, around an update of the row
// with set.
type badRow struct{ name, before, set, after, reason string }

var quickBadRows = []badRow{
	{name: "huge bytea", set: "payload = " + huge + "::bytea", reason: "its size of 1059061"},
	{name: "invalid text", before: toText + anyBytes, set: `payload = E'secret\374'`, reason: "UTF-8 (SQLSTATE 22021)"},
	{name: "damaged jsonb", before: toJSONB + uncompressed, set: "payload = to_jsonb(repeat('x', 5000))", after: damageToast, reason: "damaged"},
	{name: "long topic", set: "topic = repeat('x', 3 << 20)", reason: "too large for one response"},
}

var moreBadRows = []badRow{
	{name: "huge text", before: toText, set: "payload = " + huge, reason: "its size of"},
	{name: "huge json", before: toJSON + uncompressed, set: "payload = to_json(" + huge + ")", reason: "its size of"},
	{name: "huge compressed jsonb", before: toJSONB, set: "payload = to_jsonb(" + huge + ")", reason: "its size of"},
	{name: "huge headers", set: "headers = jsonb_build_object('h', " + huge + ")", reason: "its size of"},
	{name: "huge key", set: "key = " + huge, reason: "its size of"},
	{name: "invalid key", before: anyBytes, set: `key = E'secret\374'`, reason: "UTF-8"},
	{name: "invalid topic", before: anyBytes, set: `topic = E'secret\374'`, reason: "UTF-8"},
	{name: "damaged bytea", before: uncompressed, set: "payload = repeat('x', 5000)::bytea", after: damageToast, reason: "damaged"},
}

// badRows shows that a row which cannot be read fails with its true reason, and that no claim fails
// for it.
func badRows(t *testing.T, subject Subject) {
	for _, bad := range slices.Concat(quickBadRows, effort.Pick(nil, moreBadRows)) {
		t.Run(bad.name, func(t *testing.T) {
			o := NewOutbox(t, subject.Preset)
			super := o.Connect(t, "postgres")
			database.Exec(t, super, bad.before)
			r := o.relayWithLimits(subject)
			require.Empty(t, r.Drain())
			o.Exec(insertFive)
			database.Exec(t, o.Connect(t, database.Owner), "UPDATE outbox SET "+bad.set+" WHERE id = 3")
			database.Exec(t, super, bad.after)

			want := []string{"1", "2", "4"}
			if strings.HasPrefix(bad.set, "key") {
				want = append(want, "5")
			}
			require.ElementsMatch(t, want, r.drainRows(false))
			reason := database.Query[string](t, o.Owner, "SELECT string_agg(concat_ws(' ', id, attempts, last_error), ',') FROM outbox WHERE failed_at IS NOT NULL")
			require.Regexp(t, "^3 1 ", reason)
			require.Contains(t, reason, bad.reason)
			require.NotContains(t, reason, "secret")

			o.Exec("INSERT INTO outbox (key, payload) VALUES ('c', '42')")
			r.Refuse["6"] = Fail
			r.drainRows(false)
			r.requireListed(bad, false)
			if effort.Full() || !strings.Contains(bad.set, huge) {
				r.requireListed(bad, true)
			}
		})
	}
}

func (r *Relay) listFailed(payloads bool) []sqlstore.FailedRow {
	listed, err := r.store.List(r.t.Context(), sqlstore.Selection{Before: time.Now().Add(time.Hour)}, 10, payloads)
	require.NoError(r.t, err)
	return listed
}

// requireListed wants the bad row 3 with its reason and readable values, and all of the healthy
// FAILED row 6.
func (r *Relay) requireListed(bad badRow, payloads bool) {
	listed := r.listFailed(payloads)
	require.Len(r.t, listed, 2)
	require.Equal(r.t, []string{"3", "6"}, []string{listed[0].ID, listed[1].ID})
	require.Contains(r.t, *listed[0].Error, bad.reason)
	require.Len(r.t, *listed[0].Event, 36)
	require.Equal(r.t, strings.HasPrefix(bad.set, "key"), listed[0].EventKey == nil)
	require.Equal(r.t, "c", *listed[1].EventKey)
	require.EqualValues(r.t, 2, *listed[1].Size)
	require.Equal(r.t, payloads, string(listed[1].Payload) == "42")
}

// unreadableIDs spoils the text that names row 3. That of row 2 is not ASCII either, but valid.
func unreadableIDs(t *testing.T, subject Subject) {
	for _, test := range []struct {
		name, encoding, bytes string
		isPrimaryKey          bool
	}{
		{"invalid event id", "SQL_ASCII", `\374`, false},
		{"invalid primary key", "SQL_ASCII", `\374`, true},
		{"untranslatable primary key", "WIN1252", `\201`, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			o := NewOutbox(t, subject.Preset)
			database.Exec(t, o.Connect(t, "postgres"), strings.Replace(anyBytes, "SQL_ASCII", test.encoding, 1))
			m, changes, listedID := &o.StoreConfig.Mapping, "ADD name text NOT NULL DEFAULT gen_random_uuid()", "3"
			m.EventID = "name"
			if test.isPrimaryKey {
				m.ID, m.Sequence, listedID = "name", "id", "n"+test.bytes
				changes += " PRIMARY KEY, DROP CONSTRAINT outbox_pkey"
			}
			fixture{Outbox: o}.alter(changes)
			r := o.relayWithLimits(subject)
			require.Empty(t, r.Drain())
			database.Exec(t, o.Connect(t, database.Owner), InsertSQL("a1 b1 a2 b2 a3")+
				"; UPDATE outbox SET name = 'Zürich' WHERE id = 2; UPDATE outbox SET name = E'n"+test.bytes+"' WHERE id = 3")

			require.Len(t, r.drainRows(false), 3)
			require.Equal(t, "a2 a3", o.Unsent())
			listed := r.listFailed(false)
			require.Len(t, listed, 1)
			require.Equal(t, listedID, listed[0].ID)
			require.Equal(t, "a", *listed[0].EventKey)
			require.Contains(t, *listed[0].Error, "cannot be converted to the encoding UTF-8")
			if !test.isPrimaryKey {
				require.Equal(t, 1, r.Replay(sqlstore.Selection{}))
				clear(r.Refuse)
				Eventually(t, "a replay without a repair fails again", func() bool {
					if store, ok := r.store.(shardStore); ok {
						require.NoError(t, store.FollowChanges(t.Context(), true))
					}
					require.Empty(t, r.drainRows(false))
					return len(r.listFailed(false)) == 1
				})
				require.Equal(t, "a2 a3", o.Unsent())
			}

			o.Exec("UPDATE outbox SET name = 'repaired' WHERE id = 3")
			clear(r.Refuse)
			require.Equal(t, 1, r.Replay(sqlstore.Selection{}))
			r.Await("a2 a3")
		})
	}
}

// insertFive makes row 3 the second of three events of its key.
const insertFive = "INSERT INTO outbox (key) VALUES ('a'), ('b'), ('a'), ('b'), ('a')"

// relayWithLimits cannot receive more than 2 MiB at once.
func (o *Outbox) relayWithLimits(subject Subject) *Relay {
	config := o.Config()
	config.MaxAnswerBytes, config.StatementTimeout = 2<<20, time.Minute
	return fixture{o, subject, database.Open(o.t, config)}.relay()
}

// drainRows returns the ids of the rows that it has published. It refuses invalid events as the
// pipeline does.
func (r *Relay) drainRows(mayTimeOut bool) (published []string) {
	for idle, claims := 0, 0; idle < 3; claims++ {
		require.Less(r.t, claims, maxClaims, "the table does not drain")
		b, err := r.store.Claim(r.t.Context(), r.Request)
		if err != nil && mayTimeOut {
			continue
		}
		require.NoError(r.t, err)
		require.False(r.t, b.PoisonWaiting)
		for i := range b.Events {
			e := &b.Events[i]
			e.Payload = []byte(e.Row)
			if e.TooSlow {
				r.Refuse[e.Row] = RetryLater
			} else if e.Invalid != "" {
				r.Refuse[e.Row] = event.Settlement{Action: event.Fail, Reason: e.Invalid}
			}
		}
		published, idle = append(published, r.Publish(b)...), idle+1
		if len(b.Events) > 0 || b.More {
			idle = 0
		}
	}
	return published
}

// slowRow has compressed headers, and every statement that would convert them times out.
func slowRow(t *testing.T, subject Subject) {
	o := NewOutbox(t, subject.Preset)
	o.Exec(`CREATE FUNCTION is_in_time(id bigint) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
			IF id = 3 AND current_query() LIKE '%"headers"::text%' THEN RAISE query_canceled; END IF; RETURN true; END $$;
		CREATE POLICY slow ON outbox USING (is_in_time(id)); ALTER TABLE outbox ENABLE ROW LEVEL SECURITY`)
	r := o.relayWithLimits(subject)
	require.Empty(t, r.Drain())
	o.Exec(insertFive + "; UPDATE outbox SET headers = jsonb_build_object('h', repeat('x', 100000)) WHERE id = 3")
	require.ElementsMatch(t, []string{"1", "2", "4"}, r.drainRows(true))
	require.Equal(t, "3", database.Query[string](t, o.Owner, "SELECT string_agg(id::text, ' ') FROM outbox WHERE last_error IS NOT NULL"))
}

// overload makes every read time out, also of a large row, and also without its payload.
func overload(t *testing.T, subject Subject) {
	o := NewOutbox(t, subject.Preset)
	o.Insert("a1 a2")
	o.Exec(`UPDATE outbox SET payload = rpad('a1', 1500000)::bytea WHERE id = 1;
		CREATE FUNCTION is_in_time() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
			IF current_query() LIKE '%relayfleet:read%' THEN RAISE query_canceled; END IF; RETURN true; END $$;
		CREATE POLICY slow ON outbox USING (is_in_time()); ALTER TABLE outbox ENABLE ROW LEVEL SECURITY`)
	r := o.relayWithLimits(subject)
	for range 10 {
		b, _ := r.store.Claim(t.Context(), r.Request)
		require.Empty(t, b.Events)
		require.False(t, b.PoisonWaiting)
	}
	o.Exec("ALTER TABLE outbox DISABLE ROW LEVEL SECURITY")
	b := r.claimAfterErrors()
	require.Equal(t, "a1", nameOf(b.Events[0]))
	require.Equal(t, 1, b.Events[0].Attempts)
}
