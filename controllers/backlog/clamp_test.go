package backlog

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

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
			require.Contains(t, report.Codes(), h.Code)
			require.LessOrEqual(t, len(h.Slots), maxSlots)
			for _, slot := range h.Slots {
				require.Regexp(t, `^[a-zA-Z0-9_]+$`, slot)
			}
		}
		for _, key := range r.Refused {
			require.Regexp(t, `^[a-zA-Z0-9.]+$`, key)
		}
		counts := []int64{r.Rates.Published, r.Rates.Batches, r.Partitions, r.StandstillMillis}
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
