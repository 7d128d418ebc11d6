package wire

import (
	"cmp"
	"errors"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

// Class groups broker errors by their effect on the records and by how the relay reacts.
type Class int

const (
	// ClassMaybeAppended: the records may have been appended. The batch is retried with the same
	// sequence number. If the outcome stays unknown, the rows keep their lease. Unlisted errors have
	// this class.
	ClassMaybeAppended Class = iota
	// ClassEvent: a bad record prevented the append. Only that record's event uses up an attempt.
	ClassEvent
	// ClassBroker: the cluster could not append. The batch is retried for RetryFor. Then the rows are
	// released without using up an attempt, and the relay's circuit breaker opens.
	ClassBroker
	// ClassConfig: appends fail until the configuration is fixed. For the fleet's topic this is
	// ClassBroker without retries. For an event topic only the events of that topic are refused.
	ClassConfig
)

// Classification is the meaning of an error.
type Classification struct {
	Class Class
	// Code is that of the problem which the relay reports.
	Code problem.Code
	// Detail lets the operator choose a more exact message for Code.
	Detail string
	// Kind and Reason are the bad record's outcome in ClassEvent. In the other classes, a Reason
	// replaces the words of sarama and of the broker.
	Kind   event.OutcomeKind
	Reason string
	// NewProducerID is set if the broker no longer accepts the current producer id.
	NewProducerID bool
	// Retry is set if an error of ClassConfig is retried all the same, because stale metadata on a
	// broker can cause it.
	Retry bool
}

// sarama has no names for these codes.
const (
	errUnknownTopicID       sarama.KError = 100
	errTransactionAbortable sarama.KError = 120
)

// errorCodes classifies Kafka's error codes, among them all that a produce response can carry. The
// exception is DUPLICATE_SEQUENCE_NUMBER, which is a success.
//
// A code that can also follow an append must be ClassMaybeAppended: otherwise its events could get
// new sequence numbers, and be duplicated without being counted as in doubt. Kafka checks rights,
// replicas, records and the producer's state before it appends. After that, only the write to the
// log and the wait for the followers can fail. No code says anything about an earlier send.
//
// LEADER_NOT_AVAILABLE mostly comes from metadata, before any send. Package publish decides what it
// means in a produce response.
var errorCodes = map[sarama.KError]Classification{
	// Caused by a record.
	sarama.ErrMessageSizeTooLarge: {
		Class: ClassEvent, Kind: event.PermanentError, Reason: problem.WhyLargerThanTopic,
	},
	sarama.ErrMessageSetSizeTooLarge: {
		Class: ClassEvent, Kind: event.PermanentError, Reason: problem.WhyLargerThanSegment,
	},
	sarama.ErrInvalidRecord: {
		Class: ClassEvent, Kind: event.PermanentError, Reason: problem.WhyInvalidRecord,
	},
	// Retried later, because upgrading the topic's format fixes it.
	sarama.ErrUnsupportedForMessageFormat: {
		Class: ClassEvent, Kind: event.RetriableError, Reason: problem.WhyMessageFormat,
	},

	// Unknown outcome. A leader also returns the first three if it appended and then lost its
	// leadership, its log or its followers.
	sarama.ErrNotLeaderForPartition:        {Class: ClassMaybeAppended, Code: problem.BrokerFailed, Detail: problem.DetailNotLeader},
	sarama.ErrKafkaStorageError:            {Class: ClassMaybeAppended, Code: problem.BrokerFailed},
	sarama.ErrNotEnoughReplicasAfterAppend: {Class: ClassMaybeAppended, Code: problem.BrokerFailed},
	sarama.ErrRequestTimedOut:              {Class: ClassMaybeAppended, Code: problem.BrokerFailed},
	sarama.ErrUnknown:                      {Class: ClassMaybeAppended, Code: problem.BrokerFailed},
	sarama.ErrNetworkException:             {Class: ClassMaybeAppended, Code: problem.Unreachable},

	// Not appended: the cluster is unavailable.
	sarama.ErrNotEnoughReplicas:               {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrLeaderNotAvailable:              {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrReplicaNotAvailable:             {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrBrokerNotAvailable:              {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrNotController:                   {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrFencedLeaderEpoch:               {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrUnknownLeaderEpoch:              {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrThrottlingQuotaExceeded:         {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrInvalidMessage:                  {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrOffsetsLoadInProgress:           {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrConsumerCoordinatorNotAvailable: {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrNotCoordinatorForConsumer:       {Class: ClassBroker, Code: problem.BrokerFailed},
	sarama.ErrConcurrentTransactions:          {Class: ClassBroker, Code: problem.BrokerFailed},
	// Hosted brokers report throttling and quotas this way.
	sarama.ErrPolicyViolation: {Class: ClassBroker, Code: problem.BrokerFailed},

	// Not appended: the broker has forgotten or fenced the producer id.
	sarama.ErrOutOfOrderSequenceNumber: {Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true},
	sarama.ErrUnknownProducerID:        {Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true},
	sarama.ErrInvalidProducerEpoch:     {Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true},
	sarama.ErrProducerFenced:           {Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true},
	// Azure Event Hubs gives this answer after a timeout or a restart, until the id is replaced.
	sarama.ErrInvalidProducerIDMapping: {Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true},
	// A relay opens no transaction, so these two codes mean that the broker attributes the producer id
	// to another, transactional producer.
	sarama.ErrInvalidTxnState: {Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true},
	errTransactionAbortable: {
		Class: ClassBroker, Code: problem.BrokerFailed, NewProducerID: true,
		Reason: "the broker treats the producer id as transactional",
	},

	// The topic is missing, or the broker does not know it yet. These codes follow an append only
	// if the topic was deleted meanwhile, and the records with it.
	sarama.ErrUnknownTopicOrPartition: {Class: ClassConfig, Code: problem.TopicMissing, Retry: true},
	errUnknownTopicID: {
		Class: ClassConfig, Code: problem.TopicMissing, Retry: true, Reason: "the broker does not know the id of the topic",
	},

	// Not appended: the configuration needs a fix.
	sarama.ErrTopicAuthorizationFailed: {
		Class: ClassConfig, Code: problem.TopicForbidden,
		Reason: "the relay's login is not authorized for the topic: grant Write and Describe on it",
	},
	sarama.ErrSASLAuthenticationFailed: {
		Class: ClassConfig, Code: problem.AuthenticationFailed,
		Reason: "the broker refuses the login: check the credentials in kafka.authentication",
	},
	sarama.ErrUnsupportedSASLMechanism: {
		Class: ClassConfig, Code: problem.AuthenticationFailed, Detail: problem.DetailSASLMechanism,
		Reason: "set kafka.authentication.type to one of the listener's sasl.enabled.mechanisms",
	},
	// A listener without SASL gives this answer to the request that begins a login.
	sarama.ErrIllegalSASLState: {
		Class: ClassConfig, Code: problem.AuthenticationFailed, Detail: problem.DetailSASLUnexpected,
		Reason: "the port expects no SASL login: remove kafka.authentication, or use the broker's SASL port",
	},
	sarama.ErrClusterAuthorizationFailed: {Class: ClassConfig, Code: problem.TopicForbidden},
	sarama.ErrSecurityDisabled:           {Class: ClassConfig, Code: problem.AuthenticationFailed},
	sarama.ErrUnsupportedVersion:         {Class: ClassConfig, Code: problem.BrokerFailed},
	sarama.ErrUnsupportedCompressionType: {Class: ClassConfig, Code: problem.BrokerFailed},
	sarama.ErrInvalidRequiredAcks:        {Class: ClassConfig, Code: problem.BrokerFailed},
	sarama.ErrInvalidRequest:             {Class: ClassConfig, Code: problem.BrokerFailed},
	// A relay has no transactional id, so no right on a topic would help.
	sarama.ErrTransactionalIDAuthorizationFailed: {Class: ClassConfig, Code: problem.BrokerFailed},
	// Only legal names are sent, so this is about the state of the topic, such as a migration.
	sarama.ErrInvalidTopic: {Class: ClassConfig, Code: problem.BrokerFailed},
	// Timestamps come from the relay's clock, so no single event is at fault.
	sarama.ErrInvalidTimestamp: {
		Class: ClassConfig, Code: problem.BrokerFailed, Detail: problem.DetailClock, Reason: problem.RefusedTimestamp,
	},
}

var (
	// ErrTimeout says that the context, the deadline or a request's SendLimit has ended during a call.
	ErrTimeout = errors.New("timed out waiting for the broker")
	// ErrThrottled says that the broker's throttling has outlasted the context, so the request was not
	// sent.
	ErrThrottled = errors.New("throttled by the broker")
)

// Unsent marks err as a failure before any record was written.
func Unsent(err error) error { return unsentError{err} }

// unsentError marks a failure before the first byte of a produce request was written.
type unsentError struct{ error }

func (e unsentError) Unwrap() error { return e.error }

// unansweredError marks a failure after the write of a produce request has begun. Only a response
// can show that the broker has appended nothing, so its class is always ClassMaybeAppended. The
// wrapped error only decides which problem is reported.
type unansweredError struct{ error }

func (e unansweredError) Unwrap() error { return e.error }

// Classify returns the meaning of a broker or network error. It is not meant for context errors.
func Classify(err error) Classification {
	if unanswered, ok := errors.AsType[unansweredError](err); ok {
		return Classification{Class: ClassMaybeAppended, Code: cmp.Or(Classify(unanswered.error).Code, problem.BrokerFailed)}
	}
	var unsent unsentError
	var encoding sarama.PacketEncodingError
	var credentials *problem.Problem
	var code sarama.KError
	switch {
	case errors.As(err, &credentials):
		return classificationOf(credentials)
	case isTooManyConnects(err):
		return Classification{Class: ClassBroker, Code: problem.TooManyConnects}
	case isRefusedLogin(err):
		return errorCodes[sarama.ErrSASLAuthenticationFailed]
	case errors.As(err, &code):
		if v, ok := errorCodes[code]; ok {
			return v
		}
		return Classification{Class: ClassMaybeAppended, Code: problem.BrokerFailed}
	case secret.IsTLSError(err):
		return Classification{Class: ClassConfig, Code: problem.TLSFailed, Detail: secret.DetailOf(err)}
	case errors.As(err, new(handshakeError)):
		if errors.Is(err, errTLSRequired) || errors.Is(err, errFirstContact) {
			return Classification{Class: ClassBroker, Code: problem.TLSFailed}
		}
		return Classification{Class: ClassBroker, Code: problem.Unreachable} // A hang-up, where TLS has worked before.
	case errors.As(err, &encoding):
		return Classification{Class: ClassEvent, Kind: event.PermanentError, Reason: problem.WhyNoRoomInRequest}
	case errors.As(err, &unsent), isConnectError(err):
		return Classification{Class: ClassBroker, Code: problem.Unreachable}
	case errors.Is(err, sarama.ErrIncompleteResponse):
		return Classification{Class: ClassMaybeAppended, Code: problem.BrokerFailed}
	default:
		return Classification{Class: ClassMaybeAppended, Code: problem.Unreachable}
	}
}

// isRefusedLogin relies on how sarama wraps the error code of a login response, and of no other
// response: errors.Is finds the code, but errors.As does not.
func isRefusedLogin(err error) bool {
	if errors.Is(err, sarama.ErrSASLAuthenticationFailed) {
		return true
	}
	if _, visible := errors.AsType[sarama.KError](err); visible {
		return false
	}
	for code := sarama.ErrUnknown; code <= maxErrorCode; code++ {
		if code != sarama.ErrNoError && errors.Is(err, code) {
			return true
		}
	}
	return false
}

// errTooManyConnects replaces MSK's own message. A broker's response to a refused login is never
// quoted, because it could echo the credentials.
var errTooManyConnects = errors.New(`the broker answers "Too many connects": its clients log in faster than it allows`)

// isTooManyConnects goes by the message, because MSK gives this refusal the error code of a wrong
// login.
func isTooManyConnects(err error) bool {
	return errors.Is(err, errTooManyConnects) || (isRefusedLogin(err) && strings.Contains(err.Error(), "Too many connects"))
}

// maxErrorCode is an upper bound of Kafka's error codes.
const maxErrorCode sarama.KError = 200

// classificationOf treats the problem as a failure to connect.
func classificationOf(p *problem.Problem) Classification {
	if p.Code == problem.Unreachable || p.Code == problem.TooManyConnects {
		return Classification{Class: ClassBroker, Code: p.Code}
	}
	return Classification{Class: ClassConfig, Code: p.Code}
}

func isConnectError(err error) bool {
	if IsDialError(err) {
		return true
	}
	for _, before := range []error{
		errDialerClosed, sarama.ErrOutOfBrokers, sarama.ErrNotConnected, sarama.ErrBrokerNotFound, sarama.ErrClosedClient,
	} {
		if errors.Is(err, before) {
			return true
		}
	}
	return false
}

// IsSendTimeout reports whether a produce request has run out of time after its write had begun.
func IsSendTimeout(err error) bool {
	return has[unansweredError](err) && (errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, ErrTimeout))
}

// IsDialError reports whether a broker could not be reached at all.
func IsDialError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

// IsBrokerError reports whether err is a Kafka error code, as opposed to a connection or login
// failure.
func IsBrokerError(err error) bool {
	var code sarama.KError
	return errors.As(err, &code) && Classify(err).Code != problem.AuthenticationFailed
}

// IsTopicError reports whether the broker says that a topic is missing or forbidden.
func IsTopicError(err error) bool {
	if errors.Is(err, sarama.ErrInvalidTopic) {
		// Kafka returns this for its internal topics. Rows that name one must not stop the fleet.
		return true
	}
	code := Classify(err).Code
	isAboutTopic := code == problem.TopicMissing || code == problem.TopicForbidden
	return IsBrokerError(err) && isAboutTopic && !errors.Is(err, sarama.ErrClusterAuthorizationFailed)
}

// MaySpareOtherTopics reports whether other topics may work despite err. That holds for an error
// code about a partition or topic, and not for one about a record, the producer id or the cluster.
func MaySpareOtherTopics(err error) bool {
	if !IsBrokerError(err) || errors.Is(err, sarama.ErrClusterAuthorizationFailed) {
		return false
	}
	code, _ := errors.AsType[sarama.KError](err)
	v, isListed := errorCodes[code]
	blamesRecordOrProducer := v.Class == ClassEvent || v.NewProducerID
	// UNKNOWN_SERVER_ERROR is excluded, because a single poison event can cause it. That event is
	// found only if its outcome stays Unknown, and not if it is postponed along with its topic.
	return isListed && code != sarama.ErrUnknown && !blamesRecordOrProducer
}

// LacksReplicas reports whether a broker blames the partition's replicas or leader for a failure,
// so that no record can be at fault. REQUEST_TIMED_OUT counts too: it comes from a leader that has
// appended the batch and waited for its followers.
func LacksReplicas(err error) bool {
	code, _ := errors.AsType[sarama.KError](err)
	return slices.Contains([]sarama.KError{
		sarama.ErrNotEnoughReplicas, sarama.ErrNotEnoughReplicasAfterAppend, sarama.ErrNotLeaderForPartition,
		sarama.ErrLeaderNotAvailable, sarama.ErrKafkaStorageError, sarama.ErrRequestTimedOut,
	}, code)
}

// IsTemporary reports whether a broker that has refused a producer id may issue one soon.
func IsTemporary(err error) bool {
	switch code, _ := errors.AsType[sarama.KError](err); code {
	case sarama.ErrOffsetsLoadInProgress, sarama.ErrConsumerCoordinatorNotAvailable, sarama.ErrNotCoordinatorForConsumer,
		sarama.ErrRequestTimedOut, sarama.ErrBrokerNotAvailable, sarama.ErrNotController:
		return true
	default:
		return false
	}
}
