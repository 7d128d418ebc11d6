package examples

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

const (
	root    = "../.."
	sources = root + "/config/examples/"
)

// The guides' other blocks, which the tests with the tag verify run as they stand.
const (
	tableBlock   = "writing/table"
	grantBlock   = "writing/grant"
	inboxBlock   = "consuming/inbox"
	cleanupBlock = "consuming/cleanup"
)

func TestGuidesQuoteTheExamples(t *testing.T) {
	for name, files := range map[string][]string{
		"writing/pgx":        {"go/main.go"},
		"writing/hibernate":  {"java/src/main/java/shop/OutboxEvent.java", "java/src/main/java/shop/SetNote.java"},
		"writing/sqlalchemy": {"python/sqlalchemy_shop.py"},
		"writing/django":     {"python/django_shop/models.py"},
		"writing/pg":         {"node/pg.ts"},
		"writing/drizzle":    {"node/drizzle.ts"},
		"writing/flyway":     {"java/flyway.conf"},
		"writing/alembic":    {"python/migrations/env.py"},
		"writing/push":       {"node/drizzle.config.ts"},
		"writing/sequence":   {"node/schema.ts"},
		"libraries/modulith": {"modulith/src/main/java/shop/OutboxWriter.java"},
		"consuming/handle":   {"python/consumer.py"},
	} {
		var code strings.Builder
		for _, file := range files {
			code.WriteString(read(t, sources+file))
		}
		for paragraph := range strings.SplitSeq(block(t, name), "\n\n") {
			assert.True(t, quotes(code.String(), paragraph), "block %s: %v lack these lines:\n%s", name, files, paragraph)
		}
	}
	for _, name := range []string{tableBlock, grantBlock, inboxBlock, cleanupBlock} {
		assert.NotEmpty(t, block(t, name))
	}
}

// quotes tells whether code has the paragraph's lines in a row, all with the same added
// indentation.
func quotes(code, paragraph string) bool {
	paragraph = strings.Trim(paragraph, "\n")
	for _, indentation := range regexp.MustCompile(`(?m)^[ \t]*`).FindAllString(code, -1) {
		if strings.Contains("\n"+code, strings.ReplaceAll("\n"+paragraph, "\n", "\n"+indentation)+"\n") {
			return true
		}
	}
	return false
}

func block(t *testing.T, name string) string {
	t.Helper()
	blocks, err := docs.NamedBlocks(root)
	require.NoError(t, err)
	require.NotEmpty(t, blocks[name].Code, "no page has the block %s", name)
	return blocks[name].Code
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}
