package postgres_test

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The server accepts only TLS, and the system does not trust its CA.
func TestStricterTLSIsEnforcedAtTheServer(t *testing.T) {
	d := database.New(t)
	ping := func(mode settings.TLSMode, ca, query string) error {
		d.WriteURI(t, d.URI(d.Role)+"?"+query)
		return database.Open(t, postgres.Config{Database: settings.Database{URIFile: d.URIFile, TLS: settings.TLS{Mode: mode, CAFile: ca}}}).Pool().Ping(t.Context())
	}
	requireCode(t, problem.TLSFailed, ping(settings.TLSRequire, "", "sslmode=verify-full"))
	requireCode(t, problem.TLSFailed, ping(settings.TLSDisable, "", "sslmode=verify-ca"))
	requireCode(t, problem.TLSFailed, ping("", "", "sslmode=require"))
	require.ErrorContains(t, ping(settings.TLSDisable, "", "sslmode=verify-full"), "sslmode")
	require.NoError(t, ping(settings.TLSDisable, "", "sslmode=require"))
	require.NoError(t, ping("", database.Server(t).CAFile(),
		"sslmode=require&channel_binding=require&sslrootcert=/absent&gssencmode=disable&keepalives=1&schema=public"))
}

func TestCertificateWithoutSubjectAltNameIsExplained(t *testing.T) {
	d, server := database.New(t), testnet.NewFakeServer(t)
	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server(t).Address(), server.Address(), 1))
	ca, err := database.Server(t).Authority()
	require.NoError(t, err)
	connect := func(hosts ...string) *problem.Problem {
		serverTLS := testnet.ServerTLS(t, ca, authority.Request{CommonName: "127.0.0.1", Hosts: hosts})
		server.Handle(reply("S", func(conn net.Conn) { testnet.DiscardTLS(conn, serverTLS) }))
		err = d.Open(t).Refresh(t.Context())
		requireCode(t, problem.TLSFailed, err)
		return postgres.Classify(err)
	}
	p := connect()
	require.ErrorContains(t, p, "no subject alternative name")
	require.ErrorContains(t, p, "your own CA")
	require.Equal(t, []string{problem.DetailNoSubjectAltName}, p.Details)
	require.Equal(t, []string{problem.DetailOtherHost}, connect("other.example").Details)
}

func TestVerifyCAChecksTheHostUnlessTheCAIsTheUsers(t *testing.T) {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, Authority: testnet.PublicCA(t)})
	covered, _, _ := strings.Cut(server.URL("postgres", "postgres"), "?")
	uncovered := strings.Replace(covered, server.Address(), testnet.NewProxyAt(t, "127.0.0.2:0", server.Address()).Address(), 1)
	for name, c := range map[string]struct {
		mode  settings.TLSMode
		query string
	}{
		"mode":                    {settings.TLSVerifyCA, "?sslmode=require"},
		"sslmode above the mode":  {settings.TLSRequire, "?sslmode=verify-ca"},
		"sslmode without setting": {"", "?sslmode=verify-ca"},
	} {
		t.Run(name, func(t *testing.T) {
			d := settings.Database{TLS: settings.TLS{Mode: c.mode}}
			_, err := connectByURL(t, d, covered+c.query)
			require.NoError(t, err)

			_, err = connectByURL(t, d, uncovered+c.query)
			requireStep(t, err, problem.TLSFailed, problem.DetailOtherHost, "connect by a name that it has")
			require.ErrorContains(t, postgres.Classify(err), "your own CA")

			if c.mode != "" {
				d.TLS.CAFile = server.CAFile()
			}
			_, err = connectByURL(t, d, uncovered+c.query+"&sslrootcert="+server.CAFile())
			require.NoError(t, err)
		})
	}
}
