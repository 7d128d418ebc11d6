package wire

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Repeats the table on purpose, so that an accidental change fails.
func TestClassify(t *testing.T) {
	refused := &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	reset := &net.OpError{Op: "read", Err: errors.New("connection reset")}
	for _, row := range []struct {
		err   error
		class Class
		code  problem.Code
	}{
		{sarama.ErrMessageSizeTooLarge, ClassEvent, ""},
		{sarama.ErrMessageSetSizeTooLarge, ClassEvent, ""},
		{sarama.ErrInvalidRecord, ClassEvent, ""},
		{sarama.ErrPolicyViolation, ClassBroker, problem.BrokerFailed},
		{sarama.ErrUnsupportedForMessageFormat, ClassEvent, ""},
		{sarama.PacketEncodingError{Info: "too large"}, ClassEvent, ""},
		{unsentError{sarama.PacketEncodingError{Info: "too large"}}, ClassEvent, ""},

		{sarama.ErrNotLeaderForPartition, ClassMaybeAppended, problem.BrokerFailed},
		{sarama.ErrKafkaStorageError, ClassMaybeAppended, problem.BrokerFailed},
		{sarama.ErrNotEnoughReplicasAfterAppend, ClassMaybeAppended, problem.BrokerFailed},
		{sarama.ErrRequestTimedOut, ClassMaybeAppended, problem.BrokerFailed},
		{sarama.ErrUnknown, ClassMaybeAppended, problem.BrokerFailed},
		{sarama.ErrNetworkException, ClassMaybeAppended, problem.Unreachable},
		{sarama.KError(32000), ClassMaybeAppended, problem.BrokerFailed},
		{sarama.ErrIncompleteResponse, ClassMaybeAppended, problem.BrokerFailed},
		{sarama.PacketDecodingError{Info: "nonsense"}, ClassMaybeAppended, problem.Unreachable},
		{io.EOF, ClassMaybeAppended, problem.Unreachable},
		{reset, ClassMaybeAppended, problem.Unreachable},
		{context.DeadlineExceeded, ClassMaybeAppended, problem.Unreachable},
		{ErrTimeout, ClassMaybeAppended, problem.Unreachable},
		{errors.New("never heard of"), ClassMaybeAppended, problem.Unreachable},

		{sarama.ErrNotEnoughReplicas, ClassBroker, problem.BrokerFailed},
		{sarama.ErrLeaderNotAvailable, ClassBroker, problem.BrokerFailed},
		{sarama.ErrReplicaNotAvailable, ClassBroker, problem.BrokerFailed},
		{sarama.ErrBrokerNotAvailable, ClassBroker, problem.BrokerFailed},
		{sarama.ErrNotController, ClassBroker, problem.BrokerFailed},
		{sarama.ErrFencedLeaderEpoch, ClassBroker, problem.BrokerFailed},
		{sarama.ErrUnknownLeaderEpoch, ClassBroker, problem.BrokerFailed},
		{sarama.ErrThrottlingQuotaExceeded, ClassBroker, problem.BrokerFailed},
		{sarama.ErrInvalidMessage, ClassBroker, problem.BrokerFailed},
		{sarama.ErrOffsetsLoadInProgress, ClassBroker, problem.BrokerFailed},
		{sarama.ErrConsumerCoordinatorNotAvailable, ClassBroker, problem.BrokerFailed},
		{sarama.ErrNotCoordinatorForConsumer, ClassBroker, problem.BrokerFailed},
		{sarama.ErrOutOfOrderSequenceNumber, ClassBroker, problem.BrokerFailed},
		{sarama.ErrUnknownProducerID, ClassBroker, problem.BrokerFailed},
		{sarama.ErrInvalidProducerEpoch, ClassBroker, problem.BrokerFailed},
		{sarama.ErrProducerFenced, ClassBroker, problem.BrokerFailed},
		{refused, ClassBroker, problem.Unreachable},
		{unsentError{reset}, ClassBroker, problem.Unreachable},
		{errDialerClosed, ClassBroker, problem.Unreachable},
		{sarama.ErrOutOfBrokers, ClassBroker, problem.Unreachable},
		{sarama.ErrNotConnected, ClassBroker, problem.Unreachable},
		{sarama.ErrBrokerNotFound, ClassBroker, problem.Unreachable},
		{sarama.ErrClosedClient, ClassBroker, problem.Unreachable},

		{sarama.ErrUnknownTopicOrPartition, ClassConfig, problem.TopicMissing},
		{sarama.ErrInvalidTopic, ClassConfig, problem.BrokerFailed},
		{sarama.ErrTopicAuthorizationFailed, ClassConfig, problem.TopicForbidden},
		{sarama.ErrClusterAuthorizationFailed, ClassConfig, problem.TopicForbidden},
		{sarama.ErrSASLAuthenticationFailed, ClassConfig, problem.AuthenticationFailed},
		{sarama.ErrUnsupportedSASLMechanism, ClassConfig, problem.AuthenticationFailed},
		{sarama.ErrIllegalSASLState, ClassConfig, problem.AuthenticationFailed},
		{sarama.ErrSecurityDisabled, ClassConfig, problem.AuthenticationFailed},
		{sarama.ErrUnsupportedVersion, ClassConfig, problem.BrokerFailed},
		{sarama.ErrUnsupportedCompressionType, ClassConfig, problem.BrokerFailed},
		{sarama.ErrInvalidRequiredAcks, ClassConfig, problem.BrokerFailed},
		{sarama.ErrInvalidRequest, ClassConfig, problem.BrokerFailed},
		{sarama.ErrInvalidTimestamp, ClassConfig, problem.BrokerFailed},
		{x509.UnknownAuthorityError{}, ClassConfig, problem.TLSFailed},
		{x509.HostnameError{Certificate: &x509.Certificate{}}, ClassConfig, problem.TLSFailed},
		{x509.CertificateInvalidError{Cert: &x509.Certificate{}}, ClassConfig, problem.TLSFailed},
		{tls.AlertError(40), ClassConfig, problem.TLSFailed},
		{unsentError{tls.RecordHeaderError{Msg: "no TLS"}}, ClassConfig, problem.TLSFailed},
	} {
		wrapped := fmt.Errorf("around: %w", errors.Join(errors.New("beside"), row.err))
		require.Equal(t, row.class, Classify(wrapped).Class, "%v", row.err)
		require.Equal(t, row.code, Classify(wrapped).Code, "%v", row.err)
	}
}

// The page tells users to find FAILED events by these words.
func TestThePageOfFailedEventsKnowsTheWords(t *testing.T) {
	page, err := os.ReadFile("../../../docs/operations/failed-events.md")
	require.NoError(t, err)
	patterns := regexp.MustCompile(`['"]%(.+?)%['"]`).FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, patterns)
	for _, pattern := range patterns {
		require.Contains(t, errorCodes[sarama.ErrMessageSizeTooLarge].Reason, pattern[1])
	}
}

func TestClassificationsAreComplete(t *testing.T) {
	for code, v := range errorCodes {
		if v.Class == ClassEvent {
			require.Contains(t, []event.OutcomeKind{event.RetriableError, event.PermanentError}, v.Kind, "%v", code)
			require.NotEmpty(t, v.Reason, "%v", code)
		} else {
			require.NotEmpty(t, v.Code, "%v", code)
		}
		require.True(t, !v.NewProducerID || v.Class == ClassBroker, "%v", code)
	}
}
