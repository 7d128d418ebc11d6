package schema_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// awkwardTable has a name with the characters that could end a string, a block or a statement.
var awkwardTable = outbox.Table{Schema: "public", Name: `$$ "%s' a\b; --`}

var (
	sqlToken     = regexp.MustCompile(`(?s)--[^\n]*|'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|.`)
	sqlToLineEnd = regexp.MustCompile(`(?s).*?;(  --[^\n]*)?\n`)
)

// splitOutsideQuotes splits SQL at every semicolon outside single quotes, double quotes and
// comments, and drops the comments. Like Liquibase and Spring, it splits within dollar quotes.
func splitOutsideQuotes(sql string) (statements []string) {
	var statement strings.Builder
	for _, token := range sqlToken.FindAllString(sql, -1) {
		switch {
		case token == ";":
			statements = append(statements, strings.TrimSpace(statement.String()))
			statement.Reset()
		case !strings.HasPrefix(token, "--"):
			statement.WriteString(token)
		}
	}
	return statements
}

// splitAtLineEnds splits SQL after every line that ends in a semicolon, even within quotes, as the
// simplest migration tools do.
func splitAtLineEnds(sql string) []string { return sqlToLineEnd.FindAllString(sql, -1) }

// requireSplittable requires that both ways of splitting find the same whole statements.
func requireSplittable(t *testing.T, sql string) {
	t.Helper()
	require.NotContains(t, sqlToken.FindAllString(sql, -1), "$", "dollar quote")
	statements, parts := splitOutsideQuotes(sql), splitAtLineEnds(sql)
	require.Equal(t, sql, strings.Join(parts, ""))
	require.Len(t, statements, len(parts))
	for i, statement := range statements {
		require.Regexp(t, `^(DO|CREATE|ALTER|GRANT) `, statement)
		require.Equal(t, []string{statement}, splitOutsideQuotes(parts[i]))
	}
}

func TestMigrationToolsCanSplitPrintedDDL(t *testing.T) {
	t.Parallel()
	for _, preset := range settings.Presets() {
		t.Run(preset, func(t *testing.T) {
			mapping := settings.Preset(preset).Mapping()
			uses := []schema.Use{{}, {Retention: &sqlstore.Retention{}}, {Order: sqlstore.Order{ByKey: true, Halt: true}}}
			if mapping.ByShard() {
				uses = append(uses, schema.Use{ExactlyOnce: true}, schema.Use{Order: sqlstore.Order{ByKey: true, OrdersTable: true}})
			} else {
				uses = append(uses, schema.Use{Order: sqlstore.Order{ByPriority: true}})
			}
			for _, use := range uses {
				sql, err := schema.Changes{}.Print(preset, publicOutbox, use)
				require.NoError(t, err)
				requireSplittable(t, sql)

				changes := schema.Changes{Role: "relay's", OwnSchema: true, Payload: "bytea"}
				sql, err = changes.Print(preset, awkwardTable, use)
				require.NoError(t, err)
				requireSplittable(t, sql)

				use.Preset = preset // With --config, the output also creates the table's schema.
				sql, err = schema.PrintOutbox(outbox.Table{Schema: "Shop's", Name: "outbox"}, mapping, use, changes)
				require.NoError(t, err)
				requireSplittable(t, sql)
			}
		})
	}
}
