//go:build verify

//verify:check load/database

package cost

import (
	"maps"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// fleetBackgroundShare limits all that two relays read in the background, during a drain and for
// one round of their statements after it, as a share of what their claims and settles read.
const fleetBackgroundShare = 0.2

// A relay does not see the positions of the other, so its background statements could step over all
// that the other has deleted. The share rises on a busy machine, where a drain meets more samples,
// so `make test-all` leaves this out.
func TestDrainOfTwoRelaysKeepsTheBackgroundSmall(t *testing.T) {
	t.Parallel()
	binary, backlog := program(t), 600_000
	for name, fill := range map[string]func(*fleet){
		"a backlog at the start": func(f *fleet) {
			f.stopRelays(syscall.SIGTERM, 2)
			f.commit(backlog)
			database.Exec(f.t, f.Owner, "VACUUM ANALYZE outbox")
			f.startTwoRelays()
		},
		"one large INSERT": func(f *fleet) {
			f.awaitPositionsOfTheSpare()
			f.commit(backlog)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// Each has its own server, because the open INSERT of the other would keep its dead
			// rows.
			f := newFleet(t, startServer(t), binary, budgetOf(settings.PresetQueue, settings.ExactlyOnce), "")
			f.startTwoRelays()
			f.warmUp()
			fill(f)
			f.awaitEvents()
			drained := time.Now()
			f.await("the backlog has spread the shards", f.isSpread)
			time.Sleep(idleFor)
			f.awaitSample(drained)
			used := f.usage()
			background := maps.Clone(used)
			maps.DeleteFunc(background, func(name string, _ counts) bool { return isOnPathOfBatch(name) })
			work := used.buffers() - background.buffers()
			require.Greater(t, work, backlog, "buffers of claims and settles")
			share := float64(background.buffers()) / float64(work)
			t.Logf("share of the background: %.3f of %d buffers. Calls x buffers per call:%s", share, work, background.table())
			assert.LessOrEqual(t, share, fleetBackgroundShare, "share of the background")
			f.requireExpectedEvents()
		})
	}
}

// awaitPositionsOfTheSpare waits for the probe that gives a new spare its scan positions. It
// returns 3 s before the next probes, so that these meet the uncommitted rows of a long INSERT.
func (f *fleet) awaitPositionsOfTheSpare() {
	f.resetUsage()
	f.await("both relays have probed the table", func() bool { return f.usage()["audit_heads"].calls >= 2 })
	time.Sleep(7 * time.Second)
	f.resetUsage()
}

// isOnPathOfBatch names the work, so that a statement with a new name counts as background.
var isOnPathOfBatch = regexp.MustCompile(`^(claim|read|settle|guard|version|journal_write|crashes_write)`).MatchString
