package outbox

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
)

const defaultPort = 5432

// loadURI reads the URI or builds it from the parts, so that both rotate the same way.
func (c Config) loadURI() (string, error) {
	if c.URIFile != "" {
		return readFile(DetailURI, "connection URI", c.URIFile)
	}
	username, err := readPart(DetailUsername, c.UsernameFile)
	if err != nil {
		return "", err
	}
	password, err := readPart(DetailPassword, c.PasswordFile)
	if err != nil {
		return "", err
	}
	uri := url.URL{
		Scheme: "postgres", User: url.UserPassword(username, password), Path: "/" + c.Name,
		Host: net.JoinHostPort(c.Host, strconv.Itoa(cmp.Or(c.Port, defaultPort))),
	}
	return uri.String(), nil
}

// readPart drops only the final line break: a password may begin or end with a space.
func readPart(detail, path string) (string, error) {
	value, err := readTrimmed(detail, detail, path, func(data []byte) []byte { return bytes.TrimRight(data, "\r\n") })
	if strings.ContainsRune(value, 0) {
		return "", &Problem{Code: CredentialsInvalid, Details: []string{detail}, Err: fmt.Errorf("the %s contains a NUL byte: write it as UTF-8 text", detail)}
	}
	return value, err
}
