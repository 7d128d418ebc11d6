package publish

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
)

// Repeats the table on purpose, so that an accidental change fails.
func TestClassify(t *testing.T) {
	refused := &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	reset := &net.OpError{Op: "read", Err: errors.New("connection reset")}
	for _, row := range []struct {
		err   error
		class Class
		code  string
	}{
		{sarama.ErrMessageSizeTooLarge, ClassEvent, ""},
		{sarama.ErrMessageSetSizeTooLarge, ClassEvent, ""},
		{sarama.ErrInvalidRecord, ClassEvent, ""},
		{sarama.ErrPolicyViolation, ClassBroker, BrokerFailed},
		{sarama.ErrUnsupportedForMessageFormat, ClassEvent, ""},
		{sarama.PacketEncodingError{Info: "too large"}, ClassEvent, ""},
		{unsentError{sarama.PacketEncodingError{Info: "too large"}}, ClassEvent, ""},

		{sarama.ErrNotLeaderForPartition, ClassMaybeAppended, BrokerFailed},
		{sarama.ErrKafkaStorageError, ClassMaybeAppended, BrokerFailed},
		{sarama.ErrNotEnoughReplicasAfterAppend, ClassMaybeAppended, BrokerFailed},
		{sarama.ErrRequestTimedOut, ClassMaybeAppended, BrokerFailed},
		{sarama.ErrUnknown, ClassMaybeAppended, BrokerFailed},
		{sarama.ErrNetworkException, ClassMaybeAppended, Unreachable},
		{sarama.KError(32000), ClassMaybeAppended, BrokerFailed},
		{sarama.ErrIncompleteResponse, ClassMaybeAppended, BrokerFailed},
		{sarama.PacketDecodingError{Info: "nonsense"}, ClassMaybeAppended, Unreachable},
		{io.EOF, ClassMaybeAppended, Unreachable},
		{reset, ClassMaybeAppended, Unreachable},
		{context.DeadlineExceeded, ClassMaybeAppended, Unreachable},
		{errTimeout, ClassMaybeAppended, Unreachable},
		{errors.New("never heard of"), ClassMaybeAppended, Unreachable},

		{sarama.ErrNotEnoughReplicas, ClassBroker, BrokerFailed},
		{sarama.ErrLeaderNotAvailable, ClassBroker, BrokerFailed},
		{sarama.ErrReplicaNotAvailable, ClassBroker, BrokerFailed},
		{sarama.ErrBrokerNotAvailable, ClassBroker, BrokerFailed},
		{sarama.ErrNotController, ClassBroker, BrokerFailed},
		{sarama.ErrFencedLeaderEpoch, ClassBroker, BrokerFailed},
		{sarama.ErrUnknownLeaderEpoch, ClassBroker, BrokerFailed},
		{sarama.ErrThrottlingQuotaExceeded, ClassBroker, BrokerFailed},
		{sarama.ErrInvalidMessage, ClassBroker, BrokerFailed},
		{sarama.ErrOffsetsLoadInProgress, ClassBroker, BrokerFailed},
		{sarama.ErrConsumerCoordinatorNotAvailable, ClassBroker, BrokerFailed},
		{sarama.ErrNotCoordinatorForConsumer, ClassBroker, BrokerFailed},
		{sarama.ErrOutOfOrderSequenceNumber, ClassBroker, BrokerFailed},
		{sarama.ErrUnknownProducerID, ClassBroker, BrokerFailed},
		{sarama.ErrInvalidProducerEpoch, ClassBroker, BrokerFailed},
		{sarama.ErrProducerFenced, ClassBroker, BrokerFailed},
		{refused, ClassBroker, Unreachable},
		{unsentError{reset}, ClassBroker, Unreachable},
		{errDialerClosed, ClassBroker, Unreachable},
		{sarama.ErrOutOfBrokers, ClassBroker, Unreachable},
		{sarama.ErrNotConnected, ClassBroker, Unreachable},
		{sarama.ErrBrokerNotFound, ClassBroker, Unreachable},
		{sarama.ErrClosedClient, ClassBroker, Unreachable},

		{sarama.ErrUnknownTopicOrPartition, ClassConfig, TopicMissing},
		{sarama.ErrInvalidTopic, ClassConfig, BrokerFailed},
		{sarama.ErrTopicAuthorizationFailed, ClassConfig, TopicForbidden},
		{sarama.ErrClusterAuthorizationFailed, ClassConfig, TopicForbidden},
		{sarama.ErrSASLAuthenticationFailed, ClassConfig, AuthenticationFailed},
		{sarama.ErrUnsupportedSASLMechanism, ClassConfig, AuthenticationFailed},
		{sarama.ErrIllegalSASLState, ClassConfig, AuthenticationFailed},
		{sarama.ErrSecurityDisabled, ClassConfig, AuthenticationFailed},
		{sarama.ErrUnsupportedVersion, ClassConfig, BrokerFailed},
		{sarama.ErrUnsupportedCompressionType, ClassConfig, BrokerFailed},
		{sarama.ErrInvalidRequiredAcks, ClassConfig, BrokerFailed},
		{sarama.ErrInvalidRequest, ClassConfig, BrokerFailed},
		{sarama.ErrInvalidTimestamp, ClassConfig, BrokerFailed},
		{x509.UnknownAuthorityError{}, ClassConfig, TLSFailed},
		{x509.HostnameError{Certificate: &x509.Certificate{}}, ClassConfig, TLSFailed},
		{x509.CertificateInvalidError{Cert: &x509.Certificate{}}, ClassConfig, TLSFailed},
		{tls.AlertError(40), ClassConfig, TLSFailed},
		{unsentError{tls.RecordHeaderError{Msg: "no TLS"}}, ClassConfig, TLSFailed},
	} {
		wrapped := fmt.Errorf("around: %w", errors.Join(errors.New("beside"), row.err))
		require.Equal(t, row.class, Classify(wrapped), "%v", row.err)
		require.Equal(t, row.code, classify(wrapped).code, "%v", row.err)
	}
}

// Who repairs FAILED events finds them by these words.
func TestThePageOfFailedEventsKnowsTheWords(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/failed-events.md")
	require.NoError(t, err)
	patterns := regexp.MustCompile(`['"]%(.+?)%['"]`).FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, patterns)
	for _, pattern := range patterns {
		require.Contains(t, errorCodes[sarama.ErrMessageSizeTooLarge].reason, pattern[1])
	}
}

func TestClassificationsAreComplete(t *testing.T) {
	for code, v := range errorCodes {
		if v.class == ClassEvent {
			require.Contains(t, []event.OutcomeKind{event.RetriableError, event.PermanentError}, v.kind, "%v", code)
			require.NotEmpty(t, v.reason, "%v", code)
		} else {
			require.NotEmpty(t, v.code, "%v", code)
		}
		require.True(t, !v.newProducerID || v.class == ClassBroker, "%v", code)
	}
}
