//go:build verify

//verify:check faults/relay_clock

package chaos_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/chaos"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/relays"
)

// Leases use the database's clock, so a wrong relay clock affects only record timestamps. When the
// brokers reject those, the other relays take over.
func TestRelayClockSkewLosesNothing(t *testing.T) {
	binary, err := relays.BuildWithClock(t.Context(), t.TempDir())
	require.NoError(t, err)
	clock, err := relays.NewClock(t.TempDir())
	require.NoError(t, err)
	system := start(t)
	const maxOffset = 2 * time.Hour
	var wrong []*chaos.Pod
	for _, fleet := range system.Fleets {
		// Record timestamps come from the wrong clock, so the fault's interval has to cover the largest
		// offset.
		fleet.Faults.Add(load.Fault{Kind: "clock of a relay stepped", Target: fleet.Name, Began: time.Now().Add(-maxOffset), Ended: time.Now().Add(maxOffset)})
		pod := fleet.Pods[0]
		require.NoError(t, pod.Change(t.Context(), func(o *relays.Options) {
			o.Binary, o.Environment = binary, clock.Environment()
		}))
		require.NoError(t, pod.AwaitRunning(t.Context()))
		wrong = append(wrong, pod)
	}
	for _, by := range []time.Duration{50 * time.Minute, -50 * time.Minute} {
		require.NoError(t, system.SpreadShards(t.Context())) // A spare would publish nothing.
		require.NoError(t, clock.Step(by))
		for _, fleet := range system.Fleets {
			require.Eventually(t, func() bool {
				var records int
				err := system.Owner.QueryRow(t.Context(), "SELECT count(*) FROM "+fleet.Name+`.receipts
					WHERE abs(extract(epoch FROM published_at - received_at) - $1) < 60`, by.Seconds()).Scan(&records)
				return err == nil && records > 20
			}, time.Minute, 100*time.Millisecond, "%s: no records that are off by %s", fleet.Name, by)
		}
	}
	require.NoError(t, system.SpreadShards(t.Context()))
	require.NoError(t, clock.Step(maxOffset)) // Kafka takes no record that is an hour ahead.
	for _, pod := range wrong {
		require.NoError(t, pod.Await(t.Context(), "brokers that refuse its time", func(c report.Report) bool { return c.Broker.Code == problem.BrokerFailed }))
	}
	for _, fleet := range system.Fleets {
		require.NoError(t, fleet.AwaitProgress(t.Context(), system))
	}
	require.NoError(t, clock.Step(0))
	for _, fleet := range system.Fleets {
		verdict, err := system.Verdict(t.Context(), fleet)
		require.NoError(t, err)
		t.Logf("%s: %s", fleet.Name, verdict)
		require.NoError(t, verdict.Err())
	}
}
