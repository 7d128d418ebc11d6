// Package results is the format of the file that BENCH=everyday writes to BENCH_JSON. The manual's charts and tables are
// generated from that file, so fields may be added, but their JSON names and meanings stay.
//
// Figures are medians of Sizes.Runs runs unless a comment says otherwise. test/bench/doc.go says how each one is taken.
package results

import (
	"encoding/json"
	"fmt"
	"os"
	"time"
)

// Run is one run of the benchmark. A part that was not selected is absent, and so is a contender that failed in a part.
type Run struct {
	// Command repeats the run.
	Command   string    `json:"command"`
	StartedAt time.Time `json:"startedAt"`
	// Seconds is how long the run had lasted when the file was written.
	Seconds float64 `json:"seconds"`
	// Finished is false while parts remain, and after an interruption. A finished run may still have Errors.
	Finished bool     `json:"finished"`
	Errors   []string `json:"errors,omitempty"`

	Machine  Machine  `json:"machine"`
	Versions Versions `json:"versions"`
	Sizes    Sizes    `json:"sizes"`

	Rates       []Rate        `json:"rates,omitempty"`
	Replicas    []Replicas    `json:"replicas,omitempty"`
	Startup     []Startup     `json:"startup,omitempty"`
	Idle        []Idle        `json:"idle,omitempty"`
	TriggerCost []TriggerCost `json:"triggerCost,omitempty"`
	WriterCost  []WriterCost  `json:"writerCost,omitempty"`
	Drain       []Drain       `json:"drain,omitempty"`
	Takeover    []Takeover    `json:"takeover,omitempty"`
	Snapshot    *Snapshot     `json:"snapshot,omitempty"`
	Kills       []Kills       `json:"kills,omitempty"`

	Targets []Target `json:"targets,omitempty"`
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
	// Commit is the relay's. It ends in "-dirty" if the checkout had changes, and is empty outside a git checkout.
	Commit     string `json:"commit"`
	Go         string `json:"go"`
	PostgreSQL string `json:"postgresql"`
	Kafka      string `json:"kafka"`
	Debezium   string `json:"debezium,omitempty"`
	// OtherRelay is the file name of BENCH_OTHER, such as relayfleet-ffe2a5c.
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
}

// Contender identifies a measured program with its configuration.
type Contender string

// The contenders. Relays use preset Queue and deliver at least once, unless their name says otherwise.
const (
	Relay            Contender = "relay"
	RelayExactlyOnce Contender = "relay-exactly-once"
	// RelayOther is the build that Versions.OtherRelay names.
	RelayOther Contender = "relay-other"
	RelayAvro  Contender = "relay-avro"
	// RelayPollMode is the relay with wakeUp.mode Poll.
	RelayPollMode Contender = "relay-poll-mode"
	// RelayForeignLocks is the relay while another session holds 20,000 advisory locks.
	RelayForeignLocks   Contender = "relay-foreign-locks"
	Debezium            Contender = "debezium"
	DebeziumExactlyOnce Contender = "debezium-exactly-once"
	// OnePoller and TwoPollers are replicas of the hand-written program in test/bench/poller.
	OnePoller  Contender = "poller-1"
	TwoPollers Contender = "poller-2"
)

// Cost is what a contender causes, summed over its replicas. The database's CPU time includes the application's writes.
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
	// ReachedPerSecond is well below CommitsPerSecond if the machine was full. The latency then says little.
	ReachedPerSecond float64 `json:"reachedPerSecond"`
	P50Ms            float64 `json:"p50Ms"`
	P99Ms            float64 `json:"p99Ms"`
	// CommitsSampled counts the commits of all runs.
	CommitsSampled int `json:"commitsSampled"`
	// Pooled means that the percentiles are those of all runs together, because one run has too few commits.
	Pooled bool `json:"pooled"`
	Cost
}

// Replicas is a Rate of a fleet with that many relays.
type Replicas struct {
	Relays int `json:"relays"`
	Rate
}

// Startup is the latency of the first commits after a relay is ready.
type Startup struct {
	Contender        Contender `json:"contender"`
	Commits          int       `json:"commits"`
	CommitsPerSecond int       `json:"commitsPerSecond"`
	P50Ms            float64   `json:"p50Ms"`
	P99Ms            float64   `json:"p99Ms"`
	// WorstP99Ms is the highest p99 of any run.
	WorstP99Ms float64 `json:"worstP99Ms"`
}

// Idle is the cost without events, from one run.
type Idle struct {
	Contender Contender `json:"contender"`
	Cost
}

// TriggerCost compares the commits per second of writers at full load with the relay's trigger and without it.
type TriggerCost struct {
	// Case is "plain", "commits of 5 ms", "ten fleets" or "a long writer".
	Case                    string  `json:"case"`
	WithTriggerPerSecond    float64 `json:"withTriggerPerSecond"`
	WithoutTriggerPerSecond float64 `json:"withoutTriggerPerSecond"`
}

// WriterCost compares the commits per second of writers at full load beside a contender and alone on its table.
type WriterCost struct {
	Contender       Contender `json:"contender"`
	BesidePerSecond float64   `json:"besidePerSecond"`
	AlonePerSecond  float64   `json:"alonePerSecond"`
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
	// EventsPerSecondByRun has one rate for each drain behind these medians. There are more drains than Sizes.Runs.
	EventsPerSecondByRun []float64 `json:"eventsPerSecondByRun"`
}

// Takeover is the longest wait of an event after one of two relays got SIGKILL.
type Takeover struct {
	Contender      Contender `json:"contender"`
	MedianSeconds  float64   `json:"medianSeconds"`
	LongestSeconds float64   `json:"longestSeconds"`
}

// Snapshot is one run of two relays while a REPEATABLE READ transaction is held.
type Snapshot struct {
	Windows []SnapshotWindow `json:"windows"`
	// TakeoverSeconds is measured after the last window. It is absent if that measurement failed.
	TakeoverSeconds *float64 `json:"takeoverSeconds,omitempty"`
}

// SnapshotWindow is a Rate between two ages of the snapshot.
type SnapshotWindow struct {
	FromSeconds float64 `json:"fromSeconds"`
	ToSeconds   float64 `json:"toSeconds"`
	Rate
}

// Kills is what one kind of consumer got from one drain, during which the contender was killed and restarted.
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

// Comparison says on which side of its limit a figure has to be.
type Comparison string

// The comparisons.
const (
	AtLeast Comparison = "at least"
	AtMost  Comparison = "at most"
	Below   Comparison = "below"
)

// Target is a figure with its limit. A target is absent if one of the contenders that it compares was not measured.
type Target struct {
	// Figure describes the figure and its unit, such as "drain, times Debezium's".
	Figure     string     `json:"figure"`
	Comparison Comparison `json:"comparison"`
	Limit      float64    `json:"limit"`
	Measured   float64    `json:"measured"`
	Met        bool       `json:"met"`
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
