// Package report defines the status that a relay serves to the operator: versioned JSON of at most
// MaxBytes.
//
// A report is untrusted input. Readers clamp its values, treat absent ones as unknown, and check
// the identity of resource and pod. It carries codes, numbers and ids, never free text or secrets.
package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
)

const (
	// Version is the version of the report format. Decode refuses any other.
	Version = 1
	// Path is where a relay serves its report.
	Path = "/v1/report"
	// MaxBytes bounds a report; a reader reads no further.
	MaxBytes = 4096
	// MaxFindings bounds Report.Findings.
	MaxFindings = 10
	// MaxBlockedBy bounds Backlog.BlockedBy.
	MaxBlockedBy = 10
)

// Report is the current status of one relay.
type Report struct {
	Version int `json:"version"`
	// These identify the sender. Resource and Pod are UIDs, because pod IP addresses are reused.
	Namespace string `json:"namespace"`
	Resource  string `json:"resource"`
	Pod       string `json:"pod"`
	// Settings is the hash of the settings that the relay runs with.
	Settings string `json:"settings"`
	// Build is the relay's version.
	Build string `json:"build"`
	State State  `json:"state"`
	// Refused lists the settings keys that this version does not know, or whose values it does not
	// accept. It is set only in the state Refusing.
	Refused []string `json:"refused,omitempty"`
	// IsSpare is set while the relay is on standby and owns no shard, because another relay handles
	// the load alone.
	IsSpare bool `json:"spare,omitempty"`

	Database Health `json:"database"`
	Schema   Health `json:"schema"`
	Broker   Health `json:"broker"`
	// Table says whether the fleet owns the table. With the code TableOwnedBy, Details has the hash
	// that identifies the owning fleet (settings.Fleet.Tag), in hexadecimal.
	Table Health `json:"table"`

	// Ownership describes competing fleets and the recorded destination.
	Ownership *Ownership `json:"ownership,omitempty"`

	// SchemaRegistry is the registry's health, or nil if the relay uses none.
	SchemaRegistry *Health `json:"schemaRegistry,omitempty"`

	// RefusedCredentials lists the servers whose current credentials fail. The relay may keep
	// working with earlier ones, but could not connect after a restart.
	RefusedCredentials map[Credentials]Health `json:"refusedCredentials,omitempty"`
	// NewConnections is set if the relay's open database connections work, but it has recently
	// failed to open a new one, for a reason other than its credentials.
	NewConnections *Health `json:"newConnections,omitempty"`

	// Publishing says whether the fleet makes progress.
	Publishing Publishing `json:"publishing,omitzero"`

	// Partitions is how many partitions the fleet's topic has; 0: unknown, or the
	// fleet has no topic of its own.
	Partitions int64 `json:"partitions,omitempty"`
	// Backlog is the latest sample of the table, or nil before the first.
	Backlog *Backlog `json:"backlog,omitempty"`
	// Limits names the capabilities that the table lacks.
	Limits []string `json:"limits,omitempty"`
	// Findings has at most MaxFindings warnings of the latest schema check.
	Findings []problem.Code `json:"findings,omitempty"`
	// MissingIndexes has the default names of the indexes that the latest schema check has not found.
	MissingIndexes []string `json:"missingIndexes,omitempty"`
	// Notifications is the state of LISTEN/NOTIFY: OK, NotHeard or NotAnnounced. It is empty if
	// notifications are not configured, or their state is not known yet.
	Notifications problem.Code `json:"notifications,omitempty"`
	// Collector is OK, or says why exporting trace spans fails. It is empty until an export has a
	// result.
	Collector problem.Code `json:"collector,omitempty"`
	// CollectorDetails name the step at which the export fails.
	CollectorDetails []string `json:"collectorDetails,omitempty"`
	// Replay is the progress of an OutboxReplay. Only a replay's pod sets it, and that pod reports
	// nothing else but its identity and state.
	Replay *Replay `json:"replay,omitempty"`
	// Rates counts only this relay's work. The operator adds up the rates of a fleet's relays.
	Rates Rates `json:"rates"`
	// Busy measures the relay's throughput under full load.
	Busy *Busy `json:"busy,omitempty"`
	// Latencies are this relay's own, of the last minute.
	Latencies Latencies `json:"latencies"`
	// StallMillis is the longest process stall of the last minute, rounded up; 0 if unknown.
	StallMillis int64 `json:"standstillMillis,omitempty"`
	// RateLimitedMillis is how long the relay has waited for the rate limit in the last minute.
	RateLimitedMillis int64 `json:"rateLimitedMillis,omitempty"`
	// ThrottledMillis is how long brokers have throttled the relay in the last minute.
	ThrottledMillis int64 `json:"throttledMillis,omitempty"`
	// RefusingTopics lists topics that currently refuse records. The list may be truncated.
	RefusingTopics []RefusingTopic `json:"refusingTopics,omitempty"`
}

// The values of Report.Limits. Each names a feature that the table lacks.
const (
	// LimitAttempts: the table does not count attempts, so retry.maxAttempts is never reached.
	LimitAttempts = "attempts"
	// LimitFailed: there is no FAILED status, so rejected events are retried at the maximum backoff.
	LimitFailed = "failed"
	// LimitAge: the table has no creation time, so only the number of attempts decides when an
	// event becomes FAILED.
	LimitAge = "age"
	// LimitToken: the table has no claim token, which would record that an event was claimed alone.
	// A relay's crash thus cannot be traced to one event, and never makes an event FAILED.
	LimitToken = "token"
)

// Busy is the part of the last minute in which a relay worked as fast as it could, and what it
// published in that time. The operator learns a relay's capacity from it.
type Busy struct {
	Millis    int64 `json:"millis"`
	Published int64 `json:"published"`
}

// Latencies cover the last minute, in milliseconds, rounded up. nil is unknown.
type Latencies struct {
	ClaimMillis  *Latency `json:"claim,omitempty"`
	SendMillis   *Latency `json:"send,omitempty"`
	SettleMillis *Latency `json:"settle,omitempty"`
}

// Latency summarizes a histogram. The percentiles are up to 40 % too high, and never too low.
type Latency struct {
	P50 int64 `json:"p50"`
	P99 int64 `json:"p99"`
	Max int64 `json:"max"`
}

// State says what the relay is doing.
type State string

const (
	// Waiting: a dependency is unavailable, and the relay does not claim.
	Waiting State = "Waiting"
	// Running: it claims and publishes.
	Running State = "Running"
	// Refusing: the relay is too old for its settings and stays idle.
	Refusing State = "Refusing"
	// Stopping: the relay finishes its batches in flight.
	Stopping State = "Stopping"
)

// Health is the state of one dependency.
type Health struct {
	Code problem.Code `json:"code"`
	// Details names the affected mapped columns or credential files, such as "uri" and "ca".
	Details []string `json:"slots,omitempty"`
	// ForSeconds is how long the code has been the same.
	ForSeconds int64 `json:"forSeconds"`
}

// Credentials names the credentials for one server.
type Credentials string

// The servers that take credentials.
const (
	OfDatabase  Credentials = "database"
	OfBroker    Credentials = "broker"
	OfRegistry  Credentials = "schemaRegistry"
	OfCollector Credentials = "collector"
)

// Publishing says whether the fleet is publishing its waiting events, as one relay sees it.
type Publishing struct {
	// Code is OK, Unchecked or one of problem.NotPublishingCodes.
	Code problem.Code `json:"code"`
	// Cause is the likeliest reason why the fleet does not publish: the problem of a failing
	// dependency, a finding of the schema check, or CauseUnknown.
	Cause problem.Code `json:"cause,omitempty"`
	// Dependency names the failing dependency, if one is the cause: database, broker, table or
	// registry. Details then repeats its Health.Details. With the cause ShardsLocked, Details names
	// the sessions that hold the locks.
	Dependency string   `json:"dependency,omitempty"`
	Details    []string `json:"details,omitempty"`
}

// IsNotPublishing reports whether the audit has found that the fleet does not publish. It is false
// for a code that this version does not know.
func (p Publishing) IsNotPublishing() bool {
	return slices.Contains(problem.NotPublishingCodes(), p.Code)
}

// Report.RefusingTopics has at most MaxRefusingTopics entries, whose names have at most
// MaxTopicBytes together.
const (
	MaxRefusingTopics = 3
	MaxTopicBytes     = 249
)

// MaxRefusingPartitions limits RefusingTopic.Partitions.
const MaxRefusingPartitions = 16

// RefusingTopic is a topic that currently refuses records, in some or all of its partitions.
type RefusingTopic struct {
	Name string `json:"name"`
	// Code is TopicMissing, TopicForbidden, Unreachable or BrokerFailed.
	Code problem.Code `json:"code"`
	// RefusesTimestamps is set if the topic rejects the records' timestamps because of clock skew.
	RefusesTimestamps bool `json:"refusesTimestamps,omitempty"`
	// Partitions lists the failing partitions with the lowest numbers. It is empty if all fail.
	Partitions []int32 `json:"partitions,omitempty"`
}

// IsWrong reports whether rows seem to name this topic by mistake: it is missing or forbidden, and
// is not the fleet's own topic.
func (t RefusingTopic) IsWrong(fleetTopic string) bool {
	return t.Name != fleetTopic && (t.Code == problem.TopicMissing || t.Code == problem.TopicForbidden)
}

// Backlog is the latest sample of the table; see event.Backlog.
type Backlog struct {
	// AgeSeconds is the age of the sample on the relay's clock.
	AgeSeconds               float64 `json:"ageSeconds"`
	OldestEligibleAgeSeconds float64 `json:"oldestEligibleAgeSeconds"`
	OldestUnsentAgeSeconds   float64 `json:"oldestUnsentAgeSeconds"`
	Eligible                 int64   `json:"eligible"`
	InFlight                 int64   `json:"inFlight"`
	ExpiredLeases            int64   `json:"expiredLeases"`
	Failed                   int64   `json:"failed"`
	Blocked                  int64   `json:"heldBack,omitempty"`
	Cap                      int64   `json:"cap"`
	// BlockedBy are ids of FAILED rows, and may be incomplete.
	BlockedBy []string `json:"blockedBy,omitempty"`
	// FailureCauses are the causes of the oldest FAILED rows, from problem.FailureCauses. It is empty
	// if they are unknown.
	FailureCauses []string `json:"failureCauses,omitempty"`
	// EstimatedRows estimates Eligible plus Blocked once counting has stopped at Cap, or is 0.
	EstimatedRows int64 `json:"estimatedRows,omitempty"`
	// EventsInDoubt counts the possible duplicates since the table's journal was created. It is nil
	// without delivery ExactlyOnce.
	EventsInDoubt *int64 `json:"eventsInDoubt,omitempty"`
	// ArrivalsPerMinute is the rate of inserts, including those that were rolled back. It is nil
	// until there are two samples.
	ArrivalsPerMinute *float64 `json:"arrivalsPerMinute,omitempty"`
	// These are nil if unknown.
	Inserted         *int64    `json:"inserted,omitempty"`
	ActiveKeys       *int64    `json:"activeKeys,omitempty"`
	TableBytes       *int64    `json:"tableBytes,omitempty"`
	SpareConnections *int64    `json:"spareConnections,omitempty"`
	SampledAt        time.Time `json:"sampledAt"`
}

// Rates count what this relay did in the last minute, row by row.
type Rates struct {
	Published       int64 `json:"published"`
	Retried         int64 `json:"retried"`
	Failed          int64 `json:"failed"`
	Released        int64 `json:"released"`
	Reclaimed       int64 `json:"reclaimed"`
	Stale           int64 `json:"stale"`
	MovedByConsumer int64 `json:"overtaken"`
	AlreadyMine     int64 `json:"alreadyMine"`
	PoisonFailed    int64 `json:"abandoned"`
	Suspected       int64 `json:"suspected"`
	Batches         int64 `json:"batches"`
	FullBatches     int64 `json:"fullBatches"`
	// Hinted counts wake-ups by a notification.
	Hinted int64 `json:"hinted"`
	// Overloads counts statement timeouts and errors for insufficient database resources.
	Overloads int64 `json:"overloads,omitempty"`
}

// Add adds the counts of o.
func (r Rates) Add(o Rates) Rates {
	return Rates{
		Published:       r.Published + o.Published,
		Retried:         r.Retried + o.Retried,
		Failed:          r.Failed + o.Failed,
		Released:        r.Released + o.Released,
		Reclaimed:       r.Reclaimed + o.Reclaimed,
		Stale:           r.Stale + o.Stale,
		MovedByConsumer: r.MovedByConsumer + o.MovedByConsumer,
		AlreadyMine:     r.AlreadyMine + o.AlreadyMine,
		PoisonFailed:    r.PoisonFailed + o.PoisonFailed,
		Suspected:       r.Suspected + o.Suspected,
		Batches:         r.Batches + o.Batches,
		FullBatches:     r.FullBatches + o.FullBatches,
		Hinted:          r.Hinted + o.Hinted,
		Overloads:       r.Overloads + o.Overloads,
	}
}

// Scaled estimates the rates of a group of relays, given that r is the sum over sampledRelays
// others. It multiplies each count by relays/sampledRelays.
func (r Rates) Scaled(relays, sampledRelays int64) Rates {
	for _, count := range []*int64{
		&r.Published, &r.Retried, &r.Failed, &r.Released, &r.Reclaimed, &r.Stale, &r.MovedByConsumer, &r.AlreadyMine,
		&r.PoisonFailed, &r.Suspected, &r.Batches, &r.FullBatches, &r.Hinted, &r.Overloads,
	} {
		*count = *count * relays / sampledRelays
	}
	return r
}

// Encode renders r, at most MaxBytes long.
func Encode(r Report) ([]byte, error) {
	data, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encode report: %w", err)
	}
	// Shrink an oversized report by dropping ids from BlockedBy, one at a time. `failed list` still
	// shows them.
	if len(data) > MaxBytes && r.Backlog != nil && len(r.Backlog.BlockedBy) > 0 {
		r.Backlog = new(*r.Backlog)
		r.Backlog.BlockedBy = r.Backlog.BlockedBy[:len(r.Backlog.BlockedBy)-1]
		return Encode(r)
	}
	if n := len(r.RefusingTopics); len(data) > MaxBytes && n > 0 { // The log names them too.
		r.RefusingTopics = r.RefusingTopics[:n-1]
		return Encode(r)
	}
	if o := r.Ownership; len(data) > MaxBytes && o != nil {
		// The log has the dropped details too.
		if short := (Ownership{OtherFleet: o.OtherFleet, CannotRecord: o.CannotRecord}); short != *o {
			r.Ownership = &short
			return Encode(r)
		}
	}
	if len(data) > MaxBytes && r.Backlog != nil && len(r.Backlog.FailureCauses) > 0 {
		r.Backlog = new(*r.Backlog)
		r.Backlog.FailureCauses = nil
		return Encode(r)
	}
	if len(data) > MaxBytes {
		return nil, fmt.Errorf("encode report: %d bytes are more than %d", len(data), MaxBytes)
	}
	return data, nil
}

// Decode parses a report. It ignores unknown keys, so that an older operator can read a newer
// relay's report.
func Decode(data []byte) (Report, error) {
	var r Report
	if len(data) > MaxBytes {
		return Report{}, fmt.Errorf("decode report: more than %d bytes", MaxBytes)
	}
	if err := json.Unmarshal(data, &r); err != nil {
		return Report{}, fmt.Errorf("decode report: %w", err)
	}
	if r.Version != Version {
		return Report{}, fmt.Errorf("decode report: version %d is not %d", r.Version, Version)
	}
	return r, nil
}
