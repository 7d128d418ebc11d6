package postgres_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// certificatesIn creates a folder, and returns the paths that psql's default files have in it.
func certificatesIn(t *testing.T, folder string) settings.TLS {
	t.Helper()
	require.NoError(t, os.MkdirAll(folder, 0o700))
	return settings.TLS{
		CAFile:          filepath.Join(folder, "root.crt"),
		CertificateFile: filepath.Join(folder, "postgresql.crt"),
		PrivateKeyFile:  filepath.Join(folder, "postgresql.key"),
	}
}

// Each place overrides those before it, whose files stay behind with an outdated CA.
func TestCertificatesOfAURLAreReloadedFromEveryPlace(t *testing.T) {
	m, home := startMutualTLS(t), t.TempDir()
	url := "postgres://" + certificateRole + "@" + m.server.Address() + "/postgres?sslmode=verify-full"
	pairs := func(files settings.TLS, separator string) string {
		return strings.Join([]string{"sslrootcert=" + files.CAFile, "sslcert=" + files.CertificateFile, "sslkey=" + files.PrivateKeyFile}, separator)
	}
	for _, place := range []struct {
		folder string
		choose func(settings.TLS)
	}{
		{".postgresql", func(settings.TLS) { t.Setenv("HOME", home) }},
		{"variables", func(files settings.TLS) {
			t.Setenv("PGSSLROOTCERT", files.CAFile)
			t.Setenv("PGSSLCERT", files.CertificateFile)
			t.Setenv("PGSSLKEY", files.PrivateKeyFile)
		}},
		{"service", func(files settings.TLS) {
			write(t, filepath.Join(home, ".pg_service.conf"), []byte("[shop]\n"+pairs(files, "\n")))
			t.Setenv("PGSERVICE", "shop")
		}},
		{"url", func(files settings.TLS) { url = fmt.Sprintf("%s&%s", url, pairs(files, "&")) }},
	} {
		serverCA, err := os.ReadFile(m.server.CAFile())
		require.NoError(t, err)
		m.config.TLS = certificatesIn(t, filepath.Join(home, place.folder))
		write(t, m.config.TLS.CAFile, serverCA)
		m.install(t, m.issue(t, m.ca, certificateRole, time.Hour))
		place.choose(m.config.TLS)
		t.Run(place.folder, func(t *testing.T) {
			db := database.Open(t, postgres.Config{Database: settings.Database{}.WithURL(url)})
			t.Run("client certificate", func(t *testing.T) { clientCertificateIsRenewed(t, m, db) })
			t.Run("CA", func(t *testing.T) { caIsRenewed(t, m, db) })
		})
	}
}

// A renewal may delete the file before it writes the new one.
func TestServerStaysVerifiedWhileTheDefaultCAIsGone(t *testing.T) {
	m, home := startMutualTLS(t), t.TempDir()
	t.Setenv("HOME", home)
	serverCA, err := os.ReadFile(m.server.CAFile())
	require.NoError(t, err)
	m.config.TLS = certificatesIn(t, filepath.Join(home, ".postgresql"))
	write(t, m.config.TLS.CAFile, serverCA)
	m.install(t, m.issue(t, m.ca, certificateRole, time.Hour))
	url := "postgres://" + certificateRole + "@" + m.server.Address() + "/postgres?sslmode=require"
	db := database.Open(t, postgres.Config{Database: settings.Database{}.WithURL(url)})
	require.NoError(t, db.Pool().Ping(t.Context()))

	require.NoError(t, os.Remove(m.config.TLS.CAFile))
	requireCode(t, problem.CredentialsMissing, db.Refresh(t.Context()))
	untrusted, err := authority.New("untrusted")
	require.NoError(t, err)
	require.NoError(t, m.server.WriteCertificate(untrusted))
	write(t, m.server.CAFile(), append(untrusted.PEM(), m.ca.PEM()...)) // The client certificates keep their CA.
	require.NoError(t, m.server.Restart(t.Context()))
	db.Reconnect()
	requireCode(t, problem.TLSFailed, db.Classify(db.Pool().Ping(t.Context())))

	write(t, m.config.TLS.CAFile, untrusted.PEM())
	require.NoError(t, db.Refresh(t.Context()))
	require.NoError(t, db.Pool().Ping(t.Context()))
}

// requireWithDefaultCA returns a configuration with sslmode require, whose default CA has not
// signed the server's certificate. The path of that CA has characters that a URL must escape.
func requireWithDefaultCA(t *testing.T) (mutualTLS, postgres.Config) {
	t.Helper()
	m, home := startMutualTLS(t), filepath.Join(t.TempDir(), "R&D + 100%")
	t.Setenv("HOME", home)
	m.config.TLS = certificatesIn(t, filepath.Join(home, ".postgresql"))
	other, err := authority.New("other")
	require.NoError(t, err)
	write(t, m.config.TLS.CAFile, other.PEM())
	m.install(t, m.issue(t, m.ca, certificateRole, time.Hour))
	url := "postgres://" + certificateRole + "@" + m.server.Address() + "/postgres?sslmode=require"
	return m, postgres.Config{Database: settings.Database{}.WithURL(url)}
}

func TestDefaultCAThatGoesBeforeTheFirstLoginStillApplies(t *testing.T) {
	m, config := requireWithDefaultCA(t)
	db := database.Open(t, config)

	require.NoError(t, os.Remove(m.config.TLS.CAFile))
	err := db.Pool().Ping(t.Context())
	require.ErrorContains(t, err, m.config.TLS.CAFile+" is gone")
	requireCode(t, problem.CredentialsMissing, db.Classify(err))
	_, err = postgres.Open(config) // A relay opens a second pool to create its table.
	requireCode(t, problem.CredentialsMissing, err)

	serverCA, err := os.ReadFile(m.server.CAFile())
	require.NoError(t, err)
	write(t, m.config.TLS.CAFile, serverCA)
	require.NoError(t, db.Pool().Ping(t.Context()))
}

// The relay reads the file before the driver does. A named pipe lets the test delete it in between.
func TestDefaultCAThatGoesWhileItIsReadStillApplies(t *testing.T) {
	m, config := requireWithDefaultCA(t)
	db, path := database.Open(t, config), m.config.TLS.CAFile
	ca, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.Remove(path))
	require.NoError(t, syscall.Mkfifo(path, 0o600))

	var renewal errgroup.Group
	renewal.Go(func() error {
		pipe, err := os.OpenFile(path, os.O_WRONLY, 0) // This waits for a reader.
		if err != nil {
			return err
		}
		_, err = pipe.Write(ca)
		return errors.Join(err, os.Remove(path), pipe.Close())
	})
	err = db.Refresh(t.Context())
	require.NoError(t, renewal.Wait())
	requireCode(t, problem.CredentialsInvalid, err)

	write(t, path, ca)
	requireCode(t, problem.TLSFailed, db.Classify(db.Pool().Ping(t.Context())))
}

func clientCertificateIsRenewed(t *testing.T, m mutualTLS, db *postgres.DB) {
	t.Helper()
	serial := func() (number string) {
		require.NoError(t, db.Refresh(t.Context()))
		require.NoError(t, db.Pool().QueryRow(t.Context(), "SELECT client_serial::text FROM pg_stat_ssl WHERE pid = pg_backend_pid()").Scan(&number))
		return number
	}
	first := serial()
	require.Equal(t, first, serial())
	m.install(t, m.issue(t, m.ca, certificateRole, time.Hour))
	require.NotEqual(t, first, serial())
}

func caIsRenewed(t *testing.T, m mutualTLS, db *postgres.DB) {
	t.Helper()
	next, err := authority.New("renewed")
	require.NoError(t, err)
	write(t, m.config.TLS.CAFile, next.PEM()[:100])
	halfWritten := db.Refresh(t.Context())
	db.Reconnect()
	require.NoError(t, db.Pool().Ping(t.Context()), "the previous CA stays in use")

	require.NoError(t, m.server.WriteCertificate(next))
	write(t, m.server.CAFile(), append(next.PEM(), m.ca.PEM()...)) // The client certificates keep their CA.
	require.NoError(t, m.server.Restart(t.Context()))
	write(t, m.config.TLS.CAFile, next.PEM())
	db.Reconnect()
	require.NoError(t, db.Pool().Ping(t.Context()))
	requireCode(t, problem.CredentialsInvalid, halfWritten)
	require.ErrorContains(t, halfWritten, "the CA file "+m.config.TLS.CAFile)
}

func TestUnusedCertificateFilesMayBeMissing(t *testing.T) {
	t.Setenv("PGSSLCERT", "/absent")
	t.Setenv("PGSSLKEY", "/absent")
	for _, variable := range []string{"PGSSLMODE", "PGSSLCERTMODE"} {
		t.Run(variable, func(t *testing.T) {
			t.Setenv(variable, "disable")
			_, err := connectByURL(t, settings.Database{}, "postgres://app:madeupword@127.0.0.1"+passwordCollector(t, nil)+"/shop")
			require.ErrorContains(t, err, passwordArrived)
		})
	}
}

func TestMissingCAOnlyStopsAConnectionThatWouldUseIt(t *testing.T) {
	t.Setenv("PGSSLROOTCERT", "/absent")
	for url, isUsed := range map[string]bool{
		"127.0.0.1/shop": false, "db.invalid/shop?sslmode=disable": false, "db.invalid/shop?sslmode=allow": false,
		"db.invalid/shop?sslmode=prefer&application_name=a": false, "/shop?host=/run/postgresql&sslmode=verify-full": false,
		"db.invalid/shop?sslrootcert=system": false, "db.invalid/shop?sslmode=require&sslrootcert=": false,
		"db.invalid/shop": true, "127.0.0.1,db.invalid/shop": true, "127.0.0.1/shop?host=db.invalid": true,
		"127.0.0.1/shop?sslmode=require": true, "127.0.0.1/shop?ssl=true": true, "127.0.0.1/shop?sslnegotiation=direct": true,
		"127.0.0.1/shop?sslmode=verify-ca": true, "127.0.0.1/shop?sslmode=verify-full": true,
	} {
		db, err := postgres.Open(postgres.Config{Database: settings.Database{}.WithURL("postgres://app@" + url), ByShard: true})
		if isUsed {
			require.ErrorContains(t, err, "PGSSLROOTCERT: no such file", url)
			continue
		}
		require.NoError(t, err, url)
		db.Close()
	}
}

func TestURIInAFileIgnoresTheCertificatesOfTheEnvironment(t *testing.T) {
	m := startMutualTLS(t)
	m.writeURI(t, certificateRole, "")
	m.install(t, m.issue(t, m.ca, certificateRole, time.Hour))
	for _, variable := range []string{"PGSSLROOTCERT", "PGSSLCERT", "PGSSLKEY"} {
		t.Setenv(variable, "/absent")
	}
	db, err := postgres.Open(m.config)
	require.NoError(t, err)
	defer db.Close()
	require.NoError(t, db.Pool().Ping(t.Context()))
}

// The expected paths are those of defaults_windows.go in the driver's package pgconn.
func TestDefaultPathsOnWindows(t *testing.T) {
	home, appData := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("APPDATA", appData)
	requirePaths := func(wantFolder, folderOfServiceFile string) {
		t.Helper()
		folder, serviceFile := postgres.DefaultPaths("windows")
		require.Equal(t, wantFolder, folder)
		require.Equal(t, filepath.Join(folderOfServiceFile, ".pg_service.conf"), serviceFile)
	}
	folder := filepath.Join(appData, "postgresql")
	write(t, filepath.Join(home, ".pg_service.conf"), nil)
	requirePaths(folder, home)

	require.NoError(t, os.Mkdir(folder, 0o700))
	write(t, filepath.Join(folder, ".pg_service.conf"), nil)
	requirePaths(folder, folder)

	t.Setenv("APPDATA", "")
	requirePaths("", home)
}

func TestDefaultYieldsToADisableThatOnlyTheDriverHasSeen(t *testing.T) {
	config, err := pgconn.ParseConfig("postgres://app@db.example/shop?sslmode=disable")
	require.NoError(t, err)
	require.NotPanics(t, func() { postgres.VerifyRemoteHosts(config) })
	require.Equal(t, "db.example", config.Host)
	require.Nil(t, config.TLSConfig)
}
