package wire

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// Cluster is what the clients of one relay or command know of the Kafka cluster in use. It keeps
// them all in the same cluster; see "One cluster" in doc.go. The zero value knows nothing yet. It
// is safe for concurrent use.
type Cluster struct {
	// OnDispute is called when a dispute begins. It must not block, and may be nil.
	OnDispute func()

	// generation rises when a dispute begins or the cluster changes. A client of an earlier generation
	// must fetch fresh metadata before it sends anything else.
	generation atomic.Int64
	// unanswered has the servers that have not answered their latest survey, with its time.Time.
	unanswered sync.Map
	// hasWarned is set from the warning about silent bootstrap servers until one of them is used.
	hasWarned atomic.Bool

	mu sync.Mutex
	// id is empty until a broker has named one.
	id string
	// isDisputed is set from an answer with another id until fresh answers agree. suspects are the
	// advertised addresses that have given such an answer, and disagreeing are two fresh answers.
	isDisputed  bool
	suspects    []string
	disagreeing []Answer
	// learnt is the latest metadata of the cluster in use.
	learnt metadata
	// silence is the failure of the latest try of the bootstrap servers, or nil if one has answered.
	silence error
	// surveyed is closed when the latest shared survey has ended, which began at surveyedAt.
	surveyed   <-chan struct{}
	surveyedAt time.Time
}

// Answer is the cluster id that an address has named. The id is empty if its broker has none.
type Answer struct{ Address, ClusterID string }

func (a Answer) contradicts(other Answer) bool {
	return a.ClusterID != "" && other.ClusterID != "" && a.ClusterID != other.ClusterID
}

// metadata is an answer with the advertised addresses of the cluster's brokers, and some topics.
type metadata struct {
	Answer
	brokers []string
	topics  []*sarama.TopicMetadata
}

// Dispute reports whether a mismatch of cluster ids is unresolved. Once fresh answers have shown it
// too, it returns two of them.
func (k *Cluster) Dispute() (disagreeing []Answer, isDisputed bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.disagreeing, k.isDisputed
}

// note compares the answer of a bootstrap server with the cluster in use.
func (k *Cluster) note(a Answer) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.compare(a)
}

// compare needs the lock.
func (k *Cluster) compare(a Answer) {
	k.id = cmp.Or(k.id, a.ClusterID)
	if a.contradicts(Answer{ClusterID: k.id}) {
		k.beginDispute()
	}
}

// suspect begins a dispute about an advertised address that leads to another cluster.
func (k *Cluster) suspect(address string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.Contains(k.suspects, address) {
		k.suspects = append(k.suspects, address)
	}
	k.beginDispute()
}

// beginDispute needs the lock.
func (k *Cluster) beginDispute() {
	if k.isDisputed {
		return
	}
	k.isDisputed = true
	k.generation.Add(1)
	if k.OnDispute != nil {
		k.OnDispute()
	}
}

// join returns the generation for a client that has bootstrapped from m. In a dispute it returns
// the suspects that m still advertises instead, which must be asked again.
func (k *Cluster) join(m metadata) (generation int64, suspects []string, isDisputed bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.compare(m.Answer)
	suspects = slices.DeleteFunc(slices.Clone(k.suspects), func(address string) bool { return !slices.Contains(m.brokers, address) })
	return k.generation.Load(), suspects, k.isDisputed
}

// judge ends the dispute if fresh answers agree, and makes their cluster the one in use. Otherwise
// the error is a problem that names two of them.
func (k *Cluster) judge(fresh []Answer) (generation int64, _ error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.disagreeing = disagreeing(fresh)
	if pair := k.disagreeing; pair != nil {
		k.beginDispute()
		err := fmt.Errorf("brokers of two Kafka clusters answer: %s is in cluster %q, but %s is in cluster %q; "+
			"correct kafka.bootstrapServers, the addresses behind their names, or the advertised listeners",
			pair[0].Address, pair[0].ClusterID, pair[1].Address, pair[1].ClusterID)
		return 0, problem.WithCode(problem.BrokerFailed, unsentError{err}, problem.DetailTwoClusters)
	}
	k.isDisputed, k.suspects = false, nil
	for _, a := range fresh {
		if a.contradicts(Answer{ClusterID: k.id}) {
			k.id = a.ClusterID
			k.generation.Add(1)
		}
	}
	return k.generation.Load(), nil
}

// disagreeing returns the first two answers that contradict each other, sorted by address, or nil.
func disagreeing(answers []Answer) []Answer {
	for _, a := range answers {
		if i := slices.IndexFunc(answers, a.contradicts); i >= 0 {
			return slices.SortedFunc(slices.Values([]Answer{a, answers[i]}), byAddress)
		}
	}
	return nil
}

func byAddress(a, b Answer) int { return strings.Compare(a.Address, b.Address) }

func (k *Cluster) isInUse(id string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.isDisputed && k.id == id
}

// learn keeps the brokers that a client has seen, unless that client is outdated.
func (k *Cluster) learn(m metadata, generation int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if generation == k.generation.Load() {
		k.learnt = m
	}
}

// fallback returns the learnt brokers that are no bootstrap servers, and the field silence.
func (k *Cluster) fallback(bootstrapServers []string) (learnt metadata, silence error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	learnt = k.learnt
	isBootstrapServer := func(address string) bool { return slices.Contains(bootstrapServers, address) }
	learnt.brokers = slices.DeleteFunc(slices.Clone(learnt.brokers), isBootstrapServer)
	return learnt, k.silence
}

func (k *Cluster) setSilence(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.silence = err
}
