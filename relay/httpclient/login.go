package httpclient

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
)

// fileContents is a comparable snapshot of the credential files.
type fileContents struct{ ca, certificate, key, username, password, token string }

// readFiles names every missing file in its error. It trims the line break and the byte order mark that editors add.
func (c Config) readFiles() (found fileContents, _ error) {
	missing := &report.Problem{Code: report.CredentialsMissing}
	read := func(content *string, detail, path string) {
		if path == "" {
			return
		}
		data, err := os.ReadFile(path) //nolint:gosec // The path is the operator's or the user's own choice.
		if *content = strings.TrimRight(strings.TrimPrefix(string(data), "\uFEFF"), "\r\n"); err == nil && *content == "" {
			err = fmt.Errorf("%s is empty", path)
		}
		if err != nil {
			missing.Details, missing.Err = append(missing.Details, detail), errors.Join(missing.Err, fmt.Errorf("read %s: %w", detail, err))
		}
	}
	if t := c.TLS; t != nil {
		read(&found.ca, report.DetailCA, t.CAFile)
		read(&found.certificate, report.DetailCertificate, t.CertificateFile)
		read(&found.key, report.DetailKey, t.PrivateKeyFile)
	}
	if a := c.Authentication; a != nil {
		found.username = a.Username
		read(&found.username, report.DetailUsername, a.UsernameFile)
		read(&found.password, report.DetailPassword, a.PasswordFile)
		read(&found.token, report.DetailToken, a.TokenFile)
	}
	if missing.Err != nil {
		return found, missing
	}
	return found, nil
}

// login is one version of the files, with its connections.
type login struct {
	files     fileContents
	transport *http.Transport
}

var visibleASCII = regexp.MustCompile(`^[!-~]*$`)

func newLogin(found fileContents) (*login, error) {
	invalid := func(text string, details ...string) error {
		return &report.Problem{Code: report.CredentialsInvalid, Details: details, Err: errors.New(text)}
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if found.ca != "" {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM([]byte(found.ca)) {
			return nil, invalid("the CA file holds no PEM certificate", report.DetailCA)
		}
	}
	if found.certificate != "" {
		pair, err := tls.X509KeyPair([]byte(found.certificate), []byte(found.key))
		if err != nil {
			return nil, invalid("certificate and key cannot be read, or do not match", report.DetailCertificate, report.DetailKey)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	if !visibleASCII.MatchString(found.token) {
		return nil, invalid(`the token file holds no bearer token: write the token alone, without "Bearer"`, report.DetailToken)
	}
	return &login{found, &http.Transport{TLSClientConfig: config, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: 64 << 10}}, nil
}

// send leaves the request usable for another try.
func (l *login) send(original *http.Request) (response *http.Response, err error) {
	request := original.Clone(original.Context())
	if original.GetBody != nil {
		if request.Body, err = original.GetBody(); err != nil {
			return nil, err
		}
	}
	if l.files.token != "" {
		request.Header.Set("Authorization", "Bearer "+l.files.token)
	} else if l.files.password != "" {
		request.SetBasicAuth(l.files.username, l.files.password)
	}
	if response, err = l.transport.RoundTrip(request); err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	}
	return response, err
}
