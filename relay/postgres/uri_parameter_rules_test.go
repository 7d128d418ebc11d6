package postgres

import (
	"crypto/tls"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
)

// These tests only parse URIs. They resolve and dial nothing.

func modeOf(tlsConfig *tls.Config) settings.TLSMode {
	switch {
	case tlsConfig == nil:
		return settings.TLSDisable
	case !tlsConfig.InsecureSkipVerify:
		return settings.TLSVerifyFull
	case tlsConfig.VerifyConnection != nil:
		return settings.TLSVerifyCA
	}
	return settings.TLSRequire
}

func TestStricterOfURIAndModeAppliesToEveryHost(t *testing.T) {
	ca, err := authority.New("tests")
	require.NoError(t, err)
	caFile := t.TempDir() + "/ca.crt"
	require.NoError(t, os.WriteFile(caFile, ca.PEM(), 0o600))
	ownCA := new(secret.Reader).ReadTLS("database.tls", settings.TLS{CAFile: caFile})
	for query, demanded := range map[string]settings.TLSMode{
		"": settings.TLSDisable, "sslmode=allow": settings.TLSDisable, "sslmode=prefer": settings.TLSDisable,
		"sslmode=require": settings.TLSRequire, "ssl=true": settings.TLSRequire, "channel_binding=require": settings.TLSRequire, "sslnegotiation=direct": settings.TLSRequire,
		"sslmode=verify-ca": settings.TLSVerifyCA, "sslmode=verify-full": settings.TLSVerifyFull, "sslrootcert=system": settings.TLSVerifyFull,
		"ssl=false": settings.TLSDisable, "ssl=verify-ca": settings.TLSVerifyCA,
		"sslmode=verify-full&ssl=true": settings.TLSVerifyFull, "%73slmode=verify%2Dfull&sslmode=prefer": settings.TLSVerifyFull,
	} {
		for _, mode := range strengths {
			for _, files := range []secret.TLSFiles{ownCA, {}} {
				config := Config{Database: settings.Database{TLS: settings.TLS{Mode: mode}}}.withDefaults()
				parsed, err := config.connection(credentials{uri: "postgres://u:p@a,b/d?" + query, tls: files})
				require.NoError(t, err, query)
				want := strengths[max(strength(mode), strength(demanded))]
				if want == settings.TLSVerifyCA && files != ownCA {
					want = settings.TLSVerifyFull
				}
				require.Equal(t, want, modeOf(parsed.TLSConfig), "%s with %s", query, mode)
				require.Len(t, parsed.Fallbacks, 1)
				require.Equal(t, want, modeOf(parsed.Fallbacks[0].TLSConfig), "%s with %s", query, mode)
			}
		}
	}
}

func TestProviderURIsAreAccepted(t *testing.T) {
	config := Config{Database: settings.Database{Pooling: settings.PoolingTransaction, TLS: settings.TLS{CAFile: "ca", CertificateFile: "crt"}}}.withDefaults()
	for name, uri := range map[string]string{
		"CloudNativePG": "postgresql://app:pw@orders-db-rw.shop:5432/app",
		"Crunchy":       "postgresql://hippo:%7BqX%2F%3B%40%29@hippo-primary.ns.svc:5432/app",
		"RDS":           "postgresql://u:p@db.example:5432/app?sslmode=verify-full&sslrootcert=/certs/global-bundle.pem",
		"Azure":         "postgres://u:p@db.example:5432/app?sslmode=require",
		"Cloud SQL":     "postgresql://u:p@192.0.2.1/app?sslmode=verify-ca&sslrootcert=server-ca.pem&sslcert=client-cert.pem&sslkey=client-key.pem",
		"Supabase":      "postgresql://postgres.abc:pw@db.example:6543/app?pgbouncer=true&connection_limit=1&supa=base-pooler.x",
		"Neon":          "postgresql://u:endpoint=ep-a$pw@db.example/app?sslmode=require&channel_binding=require&options=endpoint%3Dep-a",
		"Prisma":        "postgresql://u:p@db.example/app?schema=public",
		"keepalives":    "postgresql://u:p@db.example/app?gssencmode=disable&keepalives=1&keepalives_idle=30&tcp_user_timeout=10000",
		"a final ?":     "postgresql://db.example/app?user=who?",
		"several hosts": "postgresql://u:p@/app?host=a,b&port=1,2&load_balance_hosts=random&target_session_attrs=read-write",
	} {
		parsed, err := config.connection(credentials{uri: uri})
		require.NoError(t, err, name)
		require.Equal(t, "app", parsed.Database, name)
		require.Equal(t, settings.TLSVerifyFull, modeOf(parsed.TLSConfig), name)
		require.Subset(t, []string{"application_name", "client_encoding", "options"}, slices.Collect(maps.Keys(parsed.RuntimeParams)), name)
	}
}

func TestRefusedParameterIsNamedWithAdvice(t *testing.T) {
	for _, test := range []struct{ query, name, remedy string }{
		{"sslrootcert=/secret", "sslrootcert", "database.tls.caFrom"},
		{"sslkey=/secret", "sslkey", "clientCertificateFrom"},
		{"gssencmode=require", "gssencmode", "gssencmode=disable"},
		{"pgbouncer=true", "pgbouncer", "database.pooling"},
		{"sslmode=secret", "sslmode", "verify-full"},
		{"ssl=1", "ssl", "sslmode"},
		{"channel_binding=secret", "channel_binding", "libpq"},
		{"password=a&secret=b", "password", "user:password@host"},
		{"sslcrl=/secret", "sslcrl", "remove it"},
		{"schema=a&secret=b", "2", "remove it"},
	} {
		_, err := Config{}.withDefaults().connection(credentials{uri: "postgres://u:secret@h/d?" + test.query})
		require.ErrorContains(t, err, "parameter "+test.name+" ")
		require.ErrorContains(t, err, test.remedy)
		require.NotContains(t, err.Error(), "secret")
		require.Equal(t, []string{"parameter_" + test.name}, Classify(err).Details)
	}
}

func TestCertificatePathsAreIgnoredOnlyWithoutTLS(t *testing.T) {
	config := Config{Database: settings.Database{TLS: settings.TLS{Mode: settings.TLSDisable}}}.withDefaults()
	const uri = "postgres://u:p@h/d?sslrootcert=/absent&sslcert=/absent&sslmode="
	_, err := config.connection(credentials{uri: uri + "disable"})
	require.NoError(t, err)
	_, err = config.connection(credentials{uri: uri + "require"})
	require.ErrorContains(t, err, "parameter sslrootcert")
}
