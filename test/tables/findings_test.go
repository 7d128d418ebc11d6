package tables

import (
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const check = `relayfleet schema check --config relay.yaml --database-url "$DATABASE_URL"`

// testPublisherRequired has constraints that relays could not keep, and one that they can.
func testPublisherRequired(u *user) {
	t := u.t
	for _, columns := range []string{
		"processed_at timestamptz, CHECK ((processed_at IS NULL) = (worker IS NULL))",
		"status text NOT NULL DEFAULT 'new' CHECK (status IN ('new', 'done')), CHECK (status <> 'done' OR worker IS NOT NULL)",
	} {
		u.sql("DROP TABLE IF EXISTS outbox; CREATE TABLE outbox (id serial PRIMARY KEY, payload text, worker text, " + columns + ")")
		u.suggest("--topic", "orders")
		u.answerKey(`""`)
		report, _, _ := u.try(check)
		assert.Contains(t, report, `warning StatusNotAllowed: the constraint "outbox_check" refuses a published row because of worker`)

		u.sql("INSERT INTO outbox (payload) VALUES ('{}')")
		applied, refusal, err := u.try(apply)
		require.Error(t, err)
		assert.Empty(t, applied)
		assert.Contains(t, refusal, "blocking StatusNotAllowed")
	}
	u.sql("UPDATE outbox SET worker = 'w'")
	u.run(apply)
}

func testAbbreviatedBoolean(u *user) {
	u.sql("CREATE TABLE outbox (id serial PRIMARY KEY, payload text, sent boolean NOT NULL, sent_at timestamptz, CHECK (sent = (sent_at IS NOT NULL)))")
	u.suggest("--topic", "orders")
	u.edit(`  statuses: {ready: f, inProgress: "", sent: t, failed: ""}`)
	report, _, err := u.try(check)
	require.Error(u.t, err)
	assert.Contains(u.t, report, `for a boolean, set statuses to {ready: "false"`)
}

// testHarmlessColumns has no marked row that would show the mark to be in use.
func testHarmlessColumns(u *user) {
	t := u.t
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, payload text, lane text DEFAULT 'slow', created_at timestamptz DEFAULT now(), processed_at timestamptz);
		CREATE TABLE wrapped (id serial PRIMARY KEY, "Content" text, relay_payload json GENERATED ALWAYS AS ("Content"::json -> 'Value') STORED,
			created_at timestamptz DEFAULT now());
		INSERT INTO outbox (payload) VALUES ('{}'); INSERT INTO wrapped ("Content") VALUES ('{"Value":1}')`)
	for _, table := range []string{"outbox", "wrapped"} {
		assert.Empty(t, decision(u.suggest("--table", table, "--topic", "orders")), table)
	}
	u.sql("UPDATE outbox SET created_at = now() - interval '1 day'")
	assert.NotEmpty(t, decision(u.suggest("--topic", "orders")), "old rows may be history")
}

func testWiderFilter(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, payload text, queue text NOT NULL, sent_at timestamptz);
		INSERT INTO outbox (payload, queue) VALUES ('1', 'a')`)
	u.suggest("--topic", "orders")
	u.run(apply)
	u.run(drain)
	u.sql("INSERT INTO outbox (payload, queue) VALUES ('2', 'b'), ('3', 'b')")
	u.edit("  filter: {column: queue, values: [a, b]}")
	_, said := u.run(apply)
	assert.Contains(u.t, said, "Relays will publish 2 existing rows")
}

func testTableVariable(u *user) {
	ddl, _ := u.run("RELAYFLEET_TABLE=shop.events relayfleet schema print --preset Queue")
	assert.Contains(u.t, ddl, `"shop"."events"`)
	ddl, _ = u.run("RELAYFLEET_TABLE=shop.events relayfleet schema print --preset Queue --table shop.other")
	assert.NotContains(u.t, ddl, `"shop"."events"`)
}
