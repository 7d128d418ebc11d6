package outbox

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

const defaultPort = 5432

// loadURI reads the URI or builds it from the parts, so that both rotate the same way.
func (c Config) loadURI() (string, error) {
	if c.URL() != "" {
		return withoutDriverName(unwrapURI(secret.WithoutByteOrderMark(c.URL()))), nil
	}
	if c.URIFile != "" {
		return readFile(problem.DetailURI, "connection URI", c.URIFile, unwrapURI)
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
		if username, err = readPart(problem.DetailUsername, c.UsernameFile); err != nil {
			return nil, err
		}
	}
	if c.Identity != nil {
		return url.User(username), nil
	}
	password, err := readPart(problem.DetailPassword, c.PasswordFile)
	return url.UserPassword(username, password), err
}

// unwrapURI removes the spaces and quotes that editors and .env files put around a URI.
func unwrapURI(text string) string {
	text = strings.TrimSpace(text)
	if last := len(text) - 1; last > 0 && text[0] == text[last] && (text[0] == '"' || text[0] == '\'') {
		return strings.TrimSpace(text[1:last])
	}
	return text
}

// readPart drops only the final line break: a password may begin or end with a space.
func readPart(detail, path string) (string, error) {
	value, err := readFile(detail, detail, path, secret.TrimLineBreak)
	if strings.ContainsRune(value, 0) {
		return "", &problem.Problem{Code: problem.CredentialsInvalid, Details: []string{detail}, Err: fmt.Errorf("the %s contains a NUL byte: write it as UTF-8 text", detail)}
	}
	return value, err
}
