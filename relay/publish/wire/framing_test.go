package wire

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// readerConn is a connection that reads from a Reader.
type readerConn struct {
	net.Conn
	io.Reader
}

func (s readerConn) Read(p []byte) (int, error) { return s.Reader.Read(p) }

// Responses pass unchanged or are refused, regardless of read boundaries.
func FuzzResponses(f *testing.F) {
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
