package tables

import (
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func testGuide(u *user) {
	t := u.t
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	code := func(name string) string {
		require.NotEmpty(t, blocks[name].Code, name)
		return blocks[name].Code
	}
	u.sql(`CREATE TABLE "OutboxEvent" (id serial PRIMARY KEY, content text NOT NULL, event_type text NOT NULL, target text NOT NULL, sent boolean NOT NULL);
		INSERT INTO "OutboxEvent" (content, event_type, target, sent) VALUES
			('{"Headers":{},"Value":{"n":0}}', 'Placed', 'kafka', true),
			('{"Headers":{},"Value":{"n":-1}}', 'Placed', 'mail', false),
			('{"Headers":{"a":"b"},"Value":{"n":1}}', 'Placed', 'kafka', false)`)
	u.run(code("existing-tables/suggest"))
	assert.Contains(t, u.file(), `payload: ""`)
	u.sql(code("existing-tables/envelope"))
	_, said := u.run(code("existing-tables/suggest"))
	headers := strings.TrimSpace(strings.TrimPrefix(code("existing-tables/headers"), "mapping:"))
	_, filter, _ := strings.Cut(code("existing-tables/filter"), "mapping:")
	u.answerKey(`""`)
	u.edit("  " + headers + filter)
	u.run(strings.TrimSpace(code("existing-tables/apply")) + decision(said))
	u.run("exec " + strings.TrimSpace(code("existing-tables/relay")) + " --drain --listen 127.0.0.1:0 --metrics-listen ''")
	assert.Equal(t, []string{`{"n":1} a=b type=Placed source=shop`}, u.records())
}

func testMarkingUpToAPoint(u *user) {
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(u.t, err)
	u.sql(`CREATE TABLE "OutboxEvent" (id serial PRIMARY KEY, payload text NOT NULL);
		INSERT INTO "OutboxEvent" (payload) SELECT generate_series(1, 1002)`)
	fields, _ := u.run(`relayfleet schema suggest --spec --database-url "$DATABASE_URL" --table OutboxEvent --topic orders`)
	assert.Contains(u.t, asOneLine(fields), "write relay_sent_at, and set provision.table.existingRows to Publish or Skip")
	assert.NotContains(u.t, fields, "--existing-rows")

	mark := blocks["existing-tables/mark"].Code
	u.requireUnanswered(mark)
	require.Contains(u.t, u.suggest("--table", "OutboxEvent", "--topic", "orders"), "ANSWER mapping.columns.sentAt")
	u.answerBlock(mark)
	u.run(blocks["existing-tables/suggest"].Code)
	u.requirePublished(publishRows, "1001", "1002")
}

// testComparisonBeforeTheSwitch has an old publisher that wraps the payload, and takes the key from
// it.
func testComparisonBeforeTheSwitch(u *user) {
	t, code := u.t, guideBlocks(u.t)
	u.sql(`CREATE TABLE "OutboxEvent" (id serial PRIMARY KEY, event_type text NOT NULL DEFAULT 'Placed', payload text, sent bool);
		INSERT INTO "OutboxEvent" (payload, sent) VALUES ('{"user_id":"ada"}', true), ('{"user_id":"bob"}', false)`)
	client, err := kgo.NewClient(kgo.SeedBrokers(u.brokers...), kgo.DefaultProduceTopic(u.topic))
	require.NoError(t, err)
	defer client.Close()
	old := kgo.KeyStringRecord("ada", `{"type":"Placed","data":{"user_id":"ada"}}`)
	old.Headers = []kgo.RecordHeader{{Key: "content-type", Value: []byte("application/json")}}
	require.NoError(t, client.ProduceSync(t.Context(), old).FirstErr())

	u.run(code("existing-tables/suggest"))
	said := u.refused(code("existing-tables/compare"))
	assert.Contains(t, said, "key differs")
	assert.Contains(t, said, "value differs")
	assert.NotContains(t, said, "content-type differs")

	u.sql(code("existing-tables/wrap") + code("existing-tables/inner-key"))
	u.edit("    key: relay_key")
	u.edit("    payload: relay_payload")
	u.sql(`GRANT USAGE ON SCHEMA public TO ` + u.role + `; GRANT SELECT ON "OutboxEvent" TO ` + u.role)
	said, _ = u.run(`DATABASE_URL=$1; `+code("existing-tables/compare"), u.roleURL)
	assert.Contains(t, said, "no difference")
}

// testReaderPublishesNothing has tables that lack nothing. The role may even write to the relays'
// own tables, as it could if another fleet used it.
func testReaderPublishesNothing(u *user) {
	for _, settings := range []string{"", keepRows, "delivery: ExactlyOnce", inRows} {
		u.sql("DROP TABLE IF EXISTS outbox")
		u.configure(settings)
		u.run(apply + " --role " + u.role)
		u.sql("REVOKE ALL ON outbox FROM " + u.role + "; GRANT SELECT ON outbox TO " + u.role +
			"; INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid(), '1')")
		// kill fails if the relay has exited, which would leave no pod for compare.
		log, _ := u.run(`DATABASE_URL=$1; : >log; `+strings.Replace(drain, "--drain", "", 1)+` 2>log &
			for _ in {1..300}; do grep -q PermissionDenied log && break; sleep 0.1; done; sleep 1; kill $!; wait; cat log`, u.roleURL)
		require.Contains(u.t, log, "PermissionDenied", settings)
		require.NotContains(u.t, log, "relay ready", settings)
		require.Empty(u.t, u.records(), settings)
	}
}

func testRecipesTakeAnyPayload(u *user, columnType string) {
	code := guideBlocks(u.t)
	recipes := code("existing-tables/wrap") + code("existing-tables/inner-key")
	payloads, value := []string{`{"user_id": "ada"}`, `1`, `"a"`, `null`, `[]`, `{"user_id": null}`}, "convert_from($1, 'UTF8')::"+columnType
	if columnType != "jsonb" {
		payloads = append(payloads, `{"user_id": "\u0000"}`, `{"user_id": "a", "b": "\u0000"}`, `{"user_id": "\ud800"}`, `1e999999`)
	}
	if !strings.HasPrefix(columnType, "json") {
		payloads = append(payloads, "", "plain", `{"cut`, strings.Repeat("[", 100_000))
	}
	if columnType == "bytea" {
		payloads, value = append(payloads, "\"\xff\"", "\x00"), "$1"
		recipes = strings.ReplaceAll(recipes, "payload::json", "convert_from(payload, 'UTF8')::json")
	}
	insert := func() {
		u.sql(`INSERT INTO "OutboxEvent" (event_type, payload) VALUES (NULL, NULL)`)
		for _, payload := range payloads {
			database.Exec(u.t, u.db, `INSERT INTO "OutboxEvent" (event_type, payload) VALUES ('Placed', `+value+`)`, []byte(payload))
		}
	}
	kindType := "kind" // An enum has no immutable cast to text.
	if columnType == "text" {
		kindType = "text"
	}
	u.sql(`ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC, CURRENT_USER;
		CREATE TYPE kind AS ENUM ('Placed');
		CREATE TABLE "OutboxEvent" (id serial PRIMARY KEY, event_type ` + kindType + `, sent bool, payload ` + columnType + `)`)
	insert()
	u.sql(recipes)
	insert()
	u.run(code("existing-tables/suggest"))
	u.run(apply + publishRows)
	u.run(drain)
	records := u.records()
	assert.Len(u.t, records, 2*(len(payloads)+1))
	assert.Contains(u.t, records, `ada {"type" : "Placed", "data" : {"user_id": "ada"}} event_type=Placed`)
	for _, record := range records {
		assert.Regexp(u.t, `^(ada )?{"type" : `, record)
	}
}

func testLongKey(u *user) {
	code := guideBlocks(u.t)
	u.sql(`CREATE TABLE "OutboxEvent" (id serial PRIMARY KEY, aggregate_id integer, payload text, sent bool);` + code("existing-tables/long-key") +
		`INSERT INTO "OutboxEvent" (aggregate_id, payload) VALUES (258, 'a'), (-1, 'b'), (NULL, 'c')`)
	u.run(code("existing-tables/suggest"))
	u.requirePublished("", "\x00\x00\x00\x00\x00\x00\x01\x02 a", strings.Repeat("\xff", 8)+" b", "c")
}
