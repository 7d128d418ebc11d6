package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

const root = "../.."

func TestCommittedFiguresAreCurrent(t *testing.T) {
	files, err := generate(root)
	require.NoError(t, err)
	for file, want := range files {
		committed, err := os.ReadFile(filepath.Join(root, file))
		require.NoError(t, err)
		assert.Equal(t, want, string(committed), "%s is stale: run make generated", file)
	}
}

func TestIncompleteRunIsRefused(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "docs"), 0o755))
	require.NoError(t, results.Run{}.Write(filepath.Join(dir, resultsFile)))
	_, err := generate(dir)
	require.ErrorContains(t, err, "did not finish")

	require.NoError(t, results.Run{Finished: true, Errors: []string{"no answer"}}.Write(filepath.Join(dir, resultsFile)))
	_, err = generate(dir)
	require.ErrorContains(t, err, "no answer")
}

func TestPlaceTables(t *testing.T) {
	marked := func(name string) string { return "<!-- figures: " + name + " -->\nold\n<!-- end of figures -->\n" }
	place := func(page string) (string, error) {
		return placeTables(page, map[string]table{
			"drain": {header: []string{"who", "rate"}, rows: [][]string{{"relay", "7"}}},
			"empty": newTable("who"),
		})
	}

	page, err := place("above\n" + marked("drain") + "below\n")
	require.NoError(t, err)
	assert.Equal(t, "above\n<!-- figures: drain -->\n\n| who | rate |\n| --- | ---: |\n| relay | 7 |\n\n<!-- end of figures -->\nbelow\n", page)

	_, err = place(marked("typo"))
	require.ErrorContains(t, err, "table typo is unknown")
	_, err = place(marked("drain") + marked("drain"))
	require.ErrorContains(t, err, "two markers")
	_, err = place(marked("empty"))
	require.ErrorContains(t, err, "no results for table empty")
}

func TestSummaryShowsKillsByIsolationLevel(t *testing.T) {
	summary := summaryTable(results.Run{Kills: []results.Kills{
		{Contender: results.TwoRelays, Consumer: "default"},
		{Contender: results.DebeziumExactlyOnce, Consumer: "read_committed"},
		{Contender: results.DebeziumExactlyOnce, Consumer: "default", Duplicates: 634},
		{Contender: results.TwoPollers, Consumer: "default", Duplicates: 8572, OutOfOrder: 11916},
	}})
	assert.Contains(t, summary.rows, []string{"duplicates under kills", "0", "0 with `read_committed`, 634 without", notMeasured, "8,572"})
	assert.Contains(t, summary.rows, []string{"events out of order under kills", "0", "0", notMeasured, "11,916"})
}

func TestTableOrderingIsInTheMainTables(t *testing.T) {
	const c = results.TwoRelaysTableOrder
	all := tables(results.Run{
		Rates: []results.Rate{{Contender: c, CommitsPerSecond: 20, ReachedPerSecond: 20}},
		Drain: []results.Drain{{Contender: c, EventsPerSecondByRun: []float64{1}}},
		Kills: []results.Kills{{Contender: c}},
	})
	for _, name := range []string{"drain", "latency", "database-cpu", "process-cpu", "statements", "memory", "kills"} {
		require.Len(t, all[name].rows, 1, name)
		assert.Equal(t, "Two relays, Table ordering", all[name].rows[0][0], name)
	}
}

func TestLargeBatchesStandBesideTheDefault(t *testing.T) {
	var run results.Run
	for _, c := range []results.Contender{results.TwoPollers, results.TwoRelaysLargeBatches, results.TwoRelays} {
		run.Drain = append(run.Drain, results.Drain{Contender: c, EventsPerSecondByRun: []float64{1}})
	}
	all := tables(run)
	for _, name := range []string{"drain", "memory"} {
		assert.Equal(t, "Two relays, batches of 5,000", all[name].rows[1][0], name)
	}
	assert.NotContains(t, all["summary"].header, "Two relays, batches of 5,000")
}

func TestMissingP99IsADash(t *testing.T) {
	assert.Equal(t, "27 / –", percentiles(results.Rate{P50Ms: 27}))
	assert.Equal(t, "12 / 59", percentiles(results.Rate{P50Ms: 12, P99Ms: 59}))
}

func TestMeasuredKeepsAtMostThreeDigits(t *testing.T) {
	for value, want := range map[float64]string{0: "0.0", 5.34: "5.3", 9.96: "10", 418.4: "418", 999.7: "1,000", 75_899: "75,900", 1_004_999: "1,000,000"} {
		assert.Equal(t, want, measured(value))
	}
}

func TestBarsStartAtZeroAndShareOneScale(t *testing.T) {
	svg := chart{groups: []group{
		{bars: []bar{{contender: results.TwoRelays, solid: 10}}},
		{bars: []bar{{contender: results.Debezium, solid: 20, pale: 40}}},
	}}.svg()
	for _, length := range []string{"65.0", "130.0", "260.0"} {
		assert.Regexp(t, `<rect x="236" [^>]* width="`+length+`"`, svg)
	}
}
