package scaling

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const shards = 32

func shardPolicy() Policy {
	p := policy
	p.MaxReplicas = 100
	return p.WithShards(shards)
}

func TestDecideByShard(t *testing.T) {
	t.Parallel()
	behind := func(relays int32, arrive int64) fleet {
		return fleet{relays: relays, age: time.Minute, arrive: arrive, publish: 50 * int64(relays), perRelay: 50, watched: 30 * time.Minute}
	}
	for name, tc := range map[string]struct {
		fleet             fleet
		active, overloads int64
		desired           int32
		reason            Reason
		text              string
	}{
		"all shards are behind":        {behind(2, 200), shards, 0, 5, BacklogOverTarget, "from 2 to 5"},
		"three shards are behind":      {behind(2, 200), 3, 0, 3, BacklogOverTarget, "limited by the 3 active shards"},
		"one shard is behind":          {behind(2, 200), 1, 0, 2, KeyParallelism, "one relay at a time publishes a shard"},
		"the database is overloaded":   {behind(2, 200), shards, 1, 2, DatabaseSaturated, "the database aborted"},
		"two shards overload a relay":  {behind(16, 900), shards, 0, shards, BacklogOverTarget, "this load needs 32 relays"},
		"each shard has its own relay": {behind(shards, 9000), shards, 0, shards, BacklogOverTarget, "limited to the maximum of 32"},
		"all shards have a few events": {oversized, shards, 0, 6, BacklogLow, "from 8 to 6"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h := tc.fleet.atNoon(func(s *Sample, _ *History) { s.Backlog.ActiveKeys, s.Overloads = &tc.active, tc.overloads })
			d := Decide(noon, shardPolicy(), s, h)
			require.Equal(t, tc.desired, d.Desired, d.Message)
			require.Equal(t, tc.reason, d.Reason)
			require.Contains(t, d.Message, tc.text)
		})
	}
}

func TestSimulatedFleetStopsAtTheShards(t *testing.T) {
	t.Parallel()
	o := simulate(scenario{arrivals: constant(100 * defaultPerRelay), startUp: 20}, &relayfleet{policy: shardPolicy()})
	require.Equal(t, shards, o.most)
}

// A database at its limit aborts no statement, and all shards have work. Only a trial shows that
// relays do not help.
func TestBusyDatabaseRevertsScaleUpByShard(t *testing.T) {
	t.Parallel()
	const enough = 2
	o := simulate(scenario{
		arrivals: constant(4 * enough * defaultPerRelay), capacity: enough * defaultPerRelay, knee: shards,
		relays: enough, startUp: 20, keys: shards, keysReported: true,
	}, &relayfleet{policy: shardPolicy()})
	t.Logf("%+v", o)
	require.LessOrEqual(t, o.most, int(stepUp(enough)), "one step is tried")
	require.Less(t, o.relayMinutes, 1.3*enough*simulatedTime/60, "and taken back after three windows")
}
