package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

// This file finds the step at which a connection attempt has failed, such as DNS, TCP, TLS or the
// login. If several addresses or TLS modes were tried, the try that got furthest counts. Most steps
// show only in the driver's error text, so tests check that wording.

// stages lists where a try can end, earliest first, by its step or else by its code. ReadOnly
// stands earlier than it occurs, so that a standby does not hide the error of the primary.
var stages = []string{
	problem.DetailDNS, problem.DetailTCPUnanswered, problem.DetailTCPRefused, problem.DetailHandshake, problem.DetailNotPostgreSQL,
	string(problem.Unreachable), problem.DetailNoTLS, string(problem.TLSFailed), string(problem.ReadOnly),
	problem.DetailTurnedAway, problem.DetailNotAccepting, problem.DetailHBAWithoutTLS, problem.DetailHBA, string(problem.TLSTooWeak),
	string(problem.DatabaseFailed), string(problem.AuthenticationFailed),
}

// progress says how far a try has got. What stages does not list comes after the login.
func progress(try error) int {
	for _, stage := range []string{failedStep(code(try), try), string(code(try))} {
		if i := slices.Index(stages, stage); i >= 0 {
			return i
		}
	}
	return len(stages)
}

// connectionProblem explains err by its furthest try, or returns nil if it cannot tell.
func connectionProblem(furthest, err error) *problem.Problem {
	code := code(furthest)
	if step := failedStep(code, furthest); step != "" {
		return stepProblem(code, step, err)
	}
	if code == problem.AuthenticationFailed { // It has no detail, because the operator's advice depends on the kind of login.
		const origin = "user and password come from the connection URI, the database settings or a cloud identity"
		// PostgreSQL answers an expired password just like a wrong one, and says which only in its log.
		const expiry = "a correct password is refused too once the role's VALID UNTIL has passed"
		return &problem.Problem{Code: code, Err: fmt.Errorf("%w (the login is refused; %s; %s)", err, origin, expiry)}
	}
	if code == problem.DatabaseMissing {
		return &problem.Problem{Code: code, Err: fmt.Errorf("%w (%s)", err, settingNames.Replace(problem.Database.Row(code).Message))}
	}
	return nil
}

// failedStep names the step at which a connection attempt failed, such as problem.DetailDNS. It
// returns "" if the error does not show that.
func failedStep(code problem.Code, err error) string {
	switch {
	case mentions(err, "AfterConnect error"), errors.Is(err, context.Canceled): // The login has worked, or was given up.
		return ""
	case code == problem.Unreachable:
		return networkStep(err)
	case code == problem.TLSFailed:
		return tlsStep(err)
	case code == problem.AuthenticationFailed:
		return loginStep(err)
	case code == problem.DatabaseFailed && hasState(err, "53300"):
		return problem.DetailConnectionLimit
	}
	return ""
}

func networkStep(err error) string {
	switch {
	case mentions(err, "ValidateConnect failed"): // The login has worked.
		return ""
	case hasState(err, "57P03"):
		return problem.DetailNotAccepting
	case hasState(err, protocolViolation):
		return problem.DetailTurnedAway
	case errors.Is(err, errNotPostgreSQL):
		return problem.DetailNotPostgreSQL
	case mentions(err, "tls error", "failed to write", "failed to receive message", "failed SASL auth"):
		return problem.DetailHandshake
	case errors.Is(err, syscall.ECONNREFUSED):
		return problem.DetailTCPRefused
	case mentions(err, "dial error") && !mentions(err, "dial unix"):
		return problem.DetailTCPUnanswered
	case is[*net.DNSError](err):
		return problem.DetailDNS
	}
	return ""
}

func tlsStep(err error) string {
	switch {
	case is[tls.RecordHeaderError](err):
		return problem.DetailNotPostgreSQL
	case mentions(err, refusedTLS):
		return problem.DetailNoTLS
	}
	return secret.CertificateFault(err)
}

// loginStep returns the detail that says why a login was refused, or "". It reads the server's
// message, because these refusals share one SQLSTATE. Of a translated message it recognizes only
// the name of pg_hba.conf.
func loginStep(err error) string {
	switch {
	case hasState(err, "28P01"), mentions(err, "authentication failed") && !mentions(err, "certificate authentication failed"):
		return ""
	case mentions(err, "is not permitted to log in"):
		return problem.DetailNoLogin
	case mentions(err, "requires a valid client certificate"):
		return problem.DetailClientCertificateUnsent
	case mentions(err, "certificate authentication failed"):
		return problem.DetailClientCertificateUser
	case mentions(err, ", no encryption", ", SSL off"):
		return problem.DetailHBAWithoutTLS
	case mentions(err, "pg_hba.conf"):
		return problem.DetailHBA
	}
	return ""
}

// isTooOld says whether the server does not know idle_session_timeout (PostgreSQL 14), the newest
// setting that relays need. Unlike a version check, this accepts any server that has the setting.
func isTooOld(err error) bool {
	const undefinedObject = "42704"
	return hasState(err, undefinedObject) && mentions(err, "idle_session_timeout")
}

func is[E error](err error) bool {
	var target E
	return errors.As(err, &target)
}

func mentions(err error, texts ...string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) })
}

func hasState(err error, state string) bool { return mentions(err, "(SQLSTATE "+state+")") }

// settingNames adapts the operator's status messages for a relay's log. They name fields of the
// OutboxRelay, whereas a relay may also be configured by a settings file or flags.
var settingNames = strings.NewReplacer(
	"{uri}", "the connection URI or the database settings",
	"spec.database.tls.caFrom", "database.tls.caFrom, in caFile of a settings file, or in sslrootcert of --database-url",
	"spec.database.tls.clientCertificateFrom", "database.tls.clientCertificateFrom, "+
		"in certificateFile and privateKeyFile of a settings file, or in sslcert and sslkey of --database-url",
	"spec.", "",
	", which the relays log", "",
)

// stepProblem returns the Problem for a failed connection step. It appends to err the explanation
// that the operator shows for that step in the fleet's status.
func stepProblem(code problem.Code, detail string, err error) *problem.Problem {
	for _, variant := range problem.Database.Row(code).Variants {
		if variant.Detail == detail {
			err = fmt.Errorf("%w (%s)", err, settingNames.Replace(variant.Message))
		}
	}
	return &problem.Problem{Code: code, Details: []string{detail}, Overload: isOverload(err), Err: err}
}

var errNotPostgreSQL = errors.New("unexpected first response")

// requirePostgreSQL makes a connection fail with errNotPostgreSQL if another service answers. The
// driver would take that answer for a refusal of TLS, or for the start of a huge message.
func requirePostgreSQL(config *pgconn.Config) {
	if config.SSLNegotiation == "direct" { // The first response is part of the TLS handshake.
		return
	}
	dial := config.DialFunc
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &checkedConn{Conn: conn}, nil
	}
}

// checkedConn checks the first byte that the server sends.
type checkedConn struct {
	net.Conn
	isChecked bool
}

// firstBytes are those with which PostgreSQL can begin: yes or no to TLS, an error, a request to
// authenticate, or an offer of another protocol version.
const firstBytes = "SNERv"

func (c *checkedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n == 0 || c.isChecked {
		return n, err
	}
	c.isChecked = true
	if strings.IndexByte(firstBytes, p[0]) < 0 {
		return 0, errNotPostgreSQL
	}
	return n, err
}
