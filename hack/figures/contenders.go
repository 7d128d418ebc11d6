package main

import (
	"fmt"
	"strconv"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

// compared lists the contenders of the charts and the main tables, in their order. All have a
// synchronous standby.
var compared = []results.Contender{
	results.TwoRelays, results.TwoRelaysLargeBatches, results.TwoRelaysTableOrder,
	results.Debezium, results.DebeziumExactlyOnce, results.TwoPollers,
}

// names gives each contender with its delivery mode. The variants of two relays deliver exactly
// once too, but that would not fit into the charts.
var names = map[results.Contender]string{
	results.TwoRelays:             "Two relays, exactly once",
	results.TwoRelaysLargeBatches: "Two relays, batches of 5,000",
	results.TwoRelaysTableOrder:   "Two relays, Table ordering",
	results.Debezium:              "Debezium, at least once",
	results.DebeziumExactlyOnce:   "Debezium, exactly once",
	results.TwoPollers:            "Two pollers, at least once",
}

// steadyRates are the commits per second that the machine sustains with every contender.
var steadyRates = []int{1, 20, 200}

// count groups the digits by commas.
func count(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", count(n/1000), n%1000)
}

// measured rounds to at most three digits, because the benchmark's runs differ in the second.
func measured(value float64) string {
	if value < 9.95 {
		return fmt.Sprintf("%.1f", value)
	}
	unit := 1.0
	for value/unit >= 1000 {
		unit *= 10
	}
	return count(int(value/unit+0.5) * int(unit))
}

func ratio(value, baseline float64) string { return fmt.Sprintf("%.2f", value/baseline) }

// percentiles has a dash for the p99 of a rate with too few commits.
func percentiles(r results.Rate) string {
	if r.P99Ms == 0 {
		return measured(r.P50Ms) + " / " + notMeasured
	}
	return measured(r.P50Ms) + " / " + measured(r.P99Ms)
}
