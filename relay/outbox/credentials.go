package outbox

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// credentials are the files' content at one moment.
type credentials struct{ uri, ca, certificate, key string }

// readCredentials ignores the trailing newline that editors and kubectl add.
func (c Config) readCredentials() (credentials, error) {
	uri, err := c.loadURI()
	if err != nil {
		return credentials{}, err
	}
	found := credentials{uri: uri}
	if c.URLDecidesTLS() {
		c.TLS = filesInURL(uri) // The driver reads them itself. They are read here to notice a rotation.
	}
	for _, f := range []struct {
		content                   *string
		detail, description, path string
	}{
		{&found.ca, report.DetailCA, "CA certificates", c.TLS.CAFile},
		{&found.certificate, report.DetailCertificate, "certificate", c.TLS.CertificateFile},
		{&found.key, report.DetailKey, "private key", c.TLS.PrivateKeyFile},
	} {
		if f.path == "" {
			continue
		}
		if *f.content, err = readFile(f.detail, f.description, f.path); err != nil {
			return credentials{}, err
		}
	}
	return found, nil
}

func readFile(detail, description, path string) (string, error) {
	return readTrimmed(detail, description, path, bytes.TrimSpace)
}

func readTrimmed(detail, description, path string, trim func([]byte) []byte) (string, error) {
	data, err := os.ReadFile(path) //nolint:gosec // The path is the operator's or the user's own choice.
	if err != nil {
		return "", &Problem{Code: report.CredentialsMissing, Details: []string{detail}, Err: fmt.Errorf("read %s: %w", description, err)}
	}
	content := string(trim(data))
	if content == "" {
		return "", &Problem{Code: report.CredentialsMissing, Details: []string{detail}, Err: fmt.Errorf("read %s: %s is empty", description, path)}
	}
	return content, nil
}

// connection builds the driver's configuration.
func (c Config) connection(found credentials) (*pgx.ConnConfig, error) {
	parse := c.parseWithTLSSettings
	if c.URLDecidesTLS() {
		parse = c.parseAsPsql
	}
	parsed, err := parse(found)
	if err != nil {
		return nil, err
	}
	if err := c.requireOneHostForIdentity(parsed); err != nil {
		return nil, err
	}
	c.setSession(parsed)
	c.limitMemory(parsed)
	return parsed, nil
}

func (c Config) parseWithTLSSettings(found credentials) (*pgx.ConnConfig, error) {
	parsed, mode, err := c.readURI(found.uri)
	if err != nil {
		return nil, err
	}
	if c.TLS.Mode == settings.TLSDisable && parsed.RequireAuth == "" {
		parsed.RequireAuth = noCleartextPassword
	}
	c.TLS.Mode = mode
	return parsed, c.setTLS(parsed, found)
}

// noCleartextPassword refuses cleartext authentication, which a man in the middle could request.
const noCleartextPassword = "!password"

// limitMemory limits how much memory a server can make the driver use.
func (c Config) limitMemory(parsed *pgx.ConnConfig) {
	parsed.BuildFrontend = c.frontend
	parsed.OnNotification = discardNotification
}

// discardNotification keeps the driver from buffering notifications.
func discardNotification(*pgconn.PgConn, *pgconn.Notification) {}

// setTLS replaces the driver's TLS configuration for every host. Unix sockets do not support TLS.
func (c Config) setTLS(parsed *pgx.ConnConfig, found credentials) error {
	roots, err := parseRoots(found.ca)
	if err != nil {
		return err
	}
	client, err := found.clientCertificates()
	if err != nil {
		return err
	}
	named := hosts(parsed)
	for _, host := range named {
		if network, _ := pgconn.NetworkAddress(host.Host, host.Port); network == "unix" && c.TLS.Mode != settings.TLSDisable {
			return &Problem{Code: report.TLSTooWeak, Err: fmt.Errorf(
				"the host in the connection URI is a Unix socket, which does not support %s: set database.tls.mode to Disable and remove sslmode", c.TLS.Mode)}
		}
		host.TLSConfig = c.tls(host.Host, roots)
		if host.TLSConfig != nil {
			host.TLSConfig.Certificates = client
			if parsed.SSLNegotiation == "direct" {
				host.TLSConfig.NextProtos = []string{"postgresql"}
			}
		}
	}
	parsed.TLSConfig, parsed.Fallbacks = named[0].TLSConfig, named[1:]
	return nil
}

// parseRoots parses PEM. Without input it returns nil, which selects the system's roots.
func parseRoots(ca string) (*x509.CertPool, error) {
	if ca == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(ca)) {
		return nil, &Problem{Code: report.CredentialsInvalid, Err: errors.New("the CA file holds no PEM certificate")}
	}
	return roots, nil
}

// clientCertificates parses the key pair, if any. During a rotation the two files may briefly not match.
func (c credentials) clientCertificates() ([]tls.Certificate, error) {
	if c.certificate == "" {
		return nil, nil
	}
	pair, err := tls.X509KeyPair([]byte(c.certificate), []byte(c.key))
	if err != nil {
		return nil, &Problem{
			Code: report.CredentialsInvalid, Details: []string{report.DetailCertificate, report.DetailKey},
			Err: errors.New("certificate and private key cannot be read, or do not match"),
		}
	}
	return []tls.Certificate{pair}, nil
}

func (c Config) tls(host string, roots *x509.CertPool) *tls.Config {
	tlsConfig := &tls.Config{ServerName: host, RootCAs: roots, MinVersion: tls.VersionTLS12}
	switch c.TLS.Mode {
	case settings.TLSDisable:
		return nil
	case settings.TLSRequire:
		tlsConfig.InsecureSkipVerify = true
	case settings.TLSVerifyCA:
		// The library checks host name and chain together or neither; the chain is checked here.
		tlsConfig.InsecureSkipVerify = true
		tlsConfig.VerifyConnection = func(state tls.ConnectionState) error { return verifyChain(state, roots) }
	case settings.TLSVerifyFull:
	}
	return tlsConfig
}

func verifyChain(state tls.ConnectionState, roots *x509.CertPool) error {
	if len(state.PeerCertificates) == 0 {
		return x509.CertificateInvalidError{Reason: x509.NotAuthorizedToSign, Detail: "the server sent no certificate"}
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, certificate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(certificate)
	}
	_, err := state.PeerCertificates[0].Verify(options)
	return err
}
