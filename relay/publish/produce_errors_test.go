package publish_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// errorMeaning is what a broker says with an error code. The tests' broker behaves accordingly.
type errorMeaning int

const (
	alreadyAppended errorMeaning = iota
	perhapsAppended
	unavailable
	// forwardingFailed is unavailable, but follows an append.
	forwardingFailed
	// producerRefused lasts as long as the producer id is used.
	producerRefused
	misconfigured
	badRecord
	badRecordForNow
)

var codeOfALaterKafka = &kerr.Error{Code: 32000, Message: "OF_A_LATER_VERSION"}

// produceErrors has the codes that Kafka's ProduceResponse lists, those that the broker's path of a
// produce request adds, and those that hosted brokers and proxies may send.
var produceErrors = map[errorMeaning][]*kerr.Error{
	alreadyAppended: {kerr.DuplicateSequenceNumber},
	perhapsAppended: {
		kerr.UnknownServerError, kerr.NotLeaderForPartition, kerr.RequestTimedOut, kerr.NetworkException,
		kerr.NotEnoughReplicasAfterAppend, kerr.KafkaStorageError, codeOfALaterKafka,
	},
	unavailable: {
		kerr.CorruptMessage, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID,
		kerr.BrokerNotAvailable, kerr.ReplicaNotAvailable, kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable,
		kerr.NotCoordinator, kerr.NotEnoughReplicas, kerr.NotController, kerr.PolicyViolation,
		kerr.ConcurrentTransactions, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, kerr.ThrottlingQuotaExceeded,
	},
	forwardingFailed: {kerr.LeaderNotAvailable},
	producerRefused: {
		kerr.OutOfOrderSequenceNumber, kerr.InvalidProducerEpoch, kerr.InvalidTxnState, kerr.InvalidProducerIDMapping,
		kerr.UnknownProducerID, kerr.ProducerFenced, kerr.TransactionAbortable,
	},
	misconfigured: {
		kerr.InvalidTopicException, kerr.InvalidRequiredAcks, kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed,
		kerr.InvalidTimestamp, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState, kerr.UnsupportedVersion,
		kerr.InvalidRequest, kerr.TransactionalIDAuthorizationFailed, kerr.SecurityDisabled,
		kerr.SaslAuthenticationFailed, kerr.UnsupportedCompressionType,
	},
	badRecord:       {kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord},
	badRecordForNow: {kerr.UnsupportedForMessageFormat},
}

// sampleOfErrors keeps the quick run short. The full run has all codes.
var sampleOfErrors = []*kerr.Error{
	kerr.DuplicateSequenceNumber, kerr.NotEnoughReplicasAfterAppend, codeOfALaterKafka, kerr.NotEnoughReplicas,
	kerr.InvalidProducerIDMapping, kerr.InvalidTimestamp, kerr.InvalidRecord, kerr.LeaderNotAvailable,
}

// errorEffect is what becomes of one event. copies counts its records in the topic.
type errorEffect struct {
	outcome event.OutcomeKind
	copies  int
	// isInDoubt applies only with a journal.
	isInDoubt bool
}

var (
	publishedOnce = errorEffect{outcome: event.Published, copies: 1}
	staysUnknown  = errorEffect{outcome: event.Unknown, copies: 1}
	countedTwice  = errorEffect{outcome: event.Published, copies: 2, isInDoubt: true}
	staysUnsent   = errorEffect{outcome: event.Unsent}
	isSentAgain   = errorEffect{outcome: event.Unsent, copies: 1}
	failsAtOnce   = errorEffect{outcome: event.PermanentError}
	usesAnAttempt = errorEffect{outcome: event.RetriableError}
)

// A repeat follows a send that the broker has appended and answered with a timeout.
var errorEffects = map[errorMeaning]struct{ firstSend, withoutRetry, withoutRetryWithJournal, repeat, repeatWithJournal errorEffect }{
	alreadyAppended:  {publishedOnce, publishedOnce, publishedOnce, publishedOnce, publishedOnce},
	perhapsAppended:  {publishedOnce, staysUnknown, staysUnknown, publishedOnce, publishedOnce},
	unavailable:      {publishedOnce, staysUnsent, staysUnsent, publishedOnce, publishedOnce},
	forwardingFailed: {publishedOnce, isSentAgain, staysUnknown, publishedOnce, publishedOnce},
	producerRefused:  {publishedOnce, staysUnsent, staysUnsent, countedTwice, countedTwice},
	misconfigured:    {staysUnsent, staysUnsent, staysUnsent, staysUnknown, staysUnknown},
	badRecord:        {failsAtOnce, failsAtOnce, failsAtOnce, staysUnknown, countedTwice},
	badRecordForNow:  {usesAnAttempt, usesAnAttempt, usesAnAttempt, staysUnknown, countedTwice},
}

func TestEveryErrorOfAProduceResponse(t *testing.T) {
	t.Parallel()
	for meaning, list := range produceErrors {
		for _, code := range list {
			if effort.Pick(slices.Contains(sampleOfErrors, code), true) {
				t.Run(code.Message, func(t *testing.T) {
					t.Parallel()
					testProduceError(t, brokerAnswer{code, meaning})
				})
			}
		}
	}
}

func testProduceError(t *testing.T, answer brokerAnswer) {
	t.Helper()
	want, timedOut := errorEffects[answer.meaning], brokerAnswer{kerr.RequestTimedOut, perhapsAppended}
	for name, tc := range map[string]struct {
		answers                 []brokerAnswer
		retryFor                time.Duration
		withoutJournal, withOne errorEffect
	}{
		"first send":    {[]brokerAnswer{answer}, timeout, want.firstSend, want.firstSend},
		"without retry": {[]brokerAnswer{answer}, noRetry, want.withoutRetry, want.withoutRetryWithJournal},
		"repeat":        {[]brokerAnswer{timedOut, answer}, timeout, want.repeat, want.repeatWithJournal},
	} {
		t.Run(name, func(t *testing.T) {
			b := newAnsweringBroker(t, tc.answers...)
			b.requireEffect(t, b.newProducer(t, tc.retryFor), nil, tc.withoutJournal)
		})
		t.Run(name+" with a journal", func(t *testing.T) {
			b := newAnsweringBroker(t, tc.answers...)
			b.requireEffect(t, b.newProducer(t, tc.retryFor), &recordingJournal{}, tc.withOne)
		})
	}
	t.Run("repeat by a successor", func(t *testing.T) {
		b, first := newAnsweringBroker(t, timedOut, answer), &recordingJournal{}
		outcomes, _ := publishBatch(t, b.newProducer(t, noRetry), first.of(numbered(1).Events))
		requireAll(t, event.Unknown, outcomes)
		b.requireEffect(t, b.newProducer(t, timeout), &recordingJournal{repeat: &first.end.Entry}, want.repeatWithJournal)
	})
}

func TestOnlyListedErrorCodesProveThatNothingWasAppended(t *testing.T) {
	isTested := map[int16]bool{}
	for meaning, list := range produceErrors {
		for _, code := range list {
			isTested[code.Code] = true
			v := wire.Classify(sarama.KError(code.Code))
			require.Equal(t, meaning == alreadyAppended || meaning == perhapsAppended, v.Class == wire.ClassMaybeAppended, code.Message)
			require.Equal(t, meaning == producerRefused, v.NewProducerID, code.Message)
		}
	}
	for code := int16(-10); code < 1000; code++ {
		if !isTested[code] {
			require.Equal(t, wire.ClassMaybeAppended, wire.Classify(sarama.KError(code)).Class, "code %d", code)
		}
	}
}

const noRetry = time.Nanosecond

type brokerAnswer struct {
	code    *kerr.Error
	meaning errorMeaning
}

// answeringBroker gives its answers to the first produce requests, and then works.
type answeringBroker struct {
	servers []string
	proxy   *testnet.KafkaProxy

	mu      sync.Mutex
	answers []brokerAnswer
	refused map[int64]brokerAnswer
}

func newAnsweringBroker(t *testing.T, answers ...brokerAnswer) *answeringBroker {
	t.Helper()
	b := &answeringBroker{servers: newOnePartition(t), answers: answers, refused: map[int64]brokerAnswer{}}
	b.proxy = testnet.NewKafkaProxy(t, b.servers[0])
	b.proxy.OnProduce(b.respond)
	return b
}

func (b *answeringBroker) respond(request testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var batch kmsg.RecordBatch
	if err := batch.ReadFrom(request.Body.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records); err != nil {
		return nil, err
	}
	answer, isRefused := b.refused[batch.ProducerID]
	if !isRefused {
		if len(b.answers) == 0 {
			return forward()
		}
		answer, b.answers = b.answers[0], b.answers[1:]
	}
	switch answer.meaning {
	case alreadyAppended, perhapsAppended, forwardingFailed:
		if _, err := forward(); err != nil {
			return nil, err
		}
	case producerRefused:
		b.refused[batch.ProducerID] = answer
	default:
	}
	response := request.Body.ResponseKind().(*kmsg.ProduceResponse)
	response.Topics = []kmsg.ProduceResponseTopic{{Topic: journalTopic, Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: answer.code.Code}}}}
	return request.EncodeResponse(response), nil
}

func (b *answeringBroker) newProducer(t *testing.T, retryFor time.Duration) *publish.Producer {
	t.Helper()
	return newProducer(t, []string{b.proxy.Address()}, to(journalTopic), uncompressed, func(c *publish.Config) { c.RetryFor = retryFor })
}

// requireEffect publishes one event, and then another. The broker would drop that one as a
// duplicate if it got the sequence number of an appended event.
func (b *answeringBroker) requireEffect(t *testing.T, p *publish.Producer, j *recordingJournal, want errorEffect) {
	t.Helper()
	events := numbered(2).Events
	batch, next := event.Batch{Events: events[:1]}, event.Batch{Events: events[1:]}
	if j != nil {
		batch.Journal, next.Journal = j, &recordingJournal{}
	}
	outcomes, err := publishBatch(t, p, batch)
	requireAll(t, want.outcome, outcomes)
	require.Equal(t, want.outcome == event.Unsent || want.outcome == event.Unknown, err != nil, "problem: %v", err)
	if j != nil {
		require.Equal(t, want.isInDoubt, len(j.doubted()) > 0, "in doubt")
		require.Equal(t, want.outcome == event.Unknown, len(j.end.Parts) > 0, "the entry stays")
	}
	requirePublished(t, p, next)
	requireTopic(t, b.servers, append(slices.Repeat(events[:1], want.copies), events[1])...)
}
