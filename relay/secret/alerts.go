package secret

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// TLSClient describes the relay's client certificate, to explain a server's TLS alerts. An alert
// such as "bad certificate" does not say whose certificate is meant.
type TLSClient struct {
	// certificate is nil if the relay has none.
	certificate *x509.Certificate
	// setting is the name of the setting for the client certificate, for error messages.
	setting string
}

// Client returns a TLSClient with the client certificate in these files.
func (f TLSFiles) Client(setting string) TLSClient {
	return TLSClient{leafOf(f.certificate.content), setting}
}

// ClientOf returns a TLSClient with the client certificate of a configuration from TLSFiles.Config.
func ClientOf(config *tls.Config, setting string) TLSClient {
	if len(config.Certificates) == 0 {
		return TLSClient{setting: setting}
	}
	return TLSClient{config.Certificates[0].Leaf, setting}
}

// explainedError is an error whose text says which step of a connection has failed. detail
// identifies the cause in the relay's report.
type explainedError struct {
	error
	detail string
}

func (e explainedError) Unwrap() error { return e.error }

// DetailOf returns the identifier of a connection error's cause for the relay's report, such as
// problem.DetailTLSAlert. It returns "" if this package has attached none.
func DetailOf(err error) string {
	explained, _ := errors.AsType[explainedError](err)
	return explained.detail
}

// certificateAlerts are Go's texts of the alerts about the peer's certificate. The alerts have no
// exported type.
var certificateAlerts = []string{
	"bad certificate", "unsupported certificate", "revoked certificate", "expired certificate", "unknown certificate",
	"unknown certificate authority", "certificate required",
}

// Explain adds to a server's alert what is known about the relay's certificate. It returns any
// other error, and nil, unchanged.
func (c TLSClient) Explain(err error) error {
	remote, ok := errors.AsType[*net.OpError](err)
	if !ok || remote.Op != "remote error" {
		return err
	}
	alert := strings.TrimPrefix(remote.Err.Error(), "tls: ")
	// OpenSSL sends this alert if a trusted CA has the issuer's name, but has not made the signature.
	isBadSignature := c.certificate != nil && alert == "error decrypting message"
	detail, text := problem.DetailTLSAlert, "the server ends the TLS handshake"
	switch {
	case slices.Contains(certificateAlerts, alert), isBadSignature:
		detail, text = c.refusal()
	case alert == "handshake failure": // TLS 1.2 has no alert for a missing certificate.
		text += ", as it does if it shares no cipher with the relay, " +
			"or requires a client certificate that " + c.setting + " does not provide"
	}
	return explainedError{fmt.Errorf("%w (%s)", err, text), detail}
}

func (c TLSClient) refusal() (detail, text string) {
	own := c.certificate
	if own == nil {
		return problem.DetailClientCertificateMissing, "the server requires a client certificate: set one in " + c.setting
	}
	text = fmt.Sprintf("the server refuses the relay's client certificate %q from %s", own.Subject, c.setting)
	switch now := time.Now(); {
	case now.After(own.NotAfter):
		return problem.DetailClientCertificateExpired, text + ", which expired at " + own.NotAfter.Format(time.RFC3339) + ": renew it"
	case now.Before(own.NotBefore):
		return problem.DetailClientCertificateEarly, text + ", which is not valid before " + own.NotBefore.Format(time.RFC3339)
	case !isForClients(own):
		return problem.DetailClientCertificateUsage,
			text + ", which is not meant for clients: reissue it with the extended key usage clientAuth"
	default:
		return problem.DetailClientCertificateRefused,
			fmt.Sprintf("%s: check that the server trusts its issuer %q, and that the file includes any intermediate CAs", text, own.Issuer)
	}
}

func isForClients(c *x509.Certificate) bool {
	isUnrestricted := len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0
	return isUnrestricted ||
		slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth) ||
		slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}
