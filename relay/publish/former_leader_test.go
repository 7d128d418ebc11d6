package publish_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// poseAsKafka makes the cluster offer the requests of a release of Apache Kafka.
func poseAsKafka(cluster *kfake.Cluster) {
	cluster.ControlKey(kmsg.ApiVersions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.ApiVersionsResponse)
		kversion.V4_0_0().EachMaxKeyVersion(func(key, highest int16) {
			response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: highest})
		})
		return response, nil, true
	})
}

func TestOnlyAPartThatKafkaHasTurnedAwayLeavesItsEntry(t *testing.T) {
	t.Parallel()
	type answer struct {
		code   *kerr.Error
		offset int64
	}
	turnedAway, appended := answer{kerr.NotLeaderForPartition, -1}, answer{kerr.NotLeaderForPartition, 0}
	timedOut, refused := answer{kerr.RequestTimedOut, -1}, answer{kerr.NotEnoughReplicas, -1}
	forwarded := answer{kerr.LeaderNotAvailable, -1}
	for name, tc := range map[string]struct {
		answers    []answer // The last one is given from then on.
		isRepeat   bool
		keepsEntry bool
	}{
		"turned away":             {answers: []answer{turnedAway, refused}},
		"turned away twice":       {answers: []answer{turnedAway, turnedAway, refused}},
		"appended":                {answers: []answer{appended, refused}, keepsEntry: true},
		"timeout before":          {answers: []answer{timedOut, turnedAway, refused}, keepsEntry: true},
		"timeout afterwards":      {answers: []answer{turnedAway, timedOut, refused}, keepsEntry: true},
		"forwarded afterwards":    {answers: []answer{turnedAway, forwarded, refused}, keepsEntry: true},
		"partition is not out":    {answers: []answer{turnedAway}, keepsEntry: true},
		"repeat of another relay": {answers: []answer{timedOut, turnedAway, refused}, isRepeat: true, keepsEntry: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newCluster(t)
			poseAsKafka(cluster)
			proxy := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0])
			answerWith := func(answers []answer) {
				var sends atomic.Int32
				proxy.OnProduce(func(request testnet.KafkaRequest, _ func() ([]byte, error)) ([]byte, error) {
					next := answers[min(int(sends.Add(1)), len(answers))-1]
					return refuseProduce(request, next.code, next.offset), nil
				})
			}
			events := numbered(1).Events
			send := func(j *recordingJournal, answers []answer) []event.Outcome {
				answerWith(answers)
				outcomes, err := publishBatch(t, newProducer(t, []string{proxy.Address()}), j.of(events))
				require.Error(t, err)
				return outcomes
			}
			j, answers := &recordingJournal{}, tc.answers
			if tc.isRepeat {
				send(j, answers[:1])
				j, answers = &recordingJournal{repeat: &j.end.Entry}, answers[1:]
			}
			outcomes := send(j, answers)
			require.Empty(t, j.doubted())
			if tc.keepsEntry {
				require.Len(t, j.end.Parts, 1)
				requireAll(t, event.Unknown, outcomes)
			} else {
				require.Empty(t, j.end.Parts)
				requireAll(t, event.Unsent, outcomes)
			}
		})
	}
}

// Another worker may learn of the new leader only after the partition is known to be out.
func TestLateAnswerOfAFormerLeaderHoldsUpNoShard(t *testing.T) {
	t.Parallel()
	cluster := newCluster(t)
	poseAsKafka(cluster)
	failPartition(cluster, kerr.NotEnoughReplicas)
	proxy := testnet.NewKafkaProxy(t, cluster.ListenAddrs()[0])
	p := newProducer(t, []string{proxy.Address()})
	publishUntilPostponed(t, p, func() event.Batch { return numbered(40) })
	time.Sleep(time.Second) // The partition gets no request for that long.
	var hasAnswered atomic.Bool
	proxy.OnProduce(func(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
		if hasAnswered.Swap(true) {
			return forward()
		}
		return refuseProduce(request, kerr.NotLeaderForPartition, -1), nil
	})
	j := &recordingJournal{}
	events := slices.DeleteFunc(numbered(40).Events, func(e event.Event) bool { return !isOfFailingPartition(e) })
	_, err := publishBatch(t, p, j.of(events))
	require.NoError(t, err)
	require.True(t, hasAnswered.Load())
	require.Empty(t, j.end.Parts)
}

// refuseProduce answers a request for one partition.
func refuseProduce(request testnet.KafkaRequest, code *kerr.Error, offset int64) []byte {
	partition := kmsg.NewProduceResponseTopicPartition()
	partition.Partition = request.Body.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Partition
	partition.ErrorCode, partition.BaseOffset = code.Code, offset
	response := request.Body.ResponseKind().(*kmsg.ProduceResponse)
	response.Topics = []kmsg.ProduceResponseTopic{{Topic: fleetTopic, Partitions: []kmsg.ProduceResponseTopicPartition{partition}}}
	return request.EncodeResponse(response)
}
