//go:build verify

//verify:check publishing/relays

package integration

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestRateLimitIsReachedByOneKey(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.startLimited(200)
	f.commitTogether("hot", 900)
	f.requireDelivered()
	f.requireRate(500)
}

// No other relay can help with one key, so the spare usually stays one. It must not use up tokens.
func TestRateLimitIsReachedBesideASpare(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.Settings.MaxEventsPerSecond, f.Settings.BatchSize = 200, 1000
	f.consume()
	f.start().awaitShards(settings.Shards)
	f.startSpare()
	f.commitTogether("hot", 900)
	f.requireDelivered()
	f.requireRate(500)
}

func TestRateLimitWithClaimsInRows(t *testing.T) {
	t.Parallel()
	f := newFleetOf(t, sharedDatabase(t), settings.PresetRelayfleet)
	f.startLimited(200)
	f.produce(900)
	f.requireDelivered()
	f.requireRate(500)
}

func TestRateLimitBelowTheNumberOfRelaysMovesNoShard(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	all := f.startLimited(1)
	for key := range 9 {
		f.commitTogether(strconv.Itoa(key), 1)
	}
	for until := time.Now().Add(soon); f.count("true") > 0 && time.Now().Before(until); time.Sleep(4 * often) {
		for _, r := range all {
			require.Positive(t, r.ownedShards(), r.Name)
		}
	}
	f.requireDelivered()
	f.requireRate(len(all) + 2)
}

func TestRateLimitedBacklogOfOneKeyDelaysNoOtherShard(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.Settings.MaxEventsPerSecond = 50
	f.commitTogether("hot", 3000)
	f.start().await("a steady drain", func(r report.Report) bool { return r.Rates.Published > 120 })
	f.produce(60)
	require.True(t, f.becomesTrue(`SELECT count(DISTINCT hashtextextended(key, 0) & 31) = 1 FROM outbox`, 20*time.Second))
	require.Greater(t, f.count("true"), int64(1500))
}
