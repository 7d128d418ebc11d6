package postgres

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// forms are ways to write a connection, right and wrong; %s is the password as it is.
var forms = []string{
	"postgres://relay:%s@db/shop",
	"postgresql://relay:%s@db:5432/shop?sslmode=verify-full&connect_timeout=3",
	"postgres://relay:%s@db,db2:5433/shop",
	"postgres://relay:%[1]s@db,relay:%[1]s@db2/shop",
	"postgres://relay:%s@[::1]/shop",
	"postgres://relay:%s@/shop?host=db",
	"postgres://:%s@db/shop?user=relay",
	"postgres://relay:%s@db?dbname=shop",
	"postgres://db/shop?user=relay&password=%s",
	"postgres://db/shop?password=%s&user=relay",
	"postgres://relay@db/shop?pass%%77ord=%s",
	"postgres://relay:x@db/shop\nPASSWORD=%s",
	"postgres://relay:x@db/shop password=%s",
	"jdbc:postgresql://db/shop?user=relay&password=%s",
	"host=db user=relay password=%s dbname=shop",
	"host=db user=relay password='%s' dbname=shop",
	`"postgres://relay:%s@db/shop"`,
	`org.apache.kafka.common.security.plain.PlainLoginModule required username="relay" password="%s";`,
}

// URI syntax that a password may contain.
var parts = []string{
	"@", "/", "?", "#", "%", "&", "=", ":", ",", "[", "]", "'", `"`, `\\`, " ", "\n", "\x00", "%40", "%2F", "%3A", "%00", "ü",
	"@db/", "/?user=relay&", "?user=u&dbname=", "&user=", "&host=", "&dbname=", "&application_name=", "&options=", "12/", "1/shop?user=relay&host=",
}

// Either the URI is rejected, or the password appears in no field that could be logged.
func passwordStaysHidden(t *rapid.T) {
	word := rapid.StringMatching(`[a-z0-9]{1,12}`)
	password := strings.Join(rapid.SliceOfN(rapid.OneOf(word, rapid.SampledFrom(parts)), 1, 8).Draw(t, "password"), "")
	uri := fmt.Sprintf(rapid.SampledFrom(forms).Draw(t, "form"), password)
	// This mode accepts the most URIs.
	parsed, err := Config{Database: settings.Database{TLS: settings.TLS{Mode: settings.TLSDisable}}}.withDefaults().connection(credentials{uri: strings.TrimSpace(uri)})
	if err != nil {
		requireHidden(t, password, err.Error())
		return
	}
	requireHidden(t, password, loggableFields(parsed)...)
}

// loggableFields are the values that the relay or the server may log.
func loggableFields(parsed *pgx.ConnConfig) []string {
	texts := []string{parsed.User, parsed.Database, parsed.Host}
	for _, next := range parsed.Fallbacks {
		texts = append(texts, next.Host)
	}
	for _, value := range parsed.RuntimeParams {
		texts = append(texts, value)
	}
	return texts
}

// requireHidden refuses any eight bytes of the password, as they are, encoded or quoted.
func requireHidden(t *rapid.T, password string, texts ...string) {
	const leakLength = 8
	for _, form := range []string{password, url.QueryEscape(password), url.PathEscape(password), strconv.Quote(password)} {
		for begin := range max(0, len(form)-leakLength+1) {
			for _, text := range texts {
				require.NotContains(t, text, form[begin:begin+leakLength])
			}
		}
	}
}

func TestPasswordsStayHidden(t *testing.T) { rapid.Check(t, passwordStaysHidden) }

func FuzzPasswords(f *testing.F) { f.Fuzz(rapid.MakeFuzz(passwordStaysHidden)) }

func TestAnyEncodedPasswordIsAccepted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		password := rapid.StringN(1, -1, -1).Filter(func(s string) bool { return !strings.Contains(s, "\x00") }).Draw(t, "password")
		uri := url.URL{Scheme: "postgres", User: url.UserPassword("relay", password), Host: "db", Path: "/shop"}
		parsed, err := Config{}.withDefaults().connection(credentials{uri: uri.String()})
		require.NoError(t, err)
		require.Equal(t, password, parsed.Password)
	})
}

// Any URI either gets the configured protection or is rejected with a short error.
func FuzzURI(f *testing.F) {
	for _, uri := range []string{
		"postgres://u:hunter2@h/d", "postgresql://u:hunter2@h:1,[::1]:2/d?sslmode=verify-full", "postgres://u@h/d?host=/tmp", "postgres://u:p@h/d?options=-c%20x",
		"postgres://u:hunter2@h/d?sslrootcert=/etc/passwd", "postgres://u:%zz@h/d", "postgres://u:p@h/d?passfile=/etc/passwd&service=x", "host=h user=u",
		"postgres://u:p@h/d?sslmode=disable&require_auth=!md5", "postgres://u:a@b@h/d",
	} {
		f.Add(uri)
	}
	strict, plain := Config{Database: settings.Database{URIFile: "f"}}.withDefaults(), Config{Database: settings.Database{URIFile: "f", TLS: settings.TLS{Mode: settings.TLSDisable}}}.withDefaults()
	f.Fuzz(func(t *testing.T, uri string) {
		if parsed, err := plain.connection(credentials{uri: uri}); err != nil {
			require.LessOrEqual(t, len(err.Error()), 200, "the error must not quote the URI")
		} else {
			require.NotEmpty(t, parsed.RequireAuth, "the server could request a cleartext password")
		}
		parsed, err := strict.connection(credentials{uri: uri})
		if err != nil {
			require.LessOrEqual(t, len(err.Error()), 200)
			return
		}
		for _, host := range append(parsed.Fallbacks, hosts(parsed)[0]) {
			require.False(t, strings.HasPrefix(host.Host, "/"), "a socket has no TLS")
		}
		require.NotNil(t, parsed.TLSConfig)
		require.False(t, parsed.TLSConfig.InsecureSkipVerify)
		for _, next := range parsed.Fallbacks {
			require.NotNil(t, next.TLSConfig)
			require.False(t, next.TLSConfig.InsecureSkipVerify)
		}
	})
}
