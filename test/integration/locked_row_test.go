package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// With ordering by key, the later events of the locked row's key wait too.
func TestLockedRowDoesNotBlockItsBatch(t *testing.T) {
	t.Parallel()
	for name, mode := range map[string]settings.OrderingMode{"in any order": settings.OrderNone, "by key": settings.OrderKey} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newRowsFleet(t)
			f.SetLease(soon)
			f.Settings.Ordering.Mode = mode
			f.createOrderIndexes(sqlstore.Order{ByKey: mode == settings.OrderKey, Halt: true})
			f.consume()
			r := f.start()
			r.awaitRunning()
			f.produce(backlog)
			held := r.freezeHolding(false)
			locker, err := f.Owner.Begin(t.Context())
			require.NoError(t, err)
			defer func() { _ = locker.Rollback(context.WithoutCancel(t.Context())) }()
			var token, key string
			require.NoError(t, locker.QueryRow(t.Context(),
				"SELECT claim_token, key FROM outbox WHERE id = $1 FOR UPDATE", held[len(held)/2]).Scan(&token, &key))
			others := func(status string) int64 {
				return f.count("claim_token = $1 AND key <> $2 AND generation = 1 AND status = $3", token, key, status)
			}
			require.Greater(t, others("INPROGRESS"), int64(10))
			require.NoError(t, r.Thaw())

			require.Eventually(t, func() bool { return others("INPROGRESS") == 0 }, soon, often)
			require.Positive(t, others("SENT"))
			require.NoError(t, locker.Commit(t.Context()))
			require.Empty(t, f.requireDelivered().Duplicates)
		})
	}
}
