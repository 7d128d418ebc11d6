package outboxtest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

var retention = []testCase{{"a purge keeps its limit with the plan of an empty table", purgeLimit}}

// purgeLimit fails if the planner repeats the statement's locking subquery for each row.
func purgeLimit(t *testing.T, f fixture) {
	f.Exec("GRANT DELETE ON outbox TO " + f.Role)
	f.Exec("VACUUM ANALYZE outbox")
	f.StoreConfig.Retention = &sqlstore.Retention{Window: time.Hour}
	r := f.relay()
	for range 8 { // PostgreSQL keeps a generic plan after five executions.
		_, _, err := r.store.Purge(t.Context())
		require.NoError(t, err)
	}
	f.Insert(strings.TrimSpace(strings.Repeat("a1 ", 1200)))
	markSent := "UPDATE outbox SET sent_at = now() - interval '1 day'"
	if !f.StoreConfig.Mapping.ByShard() {
		markSent += ", status = 'SENT'"
	}
	f.Exec(markSent)
	deleted, more, err := r.store.Purge(t.Context())
	require.NoError(t, err)
	require.Equal(t, 1000, deleted)
	require.True(t, more)
}
