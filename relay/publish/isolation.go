package publish

import (
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// This file keeps a topic or partition that takes no records from delaying the others. Its events
// get a RetriableError, so that claims pass over them until their retry is due. An event topic is
// one that a row names instead of the fleet's.

// partitionRetryTime is how long a failing partition is retried while the events of other
// partitions or topics wait for it. It allows for an ordinary change of leader. A chunk with an
// unknown outcome is retried for longer, because giving up can cause duplicates. That chunk gets at
// least electionTime if the leader may be changing or another partition of its topic works, and
// otherwise unknownChunkRetryTime. retryFor has the exceptions.
const partitionRetryTime, unknownChunkRetryTime = 300 * time.Millisecond, 700 * time.Millisecond

// unusable returns the outcome for a topic whose name is invalid or that the broker refused
// recently.
func (d *delivery) unusable(name string) (event.Outcome, bool) {
	switch {
	case name == "":
		return event.Outcome{Kind: event.PermanentError, Reason: problem.WhyNoTopic}, true
	case name != d.config.Topic && !wire.IsLegalName(name):
		return event.Outcome{Kind: event.PermanentError, Reason: problem.WhyIllegalTopic}, true
	default:
		return d.config.Cluster.topics.cached(allPartitions(name))
	}
}

// concernsTopic reports whether err may be confined to this topic, so that other topics can still
// work. An unreachable leader of the fleet's topic does not count as such: the relay must then trip
// its circuit breaker, so that other relays take over.
func (c Config) concernsTopic(topic string, err error) bool {
	if wire.IsDialError(err) {
		return topic != c.Topic
	}
	return wire.MaySpareOtherTopics(err)
}

func (d *delivery) mayIsolate(topic string, err error) bool {
	return !d.isClusterUnreachable && d.config.concernsTopic(topic, err)
}

// retryFor is how long the first chunk of a failed queue is retried.
func (d *delivery) retryFor(q *queue) time.Duration {
	if !d.mayIsolate(q.target.Topic, q.err) {
		return d.config.RetryFor
	}
	standing := d.config.Cluster.topics.standing(q.target)
	isUnknown := len(q.chunks) > 0 && q.chunks[0].mayBeAppended
	isTurnedAway := isUnknown && q.chunks[0].isTurnedAway
	switch {
	case !standing.delaysOthers:
		return d.config.RetryFor
	case standing.isIsolated && isTurnedAway && !wire.IsRefusedByPartition(q.err):
		// So far only a former leader has answered. A short retry can reach the new leader, whose refusal
		// lets releaseIfTurnedAway take the chunk out of the journal entry.
		return partitionRetryTime
	case standing.isIsolated:
		return 0
	case isUnknown && (standing.hasWorkingPartition || standing.mayBeElection):
		return max(d.config.RetryFor, electionTime)
	case isUnknown:
		return min(d.config.RetryFor, unknownChunkRetryTime)
	default:
		return min(d.config.RetryFor, partitionRetryTime)
	}
}

func (d *delivery) noteFailure(to wire.TopicPartition, err error) {
	if !d.mayIsolate(to.Topic, err) {
		return
	}
	if d.config.Cluster.topics.rowsAreAtFault(to.Topic, err) {
		to.Partition = wholeTopic
	}
	d.config.Cluster.topics.failed(to, err, d.began)
	d.config.Cluster.signal()
}

// refuse handles a failure of a topic or partition. A missing or forbidden event topic refuses its
// events at once. Other errors may affect every topic, and are left to resolveTopicFailures.
func (d *delivery) refuse(f topicFailure) {
	d.noteFailure(f.target, f.err)
	if !d.config.Cluster.topics.rowsAreAtFault(f.target.Topic, f.err) {
		d.topicFailures = append(d.topicFailures, f)
		return
	}
	outcome, _ := d.config.Cluster.topics.isolate(allPartitions(f.target.Topic), f.err, 0)
	d.setOutcome(f.unsent, outcome)
}

// topicFailure holds the events of a failed partition until the extent of the outage is known.
type topicFailure struct {
	target wire.TopicPartition
	// unknown is the chunk that may have been appended, or nil.
	unknown *chunk
	unsent  []int
	err     error
}

// resolveTopicFailures postpones the events of failed partitions if another partition or topic
// works. Otherwise the failure is a problem of the cluster. Neither uses up an attempt.
func (d *delivery) resolveTopicFailures() {
	for _, f := range d.topicFailures {
		standing := d.config.Cluster.topics.standing(f.target)
		if standing.delaysOthers && standing.mayBeElection {
			continue // The events stay as they are, and the next claim brings them again.
		}
		if isPostponed := d.postpone(f, standing); !isPostponed {
			d.recordProblem(fmt.Sprintf("send to topic %q", f.target.Topic), f.err)
		}
	}
}

// postpone gives the events of a failed partition an outcome that retries them later and costs no
// attempt. It changes no outcome and reports false if no other partition or topic works.
func (d *delivery) postpone(f topicFailure, standing standing) bool {
	pause := minRetryAfter
	if d.journal != nil && f.unknown != nil {
		// The partition gets no new events for longer than usual. They might get an unknown outcome too,
		// and their open entries would block further shards. The repeats of this batch's entry will show
		// when the partition works again.
		pause = d.config.ReplicationTimeout + failingFor
	}
	outcome, isIsolated := d.config.Cluster.topics.isolate(f.target, f.err, pause)
	if !isIsolated {
		return false
	}
	if f.unknown != nil {
		unknown := outcome
		unknown.MayBePublished = true
		d.setOutcome(f.unknown.events, unknown)
	}
	for _, i := range f.unsent {
		// An event without an order stays unsent, and goes to a working partition with the next claim.
		if d.events[i].OrderKey() != nil || !standing.hasWorkingPartition {
			d.outcomes[i] = outcome
		}
	}
	return true
}

// eventTopicOutcome is always a RetriableError: the topic may yet be created or fixed.
func eventTopicOutcome(topic string, err error) event.Outcome {
	switch wire.Classify(err).Code {
	case problem.TopicMissing:
		return event.Outcome{Kind: event.RetriableError, Reason: problem.WhyTopicMissing}
	case problem.TopicForbidden:
		return event.Outcome{
			Kind: event.RetriableError,
			Reason: fmt.Sprintf(problem.WhyTopicForbidden+"%q: grant Write and Describe on it",
				topic),
		}
	default:
		return event.Outcome{
			Kind:   event.RetriableError,
			Reason: problem.WhyTopicRefuses + wire.BrokerReason(err),
		}
	}
}
