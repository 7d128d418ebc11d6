package publish

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/report"
)

// Problem says that the broker, or every topic in use, cannot be used. It is never about one record.
type Problem = report.Problem

func problemOf(operation string, err error) *Problem {
	if inner, ok := errors.AsType[*Problem](err); ok {
		return &Problem{Code: inner.Code, Details: inner.Details, Err: fmt.Errorf("%s: %w", operation, inner.Err)}
	}
	if isRefusedLogin(err) {
		err = sarama.ErrSASLAuthenticationFailed // The broker's message could echo the credentials.
	}
	return &Problem{Code: cmp.Or(classify(err).code, report.BrokerFailed), Err: fmt.Errorf("%s: %w", operation, err)}
}
