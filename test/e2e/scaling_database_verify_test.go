//go:build verify

//verify:check cluster/scaling

package e2e

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
)

const (
	// smallBatches keeps a batch short although the trigger sleeps for each row.
	smallBatches = `  batchSize: 10
  pod: {resources: {requests: {cpu: 10m, memory: 32Mi}}}
`
	pauseFunction = `CREATE OR REPLACE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    %s
    PERFORM pg_sleep(%g * count(*)) FROM deleted;
    RETURN NULL;
END $$`
	pauseTrigger = "CREATE TRIGGER pause AFTER DELETE ON outbox REFERENCING OLD TABLE AS deleted FOR EACH STATEMENT EXECUTE FUNCTION pause()"

	// A relay has four workers. They sleep side by side, unless a lock makes those of all relays take
	// turns.
	sideBySide = ""
	oneAtATime = "PERFORM pg_advisory_xact_lock(7);"
)

// TestScalingOnASlowDatabase runs its fleets at the same time, because their relays mostly wait for
// a trigger. Other tests must not run beside it, because the time limit of the burst assumes that
// the processors have room.
func TestScalingOnASlowDatabase(t *testing.T) {
	needCluster(t)
	var runs sync.WaitGroup
	for name, check := range map[string]func(*testing.T){
		"burst": checkBurst, "saturated": checkSaturatedDatabaseWithGaps, "slower": checkSlowdownAfterAStep,
	} {
		runs.Go(func() { t.Run(name, check) })
	}
	runs.Wait()
}

func startPausedFleet(t *testing.T, name, turns string, secondsPerRow float64) *scaledFleet {
	t.Helper()
	f := startScaledFleet(t, name, testStack.PodBrokers[0], smallBatches)
	f.exec(t, fmt.Sprintf(pauseFunction, turns, secondsPerRow))
	f.exec(t, pauseTrigger)
	time.Sleep(time.Minute) // The operator needs three samples to tell a burst from a rate.
	return f
}

// A relay publishes 100 events a second, so the burst is as much work as the simulation's 600,000
// rows. That is over the target for 2.1 minutes, and for 3.8 with two relays. The limit leaves time
// for real pods, and for shards that do not divide evenly.
func checkBurst(t *testing.T) {
	t.Helper()
	const target, limit = 30 * time.Second, 3 * time.Minute
	f := startPausedFleet(t, "burst", sideBySide, 0.04)
	f.commitBurst(49_000)
	f.until(6*time.Minute, "the burst is published", func(v1beta1.OutboxRelayStatus) bool {
		return f.query(t, "EXISTS (SELECT FROM outbox)") == "false"
	})
	over, sizes := time.Since(f.started)-target, sizesOf(f.status())
	t.Logf("%.1f minutes over the target, with the sizes %v", over.Minutes(), sizes)
	require.Less(t, over, limit)
	require.EqualValues(t, 2, sizes[0])
	require.LessOrEqual(t, slices.Max(sizes), int32(8))
}

// The database deletes 100 rows a second however many relays ask, and refuses their connections for
// 20 s of every 100.
func checkSaturatedDatabaseWithGaps(t *testing.T) {
	t.Helper()
	const gapEvery, gap = 100 * time.Second, 20 * time.Second
	f := startPausedFleet(t, "saturated", oneAtATime, 0.01)
	f.mayRevert = true
	superuser, err := stack.Connect(t.Context(), f.name)
	require.NoError(t, err)
	ctx := context.WithoutCancel(t.Context())
	run := func(statement string) {
		_, err := superuser.Exec(ctx, statement)
		require.NoError(t, err)
	}
	defer superuser.Close(ctx)
	defer run("ALTER ROLE saturated CONNECTION LIMIT -1") // The role outlives the test.

	isRefusing, outages := false, 0
	follow := func(s v1beta1.OutboxRelayStatus) {
		require.LessOrEqual(t, *s.Scaling.DesiredReplicas, int32(2), "a step has followed one that gained nothing")
		if s.Scaling.Reason == "DatabaseUnavailable" {
			outages++
		}
		isGap := time.Since(f.started)%gapEvery >= gapEvery-gap
		if isGap && !isRefusing {
			run("ALTER ROLE saturated CONNECTION LIMIT 0")
			run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'saturated'")
		} else if !isGap && isRefusing {
			run("ALTER ROLE saturated CONNECTION LIMIT -1")
		}
		isRefusing = isGap
	}
	f.commitBurst(100_000)
	f.until(7*time.Minute+30*time.Second, "the step is undone", func(s v1beta1.OutboxRelayStatus) bool {
		follow(s)
		return len(sizesOf(s)) >= 2
	})
	end := time.Now().Add(gapEvery + gap)
	f.until(3*time.Minute, "another gap has passed", func(s v1beta1.OutboxRelayStatus) bool {
		follow(s)
		return time.Now().After(end)
	})
	require.Positive(t, outages, "the operator has seen no gap")
	require.Equal(t, []int32{2, 1}, sizesOf(f.status()))
	require.NotNil(t, f.status().Scaling.ScaleUpBlockedUntil)
}

// The database becomes five times slower once the second relay is ready. That relay still doubles
// the throughput.
func checkSlowdownAfterAStep(t *testing.T) {
	t.Helper()
	f := startPausedFleet(t, "slower", sideBySide, 0.03)
	f.mayRevert = true
	f.commitBurst(60_000)
	f.until(3*time.Minute, "the fleet grows", func(s v1beta1.OutboxRelayStatus) bool { return ptr.Deref(s.ReadyReplicas, 0) > 1 })
	f.exec(t, fmt.Sprintf(pauseFunction, sideBySide, 0.15))
	f.until(8*time.Minute, "the relay is taken back", func(s v1beta1.OutboxRelayStatus) bool { return len(sizesOf(s)) >= 3 })
	require.Equal(t, []int32{2, 1, 2}, sizesOf(f.status())[:3])
	require.Nil(t, f.status().Scaling.ScaleUpBlockedUntil)
}
