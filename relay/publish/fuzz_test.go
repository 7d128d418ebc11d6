package publish

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// A token response yields a token without control characters, or a short error.
func FuzzToken(f *testing.F) {
	for _, response := range []string{
		`{"access_token":"a.b-c","token_type":"Bearer","expires_in":3600}`, `{"access_token":"a\u0001auth=x"}`, `{"error":"invalid_client","error_description":"hunter2"}`,
		`{"access_token":"a","expires_in":"1e999"}`, `{"access_token":"a","expires_in":-1}`, `[]`,
	} {
		f.Add([]byte(response), 400)
	}
	f.Fuzz(func(t *testing.T, body []byte, status int) {
		require.LessOrEqual(t, len(statusProblem(status, body).Error()), 120)
		token, life, err := readToken(body)
		if err != nil {
			require.LessOrEqual(t, len(err.Error()), 120)
			return
		}
		require.Regexp(t, `^[!-~]+$`, token)
		require.True(t, life >= 0 && life <= maxTokenLife, life)
	})
}

// A SCRAM challenge causes no long computation and is not quoted in the error.
func FuzzChallenge(f *testing.F) {
	f.Add("r=%s3rfcNHYJY1ZVvWVs7j,s=QSXCR+Q6sek8bf92,i=4096", "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")
	f.Add("r=x,s=,i=99999999999999999999", "e=other-error")
	f.Add("m=ext,r=x,s=QQ==,i=2147483647", "")
	client, err := newScramClient(ScramSHA256, fileContents{username: "u", password: "hunter2"})
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, first, last string) {
		c := &conversation{client: client}
		require.NoError(t, c.Begin("", "", ""))
		_, err := c.Step("")
		require.NoError(t, err)
		for _, challenge := range []string{first, last} {
			if _, err := c.Step(challenge); err != nil {
				require.ErrorIs(t, err, errInvalidScram)
				return
			}
		}
		t.Fatal("a broker that does not know the password was accepted")
	})
}

// readerConn is a connection that reads from a Reader.
type readerConn struct {
	net.Conn
	io.Reader
}

func (s readerConn) Read(p []byte) (int, error) { return s.Reader.Read(p) }

// Responses pass unchanged or are refused, regardless of read boundaries.
func FuzzAnswers(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x05abcde\x00\x00\x00\x04abcd"))
	f.Add([]byte("\x15\x03\x03\x00\x02\x02\x28"))
	f.Add([]byte("\x00\x00\x00\x04abcd\x7f\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, responses []byte) {
		checked := func(from io.Reader) io.Reader {
			c := &checkedConn{Conn: readerConn{Reader: from}}
			for range len(responses)/(lengthBytes+minResponseBytes) + 1 {
				c.filter.trackRequest([]byte{0, 0, 0, 4, 0, 18, 0, 0}) // ApiVersions, which is not filtered.
			}
			return c
		}
		whole, wholeErr := io.ReadAll(checked(bytes.NewReader(responses)))
		bytewise, err := io.ReadAll(checked(iotest.OneByteReader(bytes.NewReader(responses))))
		require.Equal(t, wholeErr == nil, err == nil)
		if err != nil {
			return
		}
		require.Equal(t, responses, whole)
		require.Equal(t, responses, bytewise)
		for rest := responses; len(rest) >= lengthBytes; {
			length := int(binary.BigEndian.Uint32(rest))
			require.True(t, length >= minResponseBytes && length <= maxResponseBytes)
			rest = rest[min(len(rest), lengthBytes+length):]
		}
	})
}
