package facts

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/sqltext"
)

// The parsed parts are run as SQL again, so an identifier must never be mistaken for syntax.
func FuzzDefinition(f *testing.F) {
	for _, name := range []string{
		`key`, `a, b`, `) WHERE (true`, `x" WHERE pg_sleep(1) IS NULL --`, ` DESC`, ` ON "public"."plain" (`, `"`, `'`, `\`, "WHERE ", `((`, `E'\'`,
	} {
		f.Add(name, "outbox")
		f.Add("key", name)
	}
	indexes := func(table outbox.Table, column string) []indexDefinition {
		m := settings.PresetRelayfleet.Mapping()
		m.Key, m.Priority, m.Status, m.Sequence, m.Ready, m.Failed = column, column+"1", column+"2", column+"3", column+"4", column+"5"
		var found []indexDefinition
		for _, o := range []sqlstore.Order{{}, {ByKey: true, Halt: true}, {ByPriority: true, OldestPercent: 10}} {
			for _, index := range (rows.Config{Table: table, Mapping: m, Order: o}).Indexes(sqlstore.Layout{}) {
				found = append(found, parseIndex(index.Create, table.SQL()))
			}
		}
		return found
	}
	plain := indexes(outbox.Table{Schema: "public", Name: "plain"}, "plain")
	f.Fuzz(func(t *testing.T, column, table string) {
		if column == "" || table == "" || !utf8.ValidString(column+table) || strings.ContainsRune(column+table, 0) {
			return // No settings file has such a name.
		}
		for i, d := range indexes(outbox.Table{Schema: column, Name: table}, column) {
			require.Equal(t, plain[i].options, d.options)
			require.Equal(t, sqltext.Skeleton(plain[i].predicate), sqltext.Skeleton(d.predicate))
			require.Len(t, d.keys, len(plain[i].keys))
			for n, key := range d.keys {
				require.Equal(t, sqltext.Skeleton(plain[i].keys[n]), sqltext.Skeleton(key))
			}
		}
	})
}
