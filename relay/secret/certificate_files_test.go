package secret

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// certificateFolder has the files ca, certificate and key, which work, and otherKey.
type certificateFolder string

func newCertificateFolder(t *testing.T) certificateFolder {
	t.Helper()
	ca, err := authority.New("test")
	require.NoError(t, err)
	own, err := ca.Issue(authority.Request{CommonName: "relay"})
	require.NoError(t, err)
	other, err := ca.Issue(authority.Request{CommonName: "other"})
	require.NoError(t, err)
	dir := t.TempDir()
	for name, content := range map[string][]byte{"ca": ca.PEM(), "certificate": own.Certificate, "key": own.Key, "otherKey": other.Key} {
		write(t, filepath.Join(dir, name), string(content))
	}
	return certificateFolder(dir)
}

func (f certificateFolder) run(t *testing.T, command string) {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "sh", "-ec", command)
	shell.Dir = string(f)
	output, err := shell.CombinedOutput()
	require.NoError(t, err, "%s: %s", command, output)
}

// load replaces the files that work with those in replaced, and returns nil if they work too.
func (f certificateFolder) load(t *testing.T, replaced map[string]string) *problem.Problem {
	t.Helper()
	path := func(role string) string {
		if name, ok := replaced[role]; ok {
			return filepath.Join(string(f), name)
		}
		return filepath.Join(string(f), role)
	}
	var r Reader
	files := r.ReadTLS("tls", settings.TLS{CAFile: path("ca"), CertificateFile: path("certificate"), PrivateKeyFile: path("key")})
	require.NoError(t, r.Err())
	_, err := files.Config(settings.TLSVerifyFull)
	p, _ := errors.AsType[*problem.Problem](err)
	require.Equal(t, err == nil, p == nil)
	return p
}

func TestCommandInTheMessageRepairsTheFile(t *testing.T) {
	service.Need(t)
	t.Parallel()
	const lock, unlock = " -passout pass:" + secretWord, " -passin pass:" + secretWord
	const keystore = "openssl pkcs12 -export -in certificate -inkey key -certfile ca" + lock
	for name, test := range map[string]struct {
		role, makeFile, fault string
		// passphrase stands in for the user's answer to the command's prompt.
		passphrase string
	}{
		"encrypted PKCS#8":   {"key", "openssl pkcs8 -topk8 -in key" + lock, problem.DetailEncryptedKey, unlock},
		"encrypted, old way": {"key", "openssl ec -aes128 -in key" + lock, problem.DetailEncryptedKey, unlock},
		"keystore":           {"certificate", keystore, problem.DetailKeystore, unlock},
		"keystore as key":    {"key", keystore, problem.DetailKeystore, unlock},
		"truststore":         {"ca", "openssl pkcs12 -export -nokeys -in ca" + lock, problem.DetailTruststore, unlock},
		"CA in DER":          {"ca", "openssl x509 -in ca -outform DER", problem.DetailDERCertificate, ""},
		"certificate in DER": {"certificate", "openssl x509 -in certificate -outform DER", problem.DetailDERCertificate, ""},
		"key in DER":         {"key", "openssl pkey -in key -outform DER", problem.DetailDERKey, ""},
		"key in Base64":      {"key", "openssl base64 -A -in key", problem.DetailBase64, ""},
		"CA in Base64":       {"ca", "openssl base64 -in ca", problem.DetailBase64, ""},
		"escaped breaks":     {"key", `awk '{ printf "%s\\n", $0 }' key`, problem.DetailEscapedPEM, ""},
		"spaces for breaks":  {"certificate", `cat certificate ca | tr '\n' ' '`, problem.DetailOneLinePEM, ""},
		"no breaks":          {"ca", `tr -d '\n' <ca`, problem.DetailOneLinePEM, ""},
		"reversed chain":     {"certificate", "cat ca certificate", problem.DetailChainOrder, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newCertificateFolder(t)
			f.run(t, test.makeFile+" >FILE; cp key KEY")
			p := f.load(t, map[string]string{test.role: "FILE"})
			require.NotNil(t, p)
			require.Equal(t, problem.CredentialsInvalid, p.Code)
			require.Equal(t, []string{test.role, test.fault}, p.Details)
			require.ErrorContains(t, p, filepath.Join(string(f), "FILE"))
			command := strings.Split(p.Error(), "`")[1]
			require.False(t, strings.ContainsAny(command, `\"`), "a JSON log would escape a part of the command")
			f.run(t, command+test.passphrase)
			require.Nil(t, f.load(t, map[string]string{test.role: "new.pem"}))
		})
	}
}

func TestOtherFaultsOfFilesAreNamed(t *testing.T) {
	f := newCertificateFolder(t)
	write(t, filepath.Join(string(f), "text"), secretWord)
	write(t, filepath.Join(string(f), "jks"), "\xFE\xED\xFE\xED\x00\x00\x00\x02"+secretWord)
	write(t, filepath.Join(string(f), "short"), "0\xFF")
	for _, test := range []struct {
		replaced map[string]string
		details  []string
	}{
		{map[string]string{"key": "otherKey"}, []string{"certificate", "key", problem.DetailOtherKey}},
		{map[string]string{"key": "certificate", "certificate": "key"}, []string{"certificate", "key", problem.DetailSwappedPair}},
		{map[string]string{"key": "certificate"}, []string{"key", problem.DetailNoKey}},
		{map[string]string{"key": "text"}, []string{"key", problem.DetailNoKey}},
		{map[string]string{"certificate": "short"}, []string{"certificate", problem.DetailNoCertificate}},
		{map[string]string{"ca": "key"}, []string{"ca", problem.DetailNoCertificate}},
		{map[string]string{"certificate": "jks"}, []string{"certificate", problem.DetailJavaKeystore}},
		{map[string]string{"ca": "jks"}, []string{"ca", problem.DetailJavaTruststore}},
	} {
		p := f.load(t, test.replaced)
		require.NotNil(t, p, test.replaced)
		require.Equal(t, test.details, p.Details)
		require.NotContains(t, p.Error(), secretWord)
	}
}
