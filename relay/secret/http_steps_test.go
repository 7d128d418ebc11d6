package secret

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func serveTLS(t *testing.T, config *tls.Config) (address string) {
	t.Helper()
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog, server.TLS = log.New(io.Discard, "", 0), config
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}

func get(ctx context.Context, client *http.Client, address string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func TestFailedRequestNamesItsStepAndSetting(t *testing.T) {
	ca, err := authority.New("test")
	require.NoError(t, err)
	file := func(content []byte) string { return write(t, filepath.Join(t.TempDir(), "file"), string(content)) }
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	echo := testnet.NewFakeServer(t)
	echo.Handle(func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1))
		_, _ = io.WriteString(conn, secretWord+"\r\n\r\n")
		testnet.Discard(conn)
	})
	untrusted := testnet.UntrustedTLS(t, ca)
	mutualTLS := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{"127.0.0.1"}})
	mutualTLS.ClientAuth, mutualTLS.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
	mutualTLS.ClientCAs.AppendCertsFromPEM(ca.PEM())
	mutual := serveTLS(t, mutualTLS)
	for detail, test := range map[string]struct {
		address string
		own     *authority.Request
		code    problem.Code
		text    string
	}{
		problem.DetailHTTPConnect:     {"http://" + testnet.UnusedAddress(t), nil, problem.Unreachable, `TCP connection .*refused.*part\.url`},
		problem.DetailNotHTTP:         {"http://" + echo.Address(), nil, problem.Unreachable, `not HTTP/1.*part\.url`},
		problem.DetailHTTPWithoutTLS:  {"https://" + plain.Listener.Addr().String(), nil, problem.TLSFailed, `not answer with TLS.*part\.url`},
		problem.DetailHTTPUnknownCA:   {serveTLS(t, untrusted["unknown authority"]), nil, problem.TLSFailed, `TLS .*its CA in part\.tls`},
		problem.DetailHTTPOtherHost:   {serveTLS(t, untrusted["wrong host"]), nil, problem.TLSFailed, `TLS .*a host in part\.url`},
		problem.DetailHTTPCertificate: {serveTLS(t, untrusted["expired"]), nil, problem.TLSFailed, `expired.*certificate of the server`},
		problem.DetailTLSAlert:        {serveTLS(t, untrusted["obsolete TLS version"]), nil, problem.TLSFailed, `protocol version.*server ends`},

		problem.DetailClientCertificateMissing: {mutual, nil, problem.TLSFailed, `requires a client certificate.*part\.tls`},
		problem.DetailClientCertificateExpired: {mutual, &authority.Request{Lifetime: -time.Minute}, problem.TLSFailed, `relay's.*expired`},
		problem.DetailClientCertificateEarly:   {mutual, &authority.Request{Begin: time.Hour}, problem.TLSFailed, `relay's.*not valid`},
	} {
		files := settings.HTTPTLS{CAFile: file(ca.PEM())}
		if test.own != nil {
			own, err := ca.Issue(*test.own)
			require.NoError(t, err)
			files.CertificateFile, files.PrivateKeyFile = file(own.Certificate), file(own.Key)
		}
		p := HTTPProblem(get(t.Context(), NewHTTPClient(HTTPConfig{Section: "part", TLS: &files, Timeout: time.Minute}), test.address))
		require.NotNil(t, p, detail)
		require.Equal(t, test.code, p.Code, p)
		require.Equal(t, []string{detail}, p.Details, p)
		require.Regexp(t, test.text, p.Error())
		require.NotContains(t, p.Error(), secretWord)
	}
}

func TestFailedLookupIsNamed(t *testing.T) {
	noServer := func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no name server") }
	dialer := &net.Dialer{Resolver: &net.Resolver{PreferGo: true, Dial: noServer}}
	transport := stepTransport{&http.Transport{DialContext: dialer.DialContext}, httpSettings{url: "part.url"}}
	p := HTTPProblem(get(t.Context(), newClient(transport, time.Minute), "http://registry.invalid"))
	require.Equal(t, []string{problem.DetailHTTPLookup}, p.Details)
	require.Regexp(t, `^Unreachable: the DNS lookup of registry.invalid failed.*part\.url`, p.Error())
}

func TestRequestThatIsGivenUpNamesItsStep(t *testing.T) {
	silent := testnet.NewFakeServer(t)
	for scheme, step := range map[string]string{"https": "the TLS handshake with", "http": "connected, but"} {
		ctx, giveUp := context.WithCancel(t.Context())
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{TLSHandshakeStart: giveUp, WroteHeaders: giveUp})
		p := HTTPProblem(get(ctx, NewHTTPClient(HTTPConfig{Timeout: time.Minute}), scheme+"://"+silent.Address()))
		giveUp()
		require.Equal(t, problem.Unreachable, p.Code)
		require.ErrorContains(t, p, step)
	}
}

func TestCertificateForServersOnlyIsNamed(t *testing.T) {
	alert := &url.Error{Err: &net.OpError{Op: "remote error", Err: tls.AlertError(46)}}
	for usage, detail := range map[x509.ExtKeyUsage]string{
		x509.ExtKeyUsageServerAuth: problem.DetailClientCertificateUsage,
		x509.ExtKeyUsageClientAuth: problem.DetailClientCertificateRefused,
	} {
		own := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), ExtKeyUsage: []x509.ExtKeyUsage{usage}}
		require.Equal(t, detail, DetailOf(TLSClient{certificate: own}.Explain(alert)))
	}
	require.Same(t, io.EOF, TLSClient{}.Explain(io.EOF), "readers compare this error with ==")
}
