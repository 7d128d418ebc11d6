package wire

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// ProblemOf names the operation that has failed, and gives the error its code and its advice.
func ProblemOf(operation string, err error) *problem.Problem {
	if inner, ok := errors.AsType[*problem.Problem](err); ok {
		return problem.WithCode(inner.Code, fmt.Errorf("%s: %w", operation, inner.Err), inner.Details...)
	}
	if isTooManyConnects(err) {
		err = errTooManyConnects
	} else if isRefusedLogin(err) {
		err = sarama.ErrSASLAuthenticationFailed // The broker's message could echo the credentials.
	}
	v := Classify(err)
	found := problem.WithCode(cmp.Or(v.Code, problem.BrokerFailed), &rewordedError{plainWords.Replace(operation + ": " + err.Error()), err})
	if a, ok := adviceOn(found.Code, err); ok {
		found.Err, v.Detail = fmt.Errorf("%w; %s", found.Err, a.text), a.detail
	}
	// A TopicError comes from creating a topic. It gets no explanation, because the explanation would
	// name the rights to publish, and creating needs another right.
	if reason := ownReason(err); reason != "" && !errors.As(err, new(*sarama.TopicError)) {
		found.Err = fmt.Errorf("%w; %s", found.Err, withClock(reason, err))
	}
	if v.Detail != "" {
		found.Details = []string{v.Detail}
	}
	return found
}

// ownReason explains an error code whose usual text does not help a user. It is empty for others.
func ownReason(err error) string {
	if refused, ok := errors.AsType[*batchError](err); ok && refused.explanation != "" {
		return refused.explanation
	}
	if v := Classify(err); v.Class != ClassEvent {
		return v.Reason
	}
	return ""
}

// withClock adds the relay's time to the reason of a refused timestamp.
func withClock(reason string, err error) string {
	if !errors.Is(err, sarama.ErrInvalidTimestamp) {
		return reason
	}
	return fmt.Sprintf("%s (the relay's clock shows %s)", reason, time.Now().UTC().Format(time.RFC3339))
}

// producerIDError adds to a refusal of a producer id which rights to grant. Kafka issues ids to a
// login that may write to at least one topic, and its error names neither a topic nor a right.
func (c *Client) producerIDError(code sarama.KError) error {
	switch {
	case !errors.Is(code, sarama.ErrClusterAuthorizationFailed):
		return code
	case c.config.Topic == "":
		return fmt.Errorf("%w; grant Write and Describe on the topics that rows name", code)
	default:
		return fmt.Errorf("%w; grant Write and Describe on topic %q", code, c.config.Topic)
	}
}

// maxMessageLength bounds a broker's message in last_error, in characters.
const maxMessageLength = 300

// batchError is a broker's refusal of a record batch, with its messages (KIP-467).
// The messages may quote a record, so they go to last_error and Error leaves them out.
type batchError struct {
	code    sarama.KError
	message string
	// records holds the messages about single records, by index in the batch.
	records map[int]string
	// explanation is the relay's own, and may be empty.
	explanation string
}

func (e *batchError) Error() string { return e.code.Error() }

func (e *batchError) Unwrap() error { return e.code }

// BatchError returns the error for a batch that the leader has refused.
func (c *Client) BatchError(leader *sarama.Broker, b *sarama.ProduceResponseBlock) error {
	e := &batchError{code: b.Err, message: sanitize(b.ErrorMessage, c.login), records: map[int]string{}}
	if errors.Is(b.Err, sarama.ErrNotLeaderForPartition) {
		e.explanation = c.explainNotLeader(leader)
	}
	for _, r := range b.RecordErrors {
		e.records[int(r.BatchIndex)] = sanitize(r.BatchIndexErrorMessage, c.login)
	}
	return e
}

// sanitize makes a broker's message one short printable line without the login's secret.
func sanitize(message *string, l *login) string {
	if message == nil {
		return ""
	}
	text := *message
	if secret := l.passwordOrToken(); secret != "" {
		text = strings.ReplaceAll(text, secret, "[redacted]")
	}
	words := strings.FieldsFunc(fmt.Sprintf("%.*s", maxMessageLength, text), func(r rune) bool { return !unicode.IsPrint(r) })
	return strings.ToValidUTF8(strings.Join(words, " "), "?")
}

// BrokerReason is the relay's own explanation, the broker's message, or the meaning of the code.
func BrokerReason(err error) string {
	if reason := ownReason(err); reason != "" {
		return withClock(reason, err)
	}
	if refused, ok := errors.AsType[*batchError](err); ok && refused.message != "" {
		return refused.message
	}
	return MeaningOf(err)
}

// MeaningOf describes the failure of a topic without the broker's own message.
func MeaningOf(err error) string {
	if code, ok := errors.AsType[sarama.KError](err); ok {
		return cmp.Or(ownReason(err), code.Error())
	}
	const unreachable = "the leader of a partition is unreachable"
	if failed, ok := errors.AsType[*advertisedError](err); ok {
		return unreachable + ": " + failed.broker
	}
	return unreachable
}

// RecordMessage is the broker's message about the record at an index of a refused batch, or about
// the batch. It may be empty.
func RecordMessage(err error, index int) string {
	if refused, ok := errors.AsType[*batchError](err); ok {
		return cmp.Or(refused.records[index], refused.message)
	}
	return ""
}
