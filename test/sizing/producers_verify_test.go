//go:build verify

package sizing

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// countProducers asks the broker which producer ids it remembers. It has an entry for each
// partition to which an id has written.
func (s *site) countProducers() (ids, entries int) {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.broker.Addresses()...))
	require.NoError(s.t, err)
	defer client.Close()
	request := kmsg.NewPtrDescribeProducersRequest()
	for _, f := range s.fleets {
		topic := kmsg.DescribeProducersRequestTopic{Topic: f.Name}
		for partition := range int32(partitions) {
			topic.Partitions = append(topic.Partitions, partition)
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(s.t.Context(), client)
	require.NoError(s.t, err)
	seen := map[int64]bool{}
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			require.Zero(s.t, partition.ErrorCode)
			for _, producer := range partition.ActiveProducers {
				seen[producer.ProducerID] = true
				entries++
			}
		}
	}
	return len(seen), entries
}

const (
	// extraIDs add some megabytes to the heap. The relays' own ids of a few minutes would be lost in
	// its noise.
	extraIDs = 1000
	// batchesPerEntry is how many batches a broker remembers of a producer on a partition.
	batchesPerEntry = 5
)

// measureEntry returns the bytes by which a full entry grows the broker's live heap.
func (s *site) measureEntry() int64 {
	broker := sarama.NewBroker(s.broker.Addresses()[0])
	require.NoError(s.t, broker.Open(s.broker.Admin().Config()))
	defer broker.Close()
	s.writeWithNewID(broker)
	_, entriesBefore := s.countProducers()
	before := s.liveHeap()
	for range extraIDs {
		s.writeWithNewID(broker)
	}
	grown := s.liveHeap() - before
	_, entries := s.countProducers()
	require.Equal(s.t, extraIDs*partitions, entries-entriesBefore)
	return grown / (extraIDs * partitions)
}

// writeWithNewID fills the entries of one more id, as a busy relay does in the id's three minutes.
func (s *site) writeWithNewID(broker *sarama.Broker) {
	topic := s.fleets[0].Name
	producer, err := broker.InitProducerID(&sarama.InitProducerIDRequest{})
	require.NoError(s.t, err)
	require.Equal(s.t, sarama.ErrNoError, producer.Err)
	for sequence := range int32(batchesPerEntry) {
		request := &sarama.ProduceRequest{Version: 7, RequiredAcks: sarama.WaitForAll, Timeout: 10_000}
		for partition := range int32(partitions) {
			request.AddBatch(topic, partition, &sarama.RecordBatch{
				Version: 2, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch, FirstSequence: sequence,
				FirstTimestamp: time.Now(), MaxTimestamp: time.Now(), Records: []*sarama.Record{{}},
			})
		}
		response, err := broker.Produce(request)
		require.NoError(s.t, err)
		for _, block := range response.Blocks[topic] {
			require.Equal(s.t, sarama.ErrNoError, block.Err)
		}
	}
}

// liveHeap is the size of the objects that survive a full garbage collection.
func (s *site) liveHeap() (bytes int64) {
	output, err := exec.CommandContext(s.t.Context(), "jcmd", strconv.Itoa(s.broker.Process(0).PID), "GC.class_histogram").CombinedOutput()
	require.NoError(s.t, err, "%s", output)
	_, total, _ := strings.Cut(string(output), "\nTotal")
	var objects int64
	_, err = fmt.Sscan(total, &objects, &bytes)
	require.NoError(s.t, err, "%.500s", output)
	return bytes
}
