package publish

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// A topic that takes no records must not delay the others. Its events get a RetriableError, and so leave the queue. An event
// topic is one that a row names instead of the fleet's.

// The retries of a failing partition end after these times if other topics wait for them. Both allow for an ordinary change of
// leader. The second is longer, because giving up on an unknown outcome can cause duplicates.
const patience, patienceIfUnknown = 300 * time.Millisecond, 700 * time.Millisecond

// unusable returns the outcome for a topic whose name is invalid or that the broker refused recently.
func (d *delivery) unusable(name string) (event.Outcome, bool) {
	switch {
	case name == "":
		return event.Outcome{Kind: event.PermanentError, Reason: "the event names no topic, and the fleet has none"}, true
	case name != d.config.Topic && !wire.IsLegalName(name):
		return event.Outcome{Kind: event.PermanentError, Reason: "the event's own topic has an invalid name"}, true
	default:
		return d.config.Cluster.topics.cached(allPartitions(name))
	}
}

// concernsTopic reports whether other topics may work despite err. A relay that cannot reach a leader of the fleet's topic
// must trip its circuit breaker, so that other relays take over.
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
	switch delaysOthers, isIsolated := d.config.Cluster.topics.standing(q.target.Topic); {
	case !delaysOthers:
		return d.config.RetryFor
	case len(q.chunks) > 0 && q.chunks[0].mayBeAppended && !isIsolated:
		return min(d.config.RetryFor, patienceIfUnknown)
	case !isIsolated:
		return min(d.config.RetryFor, patience)
	default:
		return 0
	}
}

func (d *delivery) noteFailure(to wire.TopicPartition, err error) {
	if !d.mayIsolate(to.Topic, err) {
		return
	}
	if d.config.Cluster.topics.rowsAreAtFault(to.Topic, err) {
		to.Partition = wholeTopic
	}
	d.config.Cluster.topics.failed(to, err)
	d.config.Cluster.signal()
}

// refuse handles a failure of a topic or partition. A missing or forbidden event topic refuses its events at once. Other
// errors may affect every topic, and are left to resolveTopicFailures.
func (d *delivery) refuse(f topicFailure) {
	d.noteFailure(f.target, f.err)
	if !d.config.Cluster.topics.rowsAreAtFault(f.target.Topic, f.err) {
		d.topicFailures = append(d.topicFailures, f)
		return
	}
	outcome, _ := d.config.Cluster.topics.isolate(allPartitions(f.target.Topic), f.err)
	d.setOutcome(f.unsent, outcome)
}

// topicFailure holds the events of a failed partition until the extent of the outage is known.
type topicFailure struct {
	target          wire.TopicPartition
	unknown, unsent []int
	err             error
}

// resolveTopicFailures postpones the events of failed partitions if another topic works. Otherwise the failure is a problem of
// the cluster. Neither uses up an attempt.
func (d *delivery) resolveTopicFailures(s *session) {
	for _, f := range d.topicFailures {
		outcome, isIsolated := d.config.Cluster.topics.isolate(f.target, f.err)
		if !isIsolated {
			d.recordProblem(fmt.Sprintf("send to topic %q", f.target.Topic), f.err)
			continue
		}
		d.setOutcome(f.unknown, outcome)
		d.setOutcome(f.unsent, outcome)
		delete(s.topics, f.target.Topic) // The next try has no retries, so it needs the current leaders.
	}
}

// eventTopicOutcome is always a RetriableError: the topic may yet be created or fixed.
func eventTopicOutcome(topic string, err error) event.Outcome {
	switch wire.Classify(err).Code {
	case problem.TopicMissing:
		return event.Outcome{Kind: event.RetriableError, Reason: "the event's own topic does not exist"}
	case problem.TopicForbidden:
		return event.Outcome{Kind: event.RetriableError, Reason: fmt.Sprintf("the broker does not let the relay write to the event's own topic %q: grant Write and Describe on it", topic)}
	default:
		return event.Outcome{Kind: event.RetriableError, Reason: "the event's own topic cannot be written to now: " + wire.BrokerReason(err)}
	}
}

const (
	// missingFor is how long a missing or forbidden event topic is not asked for again.
	missingFor = 5 * time.Second
	// The events of an unavailable topic wait for a quarter of its outage so far, within these bounds. No request is sent for
	// the shorter time.
	minRetryAfter, maxRetryAfter = time.Second, 30 * time.Second
	// failingFor covers the longest wait between two probes of a tripped circuit breaker.
	failingFor = 8 * time.Second
	// retryMargin is how late a retry may be before its topic counts as no longer used.
	retryMargin = 15 * time.Second
	// usedFor is how long a topic counts as one of the fleet's after its last event.
	usedFor = 10 * time.Minute
	// maxTopics bounds the memory if rows keep naming new topics.
	maxTopics = 10_000
	// wholeTopic stands for all partitions.
	wholeTopic = -1
)

// FailingTopic names a topic that takes no records, in one partition or all.
type FailingTopic struct {
	Topic string
	Code  problem.Code
	// Cause is the meaning of the broker's error code. The broker's own message may quote a record.
	Cause string
}

func allPartitions(topic string) wire.TopicPartition {
	return wire.TopicPartition{Topic: topic, Partition: wholeTopic}
}

// topicHealth knows the topics that a relay uses, and their failures. It tells the outage of one topic from that of all.
type topicHealth struct {
	fleetTopic          string
	maxBackoff          time.Duration
	fleetTopicHasWorked atomic.Bool

	mu     sync.Mutex
	byName map[string]*topicState
}

type topicState struct {
	usedAt time.Time
	// failures is by partition, until that accepts records or the failure expires.
	failures map[int32]*partitionFailure
}

type partitionFailure struct {
	first, last time.Time
	err         error
	// isIsolated: its events wait, and the other topics continue.
	isIsolated bool
	// outcome is given to events without a request, until cachedUntil.
	outcome     event.Outcome
	cachedUntil time.Time
}

// rowsAreAtFault tells a mistake in the rows, which counts attempts, from an outage.
func (h *topicHealth) rowsAreAtFault(topic string, err error) bool {
	return topic != h.fleetTopic && wire.IsTopicError(err)
}

// named needs mu.
func (h *topicHealth) named(name string) *topicState {
	if h.byName[name] == nil {
		if len(h.byName) >= maxTopics {
			clear(h.byName)
		}
		h.byName[name] = &topicState{failures: map[int32]*partitionFailure{}}
	}
	return h.byName[name]
}

func (h *topicHealth) use(names []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for _, name := range names {
		if h.byName[name] != nil || wire.IsLegalName(name) {
			h.named(name).usedAt = now
		}
	}
}

func (h *topicHealth) accepted(to wire.TopicPartition) {
	if to.Topic == h.fleetTopic {
		h.fleetTopicHasWorked.Store(true)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.byName[to.Topic]; t != nil {
		delete(t.failures, to.Partition)
		delete(t.failures, wholeTopic)
	}
}

func (h *topicHealth) failed(to wire.TopicPartition, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.record(to, err)
}

// record needs mu.
func (h *topicHealth) record(to wire.TopicPartition, err error) *partitionFailure {
	failures, now := h.named(to.Topic).failures, time.Now()
	if failures[to.Partition] == nil {
		failures[to.Partition] = &partitionFailure{first: now}
	}
	f := failures[to.Partition]
	f.last, f.err = now, err
	return f
}

// isolate returns the outcome for the events of a failed partition. It reports false for an outage of every topic.
func (h *topicHealth) isolate(to wire.TopicPartition, err error) (event.Outcome, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.record(to, err)
	switch {
	case h.rowsAreAtFault(to.Topic, err):
		f.isIsolated, f.outcome, f.cachedUntil = true, eventTopicOutcome(to.Topic, err), f.last.Add(missingFor)
	case h.hasWorkingTopicBeside(to.Topic):
		f.isIsolated, f.cachedUntil = true, f.last.Add(minRetryAfter)
		f.outcome = event.Outcome{
			Kind: event.RetriableError, Reason: fmt.Sprintf("the event's topic %q cannot be written to now: %s", to.Topic, wire.BrokerReason(err)),
			RetryAfter: min(max(f.last.Sub(f.first)/4, minRetryAfter), maxRetryAfter),
		}
	default:
		f.isIsolated = false
	}
	return f.outcome, f.isIsolated
}

// isolateAfterProbe caches no outcome, because a probe fails for a single partition too.
func (h *topicHealth) isolateAfterProbe(to wire.TopicPartition, err error) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.record(to, err)
	f.isIsolated = h.hasWorkingTopicBeside(to.Topic)
	return f.isIsolated
}

// cached returns the outcome for a partition that has just refused records.
func (h *topicHealth) cached(to wire.TopicPartition) (event.Outcome, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.byName[to.Topic]; t != nil {
		if f := t.failures[to.Partition]; f != nil && f.isIsolated && time.Now().Before(f.cachedUntil) {
			return f.outcome, true
		}
	}
	return event.Outcome{}, false
}

// standing reports whether other topics would wait for retries of this one, and whether it is known to refuse records.
func (h *topicHealth) standing(name string) (delaysOthers, isIsolated bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, f := range h.named(name).failures {
		isIsolated = isIsolated || f.isIsolated
	}
	return h.hasWorkingTopicBeside(name), isIsolated
}

// hasWorkingTopicBeside needs mu. The fleet's topic counts even without events.
func (h *topicHealth) hasWorkingTopicBeside(name string) bool {
	if h.fleetTopic != "" && name != h.fleetTopic && !h.isFailing(h.fleetTopic) {
		return true
	}
	for other, t := range h.byName {
		if other != name && time.Since(t.usedAt) < usedFor && !h.isFailing(other) {
			return true
		}
	}
	return false
}

// isFailing needs mu. An outage soon counts as over, or a topic that has recovered would never get its turn.
func (h *topicHealth) isFailing(name string) bool {
	t := h.byName[name]
	if t == nil {
		return false
	}
	for _, f := range t.failures {
		if time.Since(f.last) < failingFor || h.rowsAreAtFault(name, f.err) {
			return true
		}
	}
	return false
}

// state also forgets the failures that no retry has confirmed: their rows are gone, or another relay has them.
func (h *topicHealth) state() (failing []FailingTopic, noTopicWorks, hasFailures bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var lastFailed string
	for name, t := range h.byName {
		maps.DeleteFunc(t.failures, func(_ int32, f *partitionFailure) bool {
			if h.rowsAreAtFault(name, f.err) {
				return time.Since(f.last) > h.maxBackoff+retryMargin
			}
			return time.Since(f.last) > maxRetryAfter+retryMargin
		})
		if len(t.failures) == 0 {
			continue
		}
		hasFailures = true
		if h.isFailing(name) {
			lastFailed = name
		}
		if f := t.firstIsolated(); f != nil {
			failing = append(failing, FailingTopic{Topic: name, Code: wire.Classify(f.err).Code, Cause: wire.MeaningOf(f.err)})
		}
	}
	slices.SortFunc(failing, func(a, b FailingTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	return failing, lastFailed != "" && !h.hasWorkingTopicBeside(lastFailed), hasFailures
}

func (t *topicState) firstIsolated() *partitionFailure {
	for _, partition := range slices.Sorted(maps.Keys(t.failures)) {
		if f := t.failures[partition]; f.isIsolated {
			return f
		}
	}
	return nil
}
