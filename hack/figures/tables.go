package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

// notMeasured fills a cell for which the benchmark has no figure.
const notMeasured = "–"

type table struct {
	header []string
	rows   [][]string
	// isText aligns all columns to the left. Otherwise the columns after the first hold figures.
	isText bool
}

func newTable(header ...string) table { return table{header: header} }

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

func (t *table) markdown() string {
	rule := slices.Repeat([]string{"---"}, len(t.header))
	for i := 1; i < len(rule) && !t.isText; i++ {
		rule[i] = "---:"
	}
	var text strings.Builder
	for _, cells := range append([][]string{t.header, rule}, t.rows...) {
		fmt.Fprintf(&text, "| %s |\n", strings.Join(cells, " | "))
	}
	return text.String()
}

// tables returns every table by the name in its marker.
func tables(run results.Run) map[string]table {
	return map[string]table{
		"drain":        drainTable(run),
		"latency":      byRate(run, "p50 / p99, ms", percentiles),
		"full-load":    fullLoadTable(run),
		"startup":      startupTable(run),
		"database-cpu": byRate(run, "database CPU, ms/s", func(r results.Rate) string { return measured(r.DatabaseCPUMsPerSecond) }),
		"process-cpu":  byRate(run, "own CPU, ms/s", func(r results.Rate) string { return measured(r.ProcessCPUMsPerSecond) }),
		"idle":         idleTable(run),
		"exactly-once": exactlyOnceTable(run),
		"avro":         avroTable(run),
		"memory":       memoryTable(run),
		"replicas":     replicasTable(run),
		"trigger":      triggerTable(run),
		"poll-mode":    variantTable(run, results.RelayPollMode, "with the trigger", "Poll mode"),
		"writers":      writersTable(run),
		"kills":        killsTable(run),
		"takeover":     takeoverTable(run),
		"snapshot":     snapshotTable(run),
		"locks":        variantTable(run, results.RelayForeignLocks, "usual", "20,000 foreign locks"),
		"method":       methodTable(run),
		"targets":      targetsTable(run),
	}
}

// byRate has a row for each contender, and a column for each steady rate.
func byRate(run results.Run, figure string, cellOf func(results.Rate) string) table {
	t := newTable(figure)
	for _, rate := range steadyRates {
		t.header = append(t.header, rateName(rate))
	}
	for _, c := range compared {
		cells, isMeasured := []string{names[c]}, false
		for _, rate := range steadyRates {
			cell := notMeasured
			if r, ok := rateOf(run, c, rate); ok {
				cell, isMeasured = cellOf(r), true
			}
			cells = append(cells, cell)
		}
		if isMeasured {
			t.add(cells...)
		}
	}
	return t
}

func drainTable(run results.Run) table {
	t := newTable("drain", "events/s", "slowest / fastest run", "per own CPU-second", "per database CPU-second")
	for _, c := range compared {
		if d, ok := drainOf(run, c); ok {
			spread := measured(slices.Min(d.EventsPerSecondByRun)) + " / " + measured(slices.Max(d.EventsPerSecondByRun))
			t.add(names[c], measured(d.EventsPerSecond), spread, measured(d.EventsPerProcessCPUSecond), measured(d.EventsPerDatabaseCPUSecond))
		}
	}
	return t
}

func fullLoadTable(run results.Run) table {
	const offered = 2000
	t := newTable(rateName(offered)+" offered", "commits/s reached", "p50 / p99, ms")
	for _, c := range compared {
		if r, ok := rateOf(run, c, offered); ok {
			t.add(names[c], measured(r.ReachedPerSecond), percentiles(r))
		}
	}
	return t
}

func startupTable(run results.Run) (t table) {
	for _, s := range run.Startup {
		t.header = []string{fmt.Sprintf("first %d commits, at %s", s.Commits, rateName(s.CommitsPerSecond)), "p50 / p99, ms", "p99 of the worst run, ms"}
		t.add(names[s.Contender], percentiles(results.Rate{P50Ms: s.P50Ms, P99Ms: s.P99Ms}), measured(s.WorstP99Ms))
	}
	return t
}

func idleTable(run results.Run) table {
	t := newTable("idle", "database CPU, ms/s", "own CPU, ms/s", "connections", "round trips/s")
	for _, i := range run.Idle {
		if slices.Contains(compared, i.Contender) {
			t.add(names[i.Contender], measured(i.DatabaseCPUMsPerSecond), measured(i.ProcessCPUMsPerSecond), count(i.Connections), measured(i.RoundTripsPerSecond))
		}
	}
	return t
}

// exactlyOnceTable compares each product with itself.
func exactlyOnceTable(run results.Run) table {
	t := newTable("exactly once, as a multiple of at least once", "Relayfleet", "Debezium")
	add := func(figure string, valueOf func(results.Contender) float64) {
		cell := func(once, baseline results.Contender) string {
			if valueOf(once) == 0 || valueOf(baseline) == 0 {
				return notMeasured
			}
			return ratio(valueOf(once), valueOf(baseline))
		}
		t.add(figure, cell(results.RelayExactlyOnce, results.Relay), cell(results.DebeziumExactlyOnce, results.Debezium))
	}
	add("drain rate", func(c results.Contender) float64 {
		d, _ := drainOf(run, c)
		return d.EventsPerSecond
	})
	for _, rate := range []int{20, 200} {
		add("median latency at "+rateName(rate), func(c results.Contender) float64 {
			r, _ := rateOf(run, c, rate)
			return r.P50Ms
		})
		add("database CPU at "+rateName(rate), func(c results.Contender) float64 {
			r, _ := rateOf(run, c, rate)
			return r.DatabaseCPUMsPerSecond
		})
	}
	return t
}

func avroTable(run results.Run) table {
	t := newTable("drain", "events/s", "per own CPU-second", "share of the rate without Avro")
	plain, hasPlain := drainOf(run, results.Relay)
	if d, ok := drainOf(run, results.RelayAvro); ok && hasPlain {
		t.add(names[d.Contender], measured(d.EventsPerSecond), measured(d.EventsPerProcessCPUSecond), ratio(d.EventsPerSecond, plain.EventsPerSecond))
	}
	return t
}

func memoryTable(run results.Run) table {
	t := newTable("peak during the drain", "private MB", "resident MB")
	for _, c := range []results.Contender{
		results.Relay, results.RelayExactlyOnce, results.RelayAvro, results.Debezium, results.DebeziumExactlyOnce, results.OnePoller,
	} {
		if d, ok := drainOf(run, c); ok {
			t.add(names[c], measured(d.PrivateMB), measured(d.PeakMB))
		}
	}
	return t
}

func replicasTable(run results.Run) (t table) {
	for _, r := range run.Replicas {
		t.header = []string{"relays, at least once, at " + rateName(r.CommitsPerSecond), "p50 / p99, ms", "database CPU, ms/s", "CPU of all relays, ms/s", "connections"}
		t.add(count(r.Relays), percentiles(r.Rate), measured(r.DatabaseCPUMsPerSecond), measured(r.ProcessCPUMsPerSecond), count(r.Connections))
	}
	return t
}

func triggerTable(run results.Run) table {
	t := newTable("commits/s of the writers", "with the trigger", "without", "ratio")
	for _, c := range run.TriggerCost {
		t.add(c.Case, measured(c.WithTriggerPerSecond), measured(c.WithoutTriggerPerSecond), ratio(c.WithTriggerPerSecond, c.WithoutTriggerPerSecond))
	}
	return t
}

// variantTable puts a variant of the relay beside the usual relay, at each rate that both have.
func variantTable(run results.Run, variant results.Contender, usualName, variantName string) table {
	t := newTable(names[results.Relay], "p50 / p99, ms", "database CPU, ms/s")
	for _, rate := range steadyRates {
		usual, hasUsual := rateOf(run, results.Relay, rate)
		if r, ok := rateOf(run, variant, rate); ok && hasUsual {
			t.add(rateName(rate)+", "+usualName, percentiles(usual), measured(usual.DatabaseCPUMsPerSecond))
			t.add(rateName(rate)+", "+variantName, percentiles(r), measured(r.DatabaseCPUMsPerSecond))
		}
	}
	return t
}

func writersTable(run results.Run) table {
	t := newTable("commits/s of the writers", "while it publishes", "alone", "ratio")
	for _, c := range run.WriterCost {
		t.add(names[c.Contender], measured(c.BesidePerSecond), measured(c.AlonePerSecond), ratio(c.BesidePerSecond, c.AlonePerSecond))
	}
	return t
}

func killsTable(run results.Run) (t table) {
	for _, c := range compared {
		for _, k := range run.Kills {
			if k.Contender != c {
				continue
			}
			t.header = []string{fmt.Sprintf("%s events, %s keys", count(k.Events), count(k.Keys)), "kills", "lost", "duplicates", "out of order"}
			name := names[c]
			if c == results.DebeziumExactlyOnce {
				name += ", " + strings.Replace(k.Consumer, "read_committed", "`read_committed`", 1) + " consumer"
			}
			t.add(name, count(k.KillsWhileFlowing), count(k.Lost), count(k.Duplicates), count(k.OutOfOrder))
		}
	}
	return t
}

func takeoverTable(run results.Run) table {
	t := newTable("longest wait of an event", "median of the runs, s", "worst run, s")
	for _, o := range run.Takeover {
		if slices.Contains(compared, o.Contender) {
			t.add(names[o.Contender], fmt.Sprintf("%.2f", o.MedianSeconds), fmt.Sprintf("%.2f", o.LongestSeconds))
		}
	}
	if s := run.Snapshot; s != nil && s.TakeoverSeconds != nil {
		t.add(names[results.RelayExactlyOnce]+", under an old snapshot (one run)", notMeasured, fmt.Sprintf("%.2f", *s.TakeoverSeconds))
	}
	return t
}

func snapshotTable(run results.Run) table {
	t := newTable("age of the snapshot", "p50 / p99, ms", "database CPU, ms/s")
	if run.Snapshot != nil {
		for _, w := range run.Snapshot.Windows {
			t.add(fmt.Sprintf("%.0f to %.0f s", w.FromSeconds, w.ToSeconds), percentiles(w.Rate), measured(w.DatabaseCPUMsPerSecond))
		}
	}
	return t
}

// otherBuild adds a contender that only the table of targets uses.
var otherBuild = regexp.MustCompile(`BENCH_OTHER=\S+ `)

func methodTable(run results.Run) table {
	m, v, s := run.Machine, run.Versions, run.Sizes
	t := table{header: []string{"what", "value"}, isText: true}
	t.add("command", "`"+otherBuild.ReplaceAllString(run.Command, "")+"`")
	t.add("date", run.StartedAt.Format(time.DateOnly))
	t.add("machine", fmt.Sprintf("%d cores (%s), %.0f GB", m.Cores, m.Processor, m.MemoryMB/1024))
	t.add("versions", fmt.Sprintf("PostgreSQL %s, Kafka %s, Debezium %s", v.PostgreSQL, v.Kafka, v.Debezium))
	t.add("events", fmt.Sprintf("%s bytes, %s keys, %d in each commit", count(s.PayloadBytes), count(s.Keys), s.EventsPerCommit))
	t.add("writers", fmt.Sprintf("%d connections", s.Writers))
	t.add("topic", fmt.Sprintf("%d partitions on one broker", s.Partitions))
	t.add("runs", count(s.Runs))
	if len(run.Drain) > 0 {
		t.add("runs of the drain", count(len(run.Drain[0].EventsPerSecondByRun)))
	}
	return t
}

func targetsTable(run results.Run) table {
	t := table{header: []string{"figure", "target", "measured", "result"}, isText: true}
	for _, target := range run.Targets {
		result := "**missed**"
		if target.Met {
			result = "met"
		}
		t.add(target.Figure, fmt.Sprintf("%s %.3g", target.Comparison, target.Limit), fmt.Sprintf("%.2f", target.Measured), result)
	}
	return t
}
