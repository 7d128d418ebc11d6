package secret

import (
	"encoding/base64"
	"encoding/binary"
	"path/filepath"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
)

func asUTF16(text string) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + text)) {
		data = binary.LittleEndian.AppendUint16(data, unit)
	}
	return string(data)
}

func TestEveryKindOfFileIsReadAsEditorsSaveIt(t *testing.T) {
	ca, err := authority.New("test")
	require.NoError(t, err)
	own, err := ca.Issue(authority.Request{CommonName: "relay"})
	require.NoError(t, err)
	for name, save := range map[string]func(string) string{
		"unchanged":       func(text string) string { return text },
		"byte order mark": func(text string) string { return "\uFEFF" + text + "\r\n" },
		"UTF-16":          func(text string) string { return asUTF16(text + "\r\n") },
		"UTF-16, big-endian": func(text string) string {
			wide, _ := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(text)
			return wide
		},
	} {
		t.Run(name, func(t *testing.T) {
			file := func(text string) string { return write(t, filepath.Join(t.TempDir(), "file"), save(text)) }
			var r Reader
			require.Equal(t, " pässword ", r.Read(problem.DetailPassword, "setting", file(" pässword ")))

			files := r.ReadTLS("tls", settings.TLS{CAFile: file(string(ca.PEM())), CertificateFile: file(string(own.Certificate)), PrivateKeyFile: file(string(own.Key))})
			config, err := files.Config(settings.TLSVerifyFull)
			require.NoError(t, err)
			require.Len(t, config.Certificates, 1)

			client := settings.OAuth{ClientSecretFile: file(secretWord), CAFile: file(string(ca.PEM()))}
			tokens, err := NewOAuth(client, r.ReadOAuth(client))
			require.NoError(t, err)
			require.Equal(t, secretWord, tokens.clientSecret)

			t.Setenv("TOKEN_FILE", file("a.b.c"))
			token, err := readPodToken("TOKEN_FILE")
			require.NoError(t, err)
			require.EqualValues(t, "a.b.c", token)
			require.NoError(t, r.Err())

			r.Read(problem.DetailToken, "setting", file(""))
			require.ErrorContains(t, r.Err(), "is empty")
		})
	}
}

func TestOneProblemNamesAllMissingFiles(t *testing.T) {
	dir := t.TempDir()
	var r Reader
	r.ReadTLS("tls", settings.TLS{CAFile: write(t, filepath.Join(dir, "blank"), " \n")})
	r.Read(problem.DetailUsername, "setting", "")
	r.Read(problem.DetailPassword, "setting", filepath.Join(dir, "absent"))
	var missing *problem.Problem
	require.ErrorAs(t, r.Err(), &missing)
	require.Equal(t, problem.CredentialsMissing, missing.Code)
	require.Equal(t, []string{problem.DetailCA, problem.DetailPassword}, missing.Details)
}

func TestKeyInPlaceOfItsPathIsNotQuoted(t *testing.T) {
	ca, err := authority.New("test")
	require.NoError(t, err)
	own, err := ca.Issue(authority.Request{CommonName: "relay"})
	require.NoError(t, err)
	for _, key := range []string{string(own.Key), base64.StdEncoding.EncodeToString(own.Key)} {
		var r Reader
		r.ReadTLS("tls", settings.TLS{PrivateKeyFile: key})
		require.ErrorContains(t, r.Err(), "takes the path of a file")
		require.NotContains(t, r.Err().Error(), key[30:60])
	}
}
