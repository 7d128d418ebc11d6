package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Otherwise the size would flap between one and minReplicas whenever the relay restarts.
func TestStandbySizeSurvivesMissingReports(t *testing.T) {
	t.Parallel()
	o := outbox()
	three := scaling.Decision{Desired: 3, Recommended: 3, Reason: scaling.WithinBounds}
	withTable := func(code problem.Code) report.Report {
		return reporting(func(r *report.Report) { r.Table.Code = code })
	}
	require.EqualValues(t, 3, scopeWith(o).caps(Limits{}).Apply(three).Desired, "a new fleet")
	d := scopeWith(o, withTable(problem.TableOwnedBy)).caps(Limits{}).Apply(three)
	require.EqualValues(t, 1, d.Desired)
	o.Status.Scaling = &v1beta1.ScalingStatus{LimitedBy: string(d.LimitedBy)}
	require.EqualValues(t, 1, scopeWith(o).caps(Limits{}).Apply(three).Desired, "no answer")
	require.EqualValues(t, 1, scopeWith(o, withTable(problem.Unchecked)).caps(Limits{}).Apply(three).Desired)
	require.EqualValues(t, 1, scopeWith(o, withTable(problem.Unreachable)).caps(Limits{}).Apply(three).Desired)
	require.EqualValues(t, 3, scopeWith(o, withTable(problem.OK)).caps(Limits{}).Apply(three).Desired, "the other fleet has stopped")
}
