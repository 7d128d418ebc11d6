//go:build verify

//verify:check faults/servers

package integration

import (
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// A batch is published just before the database has a bad spell, and is recorded over a distant
// link after it. Hundreds of small writes would not fit into the rest of the lease.
func TestSettleAfterABadSpellNeedsFewWrites(t *testing.T) {
	t.Parallel()
	const (
		rows    = 500
		inSpell = "extract(epoch FROM clock_timestamp()) < (SELECT last_value FROM public.spell)"
	)
	for name, spell := range map[string]struct {
		seconds int
		// fault is what the trigger on published rows does.
		fault   string
		silence time.Duration
		// maxWrites bounds the transactions that record the batch.
		maxWrites int
	}{
		"timeouts":  {seconds: 18, fault: "WHILE " + inSpell + " LOOP PERFORM pg_sleep(0.2); END LOOP", maxWrites: 60},
		"disk full": {seconds: 3, fault: "IF " + inSpell + " THEN RAISE disk_full; END IF", maxWrites: 1},
		"silence":   {seconds: 3, fault: "IF " + inSpell + " THEN PERFORM pg_sleep(3); RAISE query_canceled; END IF", silence: 24 * time.Second, maxWrites: 30},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newRowsFleet(t)
			f.SetLease(30 * time.Second)
			f.Settings.BatchSize = rows
			var path *testnet.Proxy
			f.write("uri", f.changedURI(func(u *url.URL) {
				path = testnet.NewProxy(t, u.Host)
				u.Host = path.Address()
			}))
			path.Delay(15*time.Millisecond, 0)
			f.exec(fmt.Sprintf(`CREATE SEQUENCE spell;
				CREATE FUNCTION suffer() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
					PERFORM setval('public.spell', extract(epoch FROM clock_timestamp())::int8 + %d) FROM public.spell WHERE NOT is_called;
					%s;
					RETURN NULL;
				END $$;
				CREATE TRIGGER suffer AFTER UPDATE ON outbox FOR EACH ROW WHEN (NEW.status = 'SENT') EXECUTE FUNCTION suffer()`,
				spell.seconds, spell.fault))
			f.consume()
			r := f.start()
			r.awaitRunning()
			f.commitTogether("key", rows)
			require.True(t, f.becomesTrue("SELECT is_called FROM spell", soon))
			if spell.silence > 0 {
				path.Freeze()
				time.Sleep(spell.silence)
				require.NoError(t, path.Restore())
				path.Delay(15*time.Millisecond, 0)
			}
			require.True(t, f.becomesTrue("SELECT bool_and(status = 'SENT') FROM outbox", 2*time.Minute))
			require.Empty(t, f.requireDelivered().Duplicates)
			require.NotContains(t, r.log(), "outcomes not recorded")
			require.True(t, f.becomesTrue(fmt.Sprintf("SELECT count(DISTINCT xmin::text) <= %d FROM outbox", spell.maxWrites), 0))
		})
	}
}
