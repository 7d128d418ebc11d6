package publish

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// readTimeout bounds one call of a Reader.
const readTimeout = time.Minute

// Reader reads topics with a producer's settings and login, and shows what that producer would
// send. It changes nothing in the cluster, and asks for no producer id. It is not safe for
// concurrent use.
type Reader struct {
	config    Config
	connector *wire.Connector
	client    *wire.Client
}

// NewReader checks the configuration. It needs no broker and starts nothing.
func NewReader(c Config) (*Reader, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("configure the reader: %w", err)
	}
	c.Credentials = wire.NewCredentials(c.forWire())
	connector, err := wire.NewConnector(c.forWire(), c.Credentials)
	if err != nil {
		return nil, fmt.Errorf("configure the reader: %w", err)
	}
	return &Reader{config: c, connector: connector}, nil
}

// Partitions returns the partitions of a topic in ascending order. The error is a *Problem.
func (r *Reader) Partitions(ctx context.Context, topic string) (partitions []int32, err error) {
	if !wire.IsLegalName(topic) {
		return nil, wire.ProblemOf("find the topic", fmt.Errorf("its name is illegal: %w", sarama.ErrUnknownTopicOrPartition))
	}
	err = r.withClient(ctx, "find the topic", func(ctx context.Context) error {
		found, failed := r.client.LookUpTopics(ctx, []string{topic})
		if t := found[topic]; t != nil {
			partitions = t.Partitions
		}
		return failed[topic]
	})
	return partitions, err
}

// ErrEmptyFetch says that NewestWithoutSkipping got no records for an offset that should have some.
var ErrEmptyFetch = wire.ErrEmptyFetch

// Newest returns the last committed records of a partition, at most count, oldest first. It skips
// the offsets for which the broker keeps returning no records, as a compacted topic requires. The
// error is a *Problem.
func (r *Reader) Newest(ctx context.Context, topic string, partition int32, count int) ([]event.Record, error) {
	return r.newest(ctx, topic, partition, count, wire.SkipEmpty)
}

// NewestWithoutSkipping is like Newest, but fails with ErrEmptyFetch where that would skip offsets.
func (r *Reader) NewestWithoutSkipping(ctx context.Context, topic string, partition int32, count int) ([]event.Record, error) {
	return r.newest(ctx, topic, partition, count, wire.FailOnEmpty)
}

func (r *Reader) newest(
	ctx context.Context, topic string, partition int32, count int, onEmpty wire.OnEmpty,
) (records []event.Record, err error) {
	err = r.withClient(ctx, fmt.Sprintf("read partition %d of topic %q", partition, topic), func(ctx context.Context) (err error) {
		records, err = r.client.NewestRecords(ctx, wire.TopicPartition{Topic: topic, Partition: partition}, count, onEmpty)
		return err
	})
	return records, err
}

// Scan visits the committed records of a partition from an offset to its present end, which it
// returns. It skips the same offsets as Newest. The error is a *Problem, after which visit may
// still be running.
func (r *Reader) Scan(
	ctx context.Context, topic string, partition int32, offset int64, visit func(event.Record) error,
) (end wire.ScanEnd, err error) {
	err = r.withClient(ctx, fmt.Sprintf("read partition %d of topic %q", partition, topic), func(ctx context.Context) (err error) {
		end, err = r.client.ScanRecords(ctx, wire.TopicPartition{Topic: topic, Partition: partition}, offset, visit)
		return err
	})
	return end, err
}

// IsCompacted reads the topic's cleanup policy, which needs the permission DescribeConfigs.
func (r *Reader) IsCompacted(ctx context.Context, topic string) (isCompacted, isKnown bool) {
	var policies map[string]string
	err := r.withClient(ctx, "read the cleanup policy", func(ctx context.Context) (err error) {
		policies, err = r.client.TopicSetting(ctx, "cleanup.policy", topic)
		return err
	})
	return strings.Contains(policies[topic], "compact"), err == nil && policies[topic] != ""
}

// MissingRights returns those of Read and Write that the login lacks on a topic with these
// partitions. It appends nothing. The error is a *Problem.
func (r *Reader) MissingRights(ctx context.Context, topic string, partitions []int32) (missing []string, err error) {
	err = r.withClient(ctx, fmt.Sprintf("try the rights on topic %q", topic), func(ctx context.Context) (err error) {
		missing, err = r.client.MissingRights(ctx, wire.TopicPartition{Topic: topic, Partition: partitions[0]}, slices.Max(partitions)+1)
		return err
	})
	return missing, err
}

func (r *Reader) withClient(ctx context.Context, task string, request func(context.Context) error) error {
	deadline := event.NewDeadline(time.Now().Add(readTimeout))
	ctx, cancel := deadline.Context(ctx)
	defer cancel()
	err := r.open(ctx, deadline)
	if err == nil {
		err = r.client.CompareServers(ctx)
	}
	if err == nil {
		err = request(ctx)
	}
	if err != nil {
		return wire.ProblemOf(task, err)
	}
	return nil
}

// open ensures a client that is usable until the deadline. It replaces one that an earlier call has
// closed by running out of time, or whose connection the broker has closed.
func (r *Reader) open(ctx context.Context, deadline *event.Deadline) (err error) {
	if r.client != nil {
		r.client.SetDeadline(deadline)
		if r.client.IsOpen() && r.connector.CanReuse(r.client) {
			return nil
		}
		r.client.Close()
	}
	r.client, err = r.connector.Open(ctx, deadline)
	return err
}

// Preview returns the record that a producer makes of an encoded event, if its topic has these
// partitions.
func (r *Reader) Preview(e event.Event, partitions []int32) (event.Record, error) {
	built := new(recordBuffer).build(r.config.Headers, []event.Event{e}, func(int) bool { return true })[0]
	preview := event.Record{
		Topic: cmp.Or(e.Topic, r.config.Topic), Partition: event.AnyPartition, Key: built.key, Value: built.value,
		Headers: wire.HeadersOf(newRecordStructs().add(&built).Headers),
	}
	var err error
	if built.key != nil {
		preview.Partition, err = newPartitioner(r.config.Partitioner).choose(built.key, built.size(), partitions, nil)
	}
	return preview, err
}

// KeysAssignedTo counts the keys that a partitioner assigns to one of a topic's partitions.
func KeysAssignedTo(partition int32, partitions []int32, name settings.Partitioner, keys []string) (count int) {
	p := newPartitioner(name)
	for _, key := range keys {
		if chosen, err := p.choose([]byte(key), 0, partitions, nil); err == nil && chosen == partition {
			count++
		}
	}
	return count
}

// Close ends the connections.
func (r *Reader) Close() {
	if r.client != nil {
		r.client.Close()
	}
	r.connector.Close()
	r.config.Credentials.Close()
}
