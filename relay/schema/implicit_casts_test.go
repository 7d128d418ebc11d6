package schema_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// implicitCasts are casts that applications create for a driver that sends everything as strings,
// or for SQL from before PostgreSQL 8.3.
var implicitCasts = map[string][]string{
	"from the driver's strings": {
		"varchar AS uuid", "varchar AS json", "varchar AS jsonb", "varchar AS timestamptz", "text AS uuid", "text AS json", "text AS jsonb",
	},
	"to text": {
		"int2 AS text", "int4 AS text", "int8 AS text", "oid AS text", "float8 AS text", "numeric AS text",
		"date AS text", "timestamp AS text", "timestamptz AS text", "interval AS text",
	},
	"to numbers": {"text AS int4", "text AS int8", "text AS numeric", "varchar AS int4", "varchar AS int8", "varchar AS numeric"},
}

// An implicit cast gives PostgreSQL more operators and functions to choose from. It then refuses
// 'pid ' || 7 as ambiguous, and it may silently choose another function, which the plan shows.
func TestImplicitCastsChangeNoStatement(t *testing.T) {
	t.Parallel()
	halting, window := sqlstore.Order{ByKey: true, Halt: true}, &sqlstore.Retention{Window: time.Hour}
	for _, tc := range []struct {
		name   string
		preset settings.Preset
		use    schema.Use
	}{
		{"by shard", settings.PresetQueue, schema.Use{Order: halting, Retention: &sqlstore.Retention{}, ExactlyOnce: true}},
		{"by shard with kept rows", settings.PresetQueue, schema.Use{Retention: window}},
		{"in rows", settings.PresetRelayfleet, schema.Use{Order: halting, Retention: window}},
		{"numbers as statuses", settings.PresetStatusCodes, schema.Use{Order: sqlstore.Order{ByPriority: true, OldestPercent: 10}}},
		{"varchar columns", settings.PresetDebezium, byKey},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			d := database.NewEmpty(t, outbox.Table{Schema: "public", Name: "outbox"})
			withJournal := tc.use // The list has the checks of the journal with either delivery.
			withJournal.ExactlyOnce = tc.preset.Mapping().ByShard()
			ddl, err := tablesql.Print(string(tc.preset), d.Table, d.Role, withJournal)
			require.NoError(t, err)
			database.Exec(t, d.Owner, ddl)
			sent, err := schema.New(d.Open(t), d.Table, tc.preset.Mapping(), tc.use).AllStatements(t.Context(), 10, "outbox")
			require.NoError(t, err)
			var all []postgres.Statement
			for _, s := range sent {
				all = append(all, s.Statement)
			}
			requireSamePlansWithCasts(t, d, all)
		})
	}
	t.Run("suggest and selftest", func(t *testing.T) {
		t.Parallel()
		files := postgres.ParseTemplates(os.DirFS("suggest"), os.DirFS("../selftest"))
		d := database.NewPreset(t, "Queue", outbox.Table{Schema: "public", Name: "outbox"})
		requireSamePlansWithCasts(t, d, files.All(map[string]string{"Schema": "public", "Table": "outbox", "Values": "o.key"}))
	})
}

// placeholders fills in the parts of statements that are known only when they are sent.
var placeholders = strings.NewReplacer(
	"<schema>", "public", "<table>", "outbox", "<sequence or table>", "outbox", "<journal>", "relayfleet_journal",
	"<SELECT from VALUES lists>", "SELECT * FROM outbox", "<assignments>", "payload = payload",
	"<column>", "attempts", "<id>", "id", "<topic>", "payload", "<existing key>", "id", "<wanted key>", "id",
	"<condition>", "true", "<state>", "true", "<CHECK expression>", "true", "<existing predicate>", "true", "<wanted predicate>", "true",
	"<retention>", "-1", "<oid>", "1", "<limit>", "1", "<sequence_position>", "1", "<status value>", "'1'", "<status type>", "text",
)

var (
	// oneStatement ends at a semicolon that is neither in a comment nor in a string.
	oneStatement = regexp.MustCompile(`(--.*|'[^']*'|[^;])+`)
	comment      = regexp.MustCompile(`--.*|/\*.*?\*/`)
	hasNoPlan    = regexp.MustCompile(
		`^\s*(BEGIN|COMMIT|ROLLBACK|SET|RESET|SHOW|LISTEN|UNLISTEN|NOTIFY|DEALLOCATE|DROP|EXPLAIN|<statement>|$)`)
)

// plannableQueries splits files with several statements, and leaves out commands such as SET.
func plannableQueries(t *testing.T, files []postgres.Statement) (queries []postgres.Statement) {
	t.Helper()
	for _, file := range files {
		sql, _, err := pgx.NamedArgs{}.RewriteQuery(t.Context(), nil, placeholders.Replace(file.SQL), nil)
		require.NoError(t, err)
		for _, part := range oneStatement.FindAllString(sql, -1) {
			if !hasNoPlan.MatchString(comment.ReplaceAllString(part, "")) {
				queries = append(queries, postgres.Statement{Name: file.Name, SQL: part})
			}
		}
	}
	require.NotEmpty(t, queries)
	return queries
}

func requireSamePlansWithCasts(t *testing.T, d database.Database, files []postgres.Statement) {
	t.Helper()
	all := plannableQueries(t, files)
	superuser, err := d.Server.Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer superuser.Close(t.Context())
	// PostgreSQL 15 cannot explain a statement without its arguments, so it only parses them.
	canExplain := database.Query[bool](t, d.Owner, "SELECT current_setting('server_version_num')::int >= 160000")
	plan := func(s postgres.Statement) (string, error) {
		if _, err := d.Owner.Prepare(t.Context(), "", s.SQL); err != nil || !canExplain {
			return "", err
		}
		results, err := d.Owner.PgConn().Exec(t.Context(), "EXPLAIN (GENERIC_PLAN, VERBOSE, COSTS OFF, FORMAT YAML)\n"+s.SQL).ReadAll()
		if err != nil {
			return "", err
		}
		return string(results[0].Rows[0][0]), nil
	}

	want := make([]string, len(all))
	for i, s := range all {
		want[i], err = plan(s)
		require.NoError(t, err, "%s without casts", s.Name)
	}
	for name, casts := range implicitCasts {
		for _, cast := range casts {
			database.Exec(t, superuser, fmt.Sprintf("CREATE CAST (%s) WITH INOUT AS IMPLICIT", cast))
		}
		for i, s := range all {
			got, err := plan(s)
			if assert.NoError(t, err, "%s with casts %s", s.Name, name) {
				assert.Equal(t, want[i], got, "%s with casts %s", s.Name, name)
			}
		}
		for _, cast := range casts {
			database.Exec(t, superuser, fmt.Sprintf("DROP CAST (%s)", cast))
		}
	}
}
