package publish

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

const (
	// missingFor is how long a missing or forbidden event topic is not asked for again.
	missingFor = 5 * time.Second
	// The events of an unavailable topic wait for a quarter of its outage so far, within these bounds.
	// For at least minRetryAfter, further events for the failing partition are postponed without a
	// request.
	minRetryAfter, maxRetryAfter = time.Second, 30 * time.Second
	// electionTime is how long a partition may be without a leader before its events are postponed.
	electionTime = 5 * time.Second
	// failingFor is how long a topic or partition counts as failing after its last failure. It covers
	// the longest wait between two probes of a tripped circuit breaker.
	failingFor = 8 * time.Second
	// retryMargin is added to the longest wait for a retry. A failure that has not recurred by then is
	// forgotten.
	retryMargin = 15 * time.Second
	// usedFor is how long a topic counts as in use after its last event. Only a topic that is in use
	// can serve as evidence that the cluster still works while another topic fails.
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
	// Cause explains the broker's error code. It leaves out the broker's own message, because that may
	// quote a record.
	Cause string
	// Partitions are the failing ones, in ascending order. They are nil if no other partition works.
	Partitions []int32
}

func allPartitions(topic string) wire.TopicPartition {
	return wire.TopicPartition{Topic: topic, Partition: wholeTopic}
}

// topicHealth knows the topics that a relay uses, and their failures. It tells the outage of one
// partition or topic from that of all.
type topicHealth struct {
	fleetTopic          string
	maxBackoff          time.Duration
	fleetTopicHasWorked atomic.Bool

	mu     sync.Mutex
	byName map[string]*topicState
}

type topicState struct {
	usedAt time.Time
	// failures holds the failure of each partition, or of wholeTopic, until it accepts records or the
	// failure expires.
	failures map[int32]*partitionFailure
	// metadata is the newest that any producer has fetched, or nil.
	metadata *wire.Topic
	// acceptedBy is the partition that has last accepted records, at acceptedAt.
	acceptedBy int32
	acceptedAt time.Time
}

type partitionFailure struct {
	first, last time.Time
	err         error
	// isIsolated is set if the partition's events are postponed while other partitions or topics
	// continue.
	isIsolated bool
	// outcome is given to events without a request, until cachedUntil.
	outcome     event.Outcome
	cachedUntil time.Time
}

// rowsAreAtFault reports whether err says that an event topic is missing or forbidden. That is a
// mistake in the rows that name the topic, and uses up their attempts, which an outage does not.
func (h *topicHealth) rowsAreAtFault(topic string, err error) bool {
	return topic != h.fleetTopic && wire.IsTopicError(err)
}

// named returns the state of a topic, and creates it if necessary. The caller must hold mu.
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

func (h *topicHealth) described(topics map[string]*wire.Topic) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, metadata := range topics {
		h.named(name).metadata = metadata
	}
}

func (h *topicHealth) accepted(to wire.TopicPartition) {
	if to.Topic == h.fleetTopic {
		h.fleetTopicHasWorked.Store(true)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.byName[to.Topic]
	if t == nil {
		return
	}
	delete(t.failures, to.Partition)
	delete(t.failures, wholeTopic)
	if to.Partition != wholeTopic {
		t.acceptedBy, t.acceptedAt = to.Partition, time.Now()
	}
}

// failed records a failure of a partition or topic. A new failure gets since as its start time,
// which is when its batch began. Partitions that have accepted records of the same batch thus count
// as having worked during the failure.
func (h *topicHealth) failed(to wire.TopicPartition, err error, since time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.record(to, err, since)
}

// record adds or updates the failure of a partition. The caller must hold mu.
func (h *topicHealth) record(to wire.TopicPartition, err error, since time.Time) *partitionFailure {
	failures := h.named(to.Topic).failures
	f := failures[to.Partition]
	if f == nil {
		f = &partitionFailure{first: since}
		failures[to.Partition] = f
	}
	f.last, f.err = time.Now(), err
	return f
}

// isolate records a failure, and returns the outcome that postpones the events of the failed
// partition. For the length of pause, cached gives new events of that partition the same outcome.
// isolate reports false if no other partition or topic works, which is an outage of the broker.
func (h *topicHealth) isolate(to wire.TopicPartition, err error, pause time.Duration) (event.Outcome, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.record(to, err, time.Now())
	var failing string
	switch {
	case h.rowsAreAtFault(to.Topic, err):
		f.isIsolated, f.outcome, f.cachedUntil = true, eventTopicOutcome(to.Topic, err), f.last.Add(missingFor)
		return f.outcome, true
	case h.byName[to.Topic].hasWorkingPartitionBeside(to.Partition):
		failing = fmt.Sprintf("partition %d of topic %q", to.Partition, to.Topic)
	case h.hasWorkingTopicBeside(to.Topic):
		failing = fmt.Sprintf("topic %q", to.Topic)
	default:
		f.isIsolated = false
		return f.outcome, false
	}
	f.isIsolated = true
	if end := f.last.Add(pause); end.After(f.cachedUntil) {
		f.cachedUntil = end
	}
	f.outcome = event.Outcome{
		Kind:       event.RetriableError,
		Reason:     event.Postponed + "the event's " + failing + " cannot be written to now: " + wire.BrokerReason(err),
		RetryAfter: min(max(f.last.Sub(f.first)/4, minRetryAfter), maxRetryAfter),
	}
	return f.outcome, true
}

// isolateAfterProbe records a failed probe of a topic, and reports whether another topic works.
// Unlike isolate it caches no outcome: a probe can fail because of a single partition, and the
// outcome would postpone the events of all partitions.
func (h *topicHealth) isolateAfterProbe(to wire.TopicPartition, err error) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.record(to, err, time.Now())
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

// forKeyless returns the partitions of a topic that should take events without a key, and never
// none.
func (h *topicHealth) forKeyless(name string, metadata *wire.Topic) []int32 {
	h.mu.Lock()
	defer h.mu.Unlock()
	choice := metadata.Writable
	if t := h.byName[name]; t != nil && len(t.failures) > 0 {
		choice = slices.DeleteFunc(slices.Clone(choice), func(partition int32) bool {
			f := t.failures[partition]
			return f != nil && (time.Since(f.last) < failingFor || time.Now().Before(f.cachedUntil))
		})
	}
	if len(choice) == 0 {
		return metadata.Partitions
	}
	return choice
}

// hasFailedSince reports whether any producer of the relay has had a failure on the topic after at.
// Metadata from before that may name a former leader.
func (h *topicHealth) hasFailedSince(name string, at time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.byName[name]; t != nil {
		for _, f := range t.failures {
			if f.last.After(at) {
				return true
			}
		}
	}
	return false
}

// standing is what a failure of one partition means for the others.
type standing struct {
	// hasWorkingPartition is set if another partition of the same topic works. delaysOthers is set if
	// another partition or another topic works, whose events would have to wait for the retries.
	hasWorkingPartition, delaysOthers bool
	// isIsolated is set if the events of the partition, or of its whole topic, are already being
	// postponed.
	isIsolated bool
	// mayBeElection is set while the failure is recent, and looks like a change of leader.
	mayBeElection bool
}

func (h *topicHealth) standing(of wire.TopicPartition) (s standing) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.named(of.Topic)
	s.hasWorkingPartition = t.hasWorkingPartitionBeside(of.Partition)
	s.delaysOthers = s.hasWorkingPartition || h.hasWorkingTopicBeside(of.Topic)
	f := t.failures[of.Partition]
	hasLostLeader := f != nil && (t.isLeaderless(of.Partition) || errors.Is(f.err, sarama.ErrNotLeaderForPartition))
	if f != nil && (s.hasWorkingPartition || hasLostLeader) {
		s.isIsolated = f.isIsolated
		s.mayBeElection = !f.isIsolated && time.Since(f.first) < electionTime
	} else {
		s.isIsolated = t.firstIsolated() != nil
	}
	return s
}

func (t *topicState) isLeaderless(partition int32) bool {
	return t.metadata != nil && partition != wholeTopic && t.metadata.InSync[partition] == 0
}

// hasWorkingPartitionBeside reports whether a partition lacks a leader or replicas while another
// partition of the topic works. The absence of failures is no proof of that, because a partition
// that gets no records may be just as broken. The other partition must have accepted records since
// the failure began, or have more replicas in sync.
func (t *topicState) hasWorkingPartitionBeside(failing int32) bool {
	f := t.failures[failing]
	lacksReplicas := f != nil && wire.LacksReplicas(f.err)
	if !lacksReplicas || failing == wholeTopic || t.metadata == nil {
		return false
	}
	inSync := t.metadata.InSync
	if t.acceptedAt.After(f.first) && t.failures[t.acceptedBy] == nil && inSync[t.acceptedBy] > 0 {
		return true
	}
	for partition, replicas := range inSync {
		if replicas > inSync[failing] && t.failures[partition] == nil {
			return true
		}
	}
	return false
}

// hasWorkingTopicBeside reports whether another topic is in use and not failing. The fleet's topic
// counts as in use even without events. The caller must hold mu.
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

// isFailing reports whether a topic fails as a whole, and so cannot show that the cluster works. An
// outage counts only for failingFor after its last failure, because otherwise no batch would find
// out that the topic has recovered. A missing or forbidden topic that rows name counts until its
// failure is forgotten. The caller must hold mu.
func (h *topicHealth) isFailing(name string) bool {
	t := h.byName[name]
	if t == nil {
		return false
	}
	for partition, f := range t.failures {
		isTopicOutage := time.Since(f.last) < failingFor && !t.hasWorkingPartitionBeside(partition)
		if isTopicOutage || h.rowsAreAtFault(name, f.err) {
			return true
		}
	}
	return false
}

// state returns the topics' share of a ClusterSnapshot. It first forgets the failures that have not
// recurred although a retry was due: their rows are gone, or another relay has them.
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
			failing = append(failing, FailingTopic{
				Topic: name, Code: wire.Classify(f.err).Code, Cause: wire.MeaningOf(f.err), Partitions: t.isolatedPartitions(),
			})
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

// isolatedPartitions returns the partitions whose events are being postponed, in ascending order.
// It returns nil if no other partition of the topic is known to work.
func (t *topicState) isolatedPartitions() (partitions []int32) {
	isPartial := false
	for _, partition := range slices.Sorted(maps.Keys(t.failures)) {
		if t.failures[partition].isIsolated && partition != wholeTopic {
			partitions = append(partitions, partition)
			isPartial = isPartial || t.hasWorkingPartitionBeside(partition)
		}
	}
	if !isPartial {
		return nil
	}
	return partitions
}
