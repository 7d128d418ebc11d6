package publish

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// plan gives every event its partition, and makes the chunks.
func (d *delivery) plan(ctx context.Context, s *session, p *partitioner) {
	d.records = s.records.build(d.config.Headers, d.events, d.isUnsent)
	if s.uncompressed {
		d.codec = sarama.CompressionNone
	}
	if !d.resumeFromJournal(s) {
		return
	}
	d.rejectOversize()
	topics := d.topics(ctx, s)
	indexes := map[wire.TopicPartition][]int{}
	forKeyless := map[string][]int32{}
	var order []wire.TopicPartition
	for i := range d.events {
		name := d.topicOf(i)
		t := topics[name]
		if t == nil || !d.isUnsent(i) {
			continue
		}
		if d.events[i].Key == nil && forKeyless[name] == nil {
			forKeyless[name] = d.keylessPartitions(i, t)
		}
		partition, err := p.choose(d.events[i].Key, d.records[i].size(), t.Partitions, forKeyless[name])
		if err != nil {
			d.recordProblem("choose a partition", err)
			continue
		}
		to := wire.TopicPartition{Topic: name, Partition: partition}
		earlier := indexes[to]
		if earlier == nil {
			order, earlier = append(order, to), make([]int, 0, len(d.events)/len(topics)/len(t.Partitions))
		}
		indexes[to] = append(earlier, i)
	}
	inherited := len(d.queues)
	for _, to := range order {
		if outcome, refused := d.config.Cluster.topics.cached(to); refused {
			d.setOutcome(indexes[to], outcome)
			continue
		}
		d.enqueue(to, topics[to.Topic].Limit, indexes[to], d.queues[:inherited])
	}
	d.removeBlocked()
}

// keylessPartitions returns the partitions that may take event i, which has no key. If the event
// has an order all the same, it always gets the first partition, even while that is out. In any
// other, its retry could land behind a later event.
func (d *delivery) keylessPartitions(i int, t *wire.Topic) []int32 {
	if d.events[i].OrderKey() != nil {
		return t.Partitions[:1]
	}
	return d.config.Cluster.topics.forKeyless(d.topicOf(i), t)
}

// enqueue adds events to the queue of their partition, which may be one inherited from a journal
// entry. A partition must not have two queues, because a request can hold only one batch for it.
func (d *delivery) enqueue(to wire.TopicPartition, limit int, events []int, inherited []*queue) {
	chunks := d.makeChunks(events, limit)
	if at := slices.IndexFunc(inherited, func(q *queue) bool { return q.target == to }); at >= 0 {
		inherited[at].chunks = append(inherited[at].chunks, chunks...)
		return
	}
	d.queues = append(d.queues, &queue{target: to, limit: limit, chunks: chunks})
}

// rejectOversize fails the records for which the broker would close the connection without a
// response.
func (d *delivery) rejectOversize() {
	for i := range d.records {
		if record := &d.records[i]; d.isUnsent(i) && record.size() > d.config.maxRequestBytes {
			reason := fmt.Sprintf(problem.WhyOverRequestLimit, d.config.maxRequestBytes)
			d.outcomes[i] = event.Outcome{Kind: event.PermanentError, Reason: reason + d.sizeDetail(record, 0)}
		}
	}
}

func (d *delivery) topicOf(i int) string {
	if name := d.events[i].Topic; name != "" {
		return name
	}
	return d.config.Topic
}

// topics returns the usable topics of the batch. For the others it records outcomes or a problem.
func (d *delivery) topics(ctx context.Context, s *session) map[string]*wire.Topic {
	events := d.unsentByTopic()
	var names []string
	for _, name := range slices.Sorted(maps.Keys(events)) {
		if outcome, unusable := d.unusable(name); unusable {
			d.setOutcome(events[name], outcome)
		} else {
			names = append(names, name)
		}
	}
	d.config.Cluster.topics.use(names)
	found, failed := s.topicsNamed(ctx, names)
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		if err := failed[name]; wire.IsBrokerError(err) && d.mayIsolate(name, err) {
			d.refuse(topicFailure{target: allPartitions(name), unsent: events[name], err: err})
		} else {
			d.recordProblem("find the topic", err)
		}
	}
	return found
}

func (d *delivery) unsentByTopic() map[string][]int {
	events := map[string][]int{}
	for i := range d.events {
		if !d.isUnsent(i) {
			continue
		}
		name := d.topicOf(i)
		if len(events) == 0 { // Most batches have one topic.
			events[name] = make([]int, 0, len(d.events))
		}
		events[name] = append(events[name], i)
	}
	return events
}
