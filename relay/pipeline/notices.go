package pipeline

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Notice is something that has happened in a relay, and that the metrics, the report, the audit or
// a drain must know. Only the types of this file are notices. Something that only becomes a log
// line is no notice: its source logs it.
type Notice interface{ isNotice() }

// Observer receives notices. It is called from several goroutines, must return quickly, and ignores
// types that it does not need.
type Observer func(notice Notice)

// Observers returns an observer that calls each of all in turn, skipping nil.
func Observers(all ...Observer) Observer {
	return func(notice Notice) {
		for _, observe := range all {
			if observe != nil {
				observe(notice)
			}
		}
	}
}

// These notices come from the pipeline.
type (
	// Claimed follows each committed claim, including an empty one.
	Claimed struct {
		Batch event.Batch
		Took  time.Duration
	}
	// Published carries the publisher's result for a batch.
	Published struct {
		Batch    event.Batch
		Outcomes []event.Outcome
		Took     time.Duration
		Err      error
	}
	// PoisonSuspected follows Published if a healthy broker left outcomes unknown.
	PoisonSuspected struct {
		Batch event.Batch
		Took  time.Duration
		Err   error
	}
	// Renewed follows a lease renewal, including one that found the claim lost.
	Renewed struct{ Rows event.RowCounts }
	// Settled follows each settle or release.
	Settled struct {
		Batch event.Batch
		// Settlements has what the store was asked to record, one per event of Batch. It is nil after a
		// release, and may be nil if every event was published.
		Settlements []event.Settlement
		Rows        event.RowCounts
		Took        time.Duration
	}
	// SettleFailed counts rows that could not be settled or released in time and will be claimed
	// again.
	SettleFailed struct {
		Rows int
		Err  error
	}
	// InFlightChanged carries the unsettled events and unsent payload bytes of the relay.
	InFlightChanged struct {
		Events int
		Bytes  int64
	}
	// BreakerTripped reports that claiming has stopped, or stays stopped for a different cause.
	BreakerTripped struct {
		Dependency Dependency
		Cause      problem.Problem
		Err        error
	}
	// BreakerReset reports that a dependency has passed its health check.
	BreakerReset struct {
		Dependency Dependency
		Downtime   time.Duration
	}
	// BacklogSampled is sent every few seconds.
	BacklogSampled struct{ Backlog event.Backlog }
	// NotifyTriggerChanged reports that inserts have stopped or resumed causing notifications.
	NotifyTriggerChanged struct{ Working bool }
	// WokenUp reports that a notification ended a wait for rows.
	WokenUp struct{}
	// Purged counts the published rows that retention has deleted.
	Purged struct {
		Rows int
		Took time.Duration
	}
	// RateLimited reports one wait for the rate limit.
	RateLimited struct{ Waited time.Duration }
)

// These notices come from the background jobs of package relay.
type (
	// Audited reports that the audit of the fleet's progress has a new verdict.
	Audited struct {
		report.Publishing
		WasNotPublishing bool
	}
	// SchemaChecked carries the result of a full schema check.
	SchemaChecked struct {
		// Findings are those of every severity.
		Findings []problem.Problem
		// Warnings are the codes that the report lists.
		Warnings []problem.Code
		// MissingIndexes has the default names of the indexes that relays need and lack.
		MissingIndexes []string
	}
	// OwnershipChecked follows each check of the table's ownership. It precedes the notice of the
	// circuit breaker.
	OwnershipChecked struct{ report.Ownership }
	// InDoubtCounted carries the table's total of events in doubt. It follows each backlog sample of
	// exactly-once delivery.
	InDoubtCounted struct{ Total int64 }
	// ListenerChanged reports that LISTEN has started to work, or has failed with Err.
	ListenerChanged struct{ Err error }
	// ShardsCounted carries the number of shards that the relay owns. A spare has none on purpose.
	ShardsCounted struct {
		Owned   int
		IsSpare bool
	}
	// PartitionsChanged carries the partition count of the fleet's topic. Previous is 0 the first
	// time.
	PartitionsChanged struct{ Count, Previous int }
	// TopicsRefusing lists the topics whose events wait while others continue. It follows each change.
	TopicsRefusing struct{ Topics []RefusingTopic }
	// Throttled carries the time since the last such notice in which a broker has throttled the relay.
	Throttled struct{ Duration time.Duration }
	// RegistryChanged carries the schema registry's problem, or nil. Claims go on unless its circuit
	// breaker trips too.
	RegistryChanged struct{ Problem *problem.Problem }
	// EarlierVersionUsed follows each payload that was framed with an earlier version of its subject
	// than the latest.
	EarlierVersionUsed struct{}
	// SpansCounted counts the spans that the collector has accepted, and those that are lost.
	SpansCounted struct{ Exported, Dropped int }
	// CollectorJudged carries the state of the trace collector: OK, or the problem that the latest
	// exports of spans have met.
	CollectorJudged struct {
		Code    problem.Code
		Details []string
	}
	// CredentialsChecked reports a change in whether the current credential files work. Cause is OK,
	// or the reason why a relay that started with these files could not log in.
	CredentialsChecked struct {
		Of    report.Credentials
		Cause problem.Problem
	}
	// NewConnectionsChanged carries the reason why the relay has lately failed to open another
	// connection to the database, or OK.
	NewConnectionsChanged struct{ Cause problem.Problem }
	// ProcessStalled carries the longest process stall of the last second, normally close to 0.
	ProcessStalled struct{ Duration time.Duration }
)

// RefusingTopic is a topic that takes no records.
type RefusingTopic struct {
	Topic string
	Code  problem.Code
	Cause string
	// Partitions is nil unless other partitions of the topic work.
	Partitions []int32
}

// Cause has the code OK if there is no problem.
func (n RegistryChanged) Cause() problem.Problem {
	if n.Problem == nil {
		return problem.Problem{Code: problem.OK}
	}
	return problem.Problem{Code: n.Problem.Code, Details: n.Problem.Details}
}

func (Claimed) isNotice()               {}
func (Published) isNotice()             {}
func (PoisonSuspected) isNotice()       {}
func (Renewed) isNotice()               {}
func (Settled) isNotice()               {}
func (SettleFailed) isNotice()          {}
func (InFlightChanged) isNotice()       {}
func (BreakerTripped) isNotice()        {}
func (BreakerReset) isNotice()          {}
func (BacklogSampled) isNotice()        {}
func (NotifyTriggerChanged) isNotice()  {}
func (WokenUp) isNotice()               {}
func (Purged) isNotice()                {}
func (RateLimited) isNotice()           {}
func (Audited) isNotice()               {}
func (SchemaChecked) isNotice()         {}
func (OwnershipChecked) isNotice()      {}
func (InDoubtCounted) isNotice()        {}
func (ListenerChanged) isNotice()       {}
func (ShardsCounted) isNotice()         {}
func (PartitionsChanged) isNotice()     {}
func (TopicsRefusing) isNotice()        {}
func (Throttled) isNotice()             {}
func (RegistryChanged) isNotice()       {}
func (EarlierVersionUsed) isNotice()    {}
func (SpansCounted) isNotice()          {}
func (CollectorJudged) isNotice()       {}
func (CredentialsChecked) isNotice()    {}
func (NewConnectionsChanged) isNotice() {}
func (ProcessStalled) isNotice()        {}
