package secret

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// httpSettings names the settings for a server's URL and TLS, so that errors can point to them.
type httpSettings struct{ url, tls string }

// httpStep is the phase that a request has reached.
type httpStep int

const (
	stepLookup httpStep = iota
	stepConnect
	stepHandshake
	stepResponse
)

// ErrNotHTTP means that the server does not speak HTTP/1. It replaces Go's error, which quotes the
// response and so could reveal echoed credentials.
var ErrNotHTTP = errors.New("the response is not HTTP/1")

// stepTransport adds to an error the step at which the request has failed, and the setting to
// check. It traces the request, because a timeout gives the same error at every step.
type stepTransport struct {
	*http.Transport
	settings httpSettings
}

// RoundTrip implements http.RoundTripper.
func (t stepTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	var step atomic.Value
	step.Store(stepConnect)
	ctx := httptrace.WithClientTrace(request.Context(), &httptrace.ClientTrace{
		DNSStart:          func(httptrace.DNSStartInfo) { step.Store(stepLookup) },
		ConnectStart:      func(_, _ string) { step.Store(stepConnect) },
		TLSHandshakeStart: func() { step.Store(stepHandshake) },
		GotConn:           func(httptrace.GotConnInfo) { step.Store(stepResponse) },
	})
	response, err := t.Transport.RoundTrip(request.WithContext(ctx))
	if err != nil {
		return nil, t.explain(step.Load().(httpStep), request.URL, err)
	}
	return response, nil
}

func (t stepTransport) explain(step httpStep, target *url.URL, err error) error {
	failed, advice, detail := "the request to "+target.Host, "the server is set in "+t.settings.url, ""
	switch {
	case step == stepLookup:
		failed, detail = "the DNS lookup of "+target.Hostname(), problem.DetailHTTPLookup
	case step == stepConnect:
		failed, detail = "the TCP connection to "+target.Host, problem.DetailHTTPConnect
	case step == stepHandshake, IsTLSError(err): // In TLS 1.3, a server's alert follows the handshake.
		return fmt.Errorf("the TLS handshake with %s failed: %w", target.Host, t.explainHandshake(err))
	case strings.Contains(err.Error(), "malformed "):
		err, advice, detail = ErrNotHTTP, "check the scheme and port in "+t.settings.url, problem.DetailNotHTTP
	default:
		failed = "connected, but " + failed
	}
	return explainedError{fmt.Errorf("%s failed: %w (%s)", failed, err, advice), detail}
}

func (t stepTransport) explainHandshake(err error) error {
	advice, detail := "the server is set in "+t.settings.url, ""
	switch fault := CertificateFault(err); {
	case errors.As(err, new(tls.RecordHeaderError)):
		advice, detail = "the port does not answer with TLS: check the scheme and port in "+t.settings.url, problem.DetailHTTPWithoutTLS
	case fault == problem.DetailUnknownCA:
		advice, detail = "the relay does not trust the server's certificate: set its CA in "+t.settings.tls, problem.DetailHTTPUnknownCA
	case fault == problem.DetailNoSubjectAltName:
		advice, detail = ErrNoSubjectAltName.Error(), problem.DetailHTTPOtherHost
	case fault == problem.DetailOtherHost:
		advice, detail = "use a host in "+t.settings.url+" that the server's certificate names", problem.DetailHTTPOtherHost
	case errors.As(err, new(*tls.CertificateVerificationError)):
		advice, detail = "this is about the certificate of the server in "+t.settings.url, problem.DetailHTTPCertificate
	case IsTLSError(err):
		return ClientOf(t.TLSClientConfig, t.settings.tls).Explain(err)
	}
	return explainedError{fmt.Errorf("%w (%s)", err, advice), detail}
}
