//go:build verify

//verify:check manual/examples

package examples

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// relayObjects describes the tables and the sequence that the guides create, with their grants,
// columns and indexes.
const relayObjects = `
WITH tables AS (SELECT oid, relacl FROM pg_class WHERE relkind IN ('r', 'S') AND relname ~ '^(outbox|inbox|relayfleet_)')
SELECT concat_ws(' ', oid::regclass, relacl) FROM tables
UNION SELECT concat_ws(' ', oid::regclass, attname, atttypid::regtype, attnotnull, atthasdef, attidentity)
      FROM tables JOIN pg_attribute ON attrelid = oid AND attnum > 0 AND NOT attisdropped
UNION SELECT pg_get_indexdef(indexrelid) FROM tables JOIN pg_index ON indrelid = oid
ORDER BY 1`

// keepsOutbox runs a migration that creates the table orders, with the relays' own tables in each
// of their two places. The tables of the other guides must survive it too.
func keepsOutbox(t *testing.T, migrate func(*shop)) {
	t.Helper()
	line := block(t, tableBlock)
	for _, line := range []string{line, replaced(t, line, " --own-schema", "")} {
		s := emptyShop(t)
		s.execAs("owner", printed(t, line)+block(t, "scheduled/table")+block(t, inboxBlock))
		before := s.column(relayObjects)
		migrate(s)
		require.Equal(t, before, s.column(relayObjects))
		s.requireWorking()
	}
}

// dropsIndexes shows that a migration without the guide's setting does harm.
func dropsIndexes(t *testing.T, migrate func(*shop)) {
	t.Helper()
	const index = "SELECT indexname FROM pg_indexes WHERE indexname = 'outbox_shards'"
	s := newShop(t)
	require.NotEmpty(t, s.column(index))
	migrate(s)
	require.Empty(t, s.column(index))
}

func (s *shop) requireWorking() {
	s.t.Helper()
	s.exec("INSERT INTO orders (id) VALUES (1); INSERT INTO outbox (payload) VALUES ('{}')")
	s.publish()
	require.Len(s.t, s.records(), 1)
}

func replaced(t *testing.T, text, old, with string) string {
	t.Helper()
	require.Contains(t, text, old)
	return strings.Replace(text, old, with, 1)
}

// remove takes a setting out of the program's copy of a file.
func (p program) remove(t *testing.T, file, setting string) {
	t.Helper()
	file = filepath.Join(p.dir, file)
	write(t, file, replaced(t, read(t, file), setting, ""))
}

func TestAlembicKeepsTheOutbox(t *testing.T) {
	needServers(t)
	autogenerate := func(s *shop, example program) {
		alembic := s.as("owner", example).with("-m", "alembic")
		alembic.with("init", s.name).run(t)
		write(t, filepath.Join(example.dir, s.name, "env.py"), read(t, filepath.Join(example.dir, "migrations/env.py")))
		alembic.with("revision", "--autogenerate").run(t)
		alembic.with("upgrade", "head").run(t)
	}
	keepsOutbox(t, func(s *shop) { autogenerate(s, python(t)) })

	without := python(t)
	without.remove(t, "migrations/env.py", ", include_object=include_object")
	dropsIndexes(t, func(s *shop) { autogenerate(s, without) })
}

func TestDjangoKeepsTheOutbox(t *testing.T) {
	needServers(t)
	keepsOutbox(t, func(s *shop) {
		django := s.as("owner", python(t)).withEnv("DJANGO_SETTINGS_MODULE=django_shop.settings").with("-m", "django")
		django.with("makemigrations", "django_shop").run(t)
		django.with("migrate").run(t)
	})
}

func TestDrizzlePushKeepsTheOutbox(t *testing.T) {
	needServers(t)
	push := node(t).with("node_modules/.bin/drizzle-kit", "push")
	keepsOutbox(t, func(s *shop) {
		// It exits with 0 after an error.
		require.Contains(t, s.as("owner", push).run(t), "Changes applied")
		require.Contains(t, s.as("owner", push).run(t), "No changes detected")
	})

	push.remove(t, "schema.ts", block(t, "writing/sequence"))
	running := newShop(t).as("owner", push).start(t)
	require.NoError(t, running.wait())
	require.Contains(t, running.stderr(), "cannot drop sequence outbox_id_seq")

	push.remove(t, "drizzle.config.ts", lines(block(t, "writing/push"))[1])
	dropsIndexes(t, func(s *shop) {
		// Without the table it would ask whether orders is the outbox's new name.
		s.execAs("owner", "CREATE TABLE orders (id bigint PRIMARY KEY, note text)")
		s.as("owner", push).run(t)
	})
}

func TestDrizzleGenerateKeepsTheOutbox(t *testing.T) {
	needServers(t)
	kit := node(t).with("node_modules/.bin/drizzle-kit")
	kit.remove(t, "schema.ts", block(t, "writing/sequence"))
	kit.remove(t, "drizzle.config.ts", lines(block(t, "writing/push"))[1])
	keepsOutbox(t, func(s *shop) {
		s.as("owner", kit).with("generate").run(t)
		s.as("owner", kit).with("migrate").run(t)
	})
}

// Drizzle Kit compares the model with a snapshot, so it takes a late exclusion for a removal. The
// test follows "Read the first migration after an exclusion".
func TestLateExclusionKeepsTheOutbox(t *testing.T) {
	needServers(t)
	s := emptyShop(t)
	kit := s.as("owner", node(t)).with("node_modules/.bin/drizzle-kit")
	kit.remove(t, "schema.ts", block(t, "writing/sequence"))
	kit.remove(t, "drizzle.config.ts", lines(block(t, "writing/push"))[1])
	schemaFile := filepath.Join(kit.dir, "schema.ts")
	excluded := read(t, schemaFile)
	write(t, schemaFile, excluded+`import { json, uuid } from "drizzle-orm/pg-core";
		export const outbox = pgTable("outbox", {id: bigint({ mode: "number" }).primaryKey().generatedAlwaysAsIdentity(),
			event_id: uuid().notNull().defaultRandom(), key: text(), payload: json()});`)
	kit.with("generate").run(t)
	kit.with("migrate").run(t)
	command(binary, "schema", "apply", "--database-url", database.URL(s.name, "owner"), "--own-schema", "--role", "relay").run(t)
	s.exec(`INSERT INTO outbox (payload) VALUES ('"waiting"')`)
	before := s.column(relayObjects)

	write(t, schemaFile, excluded)
	kit.with("generate", "--name", "exclusion").run(t)
	migration := filepath.Join(kit.dir, "drizzle/0001_exclusion.sql")
	require.Contains(t, read(t, migration), `DROP TABLE "outbox"`, "the guide's warning is outdated")
	write(t, migration, regexp.MustCompile(`(?m)^.*"outbox".*$`).ReplaceAllString(read(t, migration), ""))
	require.Contains(t, kit.with("generate").run(t), "No schema changes")

	write(t, schemaFile, excluded+`export const customers = pgTable("customers", { name: text() });`)
	kit.with("generate").run(t)
	kit.with("migrate").run(t)
	require.Empty(t, s.column("TABLE customers"), "later migrations run")
	require.Equal(t, before, s.column(relayObjects))
	s.publish()
	records := s.records()
	require.Len(t, records, 1)
	require.Equal(t, `"waiting"`, records[0].Payload)
}

func TestFlywayKeepsTheOutbox(t *testing.T) {
	needServers(t)
	flyway := java(t).with("shop.Migrate")
	keepsOutbox(t, func(s *shop) { s.as("owner", flyway).run(t) })

	flyway.remove(t, "flyway.conf", block(t, "writing/flyway"))
	require.Contains(t, newShop(t).as("owner", flyway).fail(t), "non-empty schema")

	// As a migration, the printed SQL needs no setting.
	write(t, filepath.Join(flyway.dir, "src/main/resources/db/migration/V2__outbox.sql"), printed(t, block(t, tableBlock)))
	createsOutbox(t, flyway)
}

func TestLiquibaseRunsThePrintedSQL(t *testing.T) {
	needServers(t)
	liquibase := javaProject(t, "testdata/migrations").with("shop.Update")
	sql := printed(t, block(t, tableBlock))
	t.Run("formatted SQL", func(t *testing.T) {
		write(t, filepath.Join(liquibase.dir, "changelog.sql"), "--liquibase formatted sql\n\n--changeset shop:outbox\n"+sql+ordersTable)
		createsOutbox(t, liquibase.with("changelog.sql"))
	})
	t.Run("sqlFile", func(t *testing.T) {
		write(t, filepath.Join(liquibase.dir, "outbox.sql"), sql+ordersTable)
		createsOutbox(t, liquibase.with("changelog.yaml"))
	})
}

func TestSpringRunsThePrintedSQL(t *testing.T) {
	needServers(t)
	spring := javaProject(t, "testdata/migrations").with("shop.Shop")
	write(t, filepath.Join(spring.dir, "src/main/resources/schema.sql"), printed(t, block(t, tableBlock))+ordersTable)
	s := createsOutbox(t, spring)

	secondStart := s.as("owner", spring).start(t)
	require.Error(t, secondStart.wait())
	require.Contains(t, secondStart.stdout(), `relation "outbox" already exists`, "the guide's warning is outdated")
}

const ordersTable = "CREATE TABLE orders (id bigint PRIMARY KEY);\n"

// createsOutbox runs a migration that has the guide's printed SQL and creates the table orders. It
// does so in an empty database, whose default privileges open every new table to a web role.
func createsOutbox(t *testing.T, migration program) *shop {
	t.Helper()
	s := emptyShop(t)
	s.exec("DO $$ BEGIN CREATE ROLE anon; EXCEPTION WHEN duplicate_object THEN END $$")
	s.execAs("owner", "ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO anon; ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES TO anon")
	s.as("owner", migration).run(t)
	require.Equal(t, newShop(t).column(relayObjects), s.column(relayObjects))
	const openToAnon = "SELECT relname::text FROM pg_class WHERE relkind = 'r' AND has_table_privilege('anon', oid, 'INSERT')"
	require.Contains(t, s.column(openToAnon), "orders")
	require.NotRegexp(t, "outbox|relayfleet", s.column(openToAnon))
	s.requireWorking()
	return s
}
