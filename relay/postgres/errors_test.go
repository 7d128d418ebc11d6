package postgres_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestClassify(t *testing.T) {
	server := func(state string) error { return &pgconn.PgError{Severity: "ERROR", Code: state, Message: "no"} }
	for _, test := range []struct {
		err  error
		code problem.Code
	}{
		{server("28P01"), problem.AuthenticationFailed},
		{server("28000"), problem.AuthenticationFailed},
		{&pgconn.PgError{Code: "08P01", Message: "SASL authentication failed"}, problem.AuthenticationFailed}, // PgBouncer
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
		{x509.HostnameError{Certificate: &x509.Certificate{DNSNames: []string{"other"}}, Host: "h"}, problem.TLSFailed},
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
		p := postgres.Classify(fmt.Errorf("do: %w", test.err))
		require.Equal(t, test.code, p.Code, test.err)
		require.Contains(t, problem.HealthCodes(), p.Code)
		require.ErrorIs(t, p, test.err)
	}
	require.Nil(t, postgres.Classify(nil))
}

// With several hosts, one may be down while another rejects the login.
func TestClassifyPrefersServerError(t *testing.T) {
	both := errors.Join(&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, &pgconn.PgError{Code: "28P01"})
	require.Equal(t, problem.AuthenticationFailed, postgres.Classify(both).Code)
}

func TestClassifyKeepsDetails(t *testing.T) {
	p := postgres.Classify(fmt.Errorf("check: %w",
		&problem.Problem{Code: problem.ColumnsMissing, Details: []string{"id"}, Err: errors.New("no")}))
	require.Equal(t, []string{"id"}, p.Details)
}

func TestErrorsHaveDetailAndHintButNoData(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	database.Exec(t, d.Owner, "CREATE TABLE t (a text CHECK (length(a) < 3)); CREATE PUBLICATION p FOR TABLE t WHERE (a = '')")
	text := func(sql string) string {
		_, err := d.Owner.Exec(t.Context(), sql)
		require.Error(t, err)
		return postgres.Classify(fmt.Errorf("settle: %w", postgres.Classify(err))).Error()
	}
	require.Equal(t, `settle: ERROR: cannot delete from table "t" (SQLSTATE 42P10) `+
		"DETAIL: Column used in the publication WHERE expression is not part of the replica identity.", text("DELETE FROM t"))
	require.Contains(t, text("SELECT length(1)"), "HINT: ")
	require.NotContains(t, text("INSERT INTO t VALUES ('private')"), "private")
	require.NotContains(t, text("DO $$ BEGIN RAISE 'no' USING ERRCODE = '42501', DETAIL = 'private', HINT = 'private'; END $$"), "private")
}

func TestOnlyAGuardsFailedCastHasAReason(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	for text, want := range map[string]string{"relayfleet rolls back on purpose: it has ended": "it has ended", "a status": ""} {
		_, err := d.Owner.Exec(t.Context(), "SELECT $1::text::int4", text)
		require.Equal(t, want, postgres.GuardReason(err))
	}
}

// An overloaded server cancels statements and refuses sessions.
func TestClassifyDetectsOverload(t *testing.T) {
	d := database.New(t)
	config := d.Config()
	config.StatementTimeout = time.Second
	db := database.Open(t, config)
	_, err := db.Pool().Exec(t.Context(), "SELECT pg_sleep(60)")
	require.True(t, postgres.Classify(db.HandleError(err)).Overload, err)

	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "ALTER ROLE "+d.Role+" CONNECTION LIMIT 0")
	err = database.Open(t, d.Config()).Pool().Ping(t.Context())
	require.True(t, postgres.Classify(err).Overload, err)

	for _, other := range []error{io.EOF, errors.New("no")} {
		require.False(t, postgres.Classify(other).Overload, other)
	}
}

func TestFullDiskIsNamedWithItsRemedyOnce(t *testing.T) {
	t.Parallel()
	for _, full := range []*pgconn.PgError{
		{Code: "53100", Message: "could not extend file: No space left on device", Hint: "Check free disk space."},
		{Code: "XX000", Message: "could not extend file: Disk quota exceeded"},
	} {
		p := postgres.Classify(postgres.Classify(full))
		require.Equal(t, problem.DatabaseFailed, p.Code)
		require.Equal(t, []string{problem.DetailDiskFull}, p.Details)
		require.Equal(t, 1, strings.Count(p.Error(), problem.DiskFullAdvice))
	}
	require.Empty(t, postgres.Classify(&pgconn.PgError{Code: "XX000", Message: "cache lookup failed"}).Details)
}
