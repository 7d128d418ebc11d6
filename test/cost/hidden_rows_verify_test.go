//go:build verify

//verify:check load/database

package cost

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// The rows are inserted together, with a key each, so they are in all shards. The last of them thus
// waits for a whole round of the search.
func TestDueRowsArePublishedWithinAMinuteBesideDeadRows(t *testing.T) {
	t.Parallel()
	const overdue = 300
	binary := program(t)
	var running sync.WaitGroup // Parallel subtests would be limited to the number of cores.
	for name, test := range map[string]struct {
		budget    budget
		leaveRows func(f *fleet, rows int)
	}{
		"retried":  {budgetOf(settings.PresetQueue, settings.ExactlyOnce), (*fleet).leaveRetried},
		"replayed": {budgetOf(settings.PresetQueue, settings.ExactlyOnce), func(f *fleet, rows int) { f.expect(f.repairFailed("replay", rows)) }},
		"in rows":  {budgetOf(settings.PresetRelayfleet, settings.AtLeastOnce), (*fleet).commit},
	} {
		running.Go(func() {
			t.Run(name, func(t *testing.T) {
				f := newFleet(t, startServer(t), binary, test.budget, "")
				f.startTwoRelays()
				f.awaitRelays()
				spreadShards(f)
				database.Exec(t, f.Connect(t, database.Owner), "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM pg_class")
				test.leaveRows(f, manyRows)
				f.awaitEvents()
				// The listing that follows the last update would find the rows too. It can wait 10 s for the
				// statistics, 15 s for its pause, and 5 s for a survey.
				time.Sleep(35 * time.Second)
				f.awaitSample(time.Now())

				began := time.Now()
				f.expect(f.write(f.Owner, events{count: overdue, prefix: "overdue", keys: overdue, isOverdue: true}))
				f.awaitEvents()
				t.Logf("published after %v", time.Since(began).Round(time.Second))
				require.Less(t, time.Since(began), time.Minute)
				f.requireExpectedEvents()
			})
		})
	}
	running.Wait()
}
