package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

// Classify returns the Problem for an error of this package or its subpackages, and nil for nil.
func Classify(err error) *problem.Problem {
	if err == nil {
		return nil
	}
	furthest := err
	known, isKnown := errors.AsType[*problem.Problem](err)
	connect, isConnecting := errors.AsType[*pgconn.ConnectError](err)
	if isConnecting { // The ConnectError itself is dropped, because its fields include the password.
		tries := triesOf(connect)
		slices.SortStableFunc(tries, func(a, b error) int { return progress(b) - progress(a) })
		furthest, err = tries[0], tries[0]
		if len(tries) > 1 { // errors.As finds the furthest try first, but its text comes last, next to the advice.
			err = fmt.Errorf("%[2]w\n%[1]w", furthest, errors.Join(tries[1:]...))
		}
	}
	err = withExplanation(err)
	if isKnown {
		return &problem.Problem{Code: known.Code, Details: known.Details, Overload: known.Overload, Err: err}
	}
	if isTooOld(furthest) {
		return stepProblem(problem.DatabaseFailed, problem.DetailTooOld, err)
	}
	if secret.CertificateFault(furthest) == problem.DetailNoSubjectAltName {
		err = fmt.Errorf("%w, or %s", secret.ErrNoSubjectAltName, settingNames.Replace(problem.DatabaseOwnCAAdvice))
		return &problem.Problem{Code: problem.TLSFailed, Details: []string{problem.DetailNoSubjectAltName}, Err: err}
	}
	if p := connectionProblem(furthest, err); isConnecting && p != nil {
		return p
	}
	if code(furthest) == problem.TLSFailed {
		return tlsProblem(err)
	}
	if isDiskFull(err) {
		return &problem.Problem{
			Code: problem.DatabaseFailed, Details: []string{problem.DetailDiskFull}, Overload: isOverload(err),
			Err: fmt.Errorf("%w (%s)", err, problem.DiskFullAdvice),
		}
	}
	return &problem.Problem{Code: code(furthest), Overload: isOverload(err), Err: err}
}

// isDiskFull says whether the server has run out of disk space. It recognizes an exceeded file
// system quota only by the C library's message, because PostgreSQL has no SQLSTATE for EDQUOT.
func isDiskFull(err error) bool {
	const diskFull, internalError = "53100", "XX000"
	server, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	exceedsQuota := server.Code == internalError && strings.Contains(strings.ToLower(server.Message), "quota exceeded")
	return server.Code == diskFull || exceedsQuota
}

func tlsProblem(err error) *problem.Problem {
	if detail := secret.DetailOf(err); detail != "" {
		return &problem.Problem{Code: problem.TLSFailed, Details: []string{detail}, Err: err}
	}
	return &problem.Problem{
		Code: problem.TLSFailed,
		Err:  fmt.Errorf("%w (the stricter of database.tls.mode and a URI's sslmode applies)", err),
	}
}

// code returns the problem code for the error of a statement, or of one try to connect.
func code(err error) problem.Code {
	var server *pgconn.PgError
	switch {
	case errors.As(err, &server) && server.Code == protocolViolation && strings.Contains(server.Message, "startup parameter"):
		return problem.CredentialsInvalid // A pooler, in any mode, refuses a parameter of the URI and names it.
	case errors.As(err, &server) && server.Code == protocolViolation && strings.Contains(server.Message, "authentication failed"):
		return problem.AuthenticationFailed // PgBouncer has one SQLSTATE for all its errors.
	case errors.As(err, &server) && strings.HasPrefix(server.Code, accessRuleViolation) && strings.Contains(server.Where, "PL/"):
		return problem.StatementRefused // The missing grant, table or column is one that a trigger needs, not the outbox's.
	case errors.As(err, &server):
		return codeOfState(server.Code)
	case errors.Is(err, pgconn.ErrReadOnlyConnection):
		return problem.ReadOnly
	case strings.Contains(err.Error(), refusedPassword):
		return problem.TLSTooWeak
	case secret.IsTLSError(err), mentions(err, refusedTLS):
		return problem.TLSFailed
	case isNetwork(err), errors.Is(err, errNotPostgreSQL):
		return problem.Unreachable
	}
	return problem.DatabaseFailed
}

const protocolViolation, accessRuleViolation = "08P01", "42"

// codesBySQLState maps an SQLSTATE, or its two-character class, to a code. The full SQLSTATE takes
// precedence.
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

// refusedTLS is the driver's message for a server without TLS. The error has no type; a test pins
// the text.
const refusedTLS = "server refused TLS connection"

// refusedPassword is the driver's message when a server violates noCleartextPassword.
const refusedPassword = `requirement "` + noCleartextPassword + `" failed`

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

// classesWithoutData are the SQLSTATE classes whose DETAIL and HINT are safe to log, because they
// name only objects, settings and sessions. Other classes can quote row data, as in "Failing row
// contains ...".
var classesWithoutData = []string{"08", "0A", "25", "28", "3D", "3F", "40", "42", "53", "55", "57", "58"}

// explainedError adds the server's detail and hint, which the driver's text omits.
type explainedError struct {
	cause       error
	explanation string
}

func (e explainedError) Error() string { return e.cause.Error() + e.explanation }
func (e explainedError) Unwrap() error { return e.cause }

// withExplanation adds the server's detail and hint to the text of err, unless they could quote a
// row. It leaves an error with a CONTEXT field (Where) unchanged, because a user's function can
// raise any code with any text.
func withExplanation(err error) error {
	server, ok := errors.AsType[*pgconn.PgError](err)
	_, isExplained := errors.AsType[explainedError](err)
	// Only an error of the server itself is explained, and only once. Where is set inside a function.
	if !ok || isExplained || server.Where != "" {
		return err
	}
	if !slices.ContainsFunc(classesWithoutData, func(class string) bool { return strings.HasPrefix(server.Code, class) }) {
		return err
	}
	var explanation string
	if server.Detail != "" {
		explanation += " DETAIL: " + server.Detail
	}
	if server.Hint != "" {
		explanation += " HINT: " + server.Hint
	}
	if explanation == "" {
		return err
	}
	return explainedError{err, strings.ReplaceAll(explanation, "\n", " ")}
}

// HasMet says whether err has the same SQLSTATE and message as the latest server error that was
// passed to HandleError. The schema check thus learns whether a real statement of the relay has
// failed in the same way as its trial.
func (db *DB) HasMet(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	latest := db.latestError.Load()
	return ok && latest != nil && latest.Code == server.Code && latest.Message == server.Message
}

// distance is the round-trip time to the database, as the latest login has measured it.
type distance struct{ nanoseconds atomic.Int64 }

func (d *distance) roundTrip() time.Duration { return time.Duration(d.nanoseconds.Load()) }

// measure wraps a new connection's reader to record the time until the first response. That is the
// round-trip time, because the driver sends its first request right after this call.
func (d *distance) measure(responses io.Reader) io.Reader {
	return &loginTimer{Reader: responses, distance: d, started: time.Now()}
}

type loginTimer struct {
	io.Reader
	distance *distance
	// started is zero after the first response.
	started time.Time
}

func (t *loginTimer) Read(p []byte) (int, error) {
	n, err := t.Reader.Read(p)
	if n > 0 && !t.started.IsZero() {
		t.distance.nanoseconds.Store(int64(time.Since(t.started)))
		t.started = time.Time{}
	}
	return n, err
}

// Classify extends the package's function Classify with what the DB knows. It explains errors that
// a pooler has caused by switching backends, and those of a URL without sslmode. It also reports a
// refused login to the cloud identity, so that its credentials are renewed.
func (db *DB) Classify(err error) *problem.Problem {
	p := Classify(db.explainChangedBackend(err))
	if p != nil && p.Code == problem.AuthenticationFailed {
		db.config.cloud.Refused()
	}
	return db.config.explainDefaultTLS(p, err)
}
