package scaling

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// The stories are what fleets with default settings have met behind a slow link to the broker. Each
// runs with many sequences of noise, and -v prints the result of the first.

const (
	// linkRate is 73,000 events a minute.
	linkRate = 73_000.0 / 60
	// storyStart leaves the operator time for a complete history.
	storyStart = 600
)

// decisionAt is a decision of a story, with the rows that then waited.
type decisionAt struct {
	Decision
	second   int
	waiting  float64
	perRelay float64
	age      float64
}

type story struct {
	outcome
	decisions []decisionAt
}

func record(s scenario) (told story) {
	scaler := &relayfleet{policy: policy}
	scaler.onDecision = func(sim *simulator, d Decision) {
		told.decisions = append(told.decisions, decisionAt{d, sim.second, last(sim.arrived) - last(sim.published), scaler.history.PerRelay, sim.age()})
	}
	told.outcome = simulate(s, scaler)
	return told
}

// tell runs the scenario with rates that vary by a fifth every ten seconds.
func tell(t *testing.T, s scenario, check func(story)) {
	t.Helper()
	for seed := range uint64(30) {
		random, noisy := rand.New(rand.NewPCG(seed, 1)), s
		factors := make([]float64, simulatedTime/10)
		for i := range factors {
			factors[i] = 0.8 + 0.4*random.Float64()
		}
		noisy.startUp, noisy.seconds = 5+random.IntN(20), 3000
		noisy.speed = func(second int) float64 {
			if s.speed != nil {
				return factors[second/10] * s.speed(second)
			}
			return factors[second/10]
		}
		told := record(noisy)
		if seed == 0 {
			t.Logf("%+v, sizes %v", told.outcome, told.sizes())
		}
		check(told)
		if t.Failed() {
			t.Logf("seed %d: %+v, sizes %v", seed, told.outcome, told.sizes())
			return
		}
	}
}

func (s story) sizes() (sizes []int32) {
	for _, d := range s.decisions {
		sizes = append(sizes, d.Desired)
	}
	return slices.Compact(sizes)
}

func (s story) hasIneffectiveScaleUp() bool {
	return slices.ContainsFunc(s.decisions, func(d decisionAt) bool { return d.Reason == ScaleUpIneffective })
}

// emptyAfter is the time from the start of the story to the end of its backlog.
func (s story) emptyAfter() time.Duration {
	i := slices.IndexFunc(s.decisions, func(d decisionAt) bool { return d.second > storyStart+simulatedPoll && d.waiting < 1000 })
	if i < 0 {
		return time.Hour
	}
	return time.Duration(s.decisions[i].second-storyStart) * time.Second
}

func burstOf(rows float64) map[int]float64 { return map[int]float64{storyStart + 1: rows} }

func TestBurstBesideABlockedRowGetsRelays(t *testing.T) {
	t.Parallel()
	tell(t, scenario{arrivals: constant(4), burst: burstOf(600_000), blocked: 1, perRelay: linkRate}, func(s story) {
		assert.EqualValues(t, 2, s.sizes()[1])
		assert.LessOrEqual(t, s.most, 6)
		assert.Less(t, s.emptyAfter(), policy.CatchUp)
		assert.False(t, s.hasIneffectiveScaleUp())
		for _, d := range s.decisions {
			assert.False(t, d.Reason == WithinTarget && d.age > simulatedTarget+1, d.Message)
		}
	})
}

func TestBurstThatOneRelayDrainsAddsNoneAndSaysWhenItEnds(t *testing.T) {
	t.Parallel()
	tell(t, scenario{arrivals: constant(4), burst: burstOf(170_000), perRelay: linkRate}, func(s story) {
		assert.Equal(t, 1, s.most)
		for _, d := range s.decisions {
			if d.age > simulatedTarget+1 {
				assert.Equal(t, CatchingUp, d.Reason, d.Message)
				assert.Regexp(t, `^the backlog clears at about [\d:]+ UTC`, d.Message)
			}
		}
	})
}

// Two relays publish 133,000 events a minute, except for one minute, which starts at any time after
// the step.
func TestOneBadMinuteDoesNotUndoAStep(t *testing.T) {
	t.Parallel()
	for bad := storyStart + 30; bad < storyStart+300; bad += 30 {
		tell(t, scenario{
			arrivals: constant(4), burst: burstOf(2_000_000), link: func(relays int) float64 { return linkRate * (1 + 0.82*float64(relays-1)) },
			speed: func(second int) float64 {
				if bad <= second && second < bad+60 {
					return 0.5
				}
				return 1
			},
		}, func(s story) { assert.False(t, s.hasIneffectiveScaleUp(), "the bad minute starts at %d s", bad) })
	}
}

func TestOldRowsOnAnIdleFleetTeachNoCapacity(t *testing.T) {
	t.Parallel()
	const perRelay = 550_000.0 / 60
	twoOldRows := func(second int) float64 {
		if second >= storyStart && second <= storyStart+2*simulatedPoll {
			return 3600
		}
		return 0
	}
	tell(t, scenario{arrivals: constant(4), backdated: twoOldRows, burst: map[int]float64{2400: 600_000}, perRelay: perRelay}, func(s story) {
		assert.Equal(t, 1, s.most)
		for _, d := range s.decisions {
			if d.perRelay > 0 && !assert.InEpsilon(t, perRelay, d.perRelay, 0.25, d.Message) {
				return
			}
		}
	})
}

// Each further relay congests the link, so that five have a fifth of the throughput of one.
func TestSharedLinkGetsOneSmallStepThatIsUndone(t *testing.T) {
	t.Parallel()
	tell(t, scenario{arrivals: constant(4), burst: burstOf(1_500_000), link: func(relays int) float64 { return linkRate / float64(relays) }}, func(s story) {
		assert.Equal(t, []int32{1, 2, 1}, s.sizes())
		assert.True(t, s.hasIneffectiveScaleUp())
	})
}

func TestFleetFollowsAWriterWithOldTimesOrUncountedInserts(t *testing.T) {
	t.Parallel()
	arrivals := func(second int) float64 {
		if second >= storyStart && second < 1800 {
			return 2.5 * linkRate
		}
		return 100
	}
	for _, s := range []scenario{{backdated: constant(86_400)}, {uncounted: [2]int{storyStart, 1800}}} {
		s.arrivals, s.perRelay = arrivals, linkRate
		tell(t, s, func(s story) {
			before := s.decisions[slices.IndexFunc(s.decisions, func(d decisionAt) bool { return d.second >= storyStart })]
			assert.EqualValues(t, 1, before.Desired)
			assert.Less(t, s.peakAge, 120.0)
			assert.LessOrEqual(t, s.most, 6)
			assert.False(t, s.hasIneffectiveScaleUp())
			assert.EqualValues(t, 1, s.decisions[len(s.decisions)-1].Desired)
		})
	}
}

// restartAtAnyTime tells the story without noise, with a restart at every second poll of its first
// six minutes.
func restartAtAnyTime(t *testing.T, s scenario, check func(story)) {
	t.Helper()
	s.startUp, s.seconds = 20, storyStart+900
	for at := storyStart; at <= storyStart+360; at += 2 * simulatedPoll {
		s.restarts = []int{at}
		told := record(s)
		check(told)
		if t.Failed() {
			t.Logf("restart at %d s: sizes %v", at, told.sizes())
			return
		}
	}
}

// The capacity that the operator has learned from the first burst is five times too high once the
// broker is slow.
func TestRestartDoesNotUndoAStepThatHelped(t *testing.T) {
	t.Parallel()
	for _, s := range []scenario{
		{arrivals: constant(600), burst: map[int]float64{100: 20_000}},
		{arrivals: constant(4), burst: map[int]float64{100: 20_000, storyStart + 1: 600_000}},
	} {
		s.perRelay, s.slow = linkRate, [2]int{storyStart, simulatedTime}
		restartAtAnyTime(t, s, func(s story) { assert.False(t, s.hasIneffectiveScaleUp()) })
	}
}

func TestSharedLinkGetsOneSmallStepAlsoAcrossARestart(t *testing.T) {
	t.Parallel()
	s := scenario{arrivals: constant(4), burst: burstOf(1_500_000), link: func(relays int) float64 { return linkRate / float64(relays) }}
	restartAtAnyTime(t, s, func(s story) { assert.Equal(t, []int32{1, 2, 1}, s.sizes()) })
}

// recurringGaps has each kind of gap, so rare that some minutes are free of them, and so frequent
// that none is.
func recurringGaps() (all []gaps) {
	for _, kind := range []gapKind{failedSample, lostReports, refusedConnections, silentOutage} {
		for _, every := range []int{60, 100, 150} {
			all = append(all, gaps{kind, [2]int{storyStart + 30, simulatedTime}, every, 20})
		}
	}
	return all
}

func TestGapsDoNotFeedASaturatedDatabase(t *testing.T) {
	t.Parallel()
	for _, g := range recurringGaps() {
		s := scenario{arrivals: constant(4), burst: burstOf(150_000), perRelay: 100, capacity: 100, knee: 1, startUp: 10, gaps: g, seconds: 2400}
		assert.Equal(t, []int32{1, 2, 1}, record(s).sizes(), "%+v", g)

		// A rate that the database cannot take asks for more relays at every poll.
		s.arrivals, s.burst = busy([2]int{storyStart, simulatedTime}), nil
		told := record(s)
		assert.Equal(t, []int32{1, int32(told.most), 1}, told.sizes(), "%+v", g)

		ignoring := &relayfleet{policy: policy}
		ignoring.policy.Ineffective = Ignore
		assert.EqualValues(t, policy.MaxReplicas, simulate(s, ignoring).most, "%+v", g)
	}
}

func TestGapsDoNotFreezeAFleetThatWouldGain(t *testing.T) {
	t.Parallel()
	for _, g := range recurringGaps() {
		s := record(scenario{arrivals: constant(4), burst: burstOf(300_000), perRelay: 100, startUp: 10, gaps: g, seconds: storyStart + 900})
		assert.GreaterOrEqual(t, s.most, 6, "%+v: %v", g, s.sizes())
		assert.False(t, s.hasIneffectiveScaleUp(), "%+v", g)
	}
}

// The database becomes ten times slower at the moment at which the second relay is ready.
func TestRevertThatCostsThroughputIsTakenBack(t *testing.T) {
	t.Parallel()
	const slowFrom = storyStart + 25
	s := scenario{arrivals: constant(4), burst: burstOf(450_000), perRelay: linkRate, startUp: 10, seconds: slowFrom + 300, speed: func(second int) float64 {
		if second >= slowFrom {
			return 0.1
		}
		return 1
	}}
	told := record(s)
	assert.Equal(t, []int32{1, 2, 1, 2}, told.sizes())
	for _, d := range told.decisions {
		assert.False(t, d.Reason == CatchingUp && d.second > slowFrom+60, d.Message)
	}

	s.seconds = slowFrom + 900
	for at := storyStart; at < slowFrom+360; at += 2 * simulatedPoll {
		s.restarts = []int{at}
		assert.Greater(t, record(s).most, 2, "restart at %d s", at)
	}
}

// A relay manages 100 events a second. The load goes from 70 to 140 and back.
func TestFleetWithSlowBatchesShrinksAfterItsLoad(t *testing.T) {
	t.Parallel()
	s := record(scenario{perRelay: 100, hasSlowBatches: true, startUp: 10, seconds: storyStart + 900, arrivals: func(second int) float64 {
		if second >= storyStart && second < storyStart+360 {
			return 140
		}
		return 70
	}})
	end := s.decisions[len(s.decisions)-1]
	assert.Greater(t, s.most, 1)
	assert.EqualValues(t, 1, end.Desired, end.Message)
	assert.InEpsilon(t, 100, end.perRelay, 0.05)
}

func TestShareOfASaturatedDatabaseIsNoCapacity(t *testing.T) {
	t.Parallel()
	s := record(databaseAtItsLimit(gaps{}))
	end := s.decisions[len(s.decisions)-1]
	assert.EqualValues(t, 1, end.Desired, end.Message)
}

// Relays run at a fifth of their speed, for five minutes or for good.
func TestFleetDoubtsACapacityFromASlowTimeOnce(t *testing.T) {
	t.Parallel()
	const hours = 3 * 3600
	passing := record(scenario{arrivals: constant(30), startUp: 20, slow: [2]int{storyStart, storyStart + 300}, seconds: simulatedTime})
	assert.Greater(t, passing.most, 3)
	assert.EqualValues(t, 1, passing.decisions[len(passing.decisions)-1].Desired)

	slowBatches := record(scenario{arrivals: constant(30), startUp: 20, slow: [2]int{storyStart, storyStart + 300}, hasSlowBatches: true})
	assert.Greater(t, slowBatches.most, 3)
	assert.EqualValues(t, 1, slowBatches.decisions[len(slowBatches.decisions)-1].Desired)

	lasting := record(scenario{arrivals: constant(30), startUp: 20, slow: [2]int{storyStart, hours}, seconds: hours})
	assert.LessOrEqual(t, lasting.reversals, 3, "%v", lasting.sizes())
	assert.Less(t, lasting.minutesOver, passing.minutesOver+1, "%v", lasting.sizes())
}

// Each silent outage leaves a short backlog, whose rates are too low. A step that was judged by
// them would seem to help.
func TestBacklogsAfterSilentOutagesMakeNoBaseline(t *testing.T) {
	t.Parallel()
	const overloadFrom = 1500
	for _, calm := range []float64{30, 50, 70} {
		s := record(scenario{
			perRelay: 100, capacity: 100, knee: 1, hasSlowBatches: true, startUp: 10, seconds: overloadFrom + 600,
			gaps: gaps{silentOutage, [2]int{432, simulatedTime}, 229, 54},
			arrivals: func(second int) float64 {
				if second < overloadFrom {
					return calm
				}
				return 500
			},
		})
		sizes := s.sizes()
		for i := 2; i < len(sizes); i++ {
			assert.False(t, sizes[i-2] < sizes[i-1] && sizes[i-1] < sizes[i], "%.0f events a second: %v", calm, sizes)
		}
	}
}
