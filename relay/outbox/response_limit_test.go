package outbox

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// What a server says is passed on as it is, or refused, however it is cut into reads.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte("Z\x00\x00\x00\x05I" + "S\x00\x00\x00\x08a\x00b\x00" + "D\x00\x00\x00\x06\x00\x00"))
	f.Add([]byte("D\x7f\xff\xff\xff"))
	f.Add([]byte("S\x00\x00\x00\x04S\x00\x00\x00\x00E\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, said []byte) {
		whole, wholeErr := io.ReadAll(newAnswers(bytes.NewReader(said), 100))
		bytewise, err := io.ReadAll(newAnswers(iotest.OneByteReader(bytes.NewReader(said)), 100))
		require.Equal(t, wholeErr, err)
		if err == nil {
			require.Equal(t, said, whole)
			require.Equal(t, said, bytewise)
		}
	})
}

// Whatever the Secret holds, a URI is used as the configuration asks, or refused without a
// word of it.
func FuzzURI(f *testing.F) {
	for _, uri := range []string{
		"postgres://u:hunter2@h/d", "postgresql://u:hunter2@h:1,[::1]:2/d?sslmode=verify-full", "postgres://u@h/d?host=/tmp", "postgres://u:p@h/d?options=-c%20x",
		"postgres://u:hunter2@h/d?sslrootcert=/etc/passwd", "postgres://u:%zz@h/d", "postgres://u:p@h/d?passfile=/etc/passwd&service=x", "host=h user=u",
		"postgres://u:p@h/d?sslmode=disable&require_auth=!md5", "postgres://u:a@b@h/d",
	} {
		f.Add(uri)
	}
	strict, plain := Config{URIFile: "f"}.withDefaults(), Config{URIFile: "f", TLSMode: TLSDisable}.withDefaults()
	f.Fuzz(func(t *testing.T, uri string) {
		if made, err := plain.connection(credentials{uri: uri}); err != nil {
			require.LessOrEqual(t, len(err.Error()), 200, "it is one of few sentences")
		} else {
			require.NotEmpty(t, made.RequireAuth, "a password could be asked for readable")
		}
		made, err := strict.connection(credentials{uri: uri})
		if err != nil {
			require.LessOrEqual(t, len(err.Error()), 200)
			return
		}
		for _, host := range append(made.Fallbacks, hosts(made)[0]) {
			require.False(t, strings.HasPrefix(host.Host, "/"), "a socket has no TLS")
		}
		require.NotNil(t, made.TLSConfig)
		require.False(t, made.TLSConfig.InsecureSkipVerify)
		for _, next := range made.Fallbacks {
			require.NotNil(t, next.TLSConfig)
			require.False(t, next.TLSConfig.InsecureSkipVerify)
		}
	})
}
