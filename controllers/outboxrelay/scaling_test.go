package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/report"
)

// A capped count without eligible rows would prevent every scale-down.
func TestBlockedRowsDoNotCapTheBacklogByShard(t *testing.T) {
	t.Parallel()
	o := &v1beta1.OutboxRelay{}
	r := reporting(func(r *report.Report) { r.Backlog.Eligible, r.Backlog.Blocked = 0, r.Backlog.Cap })
	require.True(t, sampleOf(scopeWith(o, r)).Backlog.Capped)
	byShard(o)
	require.False(t, sampleOf(scopeWith(o, r)).Backlog.Capped)
	r.Backlog.Eligible = r.Backlog.Cap
	require.True(t, sampleOf(scopeWith(o, r)).Backlog.Capped)
}

func byShard(o *v1beta1.OutboxRelay) { o.Spec.Mapping.Preset = v1beta1.PresetQueue }

func TestEstimateLeavesBlockedRowsOut(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ eligible, blocked, estimated, want int64 }{
		"by shard":                     {10_000, 1, 600_000, 599_999},
		"by shard, mostly blocked":     {10_000, 9000, 15_000, 10_000},
		"in rows":                      {9999, 1, 600_000, 599_940},
		"in rows, behind a halted key": {10, 9990, 600_000, 600},
		"a failed estimate":            {10_000, 1, 0, 0},
	} {
		require.Equal(t, c.want, eligibleEstimate(report.Backlog{Cap: 10_000, Eligible: c.eligible, Blocked: c.blocked, EstimatedRows: c.estimated}), name)
	}
}

func TestBaselineOfAScaleUpSurvivesARestart(t *testing.T) {
	t.Parallel()
	kept := scaling.Saved{PerRelay: 250, WithEase: 400, BaselineRate: 50, BaselineHasOutages: true}
	s := &relayScope{relay: &v1beta1.OutboxRelay{}, state: &relayState{history: scaling.Restore(kept)}, decision: scaling.Suspend()}
	var status v1beta1.OutboxRelayStatus
	s.setScaling(&status)
	var restarted relayState
	restarted.restoreScaling(status.Scaling)
	require.Equal(t, kept, restarted.history.Saved())
}
