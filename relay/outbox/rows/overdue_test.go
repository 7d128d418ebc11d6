package rows_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestOverdueRowsAreClaimedWithinASecond(t *testing.T) {
	d := database.New(t)
	store := newStore(t, d)
	// On a busy machine the first claims are too slow to show that a full scan is cheap.
	require.Eventually(t, func() bool {
		store.ForceFullScan()
		return len(claim(t, store, 10).Events) == 0 && store.LooksBackWithoutLimit()
	}, patience, often)
	database.Exec(t, d.Connect(t, database.Owner), "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM outbox")
	database.Exec(t, d.Owner, "INSERT INTO outbox (event_id) SELECT gen_random_uuid() FROM generate_series(1, 1000); UPDATE outbox SET status = 'SENT'")
	for _, overdue := range []string{"1 day", "1 minute", "10 seconds"} {
		database.Exec(t, d.Owner, "INSERT INTO outbox (event_id, next_attempt_at) VALUES (gen_random_uuid(), now() - $1::text::interval)", overdue)
		committed := time.Now()
		for started := committed; len(claim(t, store, 10).Events) == 0; started = time.Now() {
			require.Less(t, started.Sub(committed), time.Second, overdue)
			time.Sleep(often)
		}
		require.Empty(t, claim(t, store, 10).Events) // The watermark moves up again.
	}
}
