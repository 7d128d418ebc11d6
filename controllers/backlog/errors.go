package backlog

import (
	"errors"
	"slices"
)

// Poll failures. The wrapped cause is only logged.
var (
	// ErrUnreachable: the connection failed or timed out.
	ErrUnreachable = errors.New("unreachable")
	// ErrRefused: the HTTP status was not 200.
	ErrRefused = errors.New("no report is served")
	// ErrMalformed: the report is too large, invalid or of another version.
	ErrMalformed = errors.New("malformed report")
	// ErrForeign: a report of another pod or another resource.
	ErrForeign = errors.New("report belongs to another pod or fleet")
)

// mostSevere returns the most informative of this package's errors, or nil. The result does not depend on the order
// of failures, so the status stays stable.
func mostSevere(failures []error) error {
	for _, kind := range []error{ErrMalformed, ErrForeign, ErrRefused, ErrUnreachable} {
		if slices.ContainsFunc(failures, func(err error) bool { return errors.Is(err, kind) }) {
			return kind
		}
	}
	return nil
}
