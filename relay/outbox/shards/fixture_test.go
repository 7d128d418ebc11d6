package shards_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func TestMain(m *testing.M) { database.Main(m) }

func TestEveryFileIsListedAndValid(t *testing.T) {
	d := database.NewPreset(t, "Queue", outbox.Table{Schema: "public", Name: "outbox"})
	listed := map[string]bool{}
	for _, ordered := range []bool{true, false} {
		config := shards.Config{Table: d.Table, Mapping: d.Mapping, Order: sqlstore.Order{ByKey: ordered, Halt: ordered}, Retention: &sqlstore.Retention{}}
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
	for _, f := range files {
		require.True(t, listed[f] || strings.Contains(f, "/index_") || strings.Contains(f, "/shared_"), f)
	}
}

func TestRefusedEventBlocksOnlyItsKey(t *testing.T) {
	ctx, d := t.Context(), database.NewPreset(t, "Queue", outbox.Table{Schema: "public", Name: "outbox"})
	store, err := shards.New(d.Open(t), shards.Config{
		Table: d.Table, Mapping: d.Mapping, Lease: time.Minute, Order: sqlstore.Order{ByKey: true, Halt: true}, Retention: &sqlstore.Retention{},
	})
	require.NoError(t, err)
	t.Cleanup(store.End)
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, key, payload) SELECT gen_random_uuid(), n % 2, 'x' FROM generate_series(1, 12) AS n")
	drain := func(refused string) (sent []string) {
		for range 20 {
			b, err := store.Claim(ctx, event.ClaimRequest{Rows: 2})
			require.NoError(t, err)
			settlements := make([]event.Settlement, len(b.Events))
			for i, e := range b.Events {
				if e.Row == refused {
					settlements[i] = event.Settlement{Action: event.Fail, Reason: "too large"}
					break
				}
				settlements[i].Action, sent = event.Sent, append(sent, e.Row)
			}
			_, err = store.Settle(ctx, b, settlements)
			require.NoError(t, err)
			store.Finish(ctx, b, false)
			require.NoError(t, store.Maintain(ctx))
		}
		return sent
	}
	require.ElementsMatch(t, strings.Fields("1 2 4 6 8 10 12"), drain("3"))
	backlog, err := store.Backlog(ctx)
	require.NoError(t, err)
	require.Equal(t, []int{0, 1, 4}, []int{backlog.Eligible, backlog.Failed, backlog.Blocked})
	database.Exec(t, d.Owner, "UPDATE outbox SET failed_at = NULL WHERE id = 3")
	require.Equal(t, strings.Fields("3 5 7 9 11"), drain(""))
	require.Zero(t, database.Query[int](t, d.Owner, "SELECT count(*) FROM outbox"))
}
