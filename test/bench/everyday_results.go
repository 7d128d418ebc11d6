package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/connect"
)

// contenderIDs keeps the results file independent of the printed names, one of which has Debezium's
// version.
var contenderIDs = map[string]results.Contender{
	twoRelaysName:    results.TwoRelays,
	tableOrderName:   results.TwoRelaysTableOrder,
	largeBatchName:   results.TwoRelaysLargeBatches,
	debeziumName:     results.Debezium,
	debeziumOnceName: results.DebeziumExactlyOnce,
	pollersName:      results.TwoPollers,
	singleName:       results.Single,
	singleOnceName:   results.SingleExactlyOnce,
	avroName:         results.SingleAvro,
	twoNotifiedName:  results.TwoNotified,

	twoRelaysName + ofOther:   results.OtherTwoRelays,
	singleOnceName + ofOther:  results.OtherSingleExactlyOnce,
	twoNotifiedName + ofOther: results.OtherTwoNotified,
}

// describeRun returns the results without any figures. A server must have started, because it tells
// its version.
func (b *bench) describeRun(ctx context.Context) results.Run {
	m := b.table.Machine
	load, _ := strconv.ParseFloat(m.Load, 64) // An unknown load is 0.
	run := results.Run{
		Command:   commandOf(os.Environ()),
		StartedAt: b.began.UTC().Truncate(time.Second),
		Machine:   results.Machine{Cores: m.Cores, Processor: m.Processor, MemoryMB: machineMemoryMB(), LoadBefore: load},
		Versions:  results.Versions{Commit: checkedOutCommit(ctx), Go: runtime.Version(), PostgreSQL: m.Postgres, Kafka: m.Kafka},
		Sizes: results.Sizes{
			Runs: b.runs, PayloadBytes: payloadBytes, Keys: keys, Partitions: partitions,
			EventsPerCommit: perTransaction, Writers: applicationWriters, WarmUpSeconds: b.warmUpAt(warmUpRate).length.Seconds(),
		},
	}
	if b.peers {
		run.Versions.Debezium = connect.Newest
	}
	if b.otherProgram != "" {
		run.Versions.OtherRelay = filepath.Base(b.otherProgram)
	}
	return run
}

var needsNoQuotes = regexp.MustCompile(`^[\w,./:-]*$`)

// commandOf returns the shell command that runs the benchmark with the BENCH variables of this
// environment.
func commandOf(environment []string) string {
	var words []string
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		if name != "BENCH" && !strings.HasPrefix(name, "BENCH_") {
			continue
		}
		if name == "BENCH_OTHER" && value != "" { // The results are published, and the folder is of no use on another machine.
			value = filepath.Base(value)
		}
		if !needsNoQuotes.MatchString(value) {
			value = "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
		}
		words = append(words, name+"="+value)
	}
	slices.Sort(words)
	return strings.Join(append(words, "make bench"), " ")
}

// checkedOutCommit returns "" outside a git checkout.
func checkedOutCommit(ctx context.Context) string {
	commit, _ := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty", "--exclude=*").Output()
	return strings.TrimSpace(string(commit))
}

// saveResults writes all that has been measured so far to BENCH_JSON.
func (d *ordinaryDay) saveResults() error {
	if d.json == "" {
		return nil
	}
	d.results.Seconds = time.Since(d.began).Seconds()
	return d.results.Write(d.json)
}

func (c cost) asResult() results.Cost {
	return results.Cost{
		DatabaseCPUMsPerSecond: c.databaseMS, ProcessCPUMsPerSecond: c.processMS,
		StatementsPerSecond: c.statements, RoundTripsPerSecond: c.roundTrips, Connections: int(c.connections),
	}
}

func (s rateSummary) asResult(name string, rate int) results.Rate {
	return results.Rate{
		Contender: contenderIDs[name], CommitsPerSecond: rate, ReachedPerSecond: s.reached, P50Ms: s.p50, P99Ms: s.p99,
		CommitsSampled: s.commits, Pooled: s.isPooled, MachineBusyPercent: s.busyPercent, Cost: s.cost.asResult(),
	}
}
