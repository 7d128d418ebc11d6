package publish

import (
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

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
