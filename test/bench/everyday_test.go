package main

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

func TestArrivalsAreSeededAndExponential(t *testing.T) {
	times := randomArrivals(200, 50*time.Second, 1)
	require.Len(t, times, 10_000)
	require.Equal(t, times, randomArrivals(200, 50*time.Second, 1))
	require.NotEqual(t, times, randomArrivals(200, 50*time.Second, 2))
	longGaps := 0
	for i := range times[1:] {
		if times[i+1]-times[i] > 5*time.Millisecond {
			longGaps++
		}
	}
	require.InDelta(t, 3679, longGaps, 150, "a share of 1/e is longer than the mean")
}

func TestFewSamplesArePooled(t *testing.T) {
	turns := func(commits int) (all []map[int]atRate) {
		for _, ms := range []int{1, 9, 2} {
			latencies := slices.Repeat([]time.Duration{time.Duration(ms) * time.Millisecond}, commits*perTransaction)
			all = append(all, map[int]atRate{20: {cost: cost{databaseMS: float64(ms)}, latencies: latencies}})
		}
		return all
	}
	require.Equal(t, rateSummary{cost: cost{databaseMS: 2}, p50: 2, p99: 9, samples: "60, pooled"}, summarize(turns(20), 20))
	require.Equal(t, rateSummary{cost: cost{databaseMS: 2}, p50: 2, p99: 2, samples: "3 × 1000"}, summarize(turns(1000), 20))
}

func TestTargetsAtOneRate(t *testing.T) {
	goals := newTargets()
	goals.judgeRate(20, map[string]rateSummary{
		relayName:    {p50: 4, p99: 30, cost: cost{databaseMS: 20}},
		lockedName:   {cost: cost{databaseMS: 25}},
		debeziumName: {p50: 10, p99: 15, cost: cost{databaseMS: 8}},
	})
	require.Equal(t, `### Targets

| figure | target | measured | verdict |
| --- | --- | --- | --- |
| p50 at 20 commits/s, times Debezium's | at most 0.5 | 0.40 | met |
| p99 at 20 commits/s, times Debezium's | at most 1 | 2.00 | missed |
| database CPU at 20 commits/s, times Debezium's | at most 3 | 2.50 | met |
| database CPU at 20 commits/s beside 20,000 locks, times that without | at most 1.2 | 1.25 | missed |
`, goals.String())
}

func TestTargetsOfExactlyOnce(t *testing.T) {
	goals := newTargets()
	goals.judgeExactlyOnce(20, map[string]rateSummary{
		relayName:    {p50: 4, cost: cost{databaseMS: 20}},
		onceName:     {p50: 5, p99: 12, cost: cost{databaseMS: 36}},
		debeziumName: {p99: 15},
	})
	goals.judgeDrain(map[string]result{onceName: {PerSecond: 90}, debeziumName: {PerSecond: 36}})
	require.Equal(t, [][]string{
		{"exactly once: p50 at 20 commits/s, ms more than without", "at most 1.5", "1.00", "met"},
		{"exactly once: database CPU at 20 commits/s, times that without", "at most 1.7", "1.80", "missed"},
		{"exactly once: p99 at 20 commits/s, times Debezium's without", "at most 1", "0.80", "met"},
		{"exactly once: drain, times Debezium's without", "at least 3", "2.50", "missed"},
	}, goals.Rows)
}

func TestFailedSubjectLeavesTheOthers(t *testing.T) {
	subjects := []measurement{{title: "broken"}, {title: "sound"}}
	runs, err := survivorsInTurn(t.Context(), &bench{options: options{runs: 3}}, subjects, func(m measurement, run int) (int, error) {
		if m.title == "broken" && run == 1 {
			return 0, errors.New("no answer")
		}
		return run, nil
	})
	require.EqualError(t, err, "measure broken: no answer")
	require.Equal(t, [][]int{nil, {0, 1, 2}}, runs)
}

func TestTallyCountsByEventID(t *testing.T) {
	once, thrice, never, earlier := uuid.New(), uuid.New(), uuid.New(), uuid.New()
	arrivals := make(chan arrival, 6)
	for _, id := range []uuid.UUID{earlier, thrice, once, thrice, earlier, thrice} {
		arrivals <- arrival{event: id}
	}
	close(arrivals)
	got := newTally("default", &commits{at: map[uuid.UUID]time.Time{once: {}, thrice: {}, never: {}}})
	got.readUntilComplete(arrivals)
	require.Equal(t, 1, got.lost)
	require.Equal(t, 2, got.duplicates)
}

func TestSegmentsReceivedByPort(t *testing.T) {
	const sockets = "0      0      127.0.0.1:5432 127.0.0.1:40001 cubic segs_in:90 data_segs_out:7 data_segs_in:41 send 1bps\n" +
		"0      0      127.0.0.1:5432 127.0.0.1:40002 cubic segs_in:2\n" +
		"12     0      127.0.0.1:5432 127.0.0.1:40003\t cubic data_segs_in:5\n"
	require.Equal(t, map[int]int{40001: 41, 40003: 5}, segmentsReceived(sockets))
}

func TestPartsAndRates(t *testing.T) {
	t.Setenv("BENCH", everyday)
	t.Setenv("BENCH_PARTS", "rates,idle")
	t.Setenv("BENCH_RATES", "200,20")
	o, err := readOptions()
	require.NoError(t, err)
	require.True(t, o.wantsPart(idlePart))
	require.False(t, o.wantsPart(drainPart))
	require.Equal(t, []int{200, 20}, o.commitRates)

	t.Setenv("BENCH_RATES", "0")
	_, err = readOptions()
	require.ErrorContains(t, err, "BENCH_RATES: 0")

	t.Setenv("BENCH_PARTS", cpuPart)
	_, err = readOptions()
	require.ErrorContains(t, err, `no part "cpu"`)
}
