package publish

import (
	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/settings"
)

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
