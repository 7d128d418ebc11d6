package scaling

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func databaseAtItsLimit(interrupted gaps) scenario {
	return scenario{arrivals: busy([2]int{600, 1800}), startUp: 20, capacity: 150, knee: 4, gaps: interrupted}
}

// The manual shows these results. The rivals see the true backlog at every poll, also where our
// samples fail.
func TestComparisonWithAutoscalers(t *testing.T) {
	t.Parallel()
	var table strings.Builder
	table.WriteString("| load | Relayfleet | KEDA's rule on rows | autoscaler on the age |\n| --- | --- | --- | --- |\n")
	const withFailedSamples = "the same, with a failed sample every two minutes"
	var previousCells string
	for _, c := range []struct {
		name string
		scenario
		limits limits
	}{
		{"a burst of 20,000 rows", scenario{arrivals: constant(40), burst: map[int]float64{600: 20_000}, startUp: 20}, limits{2.4, 140, 8, 1}},
		{"a burst of 600,000 rows", scenario{arrivals: constant(4), burst: burstOf(600_000), blocked: 1, perRelay: linkRate, startUp: 10}, limits{2.4, 140, 8, 1}},
		{"a database at its limit", databaseAtItsLimit(gaps{}), limits{30.6, 260, 8, 1}},
		{withFailedSamples, databaseAtItsLimit(gaps{failedSample, [2]int{720, simulatedTime}, 120, simulatedPoll}), limits{30.6, 260, 8, 1}},
	} {
		ours := simulate(c.scenario, newRelayfleet())
		c.limits.check(t, c.name, ours)
		var cells strings.Builder
		for _, o := range []outcome{ours, simulate(c.scenario, &rowsHPA{}), simulate(c.scenario, &ageHPA{})} {
			assert.LessOrEqual(t, ours.relayMinutes, o.relayMinutes, c.name)
			fmt.Fprintf(&cells, " | %.1f, %.0f", o.minutesOver, o.relayMinutes)
		}
		if c.name == withFailedSamples {
			assert.Equal(t, previousCells, cells.String(), "the manual says that failed samples change no figure")
			continue
		}
		previousCells = cells.String()
		fmt.Fprintf(&table, "| %s%s |\n", c.name, previousCells)
	}
	t.Log("\n" + table.String())
	page, err := os.ReadFile("../../docs/contributing/scaling-simulation.md")
	require.NoError(t, err)
	assert.Contains(t, string(page), table.String(), "docs/contributing/scaling-simulation.md has another table")
}
