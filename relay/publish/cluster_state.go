package publish

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// ClusterState is what the producers of a relay have learned about the cluster: its id and brokers,
// which topics refuse records, how large a request may be, how much the link carries, and how long
// brokers have throttled them.
type ClusterState struct {
	identity   wire.Cluster
	answeredAt atomic.Int64 // Unix nanoseconds
	link       link
	topics     topicHealth
	requests   requestLimit
	window     window
	throttling throttling
	changed    chan struct{}
}

// NewClusterState returns the state for the producers of one Config. maxBackoff is the longest wait
// of the retry policy.
func NewClusterState(fleetTopic string, maxBackoff time.Duration) *ClusterState {
	c := &ClusterState{
		topics:  topicHealth{fleetTopic: fleetTopic, maxBackoff: maxBackoff, byName: map[string]*topicState{}},
		changed: make(chan struct{}, 1),
	}
	c.identity.OnDispute = c.signal
	return c
}

// Changed signals that a producer has met a failing topic, a limit on the size of requests,
// throttling, or a broker of another cluster.
func (c *ClusterState) Changed() <-chan struct{} { return c.changed }

func (c *ClusterState) signal() {
	select {
	case c.changed <- struct{}{}:
	default: // A signal is pending.
	}
}

// ClusterSnapshot is a ClusterState at one moment.
type ClusterSnapshot struct {
	// FailingTopics are the topics whose events wait while others continue, sorted by name.
	FailingTopics []FailingTopic
	// NoTopicWorks is set if a topic fails and the producers know of no other that works. AddTopics
	// may change that.
	NoTopicWorks bool
	// RequestSize is the last limit that was measured, or zero.
	RequestSize RequestSize
	// Throttled is the total time so far in which any broker has throttled any producer.
	Throttled time.Duration
	// IsDisputed is set from a mismatch of cluster ids until fresh answers agree. Disagreeing has two
	// fresh answers that do not, if there are any.
	IsDisputed  bool
	Disagreeing []wire.Answer
	// IsSettled is set if the state cannot change until Changed signals, so that a caller need not
	// poll.
	IsSettled bool
}

// Snapshot returns the current state.
func (c *ClusterState) Snapshot() ClusterSnapshot {
	var s ClusterSnapshot
	var hasFailures, isThrottled bool
	s.FailingTopics, s.NoTopicWorks, hasFailures = c.topics.state()
	s.Throttled, isThrottled = c.throttling.elapsed()
	s.Disagreeing, s.IsDisputed = c.identity.Dispute()
	s.RequestSize, s.IsSettled = c.requests.measured(), !hasFailures && !isThrottled && !s.IsDisputed
	return s
}

// AddTopics tells the producers which topics have events in the table. These topics count as in
// use, so that the failure of another topic is not treated as an outage of all topics.
func (c *ClusterState) AddTopics(names []string) { c.topics.use(names) }

// FleetTopicHasWorked reports whether the fleet's topic has ever passed a probe or accepted
// records. It is true if the fleet has no topic.
func (c *ClusterState) FleetTopicHasWorked() bool {
	return c.topics.fleetTopic == "" || c.topics.fleetTopicHasWorked.Load()
}

// Window returns how many bytes a claim should have at most. It is unlimited unless the link to the
// brokers has lately held a batch up.
func (c *ClusterState) Window() int64 { return c.window.claimBytes() }

// AnsweredAt returns when a broker last sent anything to one of the producers.
func (c *ClusterState) AnsweredAt() time.Time { return time.Unix(0, c.answeredAt.Load()) }

func (c *ClusterState) noteAnswer() { c.answeredAt.Store(time.Now().UnixNano()) }

func (c *ClusterState) noteThrottling(end time.Time) {
	if c.throttling.extend(end) {
		c.signal()
	}
}

// throttling adds up the time in which any producer of a relay is throttled.
type throttling struct {
	mu sync.Mutex
	// total is counted in advance: it includes the time that is still left until end.
	total time.Duration
	end   time.Time
}

// extend reports whether throttling now ends later.
func (t *throttling) extend(end time.Time) bool {
	if end.IsZero() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	added := min(time.Until(end), end.Sub(t.end))
	if added > 0 {
		t.total, t.end = t.total+added, end
	}
	return added > 0
}

func (t *throttling) elapsed() (total time.Duration, isThrottled bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	left := max(0, time.Until(t.end))
	return t.total - left, left > 0
}
