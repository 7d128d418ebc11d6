package postgres_test

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

const (
	certificateRole = "certified" // a role that shows a certificate instead of a password
	passwordRole    = "both"      // one that needs a password too
)

// mutualTLS is a server that requires client certificates, with a relay's configuration.
type mutualTLS struct {
	server *pgserver.Server
	ca     *authority.Authority
	config postgres.Config
}

func startMutualTLS(t *testing.T) mutualTLS {
	t.Helper()
	ca, err := authority.New("tests")
	require.NoError(t, err)
	server := pgserver.StartForTest(t, pgserver.Options{
		Version: database.Server(t).Options().Version, NotDurable: true, Authority: ca,
		HBA: []string{
			"hostssl all " + certificateRole + " 127.0.0.1/32 cert",
			"hostssl all " + passwordRole + " 127.0.0.1/32 scram-sha-256 clientcert=verify-full",
		},
	})
	require.NoError(t, server.CreateRole(t.Context(), certificateRole))
	require.NoError(t, server.CreateRole(t.Context(), passwordRole))
	dir := t.TempDir()
	return mutualTLS{server, ca, postgres.Config{
		Database: settings.Database{
			URIFile: filepath.Join(dir, "uri"),
			TLS: settings.TLS{
				CAFile:          server.CAFile(),
				CertificateFile: filepath.Join(dir, "tls.crt"),
				PrivateKeyFile:  filepath.Join(dir, "tls.key"),
			},
		},
	}}
}

func (m mutualTLS) writeURI(t *testing.T, role, password string) {
	t.Helper()
	write(t, m.config.URIFile, []byte("postgres://"+role+password+"@"+m.server.Address()+"/postgres"))
}

func (m mutualTLS) issue(t *testing.T, ca *authority.Authority, role string, life time.Duration) authority.Pair {
	t.Helper()
	pair, err := ca.Issue(authority.Request{CommonName: role, Lifetime: life})
	require.NoError(t, err)
	return pair
}

func (m mutualTLS) install(t *testing.T, p authority.Pair) {
	t.Helper()
	write(t, m.config.TLS.CertificateFile, p.Certificate)
	write(t, m.config.TLS.PrivateKeyFile, p.Key)
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, content, 0o600))
}

func TestClientCertificates(t *testing.T) {
	m := startMutualTLS(t)
	otherCA, err := authority.New("tests")
	require.NoError(t, err)
	right := m.server.Password(passwordRole)
	for name, test := range map[string]struct {
		role, password string
		pair           authority.Pair
		code           problem.Code // empty: it works
	}{
		"instead of a password":    {certificateRole, "", m.issue(t, m.ca, certificateRole, 0), ""},
		"beside a password":        {passwordRole, ":" + right, m.issue(t, m.ca, passwordRole, 0), ""},
		"without the password":     {passwordRole, "", m.issue(t, m.ca, passwordRole, 0), problem.AuthenticationFailed},
		"another role's":           {certificateRole, "", m.issue(t, m.ca, passwordRole, 0), problem.AuthenticationFailed},
		"another role's, password": {passwordRole, ":" + right, m.issue(t, m.ca, certificateRole, 0), problem.AuthenticationFailed},
		"of another authority":     {certificateRole, "", m.issue(t, otherCA, certificateRole, 0), problem.TLSFailed},
		"expired":                  {certificateRole, "", m.issue(t, m.ca, certificateRole, -time.Minute), problem.TLSFailed},
	} {
		t.Run(name, func(t *testing.T) {
			m.writeURI(t, test.role, test.password)
			m.install(t, test.pair)
			err := database.Open(t, m.config).Pool().Ping(t.Context())
			if test.code == "" {
				require.NoError(t, err)
				return
			}
			// The server closes the connection after its alert, so a client that is writing may see only the
			// close.
			for try := 0; postgres.Classify(err).Code == problem.Unreachable && try < 20; try++ {
				err = database.Open(t, m.config).Pool().Ping(t.Context())
			}
			requireCode(t, test.code, err)
			require.NotContains(t, err.Error(), right)
		})
	}
	t.Run("none", func(t *testing.T) {
		m.writeURI(t, passwordRole, ":"+right)
		config := m.config
		config.TLS.CertificateFile, config.TLS.PrivateKeyFile = "", ""
		requireCode(t, problem.AuthenticationFailed, database.Open(t, config).Pool().Ping(t.Context()))
	})
	t.Run("explained", func(t *testing.T) { refusedCertificateIsExplained(t, m) })
	t.Run("rotated", func(t *testing.T) { clientCertificateIsRotated(t, m) })
}

func refusedCertificateIsExplained(t *testing.T, m mutualTLS) {
	t.Helper()
	stranger, err := authority.New("stranger")
	require.NoError(t, err)
	m.writeURI(t, certificateRole, "")
	asURL := postgres.Config{Database: settings.Database{}.WithURL("postgres://" + certificateRole + "@" + m.server.Address() +
		"/postgres?sslmode=require&sslcert=" + m.config.TLS.CertificateFile + "&sslkey=" + m.config.TLS.PrivateKeyFile)}
	for detail, pair := range map[string]authority.Pair{
		problem.DetailClientCertificateExpired: m.issue(t, m.ca, certificateRole, -time.Minute),
		problem.DetailClientCertificateUnsent:  m.issue(t, stranger, certificateRole, 0),
		problem.DetailClientCertificateUser:    m.issue(t, m.ca, passwordRole, 0),
	} {
		m.install(t, pair)
		for _, config := range []postgres.Config{m.config, asURL} {
			connect := func() *problem.Problem { return postgres.Classify(database.Open(t, config).Pool().Ping(t.Context())) }
			p := connect()
			for try := 0; p.Code == problem.Unreachable && try < 20; try++ { // The close can overtake the alert.
				p = connect()
			}
			require.Equal(t, []string{detail}, p.Details, p)
		}
	}
	write(t, m.config.TLS.PrivateKeyFile, []byte(base64.StdEncoding.EncodeToString(m.ca.PEM())))
	_, err = postgres.Open(asURL)
	require.ErrorContains(t, err, "is encoded in Base64")
}

// The certificate file changes before the key file.
func clientCertificateIsRotated(t *testing.T, m mutualTLS) {
	t.Helper()
	m.writeURI(t, certificateRole, "")
	m.install(t, m.issue(t, m.ca, certificateRole, 0))
	db := database.Open(t, m.config)
	session := func() (pid int) {
		require.NoError(t, db.Pool().QueryRow(t.Context(), "SELECT pg_backend_pid()").Scan(&pid))
		return pid
	}
	before := session()
	next := m.issue(t, m.ca, certificateRole, 0)
	write(t, m.config.TLS.CertificateFile, next.Certificate)
	err := db.Refresh(t.Context())
	requireCode(t, problem.CredentialsInvalid, err)
	require.Equal(t, []string{problem.DetailCertificate, problem.DetailKey, problem.DetailOtherKey}, postgres.Classify(err).Details)
	require.Equal(t, before, session())
	db.Reconnect()
	before = session() // A new connection still has the old pair.

	write(t, m.config.TLS.PrivateKeyFile, next.Key)
	require.NoError(t, db.Refresh(t.Context()))
	require.NotEqual(t, before, session())

	require.NoError(t, os.Remove(m.config.TLS.PrivateKeyFile))
	err = db.Refresh(t.Context())
	requireCode(t, problem.CredentialsMissing, err)
	require.Equal(t, []string{problem.DetailKey}, postgres.Classify(err).Details)
	db.Reconnect()
	session()
}
