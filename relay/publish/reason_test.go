package publish_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestBrokerErrorsRejectNoEvent(t *testing.T) {
	t.Parallel()
	for code, ownTopic := range map[*kerr.Error]event.OutcomeKind{kerr.PolicyViolation: event.Unsent, kerr.InvalidTopicException: event.RetriableError} {
		cluster := newCluster(t, kfake.SeedTopics(1, "own"))
		p := newProducer(t, cluster.ListenAddrs(), shortRetries)
		fault := cluster.Fault(kfake.Fault{Keys: produceRequests, Err: code, Count: -1})
		batch := numbered(100)
		batch.Events[0].Topic = "own"
		outcomes, err := publishBatch(t, p, batch)
		requireProblem(t, problem.BrokerFailed, err)
		require.Equal(t, ownTopic, outcomes[0].Kind, code.Message)
		requireAll(t, event.Unsent, outcomes[1:])
		fault.Remove()
		requirePublished(t, p, numbered(100))
	}
}

func TestBrokerReasonReachesTheOutcome(t *testing.T) {
	type block = kmsg.ProduceResponseTopicPartition
	named := []kmsg.ProduceResponseTopicPartitionErrorRecord{{ErrorMessage: new("unknown schema")}}
	unprintable := "a\x00\n\xff " + secretWord + string(filler(5000))
	for _, test := range []struct {
		block block
		kind  event.OutcomeKind
		want  string
	}{
		{block{ErrorCode: kerr.InvalidRecord.Code, ErrorRecords: named, ErrorMessage: new("batch")}, event.PermanentError, ": unknown schema"},
		{block{ErrorCode: kerr.InvalidRecord.Code, ErrorMessage: &unprintable}, event.PermanentError, ": a ? [redacted]xx"},
		{block{ErrorCode: kerr.InvalidRecord.Code}, event.PermanentError, "it has no key"},
		{block{ErrorCode: kerr.MessageTooLarge.Code}, event.PermanentError, `header "baggage" has 1007 bytes`},
		{block{ErrorCode: kerr.PolicyViolation.Code, ErrorRecords: named}, event.RetriableError, ": unknown schema"},
		{block{ErrorCode: kerr.InvalidTopicException.Code, ErrorMessage: new("migrating")}, event.RetriableError, ": migrating"},
	} {
		cluster := newCluster(t, kfake.SeedTopics(1, "own"), kfake.EnableSASL(), kfake.Superuser("PLAIN", "relay", secretWord))
		cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			response := r.ResponseKind().(*kmsg.ProduceResponse)
			response.Topics = []kmsg.ProduceResponseTopic{{Topic: "own", Partitions: []block{test.block}}}
			return response, nil, true
		})
		p := newProducer(t, cluster.ListenAddrs(), uncompressed, func(c *publish.Config) {
			c.Authentication = &settings.Authentication{Type: settings.Plain, Username: "relay", PasswordFile: secret(t, secretWord)}
		})
		keyless := event.Event{ID: "1", Topic: "own", Headers: []event.Header{{Key: "baggage", Value: filler(1000)}}}
		outcomes, err := publishBatch(t, p, event.Batch{Events: []event.Event{keyless}})
		require.NoError(t, err)
		requireAll(t, test.kind, outcomes)
		require.Contains(t, outcomes[0].Reason, test.want)
		require.Less(t, len(outcomes[0].Reason), 400)
	}
}
