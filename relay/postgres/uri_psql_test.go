package postgres_test

import (
	"os"
	"path/filepath"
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

// connectByURL reports whether the connection is encrypted.
func connectByURL(t *testing.T, d settings.Database, url string) (encrypted bool, err error) {
	t.Helper()
	db, err := postgres.Open(postgres.Config{Database: d.WithURL(url), ByShard: true})
	if err != nil {
		return false, err
	}
	defer db.Close()
	err = db.Pool().QueryRow(t.Context(), "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()").Scan(&encrypted)
	return encrypted, err
}

func TestSSLModeMeansWhatItMeansToPsql(t *testing.T) {
	start := func(options pgserver.Options) (*pgserver.Server, string) {
		options.NotDurable, options.Version = true, database.Server(t).Options().Version
		server := pgserver.StartForTest(t, options)
		url, _, _ := strings.Cut(server.URL("postgres", "postgres"), "?")
		return server, url
	}
	server, both := start(pgserver.Options{HBA: []string{"hostnossl all all 127.0.0.1/32 scram-sha-256"}})
	_, plain := start(pgserver.Options{WithoutTLS: true})
	d := database.New(t)
	onlyTLS := d.URI(d.Role)
	other, err := authority.New("other")
	require.NoError(t, err)
	wrongCA := filepath.Join(t.TempDir(), "ca.crt")
	write(t, wrongCA, other.PEM())

	for i, c := range []struct {
		url, query string
		encrypted  bool
		code       problem.Code
	}{
		{both, "", true, ""},
		{plain, "", false, ""},
		{both, "sslmode=disable&sslrootcert=/absent", false, ""},
		{onlyTLS, "sslmode=disable", false, problem.AuthenticationFailed},
		{both, "sslmode=allow", false, ""},
		{onlyTLS, "sslmode=allow", true, ""},
		{both, "sslmode=require&channel_binding=require&schema=public&connection_limit=1", true, ""},
		{plain, "sslmode=require", false, problem.TLSFailed},
		{plain, "ssl=true", false, problem.TLSFailed},
		{plain, "ssl=require", false, problem.TLSFailed},
		{both, "ssl=disable", false, ""},
		{plain, "ssl=false", false, ""},
		{plain, "sslmode=require&ssl=false", false, problem.TLSFailed},
		{both, "sslmode=require&sslrootcert=" + wrongCA, false, problem.TLSFailed},
		{both, "sslmode=verify-ca&sslrootcert=" + server.CAFile(), true, ""},
		{both, "sslmode=verify-ca&sslrootcert=" + wrongCA, false, problem.TLSFailed},
		{both, "sslmode=verify-full&sslrootcert=" + server.CAFile(), true, ""},
		{both, "sslmode=verify-full", false, problem.TLSFailed},
		{both, "sslrootcert=system", false, problem.TLSFailed},
		{both, "sslmode=verify-full&sslrootcert=/absent", false, problem.CredentialsMissing},
	} {
		encrypted, err := connectByURL(t, settings.Database{}, c.url+"?"+c.query)
		if c.code != "" {
			requireCode(t, c.code, err)
			continue
		}
		require.NoError(t, err, "case %d", i)
		require.Equal(t, c.encrypted, encrypted, "case %d", i)
	}
	_, err = connectByURL(t, settings.Database{}, strings.Replace(plain, "@", "x@", 1))
	requireCode(t, problem.AuthenticationFailed, err)
	require.NotContains(t, err.Error(), "TLS")
	_, err = connectByURL(t, settings.Database{TLS: settings.TLS{Mode: settings.TLSVerifyFull}}, both)
	requireCode(t, problem.TLSFailed, err) // A settings file's own demand stays.
}

func TestURLsOfORMsAndShellsConnect(t *testing.T) {
	d := database.New(t)
	url, password := d.URI(d.Role), database.Server(t).Password(d.Role)
	_, rest, _ := strings.Cut(url, "://")
	address := database.Server(t).Address() + "/" + d.Name
	for i, form := range []string{
		"postgresql+psycopg://" + rest, "postgresql+asyncpg://" + rest, `"` + url + `"`, "\uFEFF'" + url + "'\r\n",
		"jdbc:postgresql://" + address + "?user=" + d.Role + "&password=" + password + "&currentSchema=public&reWriteBatchedInserts=true&ApplicationName=shop",
		"postgresql+asyncpg://" + rest + "?ssl=require&prepared_statement_cache_size=0", "ecto://" + rest + "?pool_size=10",
		url + "?schema=public&statement_cache_size=0", url + "?pool=5&encoding=utf8", url + "?serverVersion=16&charset=utf8",
	} {
		_, err := connectByURL(t, settings.Database{}, form)
		require.NoError(t, err, "form %d", i)
	}
	t.Setenv("PGUSER", d.Role)
	t.Setenv("PGPASSWORD", password)
	_, err := connectByURL(t, settings.Database{}, "postgres://"+address)
	require.NoError(t, err)
}

func TestURLParameterMayEndInAQuestionMark(t *testing.T) {
	d := database.New(t)
	database.Exec(t, d.Connect(t, d.Role), "ALTER ROLE CURRENT_USER PASSWORD 'really?'")
	login := "postgresql://" + database.Server(t).Address() + "/" + d.Name + "?user=" + d.Role
	for i, form := range []string{
		login + "&password=really?", "jdbc:" + login + "&password=really?&sslmode=require", login + "&password=really%3F&application_name=who?",
	} {
		_, err := connectByURL(t, settings.Database{}, form)
		require.NoError(t, err, "form %d", i)
	}
}

func TestUnusableURLNamesItsCauseAndNotItsPassword(t *testing.T) {
	for url, cause := range map[string]string{
		"postgres://app:madeupword@127.0.0.1:1/shop?sslmode=no-verify":      "parameter sslmode",
		"postgres://app:madeupword@127.0.0.1:1/shop?sslaccept=strict":       "parameter sslaccept",
		"postgres://app:madeupword@127.0.0.1:1/shop?pgbouncer=true":         "use the direct URL",
		"postgres://app:madeupword@127.0.0.1:1/shop?channel_binding=yes":    "parameter channel_binding",
		"postgres://app:madeupword@127.0.0.1:1/shop?sslcertmode=yes":        "TLS parameters",
		"postgres://app:a@madeupword@127.0.0.1:1/shop":                      "%40 for an @",
		"postgres://app:a/madeupword@127.0.0.1:1/shop":                      "%2F for a slash",
		"postgres://app:a%madeupword@127.0.0.1:1/shop":                      "%25 for a %",
		"postgres://app:a madeupword@127.0.0.1:1/shop":                      "%20 for a space",
		"jdbc:postgresql://127.0.0.1:1/shop?user=a&password=a&madeupword=b": "parameter 3",
		"jdbc:postgresql://127.0.0.1:1?user=a&password=a@madeupword":        "%40 for an @",
		"mysql://app:madeupword@127.0.0.1:1/shop":                           "of the form postgres://",
		"host=127.0.0.1 password=madeupword":                                "of the form postgres://",
	} {
		_, err := postgres.Open(postgres.Config{Database: settings.Database{}.WithURL(url), ByShard: true})
		require.ErrorContains(t, err, cause)
		require.NotContains(t, err.Error(), "madeupword")
	}
}

func TestURIFileMayHaveAByteOrderMarkAndQuotes(t *testing.T) {
	d := database.New(t)
	uri := d.URI(d.Role)
	powerShell := "\xFF\xFE" + strings.Join(strings.Split(uri+"\r\n", ""), "\x00") + "\x00"
	for i, content := range []string{"\uFEFF" + uri, `"` + uri + "\"\n", "\uFEFF'" + uri + "'\r\n", powerShell} {
		config := d.Config()
		config.URIFile = filepath.Join(t.TempDir(), "uri")
		require.NoError(t, os.WriteFile(config.URIFile, []byte(content), 0o600))
		require.NoError(t, database.Open(t, config).Pool().Ping(t.Context()), "form %d", i)
	}
}

func TestSecretInPlaceOfAPathOfTheURLIsNotQuoted(t *testing.T) {
	requireNamed := func(name, query string) {
		_, err := connectByURL(t, settings.Database{}, "postgres://app@"+testnet.UnusedAddress(t)+"/shop?sslmode=require"+query)
		require.ErrorContains(t, err, name+": no such file")
		require.NotContains(t, err.Error(), "madeupword")
	}
	for _, name := range []string{"sslrootcert", "sslcert", "sslkey"} {
		requireNamed(name, "&"+name+"=madeupword")
	}
	t.Setenv("PGSSLCERT", "madeupword")
	t.Setenv("PGSSLKEY", "madeupword")
	requireNamed("PGSSLCERT", "")
	requireNamed("PGSSLKEY", "")
	t.Setenv("PGSSLROOTCERT", "madeupword")
	requireNamed("PGSSLROOTCERT", "")
}
