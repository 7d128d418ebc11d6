package audit

import (
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// causes collects the notices that may explain why the fleet does not publish. It is safe for
// concurrent use.
type causes struct {
	mu         sync.Mutex
	breakers   map[pipeline.Dependency]breaker
	findings   []problem.Problem
	hasClaimed bool
	backlog    event.Backlog
	// unsettled is why the relay last failed to record a batch's outcomes in the table. Only a
	// successful write of outcomes clears it, because the batch's rows still wait after the circuit
	// breaker is reset.
	unsettled problem.Problem
	registry  problem.Problem
	journal   journalLocks
	// partitions records whether a Kafka topic or partition is unavailable, or when that ended. It
	// is not a real circuit breaker, and only reuses the type. With ExactlyOnce, one unavailable
	// partition can stop publishing: a batch that Kafka has not acknowledged blocks the later
	// events of its shards.
	partitions breaker
}

// breaker is the last known state of a circuit breaker. It keeps the cause after a reset, because a
// dependency may pass every health check and still fail in every use.
type breaker struct {
	cause problem.Problem
	// resetAt is zero while the breaker is tripped.
	resetAt time.Time
}

func (b breaker) hasFailedLately() bool {
	isTripped := b.resetAt.IsZero()
	return b.cause.Code != "" && (isTripped || time.Since(b.resetAt) < patience)
}

// explainingFindings are the warnings that can explain why the fleet does not publish, the most
// likely first.
var explainingFindings = map[problem.Code][]problem.Code{
	problem.ShardWithoutOwner: {problem.ShardsLocked},
	problem.RowsNotServed: {
		problem.ShardsLocked, problem.RowsKept, problem.IndexMissing, problem.IndexInvalid, problem.IndexDifferent, problem.PlanUnsuitable,
		problem.OldSnapshot, problem.UpdateTriggers,
	},
}

func (c *causes) observe(notice pipeline.Notice) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.breakers == nil {
		c.breakers = map[pipeline.Dependency]breaker{}
	}
	c.journal.observe(notice)
	switch n := notice.(type) {
	case pipeline.BreakerTripped:
		c.breakers[n.Dependency] = breaker{cause: n.Cause}
	case pipeline.RegistryChanged: // Events can wait for the registry without a tripped breaker.
		c.registry = n.Cause()
	case pipeline.BreakerReset:
		c.breakers[n.Dependency] = breaker{cause: c.breakers[n.Dependency].cause, resetAt: time.Now()}
	case pipeline.TopicsRefusing:
		if slices.ContainsFunc(n.Topics, isOutage) {
			c.partitions = breaker{cause: problem.Problem{Code: problem.TopicUnavailable}}
		} else if c.partitions.resetAt.IsZero() {
			c.partitions.resetAt = time.Now()
		}
	case pipeline.Claimed:
		c.hasClaimed = c.hasClaimed || len(n.Batch.Events) > 0
	case pipeline.SettleFailed:
		c.unsettled = c.breakers[pipeline.Database].cause
	case pipeline.Settled:
		c.unsettled = problem.Problem{}
	case pipeline.SchemaChecked:
		c.findings = n.Findings
	case pipeline.BacklogSampled:
		c.backlog = n.Backlog
	}
}

// areEventsBlocked says whether events wait behind a FAILED one, or have long waited for a retry.
// The probe cannot tell, because it reads only eligible rows.
func (c *causes) areEventsBlocked() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.backlog.Blocked > 0 && (len(c.backlog.BlockedBy) > 0 || c.backlog.OldestUnsent >= patience)
}

// isOutage reports whether a topic refuses records because of an outage. A missing or forbidden
// topic does not count, because it leaves no unfinished batch in the journal to block a shard.
func isOutage(t pipeline.RefusingTopic) bool {
	return t.Code != problem.TopicMissing && t.Code != problem.TopicForbidden
}

// current returns the state of a dependency: OK, the code that has tripped its circuit breaker, or
// "" before the first check.
func (c *causes) current(d pipeline.Dependency) problem.Code {
	c.mu.Lock()
	defer c.mu.Unlock()
	if b := c.breakers[d]; b.resetAt.IsZero() {
		return b.cause.Code
	}
	return problem.OK
}

func (c *causes) hasFailedLately(d pipeline.Dependency) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.breakers[d].hasFailedLately()
}

// claimedSinceLastCall reports whether this relay has claimed events since the previous call.
func (c *causes) claimedSinceLastCall() (hasClaimed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasClaimed, c.hasClaimed = c.hasClaimed, false
	return hasClaimed
}

// explain returns the verdict for a symptom with its most likely cause. It looks, in this order,
// for a tripped circuit breaker, a locked journal, a breaker that was reset lately, a problem of
// the schema registry, a failed settle, partitions that are out, and a finding of the schema check.
func (c *causes) explain(symptom problem.Code) report.Publishing {
	if symptom == problem.RowsHidden {
		return report.Publishing{Code: symptom, Cause: problem.RowSecurity}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	tripped, isTripped := c.blameBreaker(symptom, true)
	// A lock timeout trips the breaker with DatabaseFailed, and the lock explains more than that code.
	if locked := c.journal.finding; locked != nil && (!isTripped || tripped.Cause == problem.DatabaseFailed) {
		return report.Publishing{Code: symptom, Cause: locked.Code, Details: locked.Details}
	}
	if isTripped {
		return tripped
	}
	if reset, wasTripped := c.blameBreaker(symptom, false); wasTripped {
		return reset
	}
	if code := c.registry.Code; code != "" && code != problem.OK {
		return report.Publishing{Code: symptom, Cause: code, Dependency: string(pipeline.SchemaRegistry), Details: c.registry.Details}
	}
	if symptom == problem.RowsNotServed && c.unsettled.Code != "" {
		return report.Publishing{
			Code:       symptom,
			Cause:      c.unsettled.Code,
			Dependency: string(pipeline.Database),
			Details:    c.unsettled.Details,
		}
	}
	if symptom == problem.RowsNotServed && c.partitions.hasFailedLately() {
		return report.Publishing{Code: symptom, Cause: problem.TopicUnavailable, Dependency: string(pipeline.Broker)}
	}
	for _, code := range explainingFindings[symptom] {
		if slices.ContainsFunc(c.findings, func(f problem.Problem) bool { return f.Code == code && !isAboutJournal(f) }) {
			return report.Publishing{Code: symptom, Cause: code}
		}
	}
	return report.Publishing{Code: symptom, Cause: problem.CauseUnknown}
}

func (c *causes) blameBreaker(symptom problem.Code, isTripped bool) (verdict report.Publishing, found bool) {
	for _, d := range []pipeline.Dependency{pipeline.Database, pipeline.TableOwnership, pipeline.Broker} {
		if b := c.breakers[d]; b.hasFailedLately() && b.resetAt.IsZero() == isTripped {
			return report.Publishing{Code: symptom, Cause: b.cause.Code, Dependency: string(d), Details: b.cause.Details}, true
		}
	}
	return report.Publishing{}, false
}

// isAboutJournal is true for a finding of the schema check about locks on the journal. explain
// ignores such a finding, because WatchJournal has more recent knowledge of those locks.
func isAboutJournal(f problem.Problem) bool { return slices.Contains(f.Details, problem.DetailJournal) }
