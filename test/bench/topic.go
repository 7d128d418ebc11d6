package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/google/uuid"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// topic reads the topic of one measurement.
type topic struct {
	name   string
	client sarama.Client
}

func openTopic(cluster *kafka.Cluster, name string) (*topic, error) {
	return openTopicWith(cluster, name, sarama.ReadUncommitted)
}

func openTopicWith(cluster *kafka.Cluster, name string, isolation sarama.IsolationLevel) (*topic, error) {
	config := cluster.Admin().Config()
	config.Consumer.IsolationLevel = isolation
	config.ClientID = "relayfleet-bench"
	config.Consumer.MaxWaitTime = 100 * time.Millisecond
	client, err := sarama.NewClient(cluster.Addresses(), config)
	if err != nil {
		return nil, fmt.Errorf("open the topic: %w", err)
	}
	return &topic{name, client}, nil
}

// awaitLeaders waits until a new topic's partitions answer, which is later than the metadata lists
// them.
func awaitLeaders(ctx context.Context, cluster *kafka.Cluster, name string) error {
	t, err := openTopic(cluster, name)
	if err != nil {
		return err
	}
	defer t.close()
	deadline := time.Now().Add(progressTimeout)
	for {
		if _, err := t.count(); err == nil || time.Now().After(deadline) {
			return err
		}
		if err := service.Sleep(ctx, minCountInterval); err != nil {
			return err
		}
	}
}

func (t *topic) close() { _ = t.client.Close() }

func (t *topic) isolation() sarama.IsolationLevel { return t.client.Config().Consumer.IsolationLevel }

// count adds up the ends. The markers of transactions count as records.
func (t *topic) count() (total int, _ error) {
	ends, err := t.ends()
	for _, end := range ends {
		total += int(end)
	}
	return total, err
}

// ends returns the offset up to which a consumer can read each partition.
func (t *topic) ends() (ends []int64, _ error) {
	broker, err := t.client.Leader(t.name, 0)
	if err != nil {
		return nil, fmt.Errorf("count records: %w", err)
	}
	request := &sarama.OffsetRequest{Version: 2, IsolationLevel: t.isolation()}
	for p := range int32(partitions) {
		request.AddBlock(t.name, p, sarama.OffsetNewest, 1)
	}
	response, err := broker.GetAvailableOffsets(request)
	if err != nil {
		return nil, fmt.Errorf("count records: %w", err)
	}
	for p := range int32(partitions) {
		block := response.GetBlock(t.name, p)
		if block == nil || !errors.Is(block.Err, sarama.ErrNoError) {
			return nil, fmt.Errorf("count records: no answer about partition %d", p)
		}
		ends = append(ends, block.Offset)
	}
	return ends, nil
}

// Offset requests add to the broker's measured CPU time, so they are frequent only near the awaited
// record.
const (
	minCountInterval = 20 * time.Millisecond
	maxCountInterval = 200 * time.Millisecond
	// maxRate is more events per second than any contender publishes.
	maxRate = 500_000
)

func countInterval(missing int) time.Duration {
	return min(max(time.Duration(missing)*time.Second/maxRate, minCountInterval), maxCountInterval)
}

// awaitRecords waits for at least that many records and returns their count and the time.
func (t *topic) awaitRecords(ctx context.Context, records int) (int, time.Time, error) {
	last, moved := 0, time.Now()
	for {
		n, err := t.count()
		if err != nil {
			return n, moved, err
		}
		if n != last {
			last, moved = n, time.Now()
		}
		if n >= records {
			return n, time.Now(), nil
		}
		if time.Since(moved) > progressTimeout {
			return n, moved, fmt.Errorf("%d of %d events came, and then no more", n, records)
		}
		if err := service.Sleep(ctx, countInterval(records-n)); err != nil {
			return n, moved, err
		}
	}
}

// awaitRest waits until the count has stood still for half a second, and returns it with the time
// of its last change.
func (t *topic) awaitRest(ctx context.Context, last int, moved time.Time) (int, time.Time, error) {
	for time.Since(moved) < time.Second/2 {
		if err := service.Sleep(ctx, minCountInterval); err != nil {
			return last, moved, err
		}
		n, err := t.count()
		if err != nil {
			return last, moved, err
		}
		if n != last {
			last, moved = n, time.Now()
		}
	}
	return last, moved, nil
}

// arrival is a record that a consumer was given.
type arrival struct {
	event uuid.UUID
	at    time.Time
}

// follow reads all partitions from offset on, which is sarama's oldest or newest,
// until ctx ends; then it closes the channel. It returns when it follows.
func (t *topic) follow(ctx context.Context, offset int64) (<-chan arrival, error) {
	return t.followFrom(ctx, slices.Repeat([]int64{offset}, partitions))
}

// followFrom is follow with an offset for each partition.
func (t *topic) followFrom(ctx context.Context, offsets []int64) (<-chan arrival, error) {
	consumer, err := sarama.NewConsumerFromClient(t.client)
	if err != nil {
		return nil, fmt.Errorf("follow the topic: %w", err)
	}
	arrivals := make(chan arrival, 10_000)
	var readers sync.WaitGroup
	for p := range int32(partitions) {
		partition, err := consumer.ConsumePartition(t.name, p, offsets[p])
		if err != nil {
			return nil, fmt.Errorf("follow partition %d: %w", p, err)
		}
		readers.Go(func() { read(ctx, partition, arrivals) })
	}
	go func() {
		readers.Wait()
		_ = consumer.Close()
		close(arrivals)
	}()
	return arrivals, nil
}

func read(ctx context.Context, partition sarama.PartitionConsumer, arrivals chan<- arrival) {
	defer partition.AsyncClose()
	for {
		select {
		case record := <-partition.Messages():
			select {
			case arrivals <- arrival{eventOf(record.Value), time.Now()}:
			case <-ctx.Done():
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// eventOf finds the identity with which a payload of package load or an order in Avro begins; the
// zero one when there is none.
func eventOf(payload []byte) uuid.UUID {
	const length = 36
	start := len(`{"event":"`)
	if len(payload) > 0 && payload[0] == 0 {
		start = 6 // The registry's header has five bytes, and the length of the string one.
	}
	if len(payload) < start+length {
		return uuid.UUID{}
	}
	id, err := uuid.ParseBytes(payload[start : start+length])
	if err != nil {
		return uuid.UUID{}
	}
	return id
}

// check reads everything and fails unless exactly that many events came, each once:
// nothing was broken, so nothing explains a duplicate.
func (t *topic) check(ctx context.Context, events int) error {
	records, err := t.count()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	arrivals, err := t.follow(ctx, sarama.OffsetOldest)
	if err != nil {
		return err
	}
	seen := make(map[uuid.UUID]bool, events)
	for range records {
		select {
		case a := <-arrivals:
			seen[a.event] = true
		case <-time.After(progressTimeout):
			return errors.New("check the topic: the broker gives no more records")
		}
	}
	if seen[uuid.UUID{}] || len(seen) != events {
		return fmt.Errorf("check the topic: %d events of %d came", len(seen), events)
	}
	if records > events {
		return fmt.Errorf("check the topic: %d duplicates that nothing explains", records-events)
	}
	return nil
}
