package postgres_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const password = "hunter2"

// The error has the right code and never contains the password.
func TestURIsThatCannotBeUsed(t *testing.T) {
	for name, test := range map[string]struct {
		uri  string
		mode settings.TLSMode
		code problem.Code
	}{
		"empty":                  {"", "", problem.CredentialsMissing},
		"only a newline":         {"\n", "", problem.CredentialsMissing},
		"not a URI":              {password, "", problem.CredentialsInvalid},
		"another scheme":         {"mysql://u:" + password + "@h/d", "", problem.CredentialsInvalid},
		"keywords":               {"host=h user=u password=" + password, "", problem.CredentialsInvalid},
		"password with at":       {"postgres://u:" + password + "@" + password + "@h/d", "", problem.CredentialsInvalid},
		"password with colon":    {"postgres://u@x:" + password + ":" + password + "@h/d", "", problem.CredentialsInvalid},
		"password with slash":    {"postgres://u:" + password + "/" + password + "@h:x/d", "", problem.CredentialsInvalid},
		"password with slashes":  {"postgres://u:12/" + password + "@h/d", "", problem.CredentialsInvalid},
		"password with a query":  {"postgres://u:12/?user=u&dbname=" + password + "@h", "", problem.CredentialsInvalid},
		"password with a socket": {"postgres://u:x@%2F" + password + "@h/d", settings.TLSDisable, problem.CredentialsInvalid},
		"password as parameter":  {"postgres://h/d?user=u&password=x&dbname=" + password, "", problem.CredentialsInvalid},
		"another line":           {"postgres://u:x@h/d\nPASSWORD=" + password, "", problem.CredentialsInvalid},
		"no user":                {"postgres://h/" + password, "", problem.CredentialsInvalid},
		"no host":                {"postgres://u:" + password + "@/d", "", problem.CredentialsInvalid},
		"bad escape":             {"postgres://u:%zz" + password + "@h/d", "", problem.CredentialsInvalid},
		"a NUL":                  {"postgres://u:\x00" + password + "@h/d", "", problem.CredentialsInvalid},
		"bad port":               {"postgres://u:" + password + "@h:" + password + "/d", "", problem.CredentialsInvalid},
		"unknown mode":           {"postgres://u:" + password + "@h/d?sslmode=" + password, "", problem.CredentialsInvalid},
		"reads a file":           {"postgres://u:" + password + "@h/d?sslrootcert=/etc/passwd", "", problem.CredentialsInvalid},
		"reads a service file":   {"postgres://u:" + password + "@h/d?servicefile=/etc/passwd&service=x", "", problem.CredentialsInvalid},
		"unknown parameter":      {"postgres://u:" + password + "@h/d?" + password + "=" + password, "", problem.CredentialsInvalid},

		"disable under VerifyFull": {"postgres://u:" + password + "@h/d?sslmode=disable", "", problem.TLSTooWeak},
		"a socket":                 {"postgres://u:" + password + "@/d?host=/tmp", "", problem.TLSTooWeak},

		// These are valid and connect to a closed port.
		"no parameters":                {"postgres://u:" + password + "@127.0.0.1:1/d", "", problem.Unreachable},
		"postgresql scheme":            {"postgresql://u:" + password + "@127.0.0.1:1/d", "", problem.Unreachable},
		"a question mark":              {"postgres://u:" + password + "?@127.0.0.1:1/d", "", problem.Unreachable},
		"an IPv6 address":              {"postgres://u:" + password + "@[::1]:1/d", "", problem.Unreachable},
		"two hosts":                    {"postgres://u:" + password + "@127.0.0.1:1,127.0.0.2:1/d", "", problem.Unreachable},
		"verify-full under VerifyFull": {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=verify-full", "", problem.Unreachable},
		"verify-full under Disable":    {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=verify-full", settings.TLSDisable, problem.Unreachable},
		"disable under Disable":        {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=disable", settings.TLSDisable, problem.Unreachable},
		"verify-ca under VerifyCA":     {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=verify-ca", settings.TLSVerifyCA, problem.Unreachable},
		"require under Require":        {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=require", settings.TLSRequire, problem.Unreachable},
		"allow under VerifyFull":       {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=allow", "", problem.Unreachable},
		"prefer under VerifyFull":      {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=prefer", "", problem.Unreachable},
		"require under VerifyFull":     {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=require", "", problem.Unreachable},
		"ssl under VerifyFull":         {"postgres://u:" + password + "@127.0.0.1:1/d?ssl=true", "", problem.Unreachable},
		"verify-ca under VerifyFull":   {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=verify-ca", "", problem.Unreachable},
		"require under VerifyCA":       {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=require", settings.TLSVerifyCA, problem.Unreachable},
		"prefer under Require":         {"postgres://u:" + password + "@127.0.0.1:1/d?sslmode=prefer", settings.TLSRequire, problem.Unreachable},
		"percent-encoded sslmode":      {"postgres://u:" + password + "@127.0.0.1:1/d?%73slmode=disable", "", problem.TLSTooWeak},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "uri")
			require.NoError(t, os.WriteFile(file, []byte(test.uri), 0o600))
			db := database.Open(t, postgres.Config{Database: settings.Database{URIFile: file, TLS: settings.TLS{Mode: test.mode}}})
			for _, err := range []error{db.Refresh(t.Context()), db.Pool().Ping(t.Context())} {
				require.Error(t, err)
				require.Equal(t, test.code, postgres.Classify(err).Code, err)
				require.NotContains(t, err.Error(), password)
				require.NotContains(t, postgres.Classify(err).Error(), password)
			}
		})
	}
}

func TestConfigurationsThatCannotBeUsed(t *testing.T) {
	for name, config := range map[string]postgres.Config{
		"no file":        {},
		"unknown mode":   {Database: settings.Database{URIFile: "f", TLS: settings.TLS{Mode: "Strict"}}},
		"unknown pooler": {Database: settings.Database{URIFile: "f", Pooling: "Statement"}},
		"no connections": {Database: settings.Database{URIFile: "f"}, MaxConnections: -1},
		"no time":        {Database: settings.Database{URIFile: "f"}, StatementTimeout: -1},
		"half a pair":    {Database: settings.Database{URIFile: "f", TLS: settings.TLS{CertificateFile: "c"}}},
		"pair unused":    {Database: settings.Database{URIFile: "f", TLS: settings.TLS{Mode: settings.TLSDisable, CertificateFile: "c", PrivateKeyFile: "k"}}},
	} {
		_, err := postgres.Open(config)
		require.Error(t, err, name)
	}
}

func TestProblemNamesMissingCredentialFile(t *testing.T) {
	dir := t.TempDir()
	uri := filepath.Join(dir, "uri")
	db, err := postgres.Open(postgres.Config{Database: settings.Database{URIFile: uri, TLS: settings.TLS{CAFile: filepath.Join(dir, "ca.crt")}}})
	require.NoError(t, err)
	t.Cleanup(db.Close)
	missing := func() []string { return postgres.Classify(db.Refresh(t.Context())).Details }
	require.Equal(t, []string{problem.DetailURI}, missing())
	require.NoError(t, os.WriteFile(uri, []byte("postgres://u:p@127.0.0.1:1/d"), 0o600))
	require.Equal(t, []string{problem.DetailCA}, missing())
}
