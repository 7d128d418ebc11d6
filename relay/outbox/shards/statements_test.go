package shards_test

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/shards/owner"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func TestEveryFileIsListedAndValid(t *testing.T) {
	d := newJournaledQueue(t)
	listed := map[string]bool{}
	for _, ordered := range []bool{true, false} {
		config := shards.Config{Table: d.Table, Mapping: d.StoreConfig.Mapping, ExactlyOnce: true, Order: sqlstore.Order{ByKey: ordered, Halt: ordered}, Retention: &sqlstore.Retention{}}
		if !ordered {
			config.Retention.Window = time.Hour
		}
		layout, err := sqlstore.Config(config).ReadLayout(t.Context(), d.Owner)
		require.NoError(t, err)
		for _, s := range config.Statements(layout, 10) {
			listed["sql/"+s.Name+".sql"] = true
			t.Run(s.Name, func(t *testing.T) {
				require.Contains(t, s.SQL, "\n/* relayfleet:"+s.Name+" */\n")
				sql, _, err := pgx.NamedArgs{}.RewriteQuery(t.Context(), nil, s.SQL, nil)
				require.NoError(t, err)
				_, err = d.Owner.Prepare(t.Context(), "", sql)
				require.NoError(t, err)
			})
		}
	}
	files, err := filepath.Glob("sql/*.sql")
	require.NoError(t, err)
	ownerFiles, err := fs.Glob(owner.SQLFiles, "sql/*.sql")
	require.NoError(t, err)
	for _, f := range append(files, ownerFiles...) {
		require.True(t, listed[f] || strings.Contains(f, "/index_") || strings.Contains(f, "/shared_"), f)
	}
}

var rewrite = flag.Bool("rewrite", false, "write the golden file instead of comparing with it")

func TestStatementsMatchGoldenFile(t *testing.T) {
	q := newJournaledQueue(t)
	layout, err := q.StoreConfig.ReadLayout(t.Context(), q.Owner)
	require.NoError(t, err)
	layout.Sequence.OID = 1 // It differs between databases.
	var text strings.Builder
	for _, s := range shards.Config(q.StoreConfig).Statements(layout, 25) {
		text.WriteString(s.SQL + "\n\n")
	}
	for _, index := range shards.Config(q.StoreConfig).Indexes(layout) {
		text.WriteString(index.Create + "\n")
	}
	const golden = "testdata/queue.sql"
	if *rewrite {
		require.NoError(t, os.WriteFile(golden, []byte(text.String()), 0o600))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), text.String(), "after an intended change, run this test with -rewrite")
}
