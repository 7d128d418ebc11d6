//go:build verify

//verify:check load/pressure

package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// The trigger lets the trial write of the health check pass, but no real entry, whose cluster id
// and topic id alone are longer. A small batch that passed would rightly count as a recovery.
func TestAuditedRelayNamesAFailingJournalWriteSteadily(t *testing.T) {
	t.Parallel()
	for condition, details := range map[string][]string{"disk_full": {problem.DetailDiskFull}, "io_error": nil} {
		t.Run(condition, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			r := f.start()
			f.publishMore()
			f.exec(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE ` + condition + `; END $$;
				CREATE TRIGGER refuse BEFORE UPDATE ON relayfleet_journal FOR EACH ROW WHEN (length(NEW.entry) > 30) EXECUTE FUNCTION refuse()`)
			f.commitEvents(f.onAllShards())

			r.await("a failure that lasts", func(c report.Report) bool {
				return c.Database.Code == problem.DatabaseFailed && c.Database.ForSeconds >= 2
			})
			stops := strings.Count(r.log(), "claiming stopped")
			for range 100 {
				current := r.report()
				require.Equal(t, problem.DatabaseFailed, current.Database.Code)
				require.Equal(t, details, current.Database.Details)
				time.Sleep(20 * time.Millisecond)
			}
			require.Equal(t, stops, strings.Count(r.log(), "claiming stopped"))

			f.exec("DROP FUNCTION refuse CASCADE")
			f.awaitDrained()
			r.awaitRunning()
			f.requireExactlyOnce()
		})
	}
}
