package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// Topic describes a topic to create.
type Topic struct {
	Name       string
	Partitions int32
	Replicas   int16
	// Config are settings of the topic, such as min.insync.replicas.
	Config map[string]string
}

// Partition lists the brokers that hold a partition.
type Partition struct {
	ID, Leader       int32
	Replicas, InSync []int32
}

// CreateTopic creates a topic and waits until every reachable broker reports all leaders and
// in-sync replicas.
func (c Cluster) CreateTopic(ctx context.Context, topic Topic) error {
	detail := sarama.TopicDetail{NumPartitions: topic.Partitions, ReplicationFactor: topic.Replicas, ConfigEntries: map[string]*string{}}
	for name, value := range topic.Config {
		detail.ConfigEntries[name] = &value
	}
	err := c.patient().withAdmin(func(admin sarama.ClusterAdmin) error { return admin.CreateTopic(topic.Name, &detail, false) })
	if err != nil {
		return fmt.Errorf("create topic %s: %w", topic.Name, err)
	}
	err = c.awaitAllBrokers(ctx, func(address string) error {
		partitions, err := c.describeAt(address, topic.Name)
		if err == nil && !complete(partitions, topic) {
			return fmt.Errorf("a partition lacks its leader or a replica: %w", sarama.ErrLeaderNotAvailable)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("create topic %s: wait for the brokers: %w", topic.Name, err)
	}
	return nil
}

// patient is for a request that cannot be repeated. sarama's three seconds are too short for a
// broker on a busy machine.
func (c Cluster) patient() Cluster {
	return Cluster{Addresses: c.Addresses, Configure: func(config *sarama.Config) {
		config.Admin.Timeout, config.Net.ReadTimeout = time.Minute, time.Minute
		if c.Configure != nil {
			c.Configure(config)
		}
	}}
}

func complete(partitions []Partition, topic Topic) bool {
	for _, partition := range partitions {
		if partition.Leader < 0 || len(partition.InSync) < int(topic.Replicas) {
			return false
		}
	}
	return len(partitions) == int(topic.Partitions)
}

// AddPartitions raises the partition count and waits until every reachable broker reports all
// leaders.
func (c Cluster) AddPartitions(ctx context.Context, name string, count int32) error {
	err := c.withAdmin(func(admin sarama.ClusterAdmin) error { return admin.CreatePartitions(name, count, nil, false) })
	if err != nil {
		return fmt.Errorf("add partitions to topic %s: %w", name, err)
	}
	err = c.awaitAllBrokers(ctx, func(address string) error {
		partitions, err := c.describeAt(address, name)
		if err == nil && !complete(partitions, Topic{Partitions: count}) {
			return fmt.Errorf("a new partition lacks its leader: %w", sarama.ErrLeaderNotAvailable)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("add partitions to topic %s: wait for the brokers: %w", name, err)
	}
	return nil
}

// DeleteTopic deletes a topic and waits until no broker knows it; one that is not there is an
// error.
func (c Cluster) DeleteTopic(ctx context.Context, name string) error {
	if err := c.withAdmin(func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic(name) }); err != nil {
		return fmt.Errorf("delete topic %s: %w", name, err)
	}
	err := c.awaitAllBrokers(ctx, func(address string) error {
		_, err := c.describeAt(address, name)
		if err == nil {
			return fmt.Errorf("it is still listed: %w", sarama.ErrTopicAlreadyExists)
		}
		if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			return nil
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("delete topic %s: wait for the brokers: %w", name, err)
	}
	return nil
}

// DescribeTopic returns the partitions in order, as the first broker that answers knows them. The
// error is sarama.ErrUnknownTopicOrPartition if there is no such topic.
func (c Cluster) DescribeTopic(name string) ([]Partition, error) {
	var errs []error
	for _, address := range c.Addresses {
		partitions, err := c.describeAt(address, name)
		if !unreachable(err) {
			return partitions, err
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// TopicID returns the id, which changes when a topic is recreated, or
// sarama.ErrUnknownTopicOrPartition.
func (c Cluster) TopicID(name string) (id [16]byte, err error) {
	var errs []error
	for _, address := range c.Addresses {
		topic, err := c.topicAt(address, name)
		if !unreachable(err) {
			return topic.Uuid, err
		}
		errs = append(errs, err)
	}
	return id, errors.Join(errs...)
}

// Records returns the sum of a topic's end offsets.
func (c Cluster) Records(name string) (count int64, err error) {
	client, err := sarama.NewClient(c.Addresses, c.Config())
	if err != nil {
		return 0, fmt.Errorf("connect to the brokers: %w", err)
	}
	defer client.Close()
	partitions, err := client.Partitions(name)
	if err != nil {
		return 0, fmt.Errorf("find the partitions of topic %s: %w", name, err)
	}
	for _, partition := range partitions {
		end, err := client.GetOffset(name, partition, sarama.OffsetNewest)
		if err != nil {
			return 0, fmt.Errorf("find the end of partition %d of topic %s: %w", partition, name, err)
		}
		count += end
	}
	return count, nil
}

// ConfigureTopic changes settings of a topic that exists; an empty value puts one back to its
// default.
func (c Cluster) ConfigureTopic(name string, config map[string]string) error {
	entries := map[string]sarama.IncrementalAlterConfigsEntry{}
	for key, value := range config {
		entry := sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}
		if value == "" {
			entry = sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationDelete}
		}
		entries[key] = entry
	}
	err := c.withAdmin(func(admin sarama.ClusterAdmin) error {
		return admin.IncrementalAlterConfig(sarama.TopicResource, name, entries, false)
	})
	if err != nil {
		return fmt.Errorf("configure topic %s: %w", name, err)
	}
	return nil
}

// MoveLeaders elects the next replica as the preferred leader of each partition, without stopping a
// broker.
func (c Cluster) MoveLeaders(topic string) error {
	partitions, err := c.DescribeTopic(topic)
	if err != nil {
		return fmt.Errorf("move the leaders of topic %s: %w", topic, err)
	}
	assignment, all := make([][]int32, len(partitions)), make([]int32, len(partitions))
	for i, p := range partitions {
		// The first is the preferred leader. Going by the current leaders could leave a broker without
		// any.
		assignment[i], all[i] = slices.Concat(p.Replicas[1:], p.Replicas[:1]), p.ID
	}
	err = c.withAdmin(func(admin sarama.ClusterAdmin) error {
		if err := admin.AlterPartitionReassignments(topic, assignment); err != nil {
			return err
		}
		results, err := admin.ElectLeaders(sarama.PreferredElection, map[string][]int32{topic: all})
		return errors.Join(err, electionErrors(results[topic]))
	})
	if err != nil {
		return fmt.Errorf("move the leaders of topic %s: %w", topic, err)
	}
	return nil
}

// AssignReplicas starts to move one partition to these brokers, and does not wait for that.
func (c Cluster) AssignReplicas(topic string, partition int32, replicas []int32) error {
	partitions, err := c.DescribeTopic(topic)
	if err != nil {
		return fmt.Errorf("assign replicas in topic %s: %w", topic, err)
	}
	assignment := make([][]int32, len(partitions))
	for i, p := range partitions {
		assignment[i] = p.Replicas
	}
	assignment[partition] = replicas
	err = c.withAdmin(func(admin sarama.ClusterAdmin) error { return admin.AlterPartitionReassignments(topic, assignment) })
	if err != nil {
		return fmt.Errorf("assign replicas in topic %s: %w", topic, err)
	}
	return nil
}

// electionErrors ignores leaders that the cluster has already moved.
func electionErrors(results map[int32]*sarama.PartitionResult) error {
	var errs []error
	for _, result := range results {
		if !errors.Is(result.ErrorCode, sarama.ErrNoError) && !errors.Is(result.ErrorCode, sarama.ErrElectionNotNeeded) {
			errs = append(errs, result.ErrorCode)
		}
	}
	return errors.Join(errs...)
}

// awaitAllBrokers repeats check until it succeeds for every reachable broker. It sets its own time
// limit, because a test's context has none, and a replica on a stopped broker never gets in sync.
func (c Cluster) awaitAllBrokers(ctx context.Context, check func(address string) error) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for _, address := range c.Addresses {
		for {
			err := check(address)
			if err == nil || unreachable(err) {
				break
			}
			if sleepErr := service.Sleep(ctx, 50*time.Millisecond); sleepErr != nil {
				return fmt.Errorf("broker %s: %w (%w)", address, err, sleepErr)
			}
		}
	}
	return nil
}

func unreachable(err error) bool {
	var code sarama.KError
	return err != nil && !errors.As(err, &code)
}

func (c Cluster) describeAt(address, name string) ([]Partition, error) {
	topic, err := c.topicAt(address, name)
	if err != nil {
		return nil, err
	}
	partitions := make([]Partition, 0, len(topic.Partitions))
	for _, p := range topic.Partitions {
		partitions = append(partitions, Partition{ID: p.ID, Leader: p.Leader, Replicas: p.Replicas, InSync: p.Isr})
	}
	slices.SortFunc(partitions, func(a, b Partition) int { return int(a.ID - b.ID) })
	return partitions, nil
}

func (c Cluster) topicAt(address, name string) (sarama.TopicMetadata, error) {
	broker, err := c.open(address)
	if err != nil {
		return sarama.TopicMetadata{}, err
	}
	defer broker.Close()
	metadata, err := broker.GetMetadata(sarama.NewMetadataRequest(protocol, []string{name}))
	if err != nil {
		return sarama.TopicMetadata{}, fmt.Errorf("request metadata from broker %s: %w", address, err)
	}
	if len(metadata.Topics) != 1 {
		return sarama.TopicMetadata{}, fmt.Errorf("broker %s returned %d topics instead of one", address, len(metadata.Topics))
	}
	topic := metadata.Topics[0]
	if topic.Err != sarama.ErrNoError {
		return sarama.TopicMetadata{}, fmt.Errorf("topic %s: %w", name, topic.Err)
	}
	return *topic, nil
}

func (c Cluster) withAdmin(do func(sarama.ClusterAdmin) error) error {
	admin, err := sarama.NewClusterAdmin(c.Addresses, c.Config())
	if err != nil {
		return fmt.Errorf("connect to the brokers: %w", err)
	}
	defer admin.Close()
	return do(admin)
}
