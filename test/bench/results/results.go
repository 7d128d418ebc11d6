// Package results is the format of the file that BENCH=everyday writes to BENCH_JSON. The manual's
// charts and tables are generated from that file, so a change of the format needs a new run.
//
// Figures are medians of Sizes.Runs runs unless a comment says otherwise. test/bench/doc.go says
// how each one is taken.
package results

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"
)

// Run is one run of the benchmark. A part that was not selected is absent, and so is a contender
// that failed in a part.
type Run struct {
	// Command repeats the run.
	Command   string    `json:"command"`
	StartedAt time.Time `json:"startedAt"`
	// Seconds is how long the run had lasted when the file was written.
	Seconds float64 `json:"seconds"`
	// Finished is false while parts remain, and after an interruption. A finished run may still have
	// Errors.
	Finished bool     `json:"finished"`
	Errors   []string `json:"errors,omitempty"`

	Machine  Machine  `json:"machine"`
	Versions Versions `json:"versions"`
	Sizes    Sizes    `json:"sizes"`

	Rates       []Rate       `json:"rates,omitempty"`
	Idle        []Idle       `json:"idle,omitempty"`
	TriggerCost *TriggerCost `json:"triggerCost,omitempty"`
	Inserts     []Insert     `json:"inserts,omitempty"`
	Drain       []Drain      `json:"drain,omitempty"`
	Takeover    []Takeover   `json:"takeover,omitempty"`
	Kills       []Kills      `json:"kills,omitempty"`
}

// RateOf returns the zero value for what was not measured, as do DrainOf and IdleOf.
func (r Run) RateOf(c Contender, commitsPerSecond int) Rate {
	return find(r.Rates, func(row Rate) bool { return row.Contender == c && row.CommitsPerSecond == commitsPerSecond })
}

// DrainOf returns a contender's drain.
func (r Run) DrainOf(c Contender) Drain {
	return find(r.Drain, func(row Drain) bool { return row.Contender == c })
}

// IdleOf returns a contender's cost without events.
func (r Run) IdleOf(c Contender) Idle {
	return find(r.Idle, func(row Idle) bool { return row.Contender == c })
}

func find[R any](rows []R, matches func(R) bool) (found R) {
	if i := slices.IndexFunc(rows, matches); i >= 0 {
		return rows[i]
	}
	return found
}

// RateName is a rate of commits with its unit.
func RateName(commitsPerSecond int) string {
	if commitsPerSecond == 1 {
		return "1 commit/s"
	}
	return fmt.Sprintf("%d commits/s", commitsPerSecond)
}

// Machine is shared by database, broker, contender and benchmark.
type Machine struct {
	Cores     int     `json:"cores"`
	Processor string  `json:"processor"`
	MemoryMB  float64 `json:"memoryMB"`
	// LoadBefore is the load average of the minute before the run.
	LoadBefore float64 `json:"loadBefore"`
}

// Versions are those of the measured programs.
type Versions struct {
	// Commit is the relay's. It ends in "-dirty" if the checkout had changes, and is empty outside a
	// git checkout.
	Commit     string `json:"commit"`
	Go         string `json:"go"`
	PostgreSQL string `json:"postgresql"`
	Kafka      string `json:"kafka"`
	Debezium   string `json:"debezium,omitempty"`
	// OtherRelay is the file name of BENCH_OTHER.
	OtherRelay string `json:"otherRelay,omitempty"`
}

// Sizes describe the load. Sizes that belong to one part are in its rows.
type Sizes struct {
	Runs            int `json:"runs"`
	PayloadBytes    int `json:"payloadBytes"`
	Keys            int `json:"keys"`
	Partitions      int `json:"partitions"`
	EventsPerCommit int `json:"eventsPerCommit"`
	// Writers is the number of connections with which the application commits.
	Writers int `json:"writers"`
	// WarmUpSeconds is how long a contender has published before each of its measurements, except the
	// kills.
	WarmUpSeconds float64 `json:"warmUpSeconds,omitempty"`
}

// Contender identifies a measured program with its configuration.
type Contender string

// The contenders with a synchronous standby. These relays deliver exactly once, and their table has
// no trigger.
const (
	TwoRelays           Contender = "two-relays"
	Debezium            Contender = "debezium"
	DebeziumExactlyOnce Contender = "debezium-exactly-once"
	// TwoRelaysTableOrder is TwoRelays with ordering mode Table.
	TwoRelaysTableOrder Contender = "two-relays-table-order"
	// TwoRelaysLargeBatches is TwoRelays with the pollers' batch size. It only drains.
	TwoRelaysLargeBatches Contender = "two-relays-large-batches"
	// TwoPollers are replicas of the hand-written program in test/bench/poller.
	TwoPollers Contender = "two-pollers"
)

// The contenders without a standby, where the trigger notifies the relays.
const (
	// Single is one relay that delivers at least once.
	Single            Contender = "single"
	SingleExactlyOnce Contender = "single-exactly-once"
	SingleAvro        Contender = "single-avro"
	// TwoNotified is two relays that deliver exactly once.
	TwoNotified Contender = "two-notified"
)

// The same contenders with the build that Versions.OtherRelay names.
const (
	OtherTwoRelays         = "other-" + TwoRelays
	OtherSingleExactlyOnce = "other-" + SingleExactlyOnce
	OtherTwoNotified       = "other-" + TwoNotified
)

// Cost is what a contender causes, summed over its replicas. The database's CPU time includes the
// application's writes.
type Cost struct {
	DatabaseCPUMsPerSecond float64 `json:"databaseCpuMsPerSecond"`
	ProcessCPUMsPerSecond  float64 `json:"processCpuMsPerSecond"`
	StatementsPerSecond    float64 `json:"statementsPerSecond"`
	RoundTripsPerSecond    float64 `json:"roundTripsPerSecond"`
	Connections            int     `json:"connections"`
}

// Rate is a contender's latency and cost at a steady rate of commits.
type Rate struct {
	Contender        Contender `json:"contender"`
	CommitsPerSecond int       `json:"commitsPerSecond"`
	// ReachedPerSecond is well below CommitsPerSecond if the machine was full. The latency then says
	// little.
	ReachedPerSecond float64 `json:"reachedPerSecond"`
	P50Ms            float64 `json:"p50Ms"`
	// P99Ms is absent if fewer than 1,000 commits were sampled.
	P99Ms float64 `json:"p99Ms,omitempty"`
	// CommitsSampled counts the commits of all runs.
	CommitsSampled int `json:"commitsSampled"`
	// Pooled means that the percentiles are those of all runs together, because one run has too few
	// commits.
	Pooled bool `json:"pooled"`
	// MachineBusyPercent is the use of all cores. Near 100, the latency is mostly the wait for a core.
	MachineBusyPercent float64 `json:"machineBusyPercent"`
	Cost
}

// Idle is the cost without events, from one run.
type Idle struct {
	Contender Contender `json:"contender"`
	Cost
}

// TriggerCost compares the commits per second of writers at full load with the relay's trigger and
// without it.
type TriggerCost struct {
	WithTriggerPerSecond    float64 `json:"withTriggerPerSecond"`
	WithoutTriggerPerSecond float64 `json:"withoutTriggerPerSecond"`
}

// InsertTable identifies the table of a contender.
type InsertTable string

// The tables whose INSERT is measured.
const (
	QueueTable          InsertTable = "queue"
	QueueWithoutTrigger InsertTable = "queue_without_trigger"
	PollerTable         InsertTable = "poller"
	DebeziumTable       InsertTable = "debezium"
)

// Insert is the median time of the application's INSERT of one event, with its round trip.
type Insert struct {
	Table                  InsertTable `json:"table"`
	PreparedMicroseconds   float64     `json:"preparedMicroseconds"`
	UnpreparedMicroseconds float64     `json:"unpreparedMicroseconds"`
}

// Drain is how a contender publishes a backlog. Memory is that of its largest replica.
type Drain struct {
	Contender                  Contender `json:"contender"`
	Events                     int       `json:"events"`
	EventsPerSecond            float64   `json:"eventsPerSecond"`
	EventsPerProcessCPUSecond  float64   `json:"eventsPerProcessCpuSecond"`
	EventsPerDatabaseCPUSecond float64   `json:"eventsPerDatabaseCpuSecond"`
	EventsPerBrokerCPUSecond   float64   `json:"eventsPerBrokerCpuSecond"`
	PeakMB                     float64   `json:"peakMB"`
	// PrivateMB is PeakMB without mapped files.
	PrivateMB float64 `json:"privateMB"`
	// EventsPerSecondByRun has one rate for each drain behind these medians.
	EventsPerSecondByRun []float64 `json:"eventsPerSecondByRun"`
}

// Takeover is the longest wait of an event after the relay with the most shards got a signal.
type Takeover struct {
	Contender      Contender `json:"contender"`
	Signal         string    `json:"signal"`
	MedianSeconds  float64   `json:"medianSeconds"`
	LongestSeconds float64   `json:"longestSeconds"`
}

// The signals of a Takeover.
const (
	Kill      = "SIGKILL"
	CleanStop = "SIGTERM"
)

// Kills is what one kind of consumer got from one drain, during which the contender was killed and
// restarted.
type Kills struct {
	Contender Contender `json:"contender"`
	// Consumer is "default" or "read_committed".
	Consumer string `json:"consumer"`
	Events   int    `json:"events"`
	Keys     int    `json:"keys"`
	Kills    int    `json:"kills"`
	// KillsWhileFlowing counts the kills that interrupted the drain.
	KillsWhileFlowing int `json:"killsWhileFlowing"`
	Lost              int `json:"lost"`
	Duplicates        int `json:"duplicates"`
	// OutOfOrder counts the events whose first arrival followed that of a later event of the same key.
	OutOfOrder int `json:"outOfOrder"`
}

// Read reads a file that Write has written.
func Read(file string) (Run, error) {
	var r Run
	text, err := os.ReadFile(file)
	if err != nil {
		return r, fmt.Errorf("read the results: %w", err)
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("read the results in %s: %w", file, err)
	}
	return r, nil
}

// Write replaces the file with the run.
func (r Run) Write(file string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = os.WriteFile(file, append(text, '\n'), 0o644)
	}
	if err != nil {
		return fmt.Errorf("write the results: %w", err)
	}
	return nil
}
