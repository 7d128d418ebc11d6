package postgres_test

import (
	"crypto/tls"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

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

// remoteHost is not a loopback address, but a connection to it reaches the test's own servers on
// loopback.
const remoteHost = "0.0.0.0"

// passwordCollector starts a server that asks for the password in clear text and refuses it. It
// offers TLS unless config is nil. Its port is returned with a leading colon.
func passwordCollector(t *testing.T, config *tls.Config) (port string) {
	t.Helper()
	server := testnet.NewFakeServer(t)
	server.Handle(func(conn net.Conn) {
		backend := pgproto3.NewBackend(conn, conn)
		first, _ := backend.ReceiveStartupMessage()
		if _, asksForTLS := first.(*pgproto3.SSLRequest); asksForTLS {
			if config == nil {
				_, _ = conn.Write([]byte("N"))
				return
			}
			_, _ = conn.Write([]byte("S"))
			conn = tls.Server(conn, config)
			backend = pgproto3.NewBackend(conn, conn)
			_, _ = backend.ReceiveStartupMessage()
		}
		backend.Send(&pgproto3.AuthenticationCleartextPassword{})
		_ = backend.Flush()
		if _, err := backend.Receive(); err == nil {
			backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "28P01", Message: passwordArrived})
			_ = backend.Flush()
		}
	})
	return server.Address()[strings.LastIndex(server.Address(), ":"):]
}

const passwordArrived = "the password has arrived"

func TestURLIsVerifiedUnlessItChoosesAMode(t *testing.T) {
	ca, err := authority.New("own")
	require.NoError(t, err)
	home := t.TempDir()
	t.Setenv("HOME", home)
	caFile, services := filepath.Join(home, "ca.crt"), filepath.Join(home, "services")
	write(t, caFile, ca.PEM())
	write(t, filepath.Join(home, ".pg_service.conf"), []byte("[lax]\nsslmode=prefer\n[silent]\ndbname=shop\n"))
	write(t, services, []byte("[other]\nsslmode=disable\n"))
	serve := func(ca *authority.Authority, request authority.Request) string {
		return remoteHost + passwordCollector(t, testnet.ServerTLS(t, ca, request))
	}
	hosts := []string{remoteHost}
	plainPort := passwordCollector(t, nil)
	plain, private := remoteHost+plainPort, serve(ca, authority.Request{Hosts: hosts})
	misnamed := serve(ca, authority.Request{Hosts: []string{"other.example"}})
	const noTLS, untrusted = "add the parameter sslmode=disable", "add the parameter sslrootcert=FILE"
	const otherName = "add the parameters sslmode=verify-ca&sslrootcert=FILE"

	for name, c := range map[string]struct{ hosts, query, variables, want string }{
		"no TLS":                 {plain, "", "", noTLS},
		"no TLS, with a CA":      {plain, "sslrootcert=" + caFile, "", noTLS},
		"no TLS, ssl=false":      {plain, "ssl=false", "", noTLS},
		"private CA":             {private, "", "", untrusted},
		"private CA in the URL":  {private, "sslrootcert=" + caFile, "", passwordArrived},
		"private CA in variable": {private, "", "PGSSLROOTCERT=" + caFile, passwordArrived},
		"public CA":              {serve(testnet.PublicCA(t), authority.Request{Hosts: hosts}), "", "", passwordArrived},
		"without SNI":            {private, "sslsni=0&sslrootcert=" + caFile, "", passwordArrived},
		"other name":             {misnamed, "sslrootcert=" + caFile, "", otherName},
		"no name":                {serve(ca, authority.Request{CommonName: "db"}), "", "", otherName},
		"expired":                {serve(ca, authority.Request{Hosts: hosts, Lifetime: -time.Minute}), "", "", "renew it, or add the parameter sslmode=require"},

		"disable":               {plain, "sslmode=disable", "", passwordArrived},
		"prefer":                {plain, "sslmode=prefer", "", passwordArrived},
		"require":               {private, "sslmode=require", "", passwordArrived},
		"ssl=true":              {private, "ssl=true", "", passwordArrived},
		"verify-ca":             {misnamed, "sslmode=verify-ca&sslrootcert=" + caFile, "", passwordArrived},
		"verify-full":           {private, "sslmode=verify-full", "", "authority (the TLS handshake fails"},
		"PGSSLMODE":             {plain, "", "PGSSLMODE=prefer", passwordArrived},
		"empty PGSSLMODE":       {plain, "", "PGSSLMODE=", noTLS},
		"service":               {plain, "", "PGSERVICE=lax", passwordArrived},
		"service in other file": {plain, "", "PGSERVICE=other PGSERVICEFILE=" + services, passwordArrived},
		"service without mode":  {plain, "", "PGSERVICE=silent", noTLS},

		"loopback":             {"127.0.0.1" + plainPort, "", "", passwordArrived},
		"localhost":            {"LocalHost" + plainPort, "", "", passwordArrived},
		"loopback in IPv6":     {"[::ffff:127.0.0.1]" + plainPort, "", "", passwordArrived},
		"host in PGHOST":       {"", "", "PGHOST=" + remoteHost + " PGPORT=" + plainPort[1:], noTLS},
		"host in a parameter":  {"localhost" + plainPort, "host=" + remoteHost, "", noTLS},
		"remote, then local":   {private + ",127.0.0.1" + plainPort, "", "", passwordArrived},
		"local, then remote":   {testnet.UnusedAddress(t) + "," + plain, "", "", noTLS},
		"a socket, then other": {"", "host=" + home + "," + remoteHost + "&port=" + plainPort[1:], "", noTLS},
	} {
		t.Run(name, func(t *testing.T) {
			for variable := range strings.FieldsSeq(c.variables) {
				key, value, _ := strings.Cut(variable, "=")
				t.Setenv(key, value)
			}
			db, err := postgres.Open(postgres.Config{Database: settings.Database{}.WithURL("postgres://app:madeupword@" + c.hosts + "/shop?" + c.query)})
			require.NoError(t, err)
			defer db.Close()
			_, err = db.Connect(t.Context())
			require.ErrorContains(t, err, c.want)
			require.NotContains(t, err.Error(), "madeupword")
			if c.want != passwordArrived {
				requireCode(t, problem.TLSFailed, err)
			}
		})
	}
}

func TestAdviceToSkipVerificationWorks(t *testing.T) {
	ca, err := authority.New("own")
	require.NoError(t, err)
	pair, err := ca.Issue(authority.Request{Hosts: []string{remoteHost}, Lifetime: -time.Minute})
	require.NoError(t, err)
	expired := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	write(t, filepath.Join(expired.Dir(), "tls", "server.crt"), pair.Certificate)
	write(t, filepath.Join(expired.Dir(), "tls", "server.key"), pair.Key)
	super, err := expired.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "SELECT pg_reload_conf()")
	require.Eventually(t, func() bool {
		_, err := connectByURL(t, settings.Database{}, expired.URL("postgres", "postgres"))
		return err != nil
	}, 10*time.Second, 10*time.Millisecond)
	plain := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, WithoutTLS: true})
	home := t.TempDir()
	caFile := certificatesIn(t, filepath.Join(home, ".postgresql")).CAFile
	write(t, caFile, ca.PEM())
	advised := regexp.MustCompile(`sslmode=(require|disable)\S*`)

	for name, c := range map[string]struct {
		server                *pgserver.Server
		query, variable, want string
	}{
		"no CA":          {expired, "", "", "has expired"},
		"CA in the URL":  {expired, "sslrootcert=" + caFile + "&", "", "has expired"},
		"CA in variable": {expired, "", "PGSSLROOTCERT=" + caFile, "has expired"},
		"root.crt":       {expired, "", "HOME=" + home, "has expired"},
		"system":         {expired, "sslrootcert=system&", "", "has expired"},
		"no TLS":         {plain, "", "HOME=" + home, "does not offer TLS"},
		"no TLS, system": {plain, "", "PGSSLROOTCERT=system", "does not offer TLS"},
	} {
		t.Run(name, func(t *testing.T) {
			if key, value, isSet := strings.Cut(c.variable, "="); isSet {
				t.Setenv(key, value)
			}
			base, _, _ := strings.Cut(c.server.URL("postgres", "postgres"), "?")
			url := strings.Replace(base, "127.0.0.1", remoteHost, 1) + "?" + c.query
			_, err := database.Open(t, postgres.Config{Database: settings.Database{}.WithURL(url)}).Connect(t.Context())
			require.ErrorContains(t, err, c.want)

			encrypted, err := connectByURL(t, settings.Database{}, url+advised.FindString(err.Error()))
			require.NoError(t, err)
			require.Equal(t, c.server == expired, encrypted)
		})
	}
}
