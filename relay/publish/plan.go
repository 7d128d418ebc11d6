package publish

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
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

// stickyBytes of keyless events go to one partition before the next is chosen, which gives
// medium-sized batches.
const stickyBytes = 64 << 10

// partitioner hashes keys, even empty ones, over all partitions. Like the Java producer, it uses
// sticky round robin over working partitions for keyless events. Its state spans batches, so small
// batches are spread too.
type partitioner struct {
	hash sarama.Partitioner
	// message is reused for each event, and its Key points to the field key. Storing the slice itself
	// in that interface would allocate for each event.
	message  sarama.ProducerMessage
	key      sarama.ByteEncoder
	index    int
	runBytes int
}

// keyHashes also differ in how they treat the hash's highest bit, each as the client that it
// matches: Java clears it, librdkafka's hash is unsigned, and sarama takes the absolute value.
var keyHashes = map[settings.Partitioner]sarama.PartitionerConstructor{
	settings.Murmur2: sarama.NewMurmur2Partitioner,
	settings.CRC32:   sarama.NewConsistentCRCHashPartitioner,
	settings.FNV1a:   sarama.NewHashPartitioner,
}

func newPartitioner(name settings.Partitioner) *partitioner {
	return &partitioner{hash: keyHashes[name]("")}
}

func (p *partitioner) choose(key []byte, size int, all, working []int32) (int32, error) {
	if key == nil {
		return p.spread(size, working), nil
	}
	p.key, p.message.Key = key, &p.key
	at, err := p.hash.Partition(&p.message, int32(len(all))) //nolint:gosec // Partition counts are int32 in Kafka.
	if err != nil {
		return 0, err
	}
	return all[at], nil
}

func (p *partitioner) spread(size int, choice []int32) int32 {
	p.runBytes += size
	if p.runBytes > stickyBytes {
		p.nextRun(size)
	}
	return choice[p.index%len(choice)]
}

func (p *partitioner) nextRun(size int) {
	p.runBytes = size
	p.index = (p.index + 1) & 0xffff
}

const (
	// batchOverhead is the size of a record batch without records.
	batchOverhead = 61
	// partitionOverhead covers the topic name, the partition number and the compression frame.
	partitionOverhead = 320
)

// chunk is a run of records of one partition that is sent as one record batch.
type chunk struct {
	// events are indexes into delivery.events.
	events []int
	// batch gets its records when it is first sent. Their memory belongs to the field structs, which
	// comes from a pool.
	batch   *sarama.RecordBatch
	structs *recordStructs
	// size is an upper bound of the batch before compression.
	size int
	// skippedLZ4 is set if the batch was left uncompressed because it is small. If the broker finds it
	// too large, it is sent again with compression.
	skippedLZ4 bool
	// The next four fields are set with the sequence numbers.
	target    wire.TopicPartition
	producer  event.Producer
	clusterID string
	topicID   [16]byte
	// mayBeAppended is set by an attempt with an unknown outcome. Retries then keep the producer id
	// and sequence number, so that the broker can deduplicate them.
	mayBeAppended bool
	// mayArriveLate is set if one of those attempts got no response, so that it may still be on its
	// way.
	mayArriveLate bool
	// isTurnedAway is set if a former leader answered each such attempt without naming an offset.
	// Apache Kafka has then appended nothing; see former_leader.go.
	isTurnedAway bool
	// lacksReplicas is set if the chunk was given up because its partition lacks a leader or replicas.
	// No record can cause that, so it does not count as a failed repeat of the journal entry.
	lacksReplicas bool
}

func (c *chunk) number(target wire.TopicPartition, in cluster, p event.Producer, firstSequence int32) {
	c.target, c.producer, c.clusterID, c.topicID = target, p, in.ID, in.TopicIDs[target.Topic]
	c.batch.ProducerID, c.batch.ProducerEpoch, c.batch.FirstSequence = p.ID, p.Epoch, firstSequence
}

// makeChunks splits events, in order, into chunks of at most limit bytes. An oversize record gets
// its own chunk: it may fit once compressed, and otherwise it fails alone.
func (d *delivery) makeChunks(events []int, limit int) []*chunk {
	limit = min(limit, maxRoundBytes, d.requestBytes)
	var chunks []*chunk
	first, size := 0, batchOverhead
	for i, at := range events {
		record := d.records[at].size()
		if i > first && size+record > limit {
			chunks = append(chunks, d.newChunk(events[first:i], size))
			first, size = i, batchOverhead
		}
		size += record
	}
	return append(chunks, d.newChunk(events[first:], size).plainIfSmall())
}

// minLZ4Bytes is the smallest batch that LZ4 compresses. Below it, setting up the codec's buffers
// costs relay, broker and consumer more than the few bytes save.
const minLZ4Bytes = 2 << 10

func (c *chunk) plainIfSmall() *chunk {
	if c.batch.Codec == sarama.CompressionLZ4 && c.size < minLZ4Bytes {
		c.batch.Codec, c.skippedLZ4 = sarama.CompressionNone, true
	}
	return c
}

// fastestCompression is the level of gzip and zstd that also needs the least memory. With the zero
// value, gzip would not compress.
const fastestCompression = 1

// newChunk stamps the records with the send time. With the row's time, topic retention would delete
// events that are published late.
func (d *delivery) newChunk(events []int, size int) *chunk {
	now := time.Now()
	if now.Unix() < 0 {
		now = time.Unix(0, 0) // A clock before 1970 cannot be encoded.
	}
	return &chunk{
		events: events, size: size,
		batch: &sarama.RecordBatch{
			Version: 2, PartitionLeaderEpoch: -1, Codec: d.codec, CompressionLevel: fastestCompression,
			FirstTimestamp: now, MaxTimestamp: now,
			LastOffsetDelta: int32(len(events) - 1), //nolint:gosec // A batch has far fewer events.
		},
	}
}

func (d *delivery) rechunk(events []int) *chunk {
	size := batchOverhead
	for _, at := range events {
		size += d.records[at].size()
	}
	return d.newChunk(events, size)
}
