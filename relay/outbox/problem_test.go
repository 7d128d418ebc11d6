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
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestClassify(t *testing.T) {
	server := func(state string) error { return &pgconn.PgError{Severity: "ERROR", Code: state, Message: "no"} }
	for _, test := range []struct {
		err  error
		code report.Code
	}{
		{server("28P01"), report.AuthenticationFailed},
		{server("28000"), report.AuthenticationFailed},
		{server("3D000"), report.DatabaseMissing},
		{server("25006"), report.ReadOnly},
		{server("08006"), report.Unreachable},
		{server("57P01"), report.Unreachable},
		{server("57P02"), report.Unreachable},
		{server("57P03"), report.Unreachable},
		{server("57P05"), report.Unreachable},
		{server("3F000"), report.TableMissing},
		{server("42P01"), report.TableMissing},
		{server("42703"), report.ColumnsMissing},
		{server("42804"), report.ColumnsMistyped},
		{server("42846"), report.ColumnsMistyped},
		{server("42883"), report.ColumnsMistyped},
		{server("22P02"), report.ColumnsMistyped},
		{server("42501"), report.PermissionDenied},
		{&pgconn.PgError{Code: "42P01", Where: "PL/pgSQL function audit() line 1"}, report.StatementRefused},
		{server("57014"), report.DatabaseFailed}, // statement_timeout
		{server("53300"), report.DatabaseFailed}, // too many connections
		{server(""), report.DatabaseFailed},
		{pgconn.ErrReadOnlyConnection, report.ReadOnly},
		{x509.UnknownAuthorityError{}, report.TLSFailed},
		{x509.HostnameError{Certificate: &x509.Certificate{}, Host: "h"}, report.TLSFailed},
		{x509.CertificateInvalidError{Cert: &x509.Certificate{}}, report.TLSFailed},
		{&tls.CertificateVerificationError{Err: errors.New("no")}, report.TLSFailed},
		{tls.RecordHeaderError{Msg: "no"}, report.TLSFailed},
		{&net.OpError{Op: "remote error", Err: tls.AlertError(40)}, report.TLSFailed},
		{errors.New("server refused TLS connection"), report.TLSFailed},
		{&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, report.Unreachable},
		{&net.DNSError{Err: "no such host", Name: "h"}, report.Unreachable},
		{io.EOF, report.Unreachable},
		{io.ErrUnexpectedEOF, report.Unreachable},
		{net.ErrClosed, report.Unreachable},
		{os.ErrDeadlineExceeded, report.Unreachable},
		{context.DeadlineExceeded, report.Unreachable},
		{context.Canceled, report.Unreachable},
		{pgconn.ErrConnClosed, report.Unreachable},
		{errors.New("something else"), report.DatabaseFailed},
		{&outbox.Problem{Code: report.TLSTooWeak, Err: errors.New("no")}, report.TLSTooWeak},
	} {
		problem := outbox.Classify(fmt.Errorf("do: %w", test.err))
		require.Equal(t, test.code, problem.Code, test.err)
		require.Contains(t, report.Codes(), problem.Code)
		require.ErrorIs(t, problem, test.err)
	}
	require.Nil(t, outbox.Classify(nil))
}

// With several hosts, one may be down while another rejects the login.
func TestClassifyPrefersServerError(t *testing.T) {
	both := errors.Join(&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, &pgconn.PgError{Code: "28P01"})
	require.Equal(t, report.AuthenticationFailed, outbox.Classify(both).Code)
}

func TestClassifyKeepsDetails(t *testing.T) {
	problem := outbox.Classify(fmt.Errorf("check: %w",
		&outbox.Problem{Code: report.ColumnsMissing, Details: []string{"id"}, Err: errors.New("no")}))
	require.Equal(t, []string{"id"}, problem.Details)
}
