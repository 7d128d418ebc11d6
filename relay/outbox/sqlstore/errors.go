package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// ErrUnexpectedResult means that a result has other rows or columns than its statement gives.
var ErrUnexpectedResult = errors.New("unexpected result shape from PostgreSQL")

// HandleError classifies an error, names the operation in it, and resets the pool after a failover.
// It returns nil for nil.
func (s *Table) HandleError(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", operation, s.db.HandleError(err))
}

const maxTries = 5

// RetryOnConflict repeats fn after a deadlock or a conflict with another session.
func RetryOnConflict(fn func() error) error {
	var err error
	for range maxTries {
		err = fn()
		if !isConflict(err) {
			return err
		}
	}
	return err
}

func isConflict(err error) bool {
	var server *pgconn.PgError
	const serializationFailure, deadlockDetected, uniqueViolation = "40001", "40P01", "23505"
	if !errors.As(err, &server) {
		return false
	}
	// A duplicate in the audit table means that another run of the same replay has just replayed one
	// of the rows.
	isRecorded := server.Code == uniqueViolation && server.TableName == AuditTableName
	return server.Code == serializationFailure || server.Code == deadlockDetected || isRecorded
}

// IsRolledBack says whether a transaction that has failed with err has certainly not committed. An
// error that ends the session can also arrive after the commit.
func IsRolledBack(err error) bool {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return server.SeverityUnlocalized == "ERROR" || server.Severity == "ERROR"
	}
	return errors.Is(err, errTableChanged) || errors.Is(err, errPartitionFilled)
}

// IsCausedByRow says whether the content of a row, or a trigger, causes the error. It would recur
// and block the other rows.
func IsCausedByRow(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc(rowErrorCodes, func(code string) bool { return strings.HasPrefix(server.Code, code) })
}

// rowErrorCodes are prefixes of SQLSTATE codes (PostgreSQL's manual, appendix A).
var rowErrorCodes = []string{
	"21", "22", "23", // More than one row, data, constraints.
	"38", "39", "P0", // Functions of triggers, and what these raise.
	"45",    // The SQL standard's class for an exception that a trigger raises.
	"54",    // A value that is too large for an index.
	"XX001", // Damaged data.
}

// IsCausedByTrigger says whether a function that the statement has called fails in a way that would
// recur. The error's code then says nothing about the outbox: the function may lack a grant on
// another table.
func IsCausedByTrigger(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || !strings.Contains(server.Where, "PL/") {
		// The context names the language in every translation.
		return false
	}
	return !slices.ContainsFunc(transientCodes, func(code string) bool { return strings.HasPrefix(server.Code, code) })
}

// transientCodes are prefixes of SQLSTATE codes: connections, read-only servers, conflicts,
// resources, locks, timeouts and I/O.
var transientCodes = []string{"08", "25", "40", "53", "55P03", "57", "58"}

// SmallerBatchMayWork says whether one row, or the size of the batch, may have caused a settle or
// release to fail. That includes the relay's own timeout, because the server's timeout covers
// neither a transaction of several statements nor the deferred triggers of a commit. It excludes
// the errors whose details name another cause, such as a full disk or a step of connecting.
func SmallerBatchMayWork(err error) bool {
	const tooManyConnections = "53300"
	cause := postgres.Classify(err)
	server, isFromServer := errors.AsType[*pgconn.PgError](err)
	switch {
	case len(cause.Details) > 0:
		return false
	case isFromServer:
		return server.Code != tooManyConnections && cause.Code == problem.DatabaseFailed
	default:
		return errors.Is(err, context.DeadlineExceeded)
	}
}

// maxReason bounds what is kept of a reason, in bytes.
const maxReason = 500

// PrintableASCII shortens a reason and replaces its other characters with '?', so that a database
// of any encoding can store it. Otherwise the settle could fail every time, and the event would be
// published again forever.
func PrintableASCII(reason string) string {
	plain := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, reason)
	return plain[:min(len(plain), maxReason)]
}
