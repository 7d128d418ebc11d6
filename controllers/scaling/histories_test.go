package scaling

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// A random history has an hour of load and trouble, and then calms down. Its checks compare the
// decisions with what the simulator knows, which is the true throughput of each size.

const (
	troubleEnds = storyStart + 3600
	historyEnds = troubleEnds + 5400

	// A fleet that would gain gets relays within growsWithin seconds, or within growsInTroubleWithin
	// with gaps, restarts or a slowdown.
	growsWithin          = 3 * 60
	growsInTroubleWithin = 12 * 60
	// shrinksWithin allows for two scale-down windows, which a fleet needs that knows no capacity.
	shrinksWithin = 15 * 60
)

type randomHistory struct {
	scenario
	minReplicas int32
	ineffective Ineffective
	// slowdown is the span in which database and relays run at a part of their speed.
	slowdown [2]int
	// noise multiplies the speed for 30 s each, and may be nil. The checks go by the speed without it.
	noise []float64
}

func (h randomHistory) withNoise() scenario {
	s := h.scenario
	if h.noise != nil {
		s.speed = func(second int) float64 {
			if h.speed == nil {
				return h.noise[second/30]
			}
			return h.noise[second/30] * h.speed(second)
		}
	}
	return s
}

func drawRandomHistory(r *rand.Rand) randomHistory {
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	h := randomHistory{minReplicas: 1 + int32(r.IntN(4)/3), ineffective: Ineffective(r.IntN(5) / 4)}
	h.seconds, h.relays, h.startUp, h.perRelay = historyEnds, int(h.minReplicas), 5+r.IntN(60), 20*math.Pow(200, r.Float64())
	h.hasSpares, h.hasSlowBatches = oneIn(2), oneIn(4)

	// The database's limit is in relays, and each relay beyond it may cost some throughput.
	limit, loss := math.Inf(1), 0.0
	if oneIn(2) {
		limit, loss = 1+7*r.Float64()*r.Float64(), 0.05*float64(r.IntN(2))
	}
	h.link = func(relays int) float64 {
		return h.perRelay * min(float64(relays), limit) * max(0.5, 1-loss*max(0, float64(relays)-limit))
	}
	if oneIn(4) {
		from, factor := storyStart+r.IntN(1200), 0.1+0.5*r.Float64()
		h.slowdown = [2]int{from, from + 600 + r.IntN(1200)}
		h.speed = func(second int) float64 {
			if h.slowdown[0] <= second && second < h.slowdown[1] {
				return factor
			}
			return 1
		}
	}

	// The load changes every ten minutes.
	var levels [6]float64
	for i := range levels {
		levels[i] = h.perRelay * 8 * math.Pow(r.Float64(), 3)
	}
	calm := h.perRelay * []float64{0.05, 0.3, 0.5}[r.IntN(3)]
	h.arrivals = func(second int) float64 {
		if second < storyStart || second >= troubleEnds {
			return calm
		}
		return levels[(second-storyStart)/600]
	}
	h.burst = map[int]float64{}
	for range r.IntN(3) {
		h.burst[storyStart+r.IntN(1800)] = h.perRelay * 1500 * r.Float64()
	}

	length := simulatedPoll + r.IntN(45)
	switch r.IntN(7) {
	case 0, 1:
		h.gaps = gaps{gapKind(r.IntN(4)), [2]int{r.IntN(storyStart), troubleEnds}, 3*length + r.IntN(180), length}
	case 2: // Single samples also fail while the fleet is calm.
		h.gaps = gaps{gapKind(r.IntN(2)), [2]int{r.IntN(storyStart), historyEnds}, simulatedPoll * (2 + r.IntN(8)), simulatedPoll}
	case 3: // So do up to four in a row, more than once in each scale-down window.
		h.gaps = gaps{gapKind(r.IntN(2)), [2]int{r.IntN(900), historyEnds}, 120 + r.IntN(150), 30 + r.IntN(30)}
	case 4: // Dense gaps begin and end while the fleet grows.
		from, short := 500+r.IntN(1200), 10+r.IntN(20)
		h.gaps = gaps{refusedConnections, [2]int{from, from + r.IntN(600)}, 2*short + 15 + r.IntN(60), short}
	}
	h.hasNoEstimate = oneIn(5)
	if oneIn(4) {
		h.noise = make([]float64, historyEnds/30+1)
		for i := range h.noise {
			h.noise[i] = 0.85 + 0.3*r.Float64()
		}
	}
	if oneIn(3) {
		for at := storyStart + simulatedPoll*r.IntN(20); at < troubleEnds; at += simulatedPoll * (1 + r.IntN(60)) {
			h.restarts = append(h.restarts, at)
		}
	}
	return h
}

// change is a change of the size.
type change struct {
	second, from, to int
	reason           Reason
	// wasSeen is set once a good sample has had all relays ready. keptUpFor is the longest time within
	// the target since the change.
	wasSeen   bool
	keptUpFor int
}

// historyChecker follows the decisions of one history.
type historyChecker struct {
	randomHistory
	scaler *relayfleet
	last   change
	// These are the last seconds at which the fleet was over its target, needed no more relays, was
	// not calm, and needed its size by the learned capacity.
	overAt, contentAt, loadedAt, askedAt int
	mostLearned                          float64
	// faults has the first fault of each kind, and log has the changes.
	faults map[string]string
	log    []string
}

func (c *historyChecker) fail(sim *simulator, kind string, d Decision) {
	if c.faults[kind] == "" {
		c.faults[kind] = fmt.Sprintf("at %d s: %s: %s", sim.second, d.Reason, d.Message)
	}
}

// effect is the true share of the expected gain that the larger of two sizes has.
func (c *historyChecker) effect(a, b, second int) float64 {
	fewer, more := min(a, b), max(a, b)
	return (c.throughputOf(more, second)/c.throughputOf(fewer, second) - 1) * float64(fewer) / float64(more-fewer)
}

// hasSpeedChanged covers the time from the baseline of the last change. No rule can tell such a
// change from the effect of relays.
func (c *historyChecker) hasSpeedChanged(edge, until int) bool {
	return c.speed != nil && c.last.second-judgedWindows*60 <= edge && edge <= until
}

func (c *historyChecker) check(sim *simulator, d Decision) {
	if sim.age() > simulatedTarget {
		c.overAt = sim.second
	}
	c.last.keptUpFor = max(c.last.keptUpFor, sim.second-max(c.overAt, c.last.second))
	c.last.wasSeen = c.last.wasSeen || sim.ready == sim.desired && sim.sample().Backlog != nil
	c.checkGrowth(sim, d)
	c.checkCalm(sim, d)
	if !agreesWithItsNumbers(d, sim.desired, noon.Add(time.Duration(sim.second)*time.Second)) {
		c.fail(sim, "a message contradicts its numbers", d)
	}
	if to := int(d.Desired); to != sim.desired {
		if to > sim.desired {
			c.checkStepUp(sim, d)
		}
		c.last, c.contentAt = change{second: sim.second, from: sim.desired, to: to, reason: d.Reason}, sim.second
		c.log = append(c.log, fmt.Sprintf("%d s: %d", sim.second, to))
	}
}

func (c *historyChecker) checkStepUp(sim *simulator, d Decision) {
	last := c.last
	isRecent := sim.second-last.second < int(scaleUpBlockDuration.Seconds()) && last.keptUpFor < int(policy.ScaleDownWindow.Seconds())
	switch {
	case last.second == 0 || last.reason == BacklogLow || !isRecent:
	case !last.wasSeen:
		c.fail(sim, "a step follows one that is unjudged", d)
	case c.hasSpeedChanged(c.slowdown[0], sim.second), c.hasSpeedChanged(c.slowdown[1], sim.second):
	case c.effect(last.from, last.to, sim.second) <= 0:
		c.fail(sim, "a step follows one that has gained nothing", d)
	}
}

// checkGrowth knows two good reasons to leave a fleet behind: its backlog clears in time, or more
// relays would gain too little.
func (c *historyChecker) checkGrowth(sim *simulator, d Decision) {
	size, limit := sim.desired, growsWithin
	if c.gaps.length > 0 || len(c.restarts) > 0 || c.speed != nil {
		limit = growsInTroubleWithin
	}
	gain := sim.throughputOf(size, sim.second) - sim.arrivals(sim.second)
	clears := last(sim.arrived)-last(sim.published) <= 1.2*gain*policy.CatchUp.Seconds()
	wouldGain := size < simulatedMax && c.effect(size, min(simulatedMax, int(stepUp(int32(size)))), sim.second) > 0.9
	// With Hold nothing tests a verdict, and a recovery can hide that a revert has cost throughput.
	isBlockedByChance := d.Reason == ScaleUpIneffective &&
		(c.hasSpeedChanged(c.slowdown[1], c.last.second+limit) || c.ineffective == Hold && c.hasSpeedChanged(c.slowdown[0], c.last.second+limit))
	if sim.age() < 1.2*simulatedTarget || clears || !wouldGain || isBlockedByChance {
		c.contentAt = sim.second
	}
	if sim.second-c.contentAt > limit {
		c.fail(sim, "a fleet that would gain gets no relays", d)
	}
}

// checkCalm wants a step down within shrinksWithin. A capacity that was measured too low must first
// be doubted, which takes slowTime.
func (c *historyChecker) checkCalm(sim *simulator, d Decision) {
	learned, load := c.scaler.history.PerRelay, sim.arrivals(sim.second)
	c.mostLearned = max(c.mostLearned, learned)
	asksForSize := learned > 0 && load > learned*float64(sim.desired-1)*float64(policy.UtilizationPercent)/100
	if asksForSize {
		c.askedAt = sim.second
	}
	// Relays that have never been much faster than in a slowdown give no reason to doubt.
	knowsOnlySlowdown := asksForSize && c.speed != nil && learned >= max(load, c.mostLearned*nearLimitPercent/100)
	if sim.second < troubleEnds || sim.age() > 0 || knowsOnlySlowdown {
		c.loadedAt = sim.second
	}
	limit := shrinksWithin
	if sim.second-c.askedAt <= shrinksWithin {
		limit += int(slowTime.Seconds())
	}
	if sim.second-max(c.loadedAt, c.last.second) > limit && d.Desired > c.minReplicas {
		c.fail(sim, "a calm fleet keeps its relays", d)
	}
}

// numbersIn finds the numbers of a message by the words beside them.
func numbersIn(message string) (numbers map[string]float64, has map[string]bool) {
	numbers, has = map[string]float64{}, map[string]bool{}
	words := strings.Fields(message)
	for i, word := range words {
		if word[0] < '0' || word[0] > '9' {
			continue
		}
		number, err := strconv.ParseFloat(strings.TrimRight(word, ",;:"), 64)
		if err != nil {
			continue
		}
		name := words[i-1]
		switch rest := words[i+1:]; {
		case len(rest) > 1 && (rest[0] == "events/min" || rest[0] == "are" || rest[0] == "is"):
			name = strings.TrimRight(rest[1], ",;)")
		case name == "row":
			name = "age"
		}
		numbers[name], has[name] = number, true
	}
	return numbers, has
}

func agreesWithItsNumbers(d Decision, current int, now time.Time) bool {
	n, has := numbersIn(d.Message)
	size, isContent := float64(d.Desired), d.Reason == WithinTarget || d.Reason == CatchingUp
	switch {
	case has["stays"] && n["stays"] != size, has["enough"] && n["enough"] != size, has["to"] && n["to"] != size:
		return false
	case (isContent || int(d.Desired) < current) && n["takes"] > size:
		return false
	case d.Reason == BacklogOverTarget:
		return !has["takes"] || n["takes"] >= n["to"]
	case d.Reason == CatchingUp:
		end := timeOfDay.FindString(d.Message)
		return end >= TimeOfDay(now) && end <= TimeOfDay(now.Add(policy.CatchUp)) && n["published"] > n["arrive"]
	default:
		return d.Reason != WithinTarget || has["age"] && n["age"] <= simulatedTarget
	}
}

// Each history has its number as its seed.
func TestRandomHistories(t *testing.T) {
	t.Parallel()
	failed := map[string]int{}
	for seed := range uint64(effort.Pick(100, 1500)) {
		c := &historyChecker{randomHistory: drawRandomHistory(rand.New(rand.NewPCG(1, seed))), scaler: newRelayfleet(), faults: map[string]string{}}
		c.scaler.policy.MinReplicas, c.scaler.policy.Ineffective, c.scaler.onDecision = c.minReplicas, c.ineffective, c.check
		simulate(c.withNoise(), c.scaler)
		for kind, fault := range c.faults {
			failed[kind]++
			if failed[kind] <= 5 {
				t.Errorf("%s in history %d, %s\n%+v, slowdown %v, noise %t\nsizes %q", kind, seed, fault, c.scenario, c.slowdown, c.noise != nil, c.log)
			}
		}
	}
	assert.Empty(t, failed)
}
