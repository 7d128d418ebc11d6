package outbox

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// Classify returns the Problem for an error of this package or its subpackages, and nil for nil.
func Classify(err error) *problem.Problem {
	if err == nil {
		return nil
	}
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return &problem.Problem{Code: p.Code, Details: p.Details, Overload: p.Overload, Err: withExplanation(withoutConfig(err))}
	}
	err = withExplanation(withoutConfig(err))
	if code(err) == problem.TLSFailed {
		return tlsProblem(err)
	}
	return &problem.Problem{Code: code(err), Overload: isOverload(err), Err: err}
}

func tlsProblem(err error) *problem.Problem {
	if lacksSubjectAltName(err) {
		return &problem.Problem{Code: problem.TLSFailed, Details: []string{problem.DetailNoSubjectAltName}, Err: noSubjectAltNameError{err}}
	}
	return &problem.Problem{Code: problem.TLSFailed, Err: fmt.Errorf("%w (the stricter of database.tls.mode and a URI's sslmode applies)", err)}
}

// noSubjectAltNameError replaces Go's message, which reads as if the host were wrong.
type noSubjectAltNameError struct{ cause error }

func (e noSubjectAltNameError) Unwrap() error { return e.cause }

func (noSubjectAltNameError) Error() string {
	return "the database's certificate has no subject alternative name, and a Common Name is not enough: " +
		"reissue it with one, or use database.tls.mode VerifyCA and no stricter sslmode"
}

func lacksSubjectAltName(err error) bool {
	mismatch, ok := errors.AsType[x509.HostnameError](err)
	return ok && mismatch.Certificate != nil && len(mismatch.Certificate.DNSNames)+len(mismatch.Certificate.IPAddresses) == 0
}

// withoutConfig unwraps a ConnectError, whose fields include the password.
func withoutConfig(err error) error {
	if connect, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		return withoutTLSFallback(connect)
	}
	return err
}

// code prefers a server error to a network error: with several hosts, the host that responded tells more.
func code(err error) problem.Code {
	var server *pgconn.PgError
	switch {
	case errors.As(err, &server) && server.Code == protocolViolation && strings.Contains(server.Message, "startup parameter"):
		return problem.CredentialsInvalid // A pooler, in any mode, refuses a parameter of the URI and names it.
	case errors.As(err, &server) && strings.HasPrefix(server.Code, accessRuleViolation) && strings.Contains(server.Where, "PL/"):
		return problem.StatementRefused // The missing grant, table or column is one that a trigger needs, not the outbox's.
	case errors.As(err, &server):
		return codeOfState(server.Code)
	case errors.Is(err, pgconn.ErrReadOnlyConnection):
		return problem.ReadOnly
	case strings.Contains(err.Error(), refusedPassword):
		return problem.TLSTooWeak
	case isTLS(err):
		return problem.TLSFailed
	case isNetwork(err):
		return problem.Unreachable
	}
	return problem.DatabaseFailed
}

const protocolViolation, accessRuleViolation = "08P01", "42"

// codesBySQLState maps an SQLSTATE, or its two-character class, to a code. The full SQLSTATE takes precedence.
var codesBySQLState = map[string]problem.Code{
	"08":    problem.Unreachable,          // connection exception
	"26000": problem.PoolingMismatch,      // no such prepared statement: it was made in another session
	"42P05": problem.PoolingMismatch,      // there is such a prepared statement: another connection made it in this session
	"28":    problem.AuthenticationFailed, // 28P01 wrong password, 28000 no entry in pg_hba.conf
	"3D000": problem.DatabaseMissing,
	"25006": problem.ReadOnly, // read_only_sql_transaction
	"57P01": problem.Unreachable,
	"57P02": problem.Unreachable,
	"57P03": problem.Unreachable, // the server is shutting down, has crashed, or is starting up
	"57P05": problem.Unreachable, // idle_session_timeout
	"3F000": problem.TableMissing,
	"42P01": problem.TableMissing,
	"42703": problem.ColumnsMissing,
	"42804": problem.ColumnsMistyped, // datatype_mismatch
	"42846": problem.ColumnsMistyped, // cannot_coerce
	"42883": problem.ColumnsMistyped, // no such operator or function for these types
	"22P02": problem.ColumnsMistyped, // a value that the type cannot take, such as a status of an enum
	"42501": problem.PermissionDenied,
}

func isOverload(err error) bool {
	const canceled, insufficientResources = "57014", "53"
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (server.Code == canceled || strings.HasPrefix(server.Code, insufficientResources))
}

func codeOfState(state string) problem.Code {
	if code, ok := codesBySQLState[state]; ok {
		return code
	}
	if code, ok := codesBySQLState[state[:min(2, len(state))]]; ok {
		return code
	}
	return problem.DatabaseFailed
}

// refusedTLS is the driver's message for a server without TLS. The error has no type; a test pins the text.
const refusedTLS = "server refused TLS connection"

// refusedPassword is the driver's message when a server violates noCleartextPassword.
const refusedPassword = `requirement "` + noCleartextPassword + `" failed`

func isTLS(err error) bool {
	var (
		authority x509.UnknownAuthorityError
		host      x509.HostnameError
		invalid   x509.CertificateInvalidError
		verify    *tls.CertificateVerificationError
		record    tls.RecordHeaderError
		alert     tls.AlertError
		op        *net.OpError
	)
	if errors.As(err, &op) && op.Op == "remote error" {
		return true // The server's alert, which has no type of its own.
	}
	return errors.As(err, &authority) || errors.As(err, &host) || errors.As(err, &invalid) ||
		errors.As(err, &verify) || errors.As(err, &record) || errors.As(err, &alert) ||
		strings.Contains(err.Error(), refusedTLS)
}

func isNetwork(err error) bool {
	var network net.Error
	for _, broken := range []error{
		io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, pgconn.ErrConnClosed, context.DeadlineExceeded, context.Canceled,
	} {
		if errors.Is(err, broken) {
			return true
		}
	}
	return errors.As(err, &network) || pgconn.Timeout(err)
}
