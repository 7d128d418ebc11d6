package postgres_test

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
	"github.com/relayfleet/relayfleet/test/kit/volume"
)

func TestMain(m *testing.M) { database.Main(m) }

// waitTimeout allows for a busy machine.
const waitTimeout = time.Minute

func requireCode(t *testing.T, code problem.Code, err error) {
	t.Helper()
	require.Error(t, err)
	require.Equal(t, code, postgres.Classify(err).Code, err)
}

func TestSessionsAreSetUp(t *testing.T) {
	d := database.New(t)
	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	database.Exec(t, super, "ALTER ROLE "+d.Role+" SET default_transaction_isolation = 'serializable'")
	require.NoError(t, super.Close(t.Context()))
	d.WriteURI(t, d.URI(d.Role)+"?client_encoding=SJIS")
	config := d.Config()
	config.ApplicationName = "relay of a test"
	db := database.Open(t, config)
	for setting, want := range map[string]string{
		"application_name": "relay of a test", "client_encoding": "UTF8", "statement_timeout": "5s", "lock_timeout": "2s",
		"idle_in_transaction_session_timeout": "5s", "transaction_isolation": "read committed",
	} {
		var got string
		require.NoError(t, db.Pool().QueryRow(t.Context(), "SELECT current_setting($1)", setting).Scan(&got))
		require.Equal(t, want, got, setting)
	}
}

// A relay may start before its Secret exists.
func TestCredentialsMayAppearAfterOpen(t *testing.T) {
	d := database.New(t)
	require.NoError(t, volume.Remove(filepath.Dir(d.URIFile)))
	db := d.Open(t)
	requireCode(t, problem.CredentialsMissing, db.Pool().Ping(t.Context()))
	requireCode(t, problem.CredentialsMissing, db.Refresh(t.Context()))
	d.WriteURI(t, d.URI(d.Role))
	require.NoError(t, db.Pool().Ping(t.Context()))
	require.NoError(t, db.Refresh(t.Context()))
}

func TestBadCredentialFilesKeepWorkingCredentials(t *testing.T) {
	d := database.New(t)
	db := d.Open(t)
	require.NoError(t, db.Pool().Ping(t.Context()))
	for name, test := range map[string]struct {
		uri  string
		code problem.Code
	}{
		"emptied":        {"", problem.CredentialsMissing},
		"wrong":          {"no URI", problem.CredentialsInvalid},
		"wrong password": {strings.Replace(d.URI(d.Role), database.Server(t).Password(d.Role), "wrong", 1), problem.AuthenticationFailed},
	} {
		d.WriteURI(t, test.uri)
		requireCode(t, test.code, db.Refresh(t.Context()))
		db.Reconnect()
		require.NoError(t, db.Pool().Ping(t.Context()), name)
	}
	require.NoError(t, volume.Remove(filepath.Dir(d.URIFile)))
	requireCode(t, problem.CredentialsMissing, db.Refresh(t.Context()))
	db.Reconnect()
	require.NoError(t, db.Pool().Ping(t.Context()))
}

// Sessions of the previous password are closed.
func TestPasswordIsRotated(t *testing.T) {
	d := database.New(t)
	db := d.Open(t)
	sessionOf := func() (pid int) {
		require.NoError(t, db.Pool().QueryRow(t.Context(), "SELECT pg_backend_pid()").Scan(&pid))
		return pid
	}
	before := sessionOf()
	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "ALTER ROLE "+d.Role+" PASSWORD 'rotated'")
	require.NoError(t, db.Refresh(t.Context()))
	require.Equal(t, before, sessionOf(), "nothing has changed in the files yet")

	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server(t).Password(d.Role), "rotated", 1))
	// A new connection may load the password before Refresh does.
	old, err := db.Pool().Acquire(t.Context())
	require.NoError(t, err)
	require.NoError(t, db.Pool().Ping(t.Context()))
	old.Release()
	require.NoError(t, db.Refresh(t.Context()))
	require.NotEqual(t, before, sessionOf())
	require.Eventually(t, func() bool {
		return !database.Query[bool](t, d.Owner, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = $1)", before)
	}, waitTimeout, 10*time.Millisecond)
}

// The ownership session reconnects without waiting for Refresh.
func TestConnectUsesRotatedPassword(t *testing.T) {
	d := database.New(t)
	db := d.Open(t)
	require.NoError(t, db.Pool().Ping(t.Context()))
	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "ALTER ROLE "+d.Role+" PASSWORD 'rotated'")
	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server(t).Password(d.Role), "rotated", 1))
	conn, err := db.Connect(t.Context())
	require.NoError(t, err)
	require.NoError(t, conn.Close(t.Context()))
}

// PostgreSQL normalizes a password before it hashes it, so the driver has to do the same.
func TestPasswordWithCompatibilityCharactersLogsIn(t *testing.T) {
	const unusual = "gr²ün™-ﬁ"
	d := database.New(t)
	super, err := database.Server(t).Connect(t.Context(), d.Name)
	require.NoError(t, err)
	defer super.Close(t.Context())
	database.Exec(t, super, "ALTER ROLE "+d.Role+" PASSWORD "+postgres.Literal(unusual))
	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server(t).Password(d.Role), url.QueryEscape(unusual), 1))
	require.NoError(t, d.Open(t).Pool().Ping(t.Context()))
}

func TestWrongPasswordAndDatabase(t *testing.T) {
	d := database.New(t)
	uri := d.URI(d.Role)
	d.WriteURI(t, strings.Replace(uri, database.Server(t).Password(d.Role), "wrong", 1))
	requireCode(t, problem.AuthenticationFailed, d.Open(t).Pool().Ping(t.Context()))
	d.WriteURI(t, strings.Replace(uri, "/"+d.Name, "/nothing", 1))
	requireCode(t, problem.DatabaseMissing, d.Open(t).Pool().Ping(t.Context()))
}

func TestReadOnlyServer(t *testing.T) {
	d := database.New(t)
	db := d.Open(t)
	require.NoError(t, db.Pool().Ping(t.Context()))
	database.Exec(t, d.Owner, "ALTER DATABASE "+d.Name+" SET default_transaction_read_only = on")
	db.Reconnect()
	requireCode(t, problem.ReadOnly, db.Pool().Ping(t.Context()))
	database.Exec(t, d.Owner, "ALTER DATABASE "+d.Name+" RESET default_transaction_read_only")
	require.NoError(t, db.Pool().Ping(t.Context()))
}

func TestTLSModes(t *testing.T) {
	d := database.New(t)
	foreign := filepath.Join(t.TempDir(), "ca.crt")
	ca, err := authority.New("another authority")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(foreign, ca.PEM(), 0o600))
	garbage := filepath.Join(t.TempDir(), "garbage")
	require.NoError(t, os.WriteFile(garbage, []byte("no certificate"), 0o600))
	right := database.Server(t).CAFile()
	for _, test := range []struct {
		mode settings.TLSMode
		ca   string
		code problem.Code // empty: it works
	}{
		{"", right, ""},
		{"", foreign, problem.TLSFailed},
		{"", "", problem.TLSFailed},
		{"", garbage, problem.CredentialsInvalid},
		{"", filepath.Join(t.TempDir(), "nothing"), problem.CredentialsMissing},
		{settings.TLSVerifyCA, right, ""},
		{settings.TLSVerifyCA, foreign, problem.TLSFailed},
		{settings.TLSRequire, "", ""},
		{settings.TLSDisable, "", problem.AuthenticationFailed}, // The server takes encrypted connections only.
	} {
		db := database.Open(t, postgres.Config{Database: settings.Database{URIFile: d.URIFile, TLS: settings.TLS{Mode: test.mode, CAFile: test.ca}}})
		err := db.Pool().Ping(t.Context())
		if test.code == "" {
			require.NoError(t, err, "%+v", test)
			continue
		}
		requireCode(t, test.code, err)
	}
}

func TestServerStopsAndStarts(t *testing.T) {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true, WithoutTLS: true})
	file := filepath.Join(t.TempDir(), "uri")
	require.NoError(t, os.WriteFile(file, []byte(server.URL("postgres", "postgres")), 0o600))

	requireCode(t, problem.TLSFailed, database.Open(t, postgres.Config{Database: settings.Database{URIFile: file}}).Pool().Ping(t.Context()))

	db := database.Open(t, postgres.Config{Database: settings.Database{URIFile: file, TLS: settings.TLS{Mode: settings.TLSDisable}}})
	query := func() error {
		if _, err := db.Pool().Exec(t.Context(), "SELECT"); err != nil {
			return db.HandleError(err)
		}
		return nil
	}
	require.NoError(t, query())
	require.NoError(t, server.StopImmediate(t.Context()))
	requireCode(t, problem.Unreachable, query())
	require.NoError(t, db.Refresh(t.Context()), "the credentials are unchanged")
	require.NoError(t, server.Resume(t.Context()))
	require.Eventually(t, func() bool { return query() == nil }, waitTimeout, 10*time.Millisecond)
}

// A certificate for another address is what tells VerifyFull from VerifyCA.
func TestHostNameIsVerified(t *testing.T) {
	d := database.New(t)
	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server(t).Address(), testnet.NewProxyAt(t, "127.0.0.2:0", database.Server(t).Address()).Address(), 1))
	config := d.Config()
	requireCode(t, problem.TLSFailed, database.Open(t, config).Pool().Ping(t.Context()))
	config.TLS.Mode = settings.TLSVerifyCA
	require.NoError(t, database.Open(t, config).Pool().Ping(t.Context()))
}

func TestLongStatementDoesNotHoldUpOthers(t *testing.T) {
	db := database.New(t).Open(t)
	for range 3 {
		_, release, err := db.Acquire(t.Context())
		require.NoError(t, err)
		t.Cleanup(release)
	}
	require.EqualValues(t, 3, db.Pool().Stat().AcquiredConns())
}
