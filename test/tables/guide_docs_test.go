package tables

import (
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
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

	u.sql(blocks["existing-tables/mark"].Code)
	u.run(blocks["existing-tables/suggest"].Code)
	u.requirePublished(publishRows, "1001", "1002")
}
