package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/google/uuid"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// producers measures the broker's upper bound by sending the same events from memory.
func (b *bench) producers(ctx context.Context) error {
	const own, library = "producer alone", "sarama's AsyncProducer alone"
	err := b.repeat(ctx, own, func() (result, error) { return b.produce(ctx, own, publishAll) })
	if err != nil {
		return err
	}
	return b.repeat(ctx, library, func() (result, error) { return b.produce(ctx, library, produceAll) })
}

func (b *bench) produce(ctx context.Context, name string, send func(context.Context, *services, []event.Event) error) (r result, err error) {
	s, err := b.brokerOnly(ctx)
	if err != nil {
		return r, err
	}
	defer b.cleanUp(ctx, s, &err)
	events := eventsInMemory(b.events)
	before, err := s.used(ownTime)
	if err != nil {
		return r, err
	}
	began := time.Now()
	if err := send(ctx, s, events); err != nil {
		return r, err
	}
	took := time.Since(began)
	after, err := s.used(ownTime)
	return newResult(name, b.events, float64(b.events)/took.Seconds(), after.since(before)), err
}

func eventsInMemory(count int) []event.Event {
	ids, names, payloads := newEvents(0, count)
	events := make([]event.Event, count)
	for i := range events {
		events[i] = event.Event{ID: uuid.UUID(ids[i]).String(), Key: []byte(names[i]), Payload: payloads[i], Generation: 1, CreatedAt: time.Now()}
	}
	return events
}

// publishAll sends one batch after another, like a worker of the relay.
func publishAll(ctx context.Context, s *services, events []event.Event) error {
	return publishInBatches(ctx, s, events, batchSize)
}

func publishInBatches(ctx context.Context, s *services, events []event.Event, size int) error {
	brokers := settings.Kafka{BootstrapServers: s.cluster.Addresses(), Compression: codec}
	producer, err := publish.New(publish.Config{Kafka: brokers, Topic: s.topic})
	if err != nil {
		return err
	}
	defer producer.Close()
	for batch := range slices.Chunk(events, size) {
		outcomes, err := producer.Publish(ctx, event.Batch{Events: batch}, event.NewDeadline(time.Now().Add(lease)))
		if err != nil {
			return err
		}
		for _, outcome := range outcomes {
			if outcome.Kind != event.Published {
				return fmt.Errorf("an event was not published: %s", outcome.Reason)
			}
		}
	}
	return nil
}

// produceAll uses sarama's usual producer with equivalent settings: acks=all, idempotence, and
// Java's partitioner.
func produceAll(_ context.Context, s *services, events []event.Event) error {
	config := s.cluster.Admin().Config()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Idempotent = true
	config.Net.MaxOpenRequests = 1
	config.Producer.Compression = sarama.CompressionLZ4
	config.Producer.Partitioner = sarama.NewMurmur2Partitioner
	config.Producer.Flush.Frequency = 2 * time.Millisecond
	config.Producer.Return.Successes = true
	producer, err := sarama.NewAsyncProducer(s.cluster.Addresses(), config)
	if err != nil {
		return fmt.Errorf("open a producer: %w", err)
	}
	defer producer.Close()
	go func() {
		for i := range events {
			producer.Input() <- &sarama.ProducerMessage{
				Topic: s.topic, Key: sarama.ByteEncoder(events[i].Key), Value: sarama.ByteEncoder(events[i].Payload),
				Headers: []sarama.RecordHeader{{Key: []byte("event-id"), Value: []byte(events[i].ID)}},
			}
		}
	}()
	for range events {
		select {
		case <-producer.Successes():
		case err := <-producer.Errors():
			return fmt.Errorf("produce: %w", err)
		}
	}
	return nil
}
