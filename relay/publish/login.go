package publish

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"github.com/relayfleet/relayfleet/relay/identity"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// fileContents is a comparable snapshot of the credential files.
type fileContents struct {
	ca, certificate, key           string
	username, password, token      string
	clientSecret, tokenCertificate string
	// cloud are the credentials of an identity. Their renewal is a rotation, which replaces all connections: MSK refuses
	// a reauthentication with another role session.
	cloud identity.Credentials
}

// readFiles reads all files that are configured. The error is a *Problem that
// names every one that is missing.
func (c Config) readFiles() (fileContents, error) {
	var m fileContents
	var missing fileReader
	if t := c.TLS; t != nil {
		missing.read(&m.ca, report.DetailCA, t.CAFile)
		missing.read(&m.certificate, report.DetailCertificate, t.CertificateFile)
		missing.read(&m.key, report.DetailKey, t.PrivateKeyFile)
	}
	if a := c.Authentication; a != nil {
		m.username = a.Username
		missing.read(&m.username, report.DetailUsername, a.UsernameFile)
		missing.read(&m.password, report.DetailPassword, a.PasswordFile)
		missing.read(&m.token, report.DetailToken, a.TokenFile)
		if a.OAuth != nil {
			missing.read(&m.clientSecret, report.DetailClientSecret, a.OAuth.ClientSecretFile)
			missing.read(&m.tokenCertificate, report.DetailTokenCA, a.OAuth.CAFile)
		}
	}
	if len(missing.details) > 0 {
		return fileContents{}, &Problem{Code: report.CredentialsMissing, Details: missing.details, Err: errors.Join(missing.errs...)}
	}
	return m, nil
}

// fileReader collects the errors of several reads.
type fileReader struct {
	details []string
	errs    []error
}

// read does nothing for an empty path. It trims the trailing newline that editors add.
func (r *fileReader) read(content *string, detail, path string) {
	if path == "" {
		return
	}
	data, err := os.ReadFile(path) //nolint:gosec // The path is the operator's or the user's own choice.
	if data = bytes.TrimRight(data, "\r\n"); err == nil && len(data) == 0 {
		err = fmt.Errorf("%s is empty", path)
	}
	if err != nil {
		r.details = append(r.details, detail)
		r.errs = append(r.errs, fmt.Errorf("read %s: %w", detail, err))
		return
	}
	*content = string(data)
}

// login is the parsed TLS and SASL configuration of a session. It is immutable: a rotation creates a new one.
type login struct {
	// tls is nil for connections that are not encrypted.
	tls                *tls.Config
	mechanism          settings.Mechanism
	username, password string
	scram              *scram.Client
	tokens             *tokenSource
	fileToken          string
	identity           *identity.Source
	cloud              identity.Credentials
	extensions         map[string]string
}

// newLogin parses the files' content. The error is a *Problem.
func newLogin(c Config, m fileContents) (*login, error) {
	l := &login{username: m.username, password: m.password, cloud: m.cloud}
	var err error
	if c.TLS != nil {
		if l.tls, err = newTLSConfig(c.TLS, m); err != nil {
			return nil, err
		}
	}
	if c.Authentication == nil {
		return l, nil
	}
	l.mechanism = c.Authentication.Type
	switch l.mechanism {
	case settings.OAuthBearer:
		err = l.setBearer(c.Authentication, m)
	case settings.ScramSHA256, settings.ScramSHA512:
		l.scram, err = newScramClient(l.mechanism, m)
	case settings.Plain:
		if strings.ContainsRune(m.username+m.password, 0) { // PLAIN separates its fields with NUL.
			err = &Problem{
				Code: report.CredentialsInvalid, Details: []string{report.DetailUsername, report.DetailPassword}, Err: errors.New("user name or password holds a NUL"),
			}
		}
	}
	return l, err
}

// newTLSConfig leaves ServerName unset, because it differs per connection.
func newTLSConfig(t *settings.TLS, m fileContents) (*tls.Config, error) {
	roots, err := certificates(report.DetailCA, m.ca)
	if err != nil {
		return nil, err
	}
	s := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	switch t.Mode {
	case settings.TLSRequire:
		s.InsecureSkipVerify = true
	case settings.TLSVerifyCA:
		// The library checks host name and chain together or neither; the chain is checked here.
		s.InsecureSkipVerify = true
		s.VerifyConnection = func(state tls.ConnectionState) error { return verifyChain(state, roots) }
	case settings.TLSVerifyFull, settings.TLSDisable:
	}
	if m.certificate != "" {
		pair, err := tls.X509KeyPair([]byte(m.certificate), []byte(m.key))
		if err != nil {
			return nil, &Problem{
				Code: report.CredentialsInvalid, Details: []string{report.DetailCertificate, report.DetailKey},
				Err: errors.New("certificate and key cannot be read, or do not match"),
			}
		}
		s.Certificates = []tls.Certificate{pair}
	}
	return s, nil
}

// certificates parses PEM. For empty input it returns nil, which selects the system roots.
func certificates(detail, ca string) (*x509.CertPool, error) {
	if ca == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(ca)) {
		return nil, &Problem{
			Code: report.CredentialsInvalid, Details: []string{detail}, Err: errors.New("the CA file holds no PEM certificate"),
		}
	}
	return roots, nil
}

func verifyChain(state tls.ConnectionState, roots *x509.CertPool) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, certificate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(certificate)
	}
	_, err := state.PeerCertificates[0].Verify(options)
	return err
}

// prepare fetches the token ahead of connecting, because sarama's token callback has no context.
func (l *login) prepare(ctx context.Context) error {
	if l.tokens == nil {
		return nil
	}
	_, err := l.tokens.get(ctx)
	return err
}

func (l *login) refused() {
	l.identity.Refused()
	if l.tokens != nil {
		l.tokens.refused()
	}
}

func (l *login) accepted() {
	if l.tokens != nil {
		l.tokens.accepted()
	}
}

// secret is the password or the current token.
func (l *login) secret() string {
	if l.tokens == nil {
		return cmp.Or(l.password, l.fileToken)
	}
	l.tokens.mu.Lock()
	defer l.tokens.mu.Unlock()
	return l.tokens.token
}

// configure sets up SASL. The dialer handles TLS.
func (l *login) configure(s *sarama.Config) {
	if l.mechanism == "" {
		return
	}
	s.Net.SASL.Enable = true
	s.Net.SASL.Mechanism = sarama.SASLMechanism(l.mechanism)
	s.Net.SASL.User, s.Net.SASL.Password = l.username, l.password
	if l.scram != nil {
		s.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{client: l.scram} }
	}
	if l.mechanism == settings.OAuthBearer {
		s.Net.SASL.TokenProvider = l
	}
}
