package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

// NoTopic is a name that no topic can have.
const NoTopic = "."

// legalName is Kafka's rule for topic names. Other names can have any length and are never sent to
// a broker.
var legalName = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// maxNameBytes is Kafka's limit for a topic name. legalName does not check it, because Go compiles
// a repetition such as {1,249} into that many copies of the pattern.
const maxNameBytes = 249

// IsLegalName reports whether Kafka allows a topic of that name.
func IsLegalName(topic string) bool {
	isReserved := topic == "." || topic == ".."
	return len(topic) <= maxNameBytes && legalName.MatchString(topic) && !isReserved
}

// DiscoverBrokers requests metadata for an invalid topic name, which returns only the brokers.
func (c *Client) DiscoverBrokers(ctx context.Context) error {
	_, err := await(ctx, c, func() (struct{}, error) { return struct{}{}, c.refreshMetadata(NoTopic) })
	if err != nil && !IsBrokerError(err) {
		return fmt.Errorf("find the brokers: %w", err)
	}
	return nil
}

// AskAnyBroker tries the brokers in random order, until one answers with success or with an error
// code. It passes over an address that leads to another cluster, unless no other broker answers.
func (c *Client) AskAnyBroker(ctx context.Context, ask func(*sarama.Broker) error) error {
	err := c.askEachBroker(ctx, ask)
	if c.disputeIfOtherCluster(err) {
		err = c.askEachBroker(ctx, ask)
	}
	return err
}

func (c *Client) askEachBroker(ctx context.Context, ask func(*sarama.Broker) error) error {
	if err := c.awaitCurrent(ctx); err != nil {
		return err
	}
	failures := []error{sarama.ErrOutOfBrokers}
	for _, known := range c.shuffledBrokers() {
		broker, err := await(ctx, c, func() (*sarama.Broker, error) { return c.sarama.Broker(known.ID()) })
		if err == nil {
			err = ask(broker)
		}
		if err == nil || IsBrokerError(err) || ctx.Err() != nil {
			return err
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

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

// setLimits sets the size limit of each topic. Reading it needs the DescribeConfigs permission,
// which few relays have. Without it, the default is assumed, and a batch above the real limit is
// refused and split, which costs some requests.
func (c *Client) setLimits(ctx context.Context, topics map[string]*Topic) {
	if c.limitsUnavailable.Load() || len(topics) == 0 {
		return
	}
	names := slices.Sorted(maps.Keys(topics))
	limits, err := c.TopicSetting(ctx, "max.message.bytes", names...)
	c.limitsUnavailable.Store(len(limits) == 0 && !IsDialError(err)) // A broker that is down has refused nothing.
	for name, t := range topics {
		if limit, err := strconv.Atoi(limits[name]); err == nil && limit > 0 {
			t.Limit = limit
		}
	}
}

// deniesDescribeConfigs reports whether the broker has listed the login's rights without that one.
// Kafka logs each request that it denies, but not the rights that it leaves out of this list.
func deniesDescribeConfigs(t *sarama.TopicMetadata) bool {
	isListed := t.Name != NoTopic && t.TopicAuthorizedOperations > 0
	return isListed && t.TopicAuthorizedOperations&(1<<sarama.AclOperationDescribeConfigs) == 0
}

// TopicSetting returns a setting's value for each of the topics on which the login may read it.
func (c *Client) TopicSetting(ctx context.Context, setting string, names ...string) (map[string]string, error) {
	return await(ctx, c, func() (map[string]string, error) { return c.fetchSetting(setting, names) })
}

func (c *Client) fetchSetting(setting string, names []string) (map[string]string, error) {
	brokers := c.shuffledBrokers()
	if len(brokers) == 0 {
		return nil, sarama.ErrOutOfBrokers
	}
	broker, err := c.sarama.Broker(brokers[0].ID())
	if err == nil {
		err = c.verify(broker)
	}
	if err != nil {
		return nil, err
	}
	request := &sarama.DescribeConfigsRequest{Version: 2}
	for _, name := range names {
		request.Resources = append(request.Resources, &sarama.ConfigResource{
			Type: sarama.TopicResource, Name: name, ConfigNames: []string{setting},
		})
	}
	response, err := broker.DescribeConfigs(request)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, resource := range response.Resources {
		for _, entry := range resource.Configs {
			if entry.Name == setting {
				values[resource.Name] = entry.Value
			}
		}
	}
	return values, nil
}

// TopicPartition names one partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Leaders returns a leader or an error for each partition. It waits for connections that are being
// opened, so that their ConnectionNumber is final, and verifies their cluster. The topics must have
// been looked up, or sarama would ask a random broker for them, which may be in another cluster.
func (c *Client) Leaders(ctx context.Context, targets []TopicPartition) ([]*sarama.Broker, []error, error) {
	errs := make([]error, len(targets))
	for i, t := range targets {
		// A partition that is known to have no leader fails at once. For each of them, sarama would ask a
		// random broker for metadata again, and wait if that broker is silent.
		if known := c.topics[t.Topic]; known != nil && known.InSync[t.Partition] == 0 && slices.Contains(known.Partitions, t.Partition) {
			errs[i] = sarama.ErrLeaderNotAvailable
		}
	}
	brokers, err := await(ctx, c, func() ([]*sarama.Broker, error) {
		wasCurrent := c.isCurrent()
		brokers := c.findLeaders(targets, errs)
		if wasCurrent && !c.isCurrent() { // The metadata may only be outdated.
			clear(errs)
			brokers = c.findLeaders(targets, errs)
		}
		return brokers, nil
	})
	if err != nil {
		return nil, nil, err // The abandoned call may still write to errs.
	}
	return brokers, errs, nil
}

// knownTopic returns the metadata of a topic, and looks it up only if it is unknown.
func (c *Client) knownTopic(ctx context.Context, name string) (*Topic, error) {
	if known := c.topics[name]; known != nil {
		return known, nil
	}
	found, failed := c.LookUpTopics(ctx, []string{name})
	return found[name], failed[name]
}

// leaderOf returns the verified leader of one partition, and looks its topic up if that is unknown.
func (c *Client) leaderOf(ctx context.Context, target TopicPartition) (*sarama.Broker, error) {
	if _, err := c.knownTopic(ctx, target.Topic); err != nil {
		return nil, err
	}
	leaders, errs, err := c.Leaders(ctx, []TopicPartition{target})
	if err != nil {
		return nil, err
	}
	return leaders[0], errs[0]
}

// findLeaders looks for the leader of each target that has no error yet, and adds to the errors.
func (c *Client) findLeaders(targets []TopicPartition, errs []error) []*sarama.Broker {
	var failure error
	if !c.isCurrent() {
		names := map[string]bool{}
		for _, t := range targets {
			names[t.Topic] = true
		}
		failure = c.refetch(slices.Sorted(maps.Keys(names))...)
	}
	brokers := make([]*sarama.Broker, len(targets))
	for i, t := range targets {
		errs[i] = cmp.Or(failure, errs[i])
		if errs[i] == nil {
			brokers[i], errs[i] = c.sarama.Leader(t.Topic, t.Partition)
		}
	}
	for i, leader := range brokers {
		if leader != nil {
			errs[i] = c.verifyOrDispute(leader)
		}
	}
	return brokers
}

// Connect waits for the connections to the brokers, and returns the first error.
func (c *Client) Connect(ctx context.Context, brokers []*sarama.Broker) error {
	_, err := await(ctx, c, func() (struct{}, error) {
		for _, broker := range brokers {
			if err := connected(broker); err != nil {
				return struct{}{}, c.advertised(broker, err)
			}
		}
		return struct{}{}, nil
	})
	return err
}

// ClusterIDs tell one cluster from another. Brokers before Kafka 2.8 have zeros for topic ids,
// which leaves only the cluster id.
type ClusterIDs struct {
	ID       string
	TopicIDs map[string][16]byte
}

// AskCluster asks one broker for the ids of its cluster and of the topics, bypassing sarama's
// cache. Each topic gets an id or an error. A broker without a cluster id counts as one of the
// cluster that has named it, and a broker of another cluster is an error.
func (c *Client) AskCluster(
	ctx context.Context, broker *sarama.Broker, topics []string,
) (found ClusterIDs, failed map[string]error, err error) {
	got, err := await(ctx, c, func() (metadata, error) {
		if err := connected(broker); err != nil {
			return metadata{}, err
		}
		answer, err := requestMetadata(broker, sarama.NewMetadataRequest(kafkaVersion, topics))
		if err != nil {
			return metadata{}, fmt.Errorf("request metadata: %w", err)
		}
		return answer, c.admit(broker, answer)
	})
	if err != nil {
		return found, nil, unsentError{c.advertised(broker, err)}
	}
	found = ClusterIDs{ID: cmp.Or(got.ClusterID, c.source.Load().ClusterID), TopicIDs: map[string][16]byte{}}
	failed = map[string]error{}
	for _, name := range topics {
		failed[name] = sarama.ErrUnknownTopicOrPartition
	}
	for _, t := range got.topics {
		failed[t.Name] = t.Err
		existsWithoutLeader := errors.Is(t.Err, sarama.ErrLeaderNotAvailable) && len(t.Partitions) > 0
		if errors.Is(t.Err, sarama.ErrNoError) || existsWithoutLeader {
			found.TopicIDs[t.Name], failed[t.Name] = t.Uuid, nil
		}
	}
	return found, failed, nil
}

// ClusterID asks any broker for the id of its cluster. It is empty for a broker that names none.
func (c *Client) ClusterID(ctx context.Context) (id string, err error) {
	err = c.AskAnyBroker(ctx, func(broker *sarama.Broker) error {
		found, _, err := c.AskCluster(ctx, broker, []string{c.config.anyTopic()})
		id = found.ID
		return err
	})
	return id, err
}
