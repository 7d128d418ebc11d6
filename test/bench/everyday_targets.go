package main

import (
	"fmt"
	"math"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

// judge compares a run with the targets of doc.go, as far as the run has the figures.
func judge(run results.Run) *targets {
	t := newTargets()
	t.judgeRecommendedSetup(run)
	t.judgeIdle(run, "idle, with a standby", results.TwoRelays, results.OtherTwoRelays)
	t.judgeIdle(run, "idle, with the trigger", results.TwoNotified, results.OtherTwoNotified)
	t.judgeSingle(run, singleName, results.Single, results.OtherSingle)
	t.judgeSingle(run, singleOnceName, results.SingleExactlyOnce, results.OtherSingleExactlyOnce)
	return t
}

// times is NaN, and so is not judged, if one of the two figures was not measured.
func times(figure, baseline float64) float64 {
	if figure == 0 || baseline == 0 {
		return math.NaN()
	}
	return figure / baseline
}

func at(rate int) string { return " at " + results.RateName(rate) }

func (t *targets) judgeRecommendedSetup(run results.Run) {
	for _, rate := range busyRates {
		two, without, with := run.RateOf(results.TwoRelays, rate), run.RateOf(results.Debezium, rate), run.RateOf(results.DebeziumExactlyOnce, rate)
		t.belowOne("p50"+at(rate)+", times Debezium's without exactly once", times(two.P50Ms, without.P50Ms))
		t.belowOne("p99"+at(rate)+", times Debezium's without exactly once", times(two.P99Ms, without.P99Ms))
		t.belowOne("p50"+at(rate)+", times Debezium's with exactly once", times(two.P50Ms, with.P50Ms))
		t.belowOne("p99"+at(rate)+", times Debezium's with exactly once", times(two.P99Ms, with.P99Ms))
	}
	t.atMost("p50"+at(1)+", ms", 35, times(run.RateOf(results.TwoRelays, 1).P50Ms, 1))
	databaseCPU := func(rate int, limit float64, baseline results.Contender, whose string) {
		t.atMost("database CPU"+at(rate)+", times "+whose, limit,
			times(run.RateOf(results.TwoRelays, rate).DatabaseCPUMsPerSecond, run.RateOf(baseline, rate).DatabaseCPUMsPerSecond))
	}
	databaseCPU(1, 1.5, results.OtherTwoRelays, "the other program's")
	databaseCPU(20, 1.3, results.OneRelay, "that with one relay")
	databaseCPU(200, 1.3, results.OneRelay, "that with one relay")
	databaseCPU(200, 1.75, results.Debezium, "Debezium's without exactly once")
	limits := map[string]float64{results.Kill: 0.3, results.CleanStop: 0.1}
	for _, takeover := range run.Takeover {
		t.atMost("longest wait after "+takeover.Signal+" in any run, s", limits[takeover.Signal], takeover.LongestSeconds)
	}
	t.atMost("peak memory, MB", 64, times(run.DrainOf(results.TwoRelays).PeakMB, 1))
}

const timesOther = ", times the other program's"

func (t *targets) judgeIdle(run results.Run, title string, this, other results.Contender) {
	c, base := run.IdleOf(this), run.IdleOf(other)
	t.atMost(title+": database CPU"+timesOther, 1, times(c.DatabaseCPUMsPerSecond, base.DatabaseCPUMsPerSecond))
	t.atMost(title+": own CPU"+timesOther, 1, times(c.ProcessCPUMsPerSecond, base.ProcessCPUMsPerSecond))
	t.atMost(title+": round trips"+timesOther, 1, times(c.RoundTripsPerSecond, base.RoundTripsPerSecond))
}

func (t *targets) judgeSingle(run results.Run, title string, this, other results.Contender) {
	const tenthMore, thirdMore, tenthLess = 1.1, 1.33, 0.9
	for _, rate := range usualRates {
		r, base, databaseLimit := run.RateOf(this, rate), run.RateOf(other, rate), tenthMore
		if rate == 20 {
			databaseLimit = thirdMore
		}
		name := func(figure string) string { return fmt.Sprintf("%s: %s%s%s", title, figure, at(rate), timesOther) }
		t.atMost(name("p50"), tenthMore, times(r.P50Ms, base.P50Ms))
		t.atMost(name("p99"), tenthMore, times(r.P99Ms, base.P99Ms))
		t.atMost(name("database CPU"), databaseLimit, times(r.DatabaseCPUMsPerSecond, base.DatabaseCPUMsPerSecond))
		t.atMost(name("own CPU"), tenthMore, times(r.ProcessCPUMsPerSecond, base.ProcessCPUMsPerSecond))
	}
	d, base := run.DrainOf(this), run.DrainOf(other)
	t.atLeast(title+": drain"+timesOther, tenthLess, times(d.EventsPerSecond, base.EventsPerSecond))
	t.atMost(title+": peak memory"+timesOther, tenthMore, times(d.PeakMB, base.PeakMB))
}
