package tables

import "github.com/stretchr/testify/assert"

func testStatedContentType(u *user) {
	const insert = "INSERT INTO outbox (key, payload, headers) VALUES "
	u.sql("CREATE TABLE outbox (id serial PRIMARY KEY, key text, payload text, headers jsonb, sent bool);" + insert + `('k', '[1]', NULL),
		('k', '[2]', '{"content-type": "application/cloudevents+json"}'), ('k', '[3]', '{"Content-Type": "a/b"}'), ('k', '[4]', '{"content-type": ""}')`)
	u.suggest("--topic", "orders")
	u.run(apply)
	u.run(drain)
	u.sql(insert + `('k', '[5]', NULL), ('k', '[6]', '{"content-type": "application/cloudevents+json"}'),
		('k', '[7]', '{"contentType": "application/cloudevents+json"}')`)
	u.run("echo 'cloudEvents: {source: /shop, typeFrom: {value: Placed}}' >>relay.yaml")
	u.run(drain)
	assert.Equal(u.t, []string{
		"k [1] content-type=application/json",
		"k [2] content-type=application/cloudevents+json",
		"k [3] content-type=a/b Content-Type=a/b",
		"k [4] content-type=application/json",
		"k [5] content-type=application/json ce_type=Placed",
		"k [6] content-type=application/cloudevents+json",
		"k [7] content-type=application/cloudevents+json contentType=application/cloudevents+json",
	}, u.recordsWithout("event-id", "row-id", "created-at", "ce_specversion", "ce_id", "ce_source", "ce_time"))
}

// A binary payload has no derived content type for the row's to replace.
func testStatedContentTypeOfBytes(u *user) {
	u.sql(`CREATE TABLE outbox (id serial PRIMARY KEY, key text, payload bytea, headers jsonb, sent bool);
		INSERT INTO outbox (key, payload, headers) VALUES ('k', '1', NULL), ('k', '2', '{"content-type": "a/row"}')`)
	u.suggest("--topic", "orders")
	u.edit("  headers: [{name: content-type, value: a/constant}]")
	u.run(apply)
	u.run(drain)
	assert.Equal(u.t, []string{"k 1 content-type=a/constant", "k 2 content-type=a/row"}, u.recordsWithout("event-id", "row-id", "created-at"))
}
