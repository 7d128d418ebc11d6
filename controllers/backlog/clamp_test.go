package backlog

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// A clamped report has bounded numbers and no free text.
func FuzzClamp(f *testing.F) {
	for _, reported := range []string{
		`{"version":1,"backlog":{"ageSeconds":1e308,"oldestEligibleAgeSeconds":-1e308,"eligible":9223372036854775807,"arrivalsPerMinute":1e300}}`,
		`{"version":1,"database":{"code":"\u001b[2J","slots":["a b","<script>","status","status"],"forSeconds":-9223372036854775808}}`,
		`{"version":1,"refused":["a.b.c.d.e","x y","retry"],"findings":["?"],"limits":["?"],"partitions":-5,"latencies":{"claim":{"p99":1,"max":-1}}}`,
		`{"version":1,"rates":{"published":9223372036854775807,"batches":-1},"standstillMillis":9223372036854775807}`,
		`{"version":1,"replay":{"selected":-1,"sample":["\n","1"],"waiting":{"code":"?"}}}`,
	} {
		f.Add([]byte(reported))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		reported, err := report.Decode(data)
		if err != nil {
			return
		}
		r := clamp(reported)
		for _, h := range []report.Health{r.Database, r.Schema, r.Broker, r.Table} {
			require.Contains(t, problem.HealthCodes(), h.Code)
			require.LessOrEqual(t, len(h.Details), maxDetails)
			for _, detail := range h.Details {
				require.Regexp(t, `^[a-zA-Z0-9_]+$`, detail)
			}
		}
		for _, key := range r.Refused {
			require.Regexp(t, `^[a-zA-Z0-9.]+$`, key)
		}
		counts := []int64{r.Rates.Published, r.Rates.Batches, r.Partitions, r.StallMillis}
		if b := r.Backlog; b != nil {
			counts = append(counts, b.Eligible, b.Failed, b.Cap)
			for _, age := range []float64{b.AgeSeconds, b.OldestEligibleAgeSeconds, b.OldestUnsentAgeSeconds} {
				require.True(t, age >= 0 && age <= maxAgeSeconds, age)
			}
			if b.ArrivalsPerMinute != nil {
				require.False(t, math.IsNaN(*b.ArrivalsPerMinute) || *b.ArrivalsPerMinute < 0 || *b.ArrivalsPerMinute > maxCount)
			}
		}
		for _, n := range counts {
			require.True(t, n >= 0 && n <= maxCount, n)
		}
		if reported.Replay != nil {
			for _, id := range ClampReplay(*reported.Replay).Sample {
				require.NotContains(t, id, "\n")
			}
		}
	})
}

func TestClampBoundsUntrustedValues(t *testing.T) {
	t.Parallel()
	got := clamp(report.Report{
		Database: report.Health{Code: "Pwned", Details: []string{"b", "a", "a", "rm -rf", strings.Repeat("x", 64), "<b>"}, ForSeconds: -1},
		Rates:    report.Rates{Published: -5, Stale: math.MaxInt64, Overloads: -1},
		Limits:   []string{"token", "<b>", "age", "token"},
		Findings: []problem.Code{"<b>", problem.IndexMissing, problem.OK, problem.RowsVanish, problem.IndexMissing},
		Backlog:  &report.Backlog{AgeSeconds: -3, OldestEligibleAgeSeconds: 1e300, Eligible: math.MaxInt64, Failed: -1, Inserted: new(int64(math.MaxInt64)), ActiveKeys: new(int64(-1)), EventsInDoubt: new(int64(-1))},
		Latencies: report.Latencies{
			ClaimMillis: &report.Latency{P50: -1, P99: math.MaxInt64, Max: 7}, SendMillis: &report.Latency{P99: -1, Max: 5},
		},
		StallMillis: math.MaxInt64,
	})
	require.Equal(t, report.Latencies{ClaimMillis: &report.Latency{P99: maxMillis, Max: 7}}, got.Latencies)
	require.EqualValues(t, maxMillis, got.StallMillis)
	require.Equal(t, report.Health{Code: problem.Unchecked, Details: []string{"a", "b"}}, got.Database)
	require.Equal(t, report.Rates{Stale: maxCount}, got.Rates)
	require.Equal(t, []string{"age", "token"}, got.Limits)
	require.Equal(t, []problem.Code{problem.RowsVanish, problem.IndexMissing}, got.Findings)
	require.Equal(t, &report.Backlog{
		OldestEligibleAgeSeconds: maxAgeSeconds, Eligible: maxCount, Inserted: new(int64(maxTotal)), ActiveKeys: new(int64(0)), EventsInDoubt: new(int64(0)),
	}, got.Backlog)
	for _, age := range []float64{math.NaN(), math.Inf(1), math.Inf(-1)} {
		require.Nil(t, clamp(report.Report{Backlog: &report.Backlog{OldestEligibleAgeSeconds: age}}).Backlog)
	}
}
