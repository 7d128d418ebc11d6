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

// Parts describes a connection without a URI.
type Parts struct {
	Host string
	// Port is 5432 unless it is set.
	Port     int
	Database string
	// UsernameFile and PasswordFile hold unencoded values. They need not exist yet.
	UsernameFile, PasswordFile string
}

func (p Parts) isComplete() bool {
	return p.Host != "" && p.Database != "" && p.UsernameFile != "" && p.PasswordFile != ""
}

// loadURI reads the URI or builds it from the parts, so that both rotate the same way.
func (c Config) loadURI() (string, error) {
	if c.URIFile != "" {
		return readFile(SlotURI, "connection URI", c.URIFile)
	}
	username, err := readPart(SlotUsername, c.Parts.UsernameFile)
	if err != nil {
		return "", err
	}
	password, err := readPart(SlotPassword, c.Parts.PasswordFile)
	if err != nil {
		return "", err
	}
	uri := url.URL{
		Scheme: "postgres", User: url.UserPassword(username, password), Path: "/" + c.Parts.Database,
		Host: net.JoinHostPort(c.Parts.Host, strconv.Itoa(cmp.Or(c.Parts.Port, defaultPort))),
	}
	return uri.String(), nil
}

// readPart drops only the final line break: a password may begin or end with a space.
func readPart(slot, path string) (string, error) {
	value, err := readTrimmed(slot, slot, path, func(data []byte) []byte { return bytes.TrimRight(data, "\r\n") })
	if strings.ContainsRune(value, 0) {
		return "", &Problem{Code: CredentialsInvalid, Slots: []string{slot}, Err: fmt.Errorf("the %s contains a NUL byte: write it as UTF-8 text", slot)}
	}
	return value, err
}
