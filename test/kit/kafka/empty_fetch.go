package kafka

import "github.com/twmb/franz-go/pkg/kmsg"

// UnknownOffset is the last stable offset in the response of a broker that has not read its log.
const UnknownOffset = -1

// EmptyFetch answers a fetch of one partition with neither records nor an error, like a broker that
// has not loaded them from remote storage in time.
func EmptyFetch(request kmsg.Request, lastStableOffset int64) kmsg.Response {
	topic := request.(*kmsg.FetchRequest).Topics[0]
	partition := kmsg.NewFetchResponseTopicPartition()
	partition.Partition, partition.LastStableOffset, partition.RecordBatches = topic.Partitions[0].Partition, lastStableOffset, []byte{}
	response := request.ResponseKind().(*kmsg.FetchResponse)
	response.Topics = []kmsg.FetchResponseTopic{{Topic: topic.Topic, Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	return response
}
