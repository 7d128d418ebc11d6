package backlog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestNewestSampleWins(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	sample := func(age, eligible float64) *report.Backlog {
		return &report.Backlog{AgeSeconds: age, OldestEligibleAgeSeconds: eligible}
	}
	o := Observation{Responses: []Response{
		{At: now, Report: report.Report{Backlog: sample(10, 1), Rates: report.Rates{Published: 3}}},
		{At: now.Add(-5 * time.Second), Report: report.Report{Backlog: sample(1, 2), Rates: report.Rates{Published: 4}}},
		{At: now, Report: report.Report{}},
	}}
	got, known := o.Newest()
	require.True(t, known)
	require.InDelta(t, 2, got.Backlog.OldestEligibleAgeSeconds, 0)
	require.Equal(t, now.Add(-6*time.Second), got.At)
	require.EqualValues(t, 7, o.Rates().Published)
	_, known = Observation{}.Newest()
	require.False(t, known)
}

// A relay that has lost its database still responds, and repeats its last sample.
func TestStaleSampleIsDropped(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	observeWithAge := func(age float64) Observation {
		r := report.Report{Backlog: &report.Backlog{AgeSeconds: age}}
		f := fleet{relays: map[types.UID]relay{"a": {polledAt: now, last: &Response{At: now.Add(-5 * time.Second), Report: r}}}}
		return f.observe(now, 45*time.Second)
	}
	_, known := observeWithAge(40).Newest()
	require.True(t, known)
	old := observeWithAge(41)
	require.Len(t, old.Responses, 1)
	_, known = old.Newest()
	require.False(t, known)
}

func TestCausesOfFailuresComeFromAllRelays(t *testing.T) {
	t.Parallel()
	with := func(causes ...string) Response {
		return Response{Report: report.Report{Backlog: &report.Backlog{FailureCauses: causes}}}
	}
	o := Observation{Responses: []Response{with(problem.FailedPoison), {}, with(problem.FailedTooLarge), with()}}
	require.Equal(t, []string{problem.FailedTooLarge, problem.FailedPoison}, o.FailureCauses())
}
