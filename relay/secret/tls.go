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

// ReadTLS reads the files that the settings name.
func (r *Reader) ReadTLS(t settings.TLS) TLSFiles {
	return TLSFiles{
		ca:          r.readPEM(problem.DetailCA, t.CAFile),
		certificate: r.readPEM(problem.DetailCertificate, t.CertificateFile),
		key:         r.readPEM(problem.DetailKey, t.PrivateKeyFile),
	}
}

// Config builds a TLS configuration from the files, and leaves ServerName to the caller. Mode
// Require verifies nothing, VerifyCA only the certificate chain, and other modes also the host
// name. An error is a *problem.Problem. It may be temporary, because certificate and key can
// briefly mismatch during a rotation.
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
	switch mode {
	case settings.TLSRequire:
		config.InsecureSkipVerify = true
	case settings.TLSVerifyCA:
		// The library checks host name and chain together or neither, so verifyChain checks the chain.
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(state tls.ConnectionState) error {
			_, err := verifyChain(state, config.RootCAs)
			return err
		}
	case settings.TLSVerifyFull, settings.TLSDisable:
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
	var (
		record    tls.RecordHeaderError
		alert     tls.AlertError
		verify    *tls.CertificateVerificationError
		authority x509.UnknownAuthorityError
		host      x509.HostnameError
		invalid   x509.CertificateInvalidError
		op        *net.OpError
	)
	if errors.As(err, &op) && op.Op == "remote error" {
		return true // A TLS alert from the peer has no exported type.
	}
	return errors.As(err, &record) || errors.As(err, &alert) || errors.As(err, &verify) ||
		errors.As(err, &authority) || errors.As(err, &host) || errors.As(err, &invalid)
}

// ErrNoSubjectAltName replaces an error for which LacksSubjectAltName is true. Go's message reads
// as if the host were wrong.
var ErrNoSubjectAltName = errors.New("the server's certificate has no subject alternative name, " +
	"and a Common Name is not enough: reissue it with one")

// LacksSubjectAltName reports whether a server was refused because its certificate has only a
// Common Name.
func LacksSubjectAltName(err error) bool {
	mismatch, ok := errors.AsType[x509.HostnameError](err)
	return ok && mismatch.Certificate != nil && len(mismatch.Certificate.DNSNames)+len(mismatch.Certificate.IPAddresses) == 0
}
