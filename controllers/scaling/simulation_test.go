package scaling

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func constant(rate float64) func(int) float64 { return func(int) float64 { return rate } }

// busy is 40 rows per second, and 200 in the given spans.
func busy(spans ...[2]int) func(int) float64 {
	return func(second int) float64 {
		if slices.ContainsFunc(spans, func(s [2]int) bool { return s[0] <= second && second < s[1] }) {
			return 200
		}
		return 40
	}
}

func noise(second int) float64 { return float64((second*1103515245+12345)>>8%1000) / 1000 }

// limits are the most that Decide may need in a scenario.
type limits struct {
	minutesOver, relayMinutes float64
	changes, reversals        int
}

func (l limits) check(t *testing.T, name string, o outcome) {
	t.Helper()
	assert.LessOrEqual(t, math.Round(o.minutesOver*10)/10, l.minutesOver, "%s: %+v", name, o)
	assert.LessOrEqual(t, o.relayMinutes, l.relayMinutes, "%s: %+v", name, o)
	assert.LessOrEqual(t, o.changes, l.changes, "%s: %+v", name, o)
	assert.LessOrEqual(t, o.reversals, l.reversals, "%s: %+v", name, o)
}

// The simulator must reproduce hpa, the results of an autoscaler on the backlog age. Decide has
// limits of its own.
var references = []struct {
	scenario
	hpa    outcome
	limits limits
}{
	{
		scenario{name: "step 40 to 200/s for 20 min", arrivals: busy([2]int{600, 1800}), startUp: 20},
		outcome{3.9, 64, 20, 5, 418, 20},
		limits{0.8, 215, 8, 1},
	},
	{
		scenario{name: "burst of 20,000 rows", arrivals: constant(40), burst: map[int]float64{600: 20_000}, startUp: 20},
		outcome{1.6, 119, 6, 1, 201, 20},
		limits{2.4, 140, 8, 1},
	},
	{
		scenario{name: "sine 20 to 180/s in 1 h", arrivals: func(second int) float64 {
			return 100 - 80*math.Cos(float64(second)/3600*2*math.Pi)
		}, startUp: 20},
		outcome{11.1, 67, 53, 16, 654, 20},
		limits{0.5, 255, 8, 2},
	},
	{
		scenario{name: "noise near capacity", arrivals: func(second int) float64 { return 60 + 80*(noise(second/20)-0.5) }, startUp: 20, relays: 2},
		outcome{7.9, 48, 37, 17, 231, 5},
		limits{0.3, 180, 3, 1},
	},
	{
		scenario{name: "relays need 90 s to start", arrivals: busy([2]int{600, simulatedTime}), startUp: 90},
		outcome{26.7, 115, 60, 18, 1339, 20},
		limits{4.0, 450, 7, 1},
	},
	{
		scenario{name: "broker away for 10 min", arrivals: constant(40), startUp: 20, relays: 2, outage: [2]int{600, 1200}},
		outcome{9.9, 599, 7, 2, 358, 20},
		limits{12.9, 145, 7, 1},
	},
	{
		scenario{name: "3 hot keys, reported", arrivals: busy([2]int{600, 1800}), startUp: 20, keys: 3, keysReported: true},
		outcome{29.5, 456, 7, 1, 734, 20},
		limits{29.0, 165, 4, 1},
	},
	{
		scenario{name: "3 hot keys, not reported", arrivals: busy([2]int{600, 1800}), startUp: 20, keys: 3},
		outcome{29.5, 456, 7, 1, 734, 20},
		limits{29.2, 250, 8, 1},
	},
	{
		scenario{name: "database at its limit, worse beyond 4", arrivals: busy([2]int{600, 1800}), startUp: 20, capacity: 150, knee: 4},
		outcome{79, 1878, 5, 0, 1582, 20},
		limits{30.6, 260, 8, 1},
	},
	{
		scenario{name: "8 relays, load for 1", arrivals: constant(40), startUp: 20, relays: 8},
		outcome{0, 1, 1, 0, 92, 8},
		limits{0, 240, 7, 0},
	},
}

// TestSimulation prints all results with -v.
func TestSimulation(t *testing.T) {
	t.Parallel()
	table := newTable()
	for _, p := range references {
		hpa, ours := simulate(p.scenario, &ageHPA{}), simulate(p.scenario, newRelayfleet())
		table.add(p.name, "autoscaler on the age", hpa)
		table.add("", "Relayfleet", ours)
		for i, figure := range hpa.figures() {
			// The reference figures are rounded.
			require.InDelta(t, p.hpa.figures()[i], figure, max(0.5, 0.05*figure), "%s: figure %d of the simulator", p.name, i)
		}
		p.limits.check(t, p.name, ours)
	}
	t.Log(table)
	page, err := os.ReadFile("../../docs/contributing/scaling-simulation.md")
	require.NoError(t, err)
	require.Contains(t, string(page), table.String(), "docs/contributing/scaling-simulation.md has another table")
}

func (o outcome) figures() []float64 {
	return []float64{o.minutesOver, o.peakAge, float64(o.changes), float64(o.reversals), o.relayMinutes, float64(o.most)}
}

// table is the Markdown table in docs/contributing/scaling-simulation.md.
type table struct{ strings.Builder }

func newTable() *table {
	t := &table{}
	t.WriteString("\n| scenario | rule | min over target | peak age, s | changes | reversals | relay-minutes | most relays |\n")
	t.WriteString("| --- | --- | --- | --- | --- | --- | --- | --- |\n")
	return t
}

func (t *table) add(scenario, rule string, o outcome) {
	fmt.Fprintf(t, "| %s | %s | %.1f | %.0f | %d | %d | %.0f | %d |\n",
		scenario, rule, o.minutesOver, o.peakAge, o.changes, o.reversals, o.relayMinutes, o.most)
}

// Under random loads, lag, cost and size changes are not much worse than with an autoscaler on the
// age.
func TestSimulationOfRandomLoads(t *testing.T) {
	t.Parallel()
	seed := effort.Seed()
	t.Logf("seed %d", seed)
	random, table := rand.New(rand.NewPCG(seed, 0)), newTable()
	for i := range 5 {
		s := randomScenario(random)
		hpa, ours := simulate(s, &ageHPA{}), simulate(s, newRelayfleet())
		table.add(fmt.Sprint("load ", i), "autoscaler on the age", hpa)
		table.add("", "Relayfleet", ours)
		require.LessOrEqual(t, ours.minutesOver, hpa.minutesOver+5, "load %d of seed %d", i, seed)
		require.LessOrEqual(t, ours.relayMinutes, 1.5*hpa.relayMinutes, "load %d of seed %d", i, seed)
		require.LessOrEqual(t, ours.changes, hpa.changes+5, "load %d of seed %d", i, seed)
	}
	t.Log(table)
}

// Relays can slow down, as with a slow broker. A scale-up must then be compared with the lower
// throughput.
func TestSimulationOfRelaysThatBecomeSlower(t *testing.T) {
	t.Parallel()
	for _, load := range []float64{30, 40, 45} {
		for _, startUp := range []int{5, 20, 60} {
			o := simulate(scenario{
				arrivals: func(int) float64 { return load }, startUp: startUp, slow: [2]int{600, 3000},
			}, newRelayfleet())
			require.Less(t, o.peakAge, 300.0, "%.0f/s, %d s to start: %+v", load, startUp, o)
		}
	}
}

// An operator that restarts every four minutes never completes a scale-down window. It may only
// undo a step that it has judged, and must still scale up in time.
func TestSimulationOfRestarts(t *testing.T) {
	t.Parallel()
	for _, p := range references {
		steady, restarted := newRelayfleet(), newRelayfleet()
		size := 0
		restarted.onDecision = func(sim *simulator, d Decision) {
			require.True(t, int(d.Desired) >= size || d.Reason == ScaleUpIneffective, "%s: shrunk at %d s: %s", p.name, sim.second, d.Message)
			size = int(d.Desired)
			if sim.second%240 == 0 {
				restarted.history = Restore(restarted.history.Saved())
			}
		}
		with, without := simulate(p.scenario, restarted), simulate(p.scenario, steady)
		require.LessOrEqual(t, with.minutesOver, 1.3*without.minutesOver+1, p.name)
	}
}

// randomScenario is a load in steps, ramps and bursts for at most ten relays.
func randomScenario(r *rand.Rand) scenario {
	s := scenario{startUp: 5 + r.IntN(60), relays: 1 + r.IntN(5), burst: map[int]float64{}}
	const piece = 600
	var levels [simulatedTime/piece + 2]float64
	for i := range levels {
		levels[i] = 400 * r.Float64() * r.Float64()
	}
	ramps := r.IntN(2) == 0
	s.arrivals = func(second int) float64 {
		from, to := levels[second/piece], levels[second/piece+1]
		if !ramps {
			return from
		}
		return from + (to-from)*float64(second%piece)/piece
	}
	for range r.IntN(3) {
		s.burst[r.IntN(simulatedTime/2)] = 20_000 * r.Float64()
	}
	return s
}
