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
	"github.com/relayfleet/relayfleet/relay/report"
)

// Repeats the table on purpose, so that an accidental change fails.
func TestClassify(t *testing.T) {
	refused := &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	reset := &net.OpError{Op: "read", Err: errors.New("connection reset")}
	for _, row := range []struct {
		err   error
		class Class
		code  report.Code
	}{
		{sarama.ErrMessageSizeTooLarge, ClassEvent, ""},
		{sarama.ErrMessageSetSizeTooLarge, ClassEvent, ""},
		{sarama.ErrInvalidRecord, ClassEvent, ""},
		{sarama.ErrPolicyViolation, ClassBroker, report.BrokerFailed},
		{sarama.ErrUnsupportedForMessageFormat, ClassEvent, ""},
		{sarama.PacketEncodingError{Info: "too large"}, ClassEvent, ""},
		{unsentError{sarama.PacketEncodingError{Info: "too large"}}, ClassEvent, ""},

		{sarama.ErrNotLeaderForPartition, ClassMaybeAppended, report.BrokerFailed},
		{sarama.ErrKafkaStorageError, ClassMaybeAppended, report.BrokerFailed},
		{sarama.ErrNotEnoughReplicasAfterAppend, ClassMaybeAppended, report.BrokerFailed},
		{sarama.ErrRequestTimedOut, ClassMaybeAppended, report.BrokerFailed},
		{sarama.ErrUnknown, ClassMaybeAppended, report.BrokerFailed},
		{sarama.ErrNetworkException, ClassMaybeAppended, report.Unreachable},
		{sarama.KError(32000), ClassMaybeAppended, report.BrokerFailed},
		{sarama.ErrIncompleteResponse, ClassMaybeAppended, report.BrokerFailed},
		{sarama.PacketDecodingError{Info: "nonsense"}, ClassMaybeAppended, report.Unreachable},
		{io.EOF, ClassMaybeAppended, report.Unreachable},
		{reset, ClassMaybeAppended, report.Unreachable},
		{context.DeadlineExceeded, ClassMaybeAppended, report.Unreachable},
		{ErrTimeout, ClassMaybeAppended, report.Unreachable},
		{errors.New("never heard of"), ClassMaybeAppended, report.Unreachable},

		{sarama.ErrNotEnoughReplicas, ClassBroker, report.BrokerFailed},
		{sarama.ErrLeaderNotAvailable, ClassBroker, report.BrokerFailed},
		{sarama.ErrReplicaNotAvailable, ClassBroker, report.BrokerFailed},
		{sarama.ErrBrokerNotAvailable, ClassBroker, report.BrokerFailed},
		{sarama.ErrNotController, ClassBroker, report.BrokerFailed},
		{sarama.ErrFencedLeaderEpoch, ClassBroker, report.BrokerFailed},
		{sarama.ErrUnknownLeaderEpoch, ClassBroker, report.BrokerFailed},
		{sarama.ErrThrottlingQuotaExceeded, ClassBroker, report.BrokerFailed},
		{sarama.ErrInvalidMessage, ClassBroker, report.BrokerFailed},
		{sarama.ErrOffsetsLoadInProgress, ClassBroker, report.BrokerFailed},
		{sarama.ErrConsumerCoordinatorNotAvailable, ClassBroker, report.BrokerFailed},
		{sarama.ErrNotCoordinatorForConsumer, ClassBroker, report.BrokerFailed},
		{sarama.ErrOutOfOrderSequenceNumber, ClassBroker, report.BrokerFailed},
		{sarama.ErrUnknownProducerID, ClassBroker, report.BrokerFailed},
		{sarama.ErrInvalidProducerEpoch, ClassBroker, report.BrokerFailed},
		{sarama.ErrProducerFenced, ClassBroker, report.BrokerFailed},
		{refused, ClassBroker, report.Unreachable},
		{unsentError{reset}, ClassBroker, report.Unreachable},
		{errDialerClosed, ClassBroker, report.Unreachable},
		{sarama.ErrOutOfBrokers, ClassBroker, report.Unreachable},
		{sarama.ErrNotConnected, ClassBroker, report.Unreachable},
		{sarama.ErrBrokerNotFound, ClassBroker, report.Unreachable},
		{sarama.ErrClosedClient, ClassBroker, report.Unreachable},

		{sarama.ErrUnknownTopicOrPartition, ClassConfig, report.TopicMissing},
		{sarama.ErrInvalidTopic, ClassConfig, report.BrokerFailed},
		{sarama.ErrTopicAuthorizationFailed, ClassConfig, report.TopicForbidden},
		{sarama.ErrClusterAuthorizationFailed, ClassConfig, report.TopicForbidden},
		{sarama.ErrSASLAuthenticationFailed, ClassConfig, report.AuthenticationFailed},
		{sarama.ErrUnsupportedSASLMechanism, ClassConfig, report.AuthenticationFailed},
		{sarama.ErrIllegalSASLState, ClassConfig, report.AuthenticationFailed},
		{sarama.ErrSecurityDisabled, ClassConfig, report.AuthenticationFailed},
		{sarama.ErrUnsupportedVersion, ClassConfig, report.BrokerFailed},
		{sarama.ErrUnsupportedCompressionType, ClassConfig, report.BrokerFailed},
		{sarama.ErrInvalidRequiredAcks, ClassConfig, report.BrokerFailed},
		{sarama.ErrInvalidRequest, ClassConfig, report.BrokerFailed},
		{sarama.ErrInvalidTimestamp, ClassConfig, report.BrokerFailed},
		{x509.UnknownAuthorityError{}, ClassConfig, report.TLSFailed},
		{x509.HostnameError{Certificate: &x509.Certificate{}}, ClassConfig, report.TLSFailed},
		{x509.CertificateInvalidError{Cert: &x509.Certificate{}}, ClassConfig, report.TLSFailed},
		{tls.AlertError(40), ClassConfig, report.TLSFailed},
		{unsentError{tls.RecordHeaderError{Msg: "no TLS"}}, ClassConfig, report.TLSFailed},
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
