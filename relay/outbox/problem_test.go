package outbox_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestClassify(t *testing.T) {
	server := func(state string) error { return &pgconn.PgError{Severity: "ERROR", Code: state, Message: "no"} }
	for _, test := range []struct {
		err  error
		code problem.Code
	}{
		{server("28P01"), problem.AuthenticationFailed},
		{server("28000"), problem.AuthenticationFailed},
		{server("3D000"), problem.DatabaseMissing},
		{server("25006"), problem.ReadOnly},
		{server("08006"), problem.Unreachable},
		{server("57P01"), problem.Unreachable},
		{server("57P02"), problem.Unreachable},
		{server("57P03"), problem.Unreachable},
		{server("57P05"), problem.Unreachable},
		{server("3F000"), problem.TableMissing},
		{server("42P01"), problem.TableMissing},
		{server("42703"), problem.ColumnsMissing},
		{server("42804"), problem.ColumnsMistyped},
		{server("42846"), problem.ColumnsMistyped},
		{server("42883"), problem.ColumnsMistyped},
		{server("22P02"), problem.ColumnsMistyped},
		{server("42501"), problem.PermissionDenied},
		{&pgconn.PgError{Code: "42P01", Where: "PL/pgSQL function audit() line 1"}, problem.StatementRefused},
		{server("57014"), problem.DatabaseFailed}, // statement_timeout
		{server("53300"), problem.DatabaseFailed}, // too many connections
		{server(""), problem.DatabaseFailed},
		{pgconn.ErrReadOnlyConnection, problem.ReadOnly},
		{x509.UnknownAuthorityError{}, problem.TLSFailed},
		{x509.HostnameError{Certificate: &x509.Certificate{}, Host: "h"}, problem.TLSFailed},
		{x509.CertificateInvalidError{Cert: &x509.Certificate{}}, problem.TLSFailed},
		{&tls.CertificateVerificationError{Err: errors.New("no")}, problem.TLSFailed},
		{tls.RecordHeaderError{Msg: "no"}, problem.TLSFailed},
		{&net.OpError{Op: "remote error", Err: tls.AlertError(40)}, problem.TLSFailed},
		{errors.New("server refused TLS connection"), problem.TLSFailed},
		{&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, problem.Unreachable},
		{&net.DNSError{Err: "no such host", Name: "h"}, problem.Unreachable},
		{io.EOF, problem.Unreachable},
		{io.ErrUnexpectedEOF, problem.Unreachable},
		{net.ErrClosed, problem.Unreachable},
		{os.ErrDeadlineExceeded, problem.Unreachable},
		{context.DeadlineExceeded, problem.Unreachable},
		{context.Canceled, problem.Unreachable},
		{pgconn.ErrConnClosed, problem.Unreachable},
		{errors.New("something else"), problem.DatabaseFailed},
		{&problem.Problem{Code: problem.TLSTooWeak, Err: errors.New("no")}, problem.TLSTooWeak},
	} {
		p := outbox.Classify(fmt.Errorf("do: %w", test.err))
		require.Equal(t, test.code, p.Code, test.err)
		require.Contains(t, problem.HealthCodes(), p.Code)
		require.ErrorIs(t, p, test.err)
	}
	require.Nil(t, outbox.Classify(nil))
}

// With several hosts, one may be down while another rejects the login.
func TestClassifyPrefersServerError(t *testing.T) {
	both := errors.Join(&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, &pgconn.PgError{Code: "28P01"})
	require.Equal(t, problem.AuthenticationFailed, outbox.Classify(both).Code)
}

func TestClassifyKeepsDetails(t *testing.T) {
	p := outbox.Classify(fmt.Errorf("check: %w",
		&problem.Problem{Code: problem.ColumnsMissing, Details: []string{"id"}, Err: errors.New("no")}))
	require.Equal(t, []string{"id"}, p.Details)
}
