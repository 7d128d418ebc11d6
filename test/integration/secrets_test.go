package integration

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// secretPrefix contains the characters that URIs, JSON and SCRAM escape or use as separators.
const secretPrefix = `?#/@:%&=+,"\ü s3cret`

// login is one way to authenticate to the broker, with the code that the relay must report.
type login struct {
	name      string
	configure func(f *fleet)
	reports   problem.Code
}

func logins() []login {
	return []login{
		{"a password", func(f *fleet) { f.logInWith(secretPrefix + "Right") }, problem.OK},
		{"a wrong password", func(f *fleet) { f.logInWith(secretPrefix + "Wrong") }, problem.AuthenticationFailed},
		{"a certificate", func(f *fleet) {
			own := f.certificate(trusted)
			f.useCertificate(own.Certificate, own.Key)
		}, problem.OK},
		{"a certificate from an untrusted authority", func(f *fleet) {
			untrusted, err := authority.New("stranger")
			require.NoError(f.t, err)
			own := f.certificate(untrusted)
			f.useCertificate(own.Certificate, own.Key)
		}, problem.TLSFailed},
		{"the key of another certificate", func(f *fleet) {
			f.useCertificate(f.certificate(trusted).Certificate, f.certificate(trusted).Key)
		}, problem.CredentialsInvalid},
		{"a malformed key", func(f *fleet) {
			f.secrets = append(f.secrets, secretPrefix+"Key")
			f.useCertificate(f.certificate(trusted).Certificate, []byte(secretPrefix+"Key"))
		}, problem.CredentialsInvalid},
		{"a client secret that is refused", func(f *fleet) {
			f.useOAuth(func(w http.ResponseWriter, secret string) {
				w.WriteHeader(http.StatusUnauthorized)
				fmt.Fprintf(w, `{"error": "invalid_client", "error_description": "no such secret: %s"}`, secret)
			})
		}, problem.AuthenticationFailed},
		{"a token that the broker refuses", func(f *fleet) {
			const token = "eyJhbGciOiJub25lIn0.eyJzdWIiOiJyZWxheSJ9.c2lnbmF0dXJl"
			f.secrets = append(f.secrets, token)
			f.useOAuth(func(w http.ResponseWriter, _ string) {
				_ = json.NewEncoder(w).Encode(map[string]any{"access_token": token, "token_type": "bearer", "expires_in": 3600})
			})
		}, problem.AuthenticationFailed},
	}
}

// The checks are in fleet.start, which searches the log, and in relay.report.
func TestLogsAndReportsContainNoSecret(t *testing.T) {
	t.Parallel()
	for _, l := range everyNth(2, logins()) {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			f := newRowsFleet(t)
			f.secrets = append(f.secrets, secretPrefix+"Role")
			f.exec("ALTER ROLE " + f.Role + ` PASSWORD '` + secretPrefix + `Role'`)
			f.write("uri", f.rotatedURI(secretPrefix+"Role"))
			l.configure(f)
			r := f.start()
			r.await("the result of the login", func(c report.Report) bool { return c.Database.Code == problem.OK && c.Broker.Code == l.reports })
			if l.reports == problem.OK {
				f.produce(100)
				f.consume()
				f.requireDelivered()
			}
			// The password is not escaped, so the URI is invalid.
			f.secrets = append(f.secrets, secretPrefix+"Next")
			f.write("uri", "postgres://"+f.Role+":"+secretPrefix+"Next@"+database.Address()+"/"+f.Name)
			r.awaitLog("reload credentials")
			r.report()
			// A crash dump prints every goroutine with its arguments.
			require.NoError(t, r.Signal(syscall.SIGQUIT))
			r.awaitExit()
			r.awaitLog("goroutine ")
		})
	}
}

// useListener connects the relay to one of the broker's TLS listeners.
func (f *fleet) useListener(listener string) *settings.Kafka {
	f.write("kafka-ca.crt", string(trusted.PEM()))
	f.Settings.Kafka = settings.Kafka{
		BootstrapServers: broker.ListenerAddresses(listener), TLS: &settings.TLS{CAFile: filepath.Join(f.Dir, "kafka-ca.crt")},
	}
	return &f.Settings.Kafka
}

func (f *fleet) logInWith(given string) {
	f.t.Helper()
	const right = secretPrefix + "Right"
	broker.NeedScram(f.t)
	f.secrets = append(f.secrets, right, given)
	require.NoError(f.t, broker.Admin().SetScramUser("SCRAM-SHA-512", f.Role, right))
	f.write("password", given)
	f.useListener(passwords).Authentication = &settings.Authentication{
		Type: settings.ScramSHA512, Username: f.Role, PasswordFile: filepath.Join(f.Dir, "password"),
	}
}

func (f *fleet) certificate(from *authority.Authority) authority.Pair {
	f.t.Helper()
	pair, err := from.Issue(authority.Request{CommonName: f.Role})
	require.NoError(f.t, err)
	f.secrets = append(f.secrets, string(pair.Key))
	return pair
}

func (f *fleet) useCertificate(certificate, key []byte) {
	f.t.Helper()
	f.write("tls.crt", string(certificate))
	f.write("tls.key", string(key))
	tls := f.useListener(certificates).TLS
	tls.CertificateFile, tls.PrivateKeyFile = filepath.Join(f.Dir, "tls.crt"), filepath.Join(f.Dir, "tls.key")
}

// useOAuth gives the relay a token endpoint that responds through answer.
func (f *fleet) useOAuth(answer func(w http.ResponseWriter, secret string)) {
	f.t.Helper()
	endpoint := testnet.NewTokenEndpoint(f.t, func(w http.ResponseWriter, r *http.Request) {
		_, secret, _ := r.BasicAuth()
		answer(w, secret)
	})
	f.secrets = append(f.secrets, secretPrefix+"Client")
	f.write("secret", secretPrefix+"Client")
	f.write("issuer.crt", string(endpoint.CA()))
	f.useListener(passwords).Authentication = &settings.Authentication{Type: settings.OAuthBearer, OAuth: &settings.OAuth{
		TokenEndpoint: endpoint.URL, ClientID: "relay", ClientSecretFile: filepath.Join(f.Dir, "secret"), CAFile: filepath.Join(f.Dir, "issuer.crt"),
	}}
}

func TestCommandOutputContainsNoSecret(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.secrets = append(f.secrets, secretPrefix+"Typed")
	data, err := settings.Render(f.Settings)
	require.NoError(t, err)
	config := filepath.Join(f.Dir, "relay.yaml")
	require.NoError(t, os.WriteFile(config, data, 0o600))
	for _, uri := range []string{
		"postgres://" + f.Role + ":" + secretPrefix + "Typed@" + database.Address() + "/" + f.Name,
		f.rotatedURI(secretPrefix + "Typed"),
		secretPrefix + "Typed",
	} {
		f.write("uri", uri)
		for _, command := range [][]string{{"schema", "check"}, {"schema", "apply"}, {"failed", "list"}} {
			printed, err := exec.CommandContext(t.Context(), f.Binary, append(command, "--config", config)...).CombinedOutput()
			require.Error(t, err, command)
			require.NotEmpty(t, printed, command)
			f.requireNoSecret(string(printed))
		}
	}
}
