package secret

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// TLSFiles is the content of the files of one TLS configuration, in PEM. Each may be empty.
type TLSFiles struct{ ca, certificate, key pemFile }

// ReadTLS reads the files that a section of the settings names, such as "kafka.tls".
func (r *Reader) ReadTLS(section string, t settings.TLS) TLSFiles {
	return r.ReadNamedTLS(t, section+".caFile", section+".certificateFile", section+".privateKeyFile")
}

// ReadNamedTLS is ReadTLS for settings that have other names.
func (r *Reader) ReadNamedTLS(t settings.TLS, ca, certificate, key string) TLSFiles {
	return TLSFiles{
		ca:          r.readPEM(problem.DetailCA, ca, t.CAFile),
		certificate: r.readPEM(problem.DetailCertificate, certificate, t.CertificateFile),
		key:         r.readPEM(problem.DetailKey, key, t.PrivateKeyFile),
	}
}

// Config builds a TLS configuration from the files, and leaves ServerName to the caller. Mode
// Require verifies nothing, and VerifyCA with a CA file only the certificate chain. Otherwise the
// host name is verified too, since anyone can get a certificate from a public CA. An error is a
// *problem.Problem. It may be temporary, because certificate and key can briefly mismatch during a
// rotation.
func (f TLSFiles) Config(mode settings.TLSMode) (*tls.Config, error) {
	config, err := trusting(problem.DetailCA, f.ca)
	if err != nil {
		return nil, err
	}
	if f.certificate.content != "" {
		pair, err := tls.X509KeyPair([]byte(f.certificate.content), []byte(f.key.content))
		if err != nil {
			return nil, pairProblem(f.certificate, f.key, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	switch {
	case mode == settings.TLSRequire:
		config.InsecureSkipVerify = true
	case mode == settings.TLSVerifyCA && config.RootCAs != nil:
		// The library checks host name and chain together or neither, so verifyChain checks the chain.
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(state tls.ConnectionState) error {
			_, err := verifyChain(state, config.RootCAs)
			return err
		}
	}
	return config, nil
}

// trusting returns a configuration that trusts the certificates in ca, or the system's if ca is
// empty.
func trusting(detail string, ca pemFile) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca.content == "" {
		return config, nil
	}
	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM([]byte(ca.content)) {
		return nil, caProblem(detail, ca)
	}
	return config, nil
}

func verifyChain(state tls.ConnectionState, roots *x509.CertPool) ([][]*x509.Certificate, error) {
	if len(state.PeerCertificates) == 0 {
		return nil, x509.CertificateInvalidError{Reason: x509.NotAuthorizedToSign, Detail: "the server sent no certificate"}
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, certificate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(certificate)
	}
	return state.PeerCertificates[0].Verify(options)
}

var errSharedCA = errors.New("the certificate's issuer is an intermediate CA, which may also sign other Cloud SQL instances: " +
	"connect to the instance's DNS name with database.tls.mode VerifyFull")

// RequireInstanceCA restricts a configuration for VerifyCA to servers whose issuer is self-signed,
// as the CA of a single Cloud SQL instance is. Google's shared CAs are intermediate ones, and also
// sign the instances of other customers.
func RequireInstanceCA(config *tls.Config) {
	config.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := verifyChain(state, config.RootCAs)
		if err != nil {
			return err
		}
		for _, ca := range chains[0][1:] {
			if !bytes.Equal(ca.RawSubject, ca.RawIssuer) {
				return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: errSharedCA}
			}
		}
		return nil
	}
}

// IsTLSError reports whether a certificate, an alert or a peer without TLS has caused err.
func IsTLSError(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return true // A TLS alert from the peer has no exported type.
	}
	isProtocolError := errors.As(err, new(tls.RecordHeaderError)) || errors.As(err, new(tls.AlertError))
	isInvalid := errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(x509.CertificateInvalidError))
	return isProtocolError || isInvalid || CertificateFault(err) != ""
}

// ErrNoSubjectAltName replaces the error for a certificate that has only a Common Name. Go's
// message reads as if the host were wrong.
var ErrNoSubjectAltName = errors.New("the server's certificate has no subject alternative name, " +
	"and a Common Name is not enough: reissue it with one")

// CertificateFault says why the relay has refused the certificate of a server of any kind. It
// returns "" for a rare reason, and for any other error.
func CertificateFault(err error) (detail string) {
	mismatch, isMismatch := errors.AsType[x509.HostnameError](err)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return problem.DetailUnknownCA
	case mismatch.Certificate != nil && len(mismatch.Certificate.DNSNames)+len(mismatch.Certificate.IPAddresses) == 0:
		return problem.DetailNoSubjectAltName
	case isMismatch:
		return problem.DetailOtherHost
	case isInvalid && invalid.Reason == x509.Expired:
		return problem.DetailServerExpired
	}
	return ""
}
