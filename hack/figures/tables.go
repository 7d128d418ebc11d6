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
		"summary":      summaryTable(run),
		"inserts":      insertsTable(run),
		"drain":        drainTable(run),
		"latency":      byRate(run, "p50 / p99, ms", percentiles),
		"database-cpu": byRate(run, "database CPU, ms/s", func(r results.Rate) string { return measured(r.DatabaseCPUMsPerSecond) }),
		"process-cpu":  byRate(run, "own CPU, ms/s", func(r results.Rate) string { return measured(r.ProcessCPUMsPerSecond) }),
		"statements":   byRate(run, "statements per commit", func(r results.Rate) string { return measured(r.StatementsPerSecond / r.ReachedPerSecond) }),
		"idle":         idleTable(run),
		"single":       singleTable(run),
		"avro":         avroTable(run),
		"memory":       memoryTable(run),
		"trigger":      triggerTable(run),
		"kills":        killsTable(run),
		"takeover":     takeoverTable(run),
		"method":       methodTable(run),
	}
}

// summaryRate is the README's rate in commits per second. At 200, two cores are nearly saturated,
// and the figures say more about the machine than about the contenders.
const summaryRate = 20

// summaryTable is the README's. It has a column for each contender.
func summaryTable(run results.Run) table {
	shown := []results.Contender{results.TwoRelays, results.DebeziumExactlyOnce, results.Debezium, results.TwoPollers}
	t := newTable("")
	for _, c := range shown {
		t.header = append(t.header, names[c])
	}
	add := func(title string, cellOf func(results.Contender) string) {
		cells := []string{title}
		for _, c := range shown {
			cells = append(cells, cellOf(c))
		}
		t.add(cells...)
	}
	add("duplicates under kills", func(c results.Contender) string {
		return underKills(run, c, func(k results.Kills) int { return k.Duplicates })
	})
	add("events out of order under kills", func(c results.Contender) string {
		return underKills(run, c, func(k results.Kills) int { return k.OutOfOrder })
	})
	at := " at " + results.RateName(summaryRate)
	add("latency"+at+", p50 / p99, ms", func(c results.Contender) string { return percentiles(run.RateOf(c, summaryRate)) })
	add("database CPU"+at+", ms/s", func(c results.Contender) string { return measured(run.RateOf(c, summaryRate).DatabaseCPUMsPerSecond) })
	backlog := count(run.DrainOf(results.TwoRelays).Events)
	add("draining "+backlog+" events, events/s", func(c results.Contender) string { return measured(run.DrainOf(c).EventsPerSecond) })
	add("memory per process, MB", func(c results.Contender) string { return measured(run.DrainOf(c).PeakMB) })
	return t
}

// underKills is a contender's count of faulty events. It gives both isolation levels if their
// consumers got different counts, which only happens with Kafka transactions.
func underKills(run results.Run, c results.Contender, faultsOf func(results.Kills) int) string {
	byConsumer := map[string]string{"default": notMeasured}
	for _, k := range run.Kills {
		if k.Contender == c {
			byConsumer[k.Consumer] = count(faultsOf(k))
		}
	}
	uncommitted, committed := byConsumer["default"], byConsumer["read_committed"]
	if committed == "" || committed == uncommitted {
		return uncommitted
	}
	return committed + " with `read_committed`, " + uncommitted + " without"
}

func insertsTable(run results.Run) table {
	titles := map[results.InsertTable]string{
		results.QueueTable: "Relayfleet's table", results.QueueWithoutTrigger: "the same without the trigger",
		results.PollerTable: "the poller's table", results.DebeziumTable: "Debezium's table",
	}
	t := newTable("one INSERT, µs", "prepared", "not prepared")
	for _, i := range run.Inserts {
		t.add(titles[i.Table], measured(i.PreparedMicroseconds), measured(i.UnpreparedMicroseconds))
	}
	return t
}

// byRate has a row for each contender, and a column for each steady rate.
func byRate(run results.Run, figure string, cellOf func(results.Rate) string) table {
	t := newTable(figure)
	for _, rate := range steadyRates {
		t.header = append(t.header, results.RateName(rate))
	}
	for _, c := range compared {
		cells, isMeasured := []string{names[c]}, false
		for _, rate := range steadyRates {
			cell := notMeasured
			if r := run.RateOf(c, rate); r.Contender == c {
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
		if d := run.DrainOf(c); d.Contender == c {
			spread := measured(slices.Min(d.EventsPerSecondByRun)) + " / " + measured(slices.Max(d.EventsPerSecondByRun))
			t.add(names[c], measured(d.EventsPerSecond), spread, measured(d.EventsPerProcessCPUSecond), measured(d.EventsPerDatabaseCPUSecond))
		}
	}
	return t
}

func idleTable(run results.Run) table {
	t := newTable("two idle relays", "database CPU, ms/s", "own CPU, ms/s", "connections", "round trips/s")
	add := func(title string, c results.Contender) {
		if i := run.IdleOf(c); i.Contender == c {
			t.add(title, measured(i.DatabaseCPUMsPerSecond), measured(i.ProcessCPUMsPerSecond), count(i.Connections), measured(i.RoundTripsPerSecond))
		}
	}
	add("with a synchronous standby", results.TwoRelays)
	add("without a standby", results.TwoNotified)
	return t
}

// singleTable has a column for each delivery mode, and a row for each figure that both have.
func singleTable(run results.Run) table {
	t := newTable("one relay, no standby", "at least once", "exactly once")
	for _, rate := range steadyRates {
		plain, once := run.RateOf(results.Single, rate), run.RateOf(results.SingleExactlyOnce, rate)
		if plain.Contender == "" || once.Contender == "" {
			continue
		}
		at := results.RateName(rate) + ": "
		t.add(at+"p50 / p99, ms", percentiles(plain), percentiles(once))
		t.add(at+"database CPU, ms/s", measured(plain.DatabaseCPUMsPerSecond), measured(once.DatabaseCPUMsPerSecond))
		t.add(at+"own CPU, ms/s", measured(plain.ProcessCPUMsPerSecond), measured(once.ProcessCPUMsPerSecond))
	}
	if plain, once := run.DrainOf(results.Single), run.DrainOf(results.SingleExactlyOnce); plain.Events > 0 && once.Events > 0 {
		t.add("drain: events/s", measured(plain.EventsPerSecond), measured(once.EventsPerSecond))
		t.add("drain: peak resident MB", measured(plain.PeakMB), measured(once.PeakMB))
	}
	return t
}

func avroTable(run results.Run) table {
	t := newTable("drain", "events/s", "per own CPU-second", "share of the rate without Avro", "peak resident MB")
	if d, plain := run.DrainOf(results.SingleAvro), run.DrainOf(results.Single); d.Events > 0 && plain.Events > 0 {
		t.add("One relay with Avro, at least once, no standby", measured(d.EventsPerSecond), measured(d.EventsPerProcessCPUSecond),
			ratio(d.EventsPerSecond, plain.EventsPerSecond), measured(d.PeakMB))
	}
	return t
}

func memoryTable(run results.Run) table {
	t := newTable("peak of the largest process since its start", "private MB", "resident MB")
	for _, c := range compared {
		if d := run.DrainOf(c); d.Contender == c {
			t.add(names[c], measured(d.PrivateMB), measured(d.PeakMB))
		}
	}
	return t
}

func triggerTable(run results.Run) table {
	t := newTable("writers beside one relay", "with the trigger", "without", "ratio")
	if c := run.TriggerCost; c != nil {
		t.add("commits/s", measured(c.WithTriggerPerSecond), measured(c.WithoutTriggerPerSecond), ratio(c.WithTriggerPerSecond, c.WithoutTriggerPerSecond))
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
	causes := map[string]string{results.Kill: "after a crash (SIGKILL)", results.CleanStop: "after a clean stop (SIGTERM)"}
	for _, o := range run.Takeover {
		t.add(causes[o.Signal], fmt.Sprintf("%.2f", o.MedianSeconds), fmt.Sprintf("%.2f", o.LongestSeconds))
	}
	return t
}

// otherBuild is left out of the published command, because no table shows that contender.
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
	if s.WarmUpSeconds > 0 {
		t.add("warm-up", fmt.Sprintf("%.0f s for each contender", s.WarmUpSeconds))
	}
	t.add("runs", count(s.Runs))
	return t
}
