package publish

import "github.com/IBM/sarama"

// stickyBytes of keyless events go to one partition before the next is chosen, which gives medium-sized batches.
const stickyBytes = 64 << 10

// partitioner matches the Java producer: murmur2 over all partitions for keys, and sticky round robin over
// writable partitions for keyless events. Its state spans batches, so small batches are spread too.
type partitioner struct {
	murmur2  sarama.Partitioner
	message  sarama.ProducerMessage
	index    int
	runBytes int
}

func newPartitioner() *partitioner {
	return &partitioner{murmur2: sarama.NewMurmur2Partitioner("")}
}

func (p *partitioner) choose(key []byte, size int, t *topic) (int32, error) {
	if key == nil {
		return p.spread(size, t), nil
	}
	p.message.Key = sarama.ByteEncoder(key)
	at, err := p.murmur2.Partition(&p.message, int32(len(t.partitions))) //nolint:gosec // Partition counts are int32 in Kafka.
	if err != nil {
		return 0, err
	}
	return t.partitions[at], nil
}

func (p *partitioner) spread(size int, t *topic) int32 {
	if p.runBytes += size; p.runBytes > stickyBytes {
		p.nextRun(size)
	}
	choice := t.writable
	if len(choice) == 0 {
		choice = t.partitions
	}
	return choice[p.index%len(choice)]
}

func (p *partitioner) nextRun(size int) {
	p.runBytes = size
	p.index = (p.index + 1) & 0xffff
}
