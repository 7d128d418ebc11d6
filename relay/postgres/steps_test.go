package postgres_test

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// requireStep also checks that a second classification does not repeat the explanation.
func requireStep(t *testing.T, err error, code problem.Code, detail, explanation string) {
	t.Helper()
	requireCode(t, code, err)
	p := postgres.Classify(postgres.Classify(err))
	t.Log(p)
	require.Equal(t, detail, strings.Join(p.Details, ","))
	require.Equal(t, 1, strings.Count(p.Error(), explanation))
	require.NotRegexp(t, `\{\w+\}|spec\.|madeupword`, p.Error())
}

func TestFailedConnectionNamesItsStep(t *testing.T) {
	t.Parallel()
	ca, err := authority.New("tests")
	require.NoError(t, err)
	caFile := t.TempDir() + "/ca.crt"
	write(t, caFile, ca.PEM())
	serving := func(handler func(net.Conn)) string {
		server := testnet.NewFakeServer(t)
		server.Handle(handler)
		return server.Address()
	}
	saying := func(answer string) string { return serving(reply(answer, testnet.Discard)) }
	showing := func(request authority.Request) string {
		config := testnet.ServerTLS(t, ca, request)
		return serving(reply("S", func(conn net.Conn) { testnet.DiscardTLS(conn, config) }))
	}
	hangsUp := serving(func(conn net.Conn) { _, _ = io.ReadFull(conn, make([]byte, len(sslRequest))) })
	web, local, verify := saying("HTTP/1.1 400 Bad Request\r\n\r\n"), []string{"127.0.0.1"}, "verify-full&sslrootcert="+caFile
	for name, c := range map[string]struct {
		address, mode       string
		code                problem.Code
		detail, explanation string
	}{
		// The resolver rejects an empty label without asking a server.
		"unknown name":    {"no..name", "require", problem.Unreachable, problem.DetailDNS, "DNS lookup"},
		"closed port":     {testnet.UnusedAddress(t), "prefer", problem.Unreachable, problem.DetailTCPRefused, "nothing listens"},
		"hang-up":         {hangsUp, "require", problem.Unreachable, problem.DetailHandshake, "hangs up"},
		"plain hang-up":   {hangsUp, "disable", problem.Unreachable, problem.DetailHandshake, "hangs up"},
		"furthest of two": {testnet.UnusedAddress(t) + "," + hangsUp, "require", problem.Unreachable, problem.DetailHandshake, "hangs up"},
		"HTTP":            {web, "require", problem.Unreachable, problem.DetailNotPostgreSQL, "not in PostgreSQL's protocol"},
		"plain HTTP":      {web, "disable", problem.Unreachable, problem.DetailNotPostgreSQL, "not in PostgreSQL's protocol"},
		"SSH":             {saying("SSH-2.0-server\r\n"), "require", problem.TLSFailed, problem.DetailNotPostgreSQL, "not in PostgreSQL's protocol"},
		"no TLS":          {saying("N"), "require", problem.TLSFailed, problem.DetailNoTLS, "does not offer TLS"},
		"unknown CA":      {showing(authority.Request{Hosts: local}), "verify-full", problem.TLSFailed, problem.DetailUnknownCA, "sslrootcert"},
		"other host": {
			showing(authority.Request{Hosts: []string{"other.example"}}), verify, problem.TLSFailed, problem.DetailOtherHost, "does not cover",
		},
		"expired": {
			showing(authority.Request{Hosts: local, Lifetime: -time.Minute}), verify, problem.TLSFailed, problem.DetailServerExpired, "renew it",
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := connectByURL(t, settings.Database{}, "postgres://app:madeupword@"+c.address+"/shop?sslmode="+c.mode)
			requireStep(t, err, c.code, c.detail, c.explanation)
		})
	}
}

// The driver drops the network's error of a dial that times out.
func TestDialTimeoutNamesItsStep(t *testing.T) {
	t.Parallel()
	config, err := pgconn.ParseConfig("postgres://app@" + testnet.UnusedAddress(t) + "/shop")
	require.NoError(t, err)
	config.ConnectTimeout = time.Millisecond
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	_, err = pgconn.ConnectConfig(t.Context(), config)
	requireStep(t, err, problem.Unreachable, problem.DetailTCPUnanswered, "gets no answer")
}

func TestRefusedLoginNamesItsCause(t *testing.T) {
	t.Parallel()
	ca, err := authority.New("tests")
	require.NoError(t, err)
	server := pgserver.StartForTest(t, pgserver.Options{
		NotDurable: true, Authority: ca, HBA: []string{"host all rejected all reject", "hostssl all certified all cert"},
	})
	super, err := server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "CREATE ROLE locked PASSWORD 'madeupword'; CREATE ROLE limited LOGIN PASSWORD 'madeupword' CONNECTION LIMIT 0")
	database.Exec(t, super, "CREATE ROLE expired LOGIN PASSWORD 'madeupword' VALID UNTIL '2020-01-01'")
	for _, c := range []struct {
		role, mode          string
		code                problem.Code
		detail, explanation string
	}{
		{"rejected", "prefer", problem.AuthenticationFailed, problem.DetailHBA, "add a line"},
		{"postgres", "disable", problem.AuthenticationFailed, problem.DetailHBAWithoutTLS, "turn on TLS"},
		{"postgres", "allow", problem.AuthenticationFailed, "", "user and password come from"},
		{"expired", "require", problem.AuthenticationFailed, "", "VALID UNTIL"},
		{"locked", "prefer", problem.AuthenticationFailed, problem.DetailNoLogin, "ALTER ROLE"},
		{"certified", "prefer", problem.AuthenticationFailed, problem.DetailClientCertificateUnsent, "sslcert"},
		{"limited", "require", problem.DatabaseFailed, problem.DetailConnectionLimit, "max_connections"},
	} {
		t.Run(c.role+" "+c.mode, func(t *testing.T) {
			_, err := connectByURL(t, settings.Database{}, "postgres://"+c.role+":madeupword@"+server.Address()+"/postgres?sslmode="+c.mode)
			requireStep(t, err, c.code, c.detail, c.explanation)
		})
	}
	database.Exec(t, super, "ALTER ROLE expired VALID UNTIL 'infinity'")
	_, err = connectByURL(t, settings.Database{}, "postgres://expired:madeupword@"+server.Address()+"/postgres")
	require.NoError(t, err)
}

// refusing answers each login with an error.
func refusing(state, message string) func(net.Conn) {
	return func(conn net.Conn) {
		backend := pgproto3.NewBackend(conn, conn)
		_, _ = backend.ReceiveStartupMessage()
		backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: state, Message: message})
		_ = backend.Flush()
	}
}

func TestFurthestOfTwoHostsDecides(t *testing.T) {
	t.Parallel()
	host := func(state, message string) string {
		server := testnet.NewFakeServer(t)
		server.Handle(refusing(state, message))
		return server.Address()
	}
	// Each host gets at least as far as those before it. The driver tries no host after a 28P01.
	hosts := []struct {
		address             string
		code                problem.Code
		detail, explanation string
	}{
		{address: "no..name:5432"},
		{testnet.UnusedAddress(t), problem.Unreachable, problem.DetailTCPRefused, "nothing listens"},
		{host("57P03", "the database system is starting up"), problem.Unreachable, problem.DetailNotAccepting, "takes no logins"},
		{host("28000", "no pg_hba.conf entry, no encryption"), problem.AuthenticationFailed, problem.DetailHBAWithoutTLS, "turn on TLS"},
		{host("28000", "pg_hba.conf rejects connection"), problem.AuthenticationFailed, problem.DetailHBA, "add a line"},
		{host("53300", "too many connections for role"), problem.DatabaseFailed, problem.DetailConnectionLimit, "max_connections"},
		{host("28000", "PAM authentication failed"), problem.AuthenticationFailed, "", "user and password come from"},
		{host("28P01", "password authentication failed"), problem.AuthenticationFailed, "", "user and password come from"},
	}
	for i, further := range hosts {
		for _, other := range hosts[:i] {
			for _, list := range []string{other.address + "," + further.address, further.address + "," + other.address} {
				_, err := connectByURL(t, settings.Database{}, "postgres://app:madeupword@"+list+"/shop?sslmode=disable")
				requireStep(t, err, further.code, further.detail, further.explanation)
				if other.explanation != further.explanation {
					require.Regexp(t, further.address+".*"+further.explanation, err.Error(), "the advice is on the line of its host")
				}
				require.Equal(t, further.detail == problem.DetailConnectionLimit, postgres.Classify(err).Overload)
			}
		}
	}
}

// The real server admits only TLS, so it also refuses the second try of sslmode prefer.
func TestRealServerBesideAHostThatStartsUp(t *testing.T) {
	t.Parallel()
	d, starting := database.New(t), testnet.NewFakeServer(t)
	starting.Handle(refusing("57P03", "the database system is starting up"))
	running := d.Server.Address()
	database.Exec(t, d.Connect(t, "postgres"), "ALTER ROLE "+d.Role+" SET default_transaction_read_only = on")
	_, err := connectByURL(t, settings.Database{}, d.URI(d.Role))
	requireCode(t, problem.ReadOnly, err)
	for _, list := range []string{starting.Address() + "," + running, running + "," + starting.Address()} {
		_, err = connectByURL(t, settings.Database{}, "postgres://"+d.Role+":madeupword@"+list+"/"+d.Name)
		requireStep(t, err, problem.AuthenticationFailed, "", "user and password come from")
		_, err = connectByURL(t, settings.Database{}, strings.Replace(d.URI(d.Role), running, list, 1))
		requireStep(t, err, problem.Unreachable, problem.DetailNotAccepting, "takes no logins")
	}
}

func TestMissingDatabaseNamesItsSetting(t *testing.T) {
	t.Parallel()
	server := testnet.NewFakeServer(t)
	server.Handle(refusing("3D000", `database "shop" does not exist`))
	_, err := connectByURL(t, settings.Database{}, "postgres://app:madeupword@"+server.Address()+"/shop?sslmode=disable")
	requireStep(t, err, problem.DatabaseMissing, "", "named in the connection URI or the database settings")
}

// The first error is that of PostgreSQL 13.
func TestTooOldServerIsNamed(t *testing.T) {
	t.Parallel()
	unknown := func(name string) error {
		return &pgconn.PgError{Severity: "ERROR", Code: "42704", Message: `unrecognized configuration parameter "` + name + `"`}
	}
	requireStep(t, unknown("idle_session_timeout"), problem.DatabaseFailed, problem.DetailTooOld, "PostgreSQL is too old")
	require.Empty(t, postgres.Classify(unknown("app.tenant")).Details)
}
