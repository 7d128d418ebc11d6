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

func TestP99NeedsAThousandCommits(t *testing.T) {
	runs := func(commits int) (all []atRate) {
		for _, ms := range []int{1, 9, 2} {
			latencies := slices.Repeat([]time.Duration{time.Duration(ms) * time.Millisecond}, commits*perTransaction)
			all = append(all, atRate{cost: cost{databaseMS: float64(ms)}, latencies: latencies})
		}
		return all
	}
	require.Equal(t, rateSummary{cost: cost{databaseMS: 2}, p50: 2, commits: 999, isPooled: true}, summarize(runs(333)))
	require.Equal(t, rateSummary{cost: cost{databaseMS: 2}, p50: 2, p99: 9, commits: 1002, isPooled: true}, summarize(runs(334)))
	require.Equal(t, rateSummary{cost: cost{databaseMS: 2}, p50: 2, p99: 2, p99ByRun: []float64{1, 9, 2}, commits: 3000}, summarize(runs(1000)))
}

func TestRunsAreLongEnoughForAP99(t *testing.T) {
	for runs := 1; runs <= 7; runs++ {
		for _, rate := range []int{10, 20, 30, 200} {
			commits := runs * len(randomArrivals(rate, options{runs: runs}.lengthAt(rate), 0))
			require.GreaterOrEqual(t, commits, 1000, "%d runs at %d commits/s", runs, rate)
		}
	}
	require.Equal(t, 17*time.Second, options{runs: 3}.lengthAt(20))
	require.Equal(t, 8*time.Second, options{runs: 3}.lengthAt(1))
	require.Equal(t, 2*time.Second, options{runs: 3, seconds: 2}.lengthAt(20))
}

func TestContenderPublishesFor20SecondsBeforeItIsMeasured(t *testing.T) {
	// The contender needs 3 s to start, which must not count as publishing.
	const startsAfter = 3 * time.Second
	publishingWith := func(o options) (publishing time.Duration, commits int) {
		var now time.Duration
		require.NoError(t, warmUp(o.warmUpAt(warmUpRate), func(l steadyLoad) ([]delivery, error) {
			n := len(randomArrivals(l.perSecond, l.length, l.seed))
			now, commits = now+l.length, commits+n
			if n > 0 {
				now = max(now, startsAfter)
			}
			return nil, nil
		}))
		return now - startsAfter, commits
	}
	for seconds, want := range map[int]int{0: 20, 60: 20, 2: 2} {
		publishing, commits := publishingWith(options{seconds: seconds})
		require.Equal(t, time.Duration(want)*time.Second, publishing, "BENCH_SECONDS=%d", seconds)
		require.GreaterOrEqual(t, commits, 200*want, "BENCH_SECONDS=%d", seconds)
	}
}

func TestEventIsRecognizedInJSONAndAvro(t *testing.T) {
	id := uuid.New()
	require.Equal(t, id, eventOf([]byte(`{"event":"`+id.String()+`"}`)))
	require.Equal(t, id, eventOf([]byte("\x00\x00\x00\x00\x01\x48"+id.String()+"\x0akey-1")))
}

func TestMedianOfTwoRunsIsTheirMean(t *testing.T) {
	require.InDelta(t, 3, median([]float64{4, 2}), 0)
}

func TestCommandHasOnlyTheBenchmarksVariables(t *testing.T) {
	command := commandOf([]string{"BENCH_ONLY=relay|exactly once", "HOME=/root", "BENCHMARK=x", "BENCH_JSON=/tmp/a.json", "BENCH=everyday"})
	require.Equal(t, "BENCH=everyday BENCH_JSON=/tmp/a.json BENCH_ONLY='relay|exactly once' make bench", command)
	require.Equal(t, "BENCH_OTHER=previous make bench", commandOf([]string{"BENCH_OTHER=/builds/previous"}))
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
	got := newTally("default", map[uuid.UUID]int{once: 0, thrice: 1, never: 2})
	got.readUntilComplete(arrivals)
	require.Equal(t, 1, got.lost)
	require.Equal(t, 2, got.duplicates)
}

func TestTallyCountsEventsOutOfOrder(t *testing.T) {
	// The letter is the key, and the digit is the event's position within its key.
	const a1, a2, a3, b1, b2 = 0, killKeys, 2 * killKeys, 1, killKeys + 1
	ids, numbers := make([]uuid.UUID, a3+1), map[uuid.UUID]int{}
	for number := range ids {
		ids[number] = uuid.New()
		numbers[ids[number]] = number
	}
	for name, c := range map[string]struct {
		arrivals   []int
		outOfOrder int
	}{
		"in order":                            {[]int{a1, b1, a2, b2, a3}, 0},
		"keys overtake each other":            {[]int{b1, b2, a1, a2, a3}, 0},
		"a batch is repeated":                 {[]int{a1, a2, a1, a2, a3}, 0},
		"an event is lost":                    {[]int{a1, a3}, 0},
		"one event is late":                   {[]int{a2, a3, a1}, 1},
		"one event overtakes two":             {[]int{a3, a1, a2}, 2},
		"a late event is repeated":            {[]int{a2, a1, a1}, 1},
		"each of two keys has one late event": {[]int{a2, b2, a1, b1}, 2},
	} {
		got := newTally("default", numbers)
		for _, number := range c.arrivals {
			got.add(ids[number])
		}
		require.Equal(t, c.outOfOrder, got.outOfOrder, name)
	}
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

func TestNoContenderAlwaysGoesFirstOrFollowsTheSameOne(t *testing.T) {
	for run, want := range [][]int{{0, 1, 2, 3}, {3, 2, 1, 0}, {1, 2, 3, 0}, {0, 3, 2, 1}} {
		require.Equal(t, want, turnOrder(4, run))
	}
}
