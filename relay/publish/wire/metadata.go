package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

// DefaultMessageBytes is Kafka's default, assumed for a topic whose limit cannot be read.
const DefaultMessageBytes = 1 << 20

// Topic is the metadata of a topic.
type Topic struct {
	// Partitions lists all partitions in ascending order, for hashing keys.
	Partitions []int32
	// Writable lists the partitions with a leader.
	Writable []int32
	// InSync counts the replicas in sync of each partition that has a leader.
	InSync map[int32]int
	// Limit is the maximum batch size in bytes.
	Limit     int
	FetchedAt time.Time
}

// LookUpTopics returns metadata or an error for each topic. Leaderless partitions are not an error,
// because the other partitions are still writable.
func (c *Client) LookUpTopics(ctx context.Context, names []string) (found map[string]*Topic, failed map[string]error) {
	result, err := await(ctx, c, func() (lookupResult, error) { return c.lookUp(names), nil })
	failed = map[string]error{}
	for _, name := range names {
		delete(c.topics, name)
		if reason := cmp.Or(err, result.failed[name]); reason != nil {
			failed[name] = fmt.Errorf("look up topic %q: %w", name, reason)
		}
	}
	maps.Copy(c.topics, result.found)
	c.setLimits(ctx, result.found)
	return result.found, failed
}

type lookupResult struct {
	found  map[string]*Topic
	failed map[string]error
}

func (c *Client) lookUp(names []string) lookupResult {
	result := lookupResult{map[string]*Topic{}, map[string]error{}}
	err := c.refreshMetadata(names...)
	each := errorsByTopic(err)
	for _, name := range names {
		reason := each[name]
		if len(each) == 0 {
			reason = err
		}
		if reason != nil && !errors.Is(reason, sarama.ErrLeaderNotAvailable) {
			result.failed[name] = reason
		} else if t, err := c.partitions(name); err != nil {
			result.failed[name] = err
		} else {
			result.found[name] = t
		}
	}
	return result
}

// errorsByTopic splits a metadata error. sarama identifies each topic only by a prefix in the
// message.
func errorsByTopic(err error) map[string]error {
	var several interface{ Unwrap() []error }
	if !errors.As(err, &several) {
		return nil
	}
	each := map[string]error{}
	for _, one := range several.Unwrap() {
		if name, _, found := strings.Cut(one.Error(), ": "); found && IsBrokerError(one) && IsLegalName(name) {
			each[name] = one
		}
	}
	return each
}

// partitions reads a topic from sarama's metadata cache.
func (c *Client) partitions(name string) (*Topic, error) {
	all, err := c.sarama.Partitions(name)
	if err != nil {
		return nil, err
	}
	writable, err := c.sarama.WritablePartitions(name)
	if err != nil && !errors.Is(err, sarama.ErrLeaderNotAvailable) {
		return nil, err
	}
	if len(all) == 0 {
		return nil, sarama.ErrLeaderNotAvailable
	}
	inSync := make(map[int32]int, len(writable))
	for _, partition := range writable {
		replicas, _ := c.sarama.InSyncReplicas(name, partition) // Its error says that a replica is down.
		inSync[partition] = max(1, len(replicas))
	}
	return &Topic{Partitions: all, Writable: writable, InSync: inSync, Limit: DefaultMessageBytes, FetchedAt: time.Now()}, nil
}

// knownTopic returns the metadata of a topic, and looks it up only if it is unknown.
func (c *Client) knownTopic(ctx context.Context, name string) (*Topic, error) {
	if known := c.topics[name]; known != nil {
		return known, nil
	}
	found, failed := c.LookUpTopics(ctx, []string{name})
	return found[name], failed[name]
}
