package tables

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func TestDoubtfulTables(t *testing.T) {
	buildProgram(t)
	tests := map[string]func(*user){
		"two keys": testTwoKeys, "claim": testClaimIsNoMark, "claim with a due time": testClaimWithDueTime,
		"late mark": testLateMark, "broken envelope": testBrokenEnvelope, "noted topic": testNotedTopic,
	}
	for _, columnType := range []string{"json", "jsonb", "text", "varchar(99)", "bytea"} {
		tests["twice in "+columnType] = func(u *user) { testSerializedTwice(u, columnType) }
	}
	for _, way := range []string{"discard", "replay", "skip"} {
		tests[way+" in rows"] = func(u *user) { testOldFailedRows(u, way, "status text NOT NULL DEFAULT 'NEW'", "'SENT'", "'FAILED'") }
		tests[way+" by shard"] = func(u *user) {
			testOldFailedRows(u, way, "sent_at timestamptz, failed_at timestamptz", "now()", "NULL, now()")
		}
	}
	for name, test := range effort.Only(tests, "twice in jsonb", "discard in rows", "noted topic") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newUser(t))
		})
	}
}

// requireQuestion checks that schema suggest asks, and that its file is refused without an answer.
func (u *user) requireQuestion(role string) {
	require.Contains(u.t, u.suggest("--topic", "orders"), "ANSWER mapping.columns."+role)
	_, refusal, err := u.try(apply)
	require.Error(u.t, err)
	require.Contains(u.t, refusal, "mapping.columns."+role)
}

func (u *user) answerWithSQL(condition string) {
	u.runOfferedSQL(condition, "--topic", "orders")
	require.NotContains(u.t, u.suggest("--topic", "orders"), "ANSWER")
}

func (u *user) requirePublished(applyFlags string, records ...string) {
	u.run(apply + applyFlags)
	u.run(drain)
	require.ElementsMatch(u.t, records, u.records())
}

func testSerializedTwice(u *user, columnType string) {
	u.sql("ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC, CURRENT_USER")
	u.sql("CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), sent bool, payload " + columnType + ", headers " + columnType + ")")
	insert := func(value string) {
		if columnType == "bytea" {
			value = strings.ReplaceAll(value, `\`, `\\`)
		}
		u.sql("INSERT INTO outbox (payload, headers) VALUES (" + postgres.Literal(value) + ", " + postgres.Literal(value) + ")")
	}
	insert(`"{\"a\":\"é\"}"`)
	u.requireQuestion("headers")
	u.answerWithSQL("")
	insert(`{"a": "b"}`)
	broken := []string{`"{cut"`}
	if columnType != "jsonb" {
		broken = append(broken, `"{\u0000"`)
	}
	if !strings.HasPrefix(columnType, "json") {
		broken = append(broken, `"{`)
	}
	for _, value := range broken {
		insert(value)
	}
	u.requirePublished("", append(broken, `{"a":"é"} a=é`, `{"a": "b"} a=b`)...)
}

func testBrokenEnvelope(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, payload text, sent bool);
		INSERT INTO outbox (payload) VALUES ('{"headers":{"a":"b"},"body":"eyJuIjoxfQ=="}')`)
	u.requireQuestion("payload")
	u.answerWithSQL("")
	u.sql(`INSERT INTO outbox (payload) VALUES ('plain'), ('{"body":"?"}')`)
	u.requirePublished("", `{"n":1} a=b`, "plain", `{"body":"?"}`)
}

func testTwoKeys(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, partition_key text NOT NULL DEFAULT '', key text, payload text, sent bool);
		INSERT INTO outbox (key, payload) VALUES ('k', '1')`)
	u.requireQuestion("key")
	u.edit("    key: key")
	u.requirePublished("", "k 1")
}

// The old publisher has noted each row's topic after sending it.
func testNotedTopic(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, key text, route text NOT NULL, payload text, sent bool, kafka_topic text, kafka_offset bigint);
		INSERT INTO outbox (key, route, payload, sent, kafka_topic, kafka_offset) VALUES
			('k', 'orders', '1', true, 'orders', 0), ('k', 'outbox.event.order', '2', true, 'outbox.event.order', 0);
		INSERT INTO outbox (key, route, payload) VALUES ('k', 'orders', '3'), ('k', 'outbox.event.order', '4')`)
	u.requireQuestion("topic")
	require.Contains(u.t, u.file(), "Does your application fill kafka_topic")
	u.edit(`    topic: ""`)
	u.run(`echo 'topicFrom: {template: "{route}"}' >>relay.yaml`)
	u.requirePublished("", "k 3")
	u.topic = "outbox.event.order"
	require.Equal(u.t, []string{"k 4"}, u.records())
}

func testEmptyKeys(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, partitionkey varchar(128), payload text, sent bool);
		INSERT INTO outbox (partitionkey, payload) VALUES ('k', '1'), ('', '2')`)
	u.requireQuestion("key")
	u.answerWithSQL("")
	require.Contains(u.t, u.file(), "key: relay_key")
	u.requirePublished("", "k 1", "2")
}

const claimedRow = `CREATE TABLE outbox (id serial PRIMARY KEY, body text, delivered_at timestamptz, created_at timestamptz NOT NULL DEFAULT now());
	INSERT INTO outbox (body, delivered_at) VALUES ('1', now()), ('2', NULL), ('3', NULL), ('4', NULL);`

func testClaimIsNoMark(u *user) {
	u.sql(claimedRow)
	u.requireQuestion("sentAt")
	u.edit("    sentAt: relay_sent_at")
	u.requirePublished(" --existing-rows publish", "1", "2", "3", "4")
}

func testClaimWithDueTime(u *user) {
	u.sql(claimedRow + "ALTER TABLE outbox ADD available_at timestamptz NOT NULL DEFAULT now()")
	require.Contains(u.t, u.suggest("--topic", "orders"), "ANSWER mapping.columns.status")
	_, _, err := u.try(apply)
	require.Error(u.t, err)
	u.answerWithSQL("false")
	u.requirePublished("", "1", "2", "3", "4")
}

func testLateMark(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, payload text, sent bool);
		INSERT INTO outbox (payload, sent) SELECT i, i BETWEEN 4000 AND 4999 FROM generate_series(1, 5000) AS i`)
	u.requireQuestion("sentAt")
	u.sql("UPDATE outbox SET sent = true WHERE id < 4000")
	u.edit("    sentAt: sent")
	u.requirePublished("", "5000")
}

func testOldFailedRows(u *user, way, columns, sent, failed string) {
	const count = "(rows: 2, keys: 1)"
	u.sql("CREATE TABLE outbox (id serial PRIMARY KEY, key text, payload text, " + columns + ");" +
		"INSERT INTO outbox VALUES (DEFAULT, 'k', '1', " + failed + "), (DEFAULT, 'k', '2', " + failed + ");" +
		"INSERT INTO outbox VALUES (DEFAULT, 'k', '3', " + sent + "); INSERT INTO outbox VALUES (DEFAULT, 'k', '4')")
	require.Contains(u.t, u.suggest("--topic", "orders"), count)
	_, said := u.run(apply)
	require.Contains(u.t, said, count)
	log, _ := u.run(strings.Replace(drain, "--drain", "--create", 1) + ` 2>log &
		for _ in {1..300}; do grep -q 'keys are blocked' log && break; sleep 0.1; done; kill $!; wait; cat log`)
	require.Contains(u.t, log, count)
	require.Contains(u.t, log, "keys are blocked")
	require.Empty(u.t, u.records())

	if way == "skip" {
		u.run(`if grep -q '^ordering:' relay.yaml; then sed -i '/^ordering:/a\  onFailed: Skip' relay.yaml; else echo 'ordering: {onFailed: Skip}' >>relay.yaml; fi`)
	} else {
		command := regexp.MustCompile("relayfleet failed discard [^`]*").FindString(said)
		time.Sleep(time.Second) // The command rounds the time down to a second.
		u.run(strings.NewReplacer("FILE", "relay.yaml", "URL", `"$DATABASE_URL"`, "discard", way).Replace(command) + " --requested-by test")
	}
	_, said = u.run(apply)
	require.NotContains(u.t, said, "FAILED rows block")
	_, log, _ = u.try(drain) // Rows that stay FAILED make it exit with an error.
	want := []string{"k 4"}
	if way == "replay" {
		want = []string{"k 1", "k 2", "k 4"}
	}
	require.Equal(u.t, want, u.records(), log)
}
