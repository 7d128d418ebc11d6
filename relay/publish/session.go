package publish

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// session is the state that is discarded after a failure of the cluster: connections, metadata,
// producer id and sequence numbers. It is not safe for concurrent use.
type session struct {
	config Config
	client *wire.Client

	producer     event.Producer
	nextSequence map[wire.TopicPartition]int32
	// unacknowledged holds, for each partition, the chunk that has its next sequence numbers and no
	// acknowledgement yet. isEpochSpent is set if no further chunk may be numbered in this epoch.
	unacknowledged map[wire.TopicPartition]*chunk
	isEpochSpent   bool
	// cluster is the cluster that has issued the producer id.
	cluster cluster
	// The next fields serve batches with a journal; see journal.go. producerSince is when the producer
	// id was issued, and term is the journal's term in which it is used.
	producerSince time.Time
	term          uint64
	// usesRepeatEpochs is set if the producer id comes from a journal entry that this session
	// repeats. Its next epoch is then one of those that are reserved for repeats.
	usesRepeatEpochs bool

	topics map[string]*wire.Topic
	// uncompressed is set once the broker has refused a compressed batch as an unsupported format. The
	// session then compresses no further batch.
	uncompressed bool
	// records is reused from batch to batch, but never by another session: a request that has outlived
	// its deadline, and so has ended this session, may still be reading it.
	records recordBuffer
	// borrowers are the sessions of other producers that use this one's connections.
	borrowers map[*Producer]*session
}

// lendTo returns a session for another producer, with the same connections and a producer id of its
// own. The two cannot share an id: the journal entry of this session's last batch may still be
// open, and an id must be in one entry only (invariant 4 of package journal).
func (s *session) lendTo(ctx context.Context, borrower *Producer) (*session, error) {
	if lent := s.borrowers[borrower]; lent != nil {
		return lent, nil
	}
	lent := newSession(s.config, s.client)
	if err := lent.initProducerID(ctx); err != nil {
		return nil, err
	}
	s.borrowers[borrower] = lent
	return lent, nil
}

func newSession(c Config, client *wire.Client) *session {
	return &session{config: c, client: client, topics: map[string]*wire.Topic{}, borrowers: map[*Producer]*session{}}
}

// bootstrap discovers the brokers. It ignores errors of the fleet's topic, which are reported when
// it is used.
func (s *session) bootstrap(ctx context.Context) error {
	if s.config.Topic == "" {
		return s.client.DiscoverBrokers(ctx)
	}
	if err := s.refresh(ctx, []string{s.config.Topic})[s.config.Topic]; err != nil && !wire.IsBrokerError(err) {
		return err
	}
	return nil
}

// Topic metadata is cached this long, or until a send fails. The age limits how long new partitions
// stay unused and, with ordering, how long two relays may send one key to different partitions.
const (
	metadataAge        = 5 * time.Minute
	orderedMetadataAge = 15 * time.Second
)

// topicsNamed returns metadata or an error for each topic. It refreshes all outdated topics in one
// request.
func (s *session) topicsNamed(ctx context.Context, names []string) (map[string]*wire.Topic, map[string]error) {
	var unknown []string
	for _, name := range names {
		if s.isOutdated(name) {
			unknown = append(unknown, name)
		}
	}
	failed := s.refresh(ctx, unknown)
	found := map[string]*wire.Topic{}
	for _, name := range names {
		if failed[name] == nil {
			found[name] = s.topics[name]
		}
	}
	return found, failed
}

func (s *session) isOutdated(name string) bool {
	t, age := s.topics[name], metadataAge
	if s.config.Ordered {
		age = orderedMetadataAge
	}
	if t == nil || time.Since(t.FetchedAt) > age || s.config.Cluster.topics.hasFailedSince(name, t.FetchedAt) {
		return true
	}
	return name == s.config.Topic && s.config.Partitions.differsFrom(len(t.Partitions))
}

// refresh fetches metadata and returns the errors by topic.
func (s *session) refresh(ctx context.Context, names []string) map[string]error {
	if len(names) == 0 {
		return nil
	}
	for _, name := range names {
		delete(s.topics, name)
	}
	found, failed := s.client.LookUpTopics(ctx, names)
	maps.Copy(s.topics, found)
	s.config.Cluster.topics.described(found)
	if t := found[s.config.Topic]; t != nil {
		s.config.Partitions.update(len(t.Partitions))
	}
	return failed
}

// check verifies that the topic exists, that a partition has a leader, and that all leaders are
// reachable. Without a topic it verifies that a broker issues a producer id. A new session does not
// repeat the requests that have opened it, for which a slow broker would leave no time.
func (s *session) check(ctx context.Context, name string, isNew bool) error {
	switch {
	case isNew && name == "":
		return nil
	case name == "":
		if err := s.client.DiscoverBrokers(ctx); err != nil {
			return err
		}
		return s.initProducerID(ctx)
	case !isNew || s.topics[name] == nil:
		if err := s.refresh(ctx, []string{name})[name]; err != nil {
			return err
		}
	}
	var targets []wire.TopicPartition
	for _, partition := range s.topics[name].Writable {
		targets = append(targets, wire.TopicPartition{Topic: name, Partition: partition})
	}
	if len(targets) == 0 {
		return fmt.Errorf("find the leaders of topic %q: %w", name, sarama.ErrLeaderNotAvailable)
	}
	brokers, errs, err := s.client.Leaders(ctx, targets)
	if err := errors.Join(append(errs, err)...); err != nil {
		return fmt.Errorf("find the leaders of topic %q: %w", name, err)
	}
	if err := s.client.Connect(ctx, brokers); err != nil {
		return fmt.Errorf("connect to the leaders of topic %q: %w", name, err)
	}
	return nil
}

// Partitions is the partition count of the fleet's topic, shared by a relay's producers. When one
// producer sees a change, the others refresh before their next batch, so that all map keys to the
// same partitions.
type Partitions struct {
	onChange func(current, previous int)

	mu    sync.Mutex
	count int
}

// NewPartitions returns an empty count that calls onChange for each change. The first call has
// previous 0.
func NewPartitions(onChange func(current, previous int)) *Partitions {
	return &Partitions{onChange: onChange}
}

func (p *Partitions) update(current int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous := p.count
	p.count = current
	if current != previous && p.onChange != nil {
		p.onChange(current, previous)
	}
}

func (p *Partitions) differsFrom(n int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.count != n
}
