package publish

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// Values of Problem.Code. A relay reports them as the state of its broker.
const (
	// Unreachable: the connection failed or timed out.
	Unreachable = "Unreachable"
	// CredentialsMissing: a credential file is missing or empty.
	CredentialsMissing = "CredentialsMissing"
	// CredentialsInvalid: a credential file cannot be parsed.
	CredentialsInvalid = "CredentialsInvalid"
	// TLSFailed: a certificate was refused, or only one side uses TLS.
	TLSFailed = "TLSFailed"
	// AuthenticationFailed: the broker or the token endpoint refused the credentials.
	AuthenticationFailed = "AuthenticationFailed"
	// TopicMissing: the topic does not exist.
	TopicMissing = "TopicMissing"
	// TopicForbidden: the broker does not let the relay write to the topic.
	TopicForbidden = "TopicForbidden"
	// BrokerFailed: the broker returned any other error.
	BrokerFailed = "BrokerFailed"
)

// Problem says that the broker, or the fleet's topic, cannot be used. It is
// never about one record, and its text holds no secret.
type Problem struct {
	// Code is one of the codes of this package.
	Code string
	// Details name the affected credentials, if known.
	Details []string
	// Err is the cause.
	Err error
}

func (p *Problem) Error() string { return fmt.Sprintf("%s: %v", p.Code, p.Err) }

func (p *Problem) Unwrap() error { return p.Err }

func problemOf(operation string, err error) *Problem {
	if inner, ok := errors.AsType[*Problem](err); ok {
		return &Problem{Code: inner.Code, Details: inner.Details, Err: fmt.Errorf("%s: %w", operation, inner.Err)}
	}
	if isRefusedLogin(err) {
		err = sarama.ErrSASLAuthenticationFailed // The broker's message could echo the credentials.
	}
	return &Problem{Code: cmp.Or(classify(err).code, BrokerFailed), Err: fmt.Errorf("%s: %w", operation, err)}
}
