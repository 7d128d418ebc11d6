package outbox

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/relayfleet/relayfleet/relay/report"
)

const defaultPort = 5432

// loadURI reads the URI or builds it from the parts, so that both rotate the same way.
func (c Config) loadURI() (string, error) {
	if c.URL() != "" {
		return withoutDriverName(string(unwrapURI([]byte(c.URL())))), nil
	}
	if c.URIFile != "" {
		return readTrimmed(report.DetailURI, "connection URI", c.URIFile, unwrapURI)
	}
	user, err := c.loadUser()
	if err != nil {
		return "", err
	}
	uri := url.URL{
		Scheme: "postgres", User: user, Path: "/" + c.Name,
		Host: net.JoinHostPort(c.Host, strconv.Itoa(cmp.Or(c.Port, defaultPort))),
	}
	return uri.String(), nil
}

func (c Config) loadUser() (_ *url.Userinfo, err error) {
	username := c.Username
	if username == "" {
		if username, err = readPart(report.DetailUsername, c.UsernameFile); err != nil {
			return nil, err
		}
	}
	if c.Identity != nil {
		return url.User(username), nil
	}
	password, err := readPart(report.DetailPassword, c.PasswordFile)
	return url.UserPassword(username, password), err
}

// unwrapURI removes what editors, PowerShell and .env files put around a URI: a byte order mark, spaces and quotes.
func unwrapURI(data []byte) []byte {
	data = bytes.TrimSpace(withoutByteOrderMark(data))
	if last := len(data) - 1; last > 0 && data[0] == data[last] && (data[0] == '"' || data[0] == '\'') {
		return bytes.TrimSpace(data[1:last])
	}
	return data
}

// withoutByteOrderMark also decodes the UTF-16 that a redirection of Windows PowerShell writes.
func withoutByteOrderMark(data []byte) []byte {
	wide, isUTF16 := bytes.CutPrefix(data, []byte{0xFF, 0xFE})
	if !isUTF16 {
		return bytes.TrimPrefix(data, []byte("\uFEFF"))
	}
	units := make([]uint16, len(wide)/2)
	for i := range units {
		units[i] = binary.LittleEndian.Uint16(wide[2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}

// readPart drops only the final line break: a password may begin or end with a space.
func readPart(detail, path string) (string, error) {
	value, err := readTrimmed(detail, detail, path, func(data []byte) []byte { return bytes.TrimRight(data, "\r\n") })
	if strings.ContainsRune(value, 0) {
		return "", &Problem{Code: report.CredentialsInvalid, Details: []string{detail}, Err: fmt.Errorf("the %s contains a NUL byte: write it as UTF-8 text", detail)}
	}
	return value, err
}
