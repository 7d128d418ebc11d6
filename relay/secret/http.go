package secret

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"time"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	maxResponseBytes = 8 << 20
	maxHeaderBytes   = 64 << 10
	// httpRetestAfter is the wait before rejected credential files are tried again. It keeps a wrong
	// password from locking the account.
	httpRetestAfter = 30 * time.Second
)

// HTTPConfig configures the client for a schema registry or trace collector. TLS and Authentication
// may be nil.
type HTTPConfig struct {
	// Section is the path of the service's settings, such as "schemaRegistry", for error messages.
	Section        string
	TLS            *settings.HTTPTLS
	Authentication *settings.HTTPAuthentication
	Headers        []settings.HTTPHeader
	// Timeout limits one request with its response.
	Timeout time.Duration
	// ReloadFailed is called with the error when changed credential files are rejected.
	ReloadFailed func(error)
}

// NewHTTPClient returns a client for the schema registry or the collector. It reads the credential
// files for each request, and tests changed ones with that request. HTTPProblem explains the
// client's errors.
func NewHTTPClient(c HTTPConfig) *http.Client {
	return newClient(&rotatingTransport{config: c}, c.Timeout)
}

// newClientForTokens returns a client for the rare requests that fetch a token or cloud
// credentials.
func newClientForTokens(tlsConfig *tls.Config, names httpSettings) *http.Client {
	transport := &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true, MaxResponseHeaderBytes: maxHeaderBytes}
	return newClient(stepTransport{transport, names}, tokenTimeout)
}

// newClient returns an HTTP client that follows no redirects. The transports of this package also
// ignore the proxy variables, so credentials go only to the configured server.
func newClient(transport http.RoundTripper, timeout time.Duration) *http.Client {
	return &http.Client{
		Transport: transport, Timeout: timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// HTTPProblem classifies the error of a request that got no response. It returns nil for any other
// error.
func HTTPProblem(err error) *problem.Problem {
	failed, ok := errors.AsType[*url.Error](err)
	if !ok {
		return nil
	}
	if known, ok := errors.AsType[*problem.Problem](err); ok {
		return known
	}
	found := problem.WithCode(problem.Unreachable, failed.Err)
	if IsTLSError(err) {
		found.Code = problem.TLSFailed
	}
	if detail := DetailOf(err); detail != "" {
		found.Details = []string{detail}
	}
	return found
}

// CheckHTTPCredentials returns the reason why a client of NewHTTPClient has rejected its changed
// credential files, or nil. An idle client would never test them, so this calls sendRequest when a
// test is due.
func CheckHTTPCredentials(client *http.Client, sendRequest func()) error {
	t := client.Transport.(*rotatingTransport)
	found, _ := t.config.readFiles() // RoundTrip reads the files again, and handles the error.
	if current, _, needsTest := t.rotation.compare(found, httpRetestAfter); needsTest && current.login != nil {
		sendRequest()
	}
	if err := t.rotation.lastFailure(); err != nil {
		return HTTPProblem(&url.Error{Err: err})
	}
	return nil
}

type rotatingTransport struct {
	config   HTTPConfig
	rotation Rotation[httpFiles, httpLogin]
}

type httpVersion = version[httpFiles, httpLogin]

// RoundTrip implements http.RoundTripper.
func (t *rotatingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	found, err := t.config.readFiles()
	current, next, needsTest := t.rotation.compare(found, httpRetestAfter)
	if !needsTest {
		response, sendErr := current.login.send(request)
		// After a 401 or 403, retry only if the credential files were readable (err is nil) and
		// differ from the credentials just sent.
		hasOtherCredentials := err == nil && found != current.files
		if !hasOtherCredentials || !isRefusal(response) {
			return response, sendErr
		}
		_ = response.Body.Close() // The server may by now expect the credentials that it rejected earlier.
	}
	if err == nil {
		next.login, err = newHTTPLogin(found, t.config.Section)
	}
	switch {
	case err != nil && current.login == nil:
		return nil, err
	case err != nil:
		t.reject(next, err)
		return current.login.send(request)
	default:
		return t.test(request, next, current.login)
	}
}

// test sends the request with changed files, and again with the previous ones if that fails.
func (t *rotatingTransport) test(request *http.Request, next httpVersion, previous *httpLogin) (*http.Response, error) {
	response, err := next.login.send(request)
	failure := loginError(response, err)
	if failure == nil || previous == nil {
		t.adopt(next)
		return response, err
	}
	isUnknownLogin := err == nil && response.StatusCode == http.StatusUnauthorized
	if err == nil {
		_ = response.Body.Close()
	}
	next.login.transport.CloseIdleConnections()
	response, err = previous.send(request)
	// Keep the previous login if it gets 403 (valid, but not allowed this request) while the new
	// one gets 401 (not valid at all).
	previousIsBetter := isUnknownLogin && err == nil && response.StatusCode == http.StatusForbidden
	if loginError(response, err) == nil || previousIsBetter {
		t.reject(next, failure)
	} else if err == nil { // The server refuses both logins. Without a response, the test decides nothing.
		t.adopt(next)
	}
	return response, err
}

func (t *rotatingTransport) adopt(next httpVersion) {
	if previous := t.rotation.adopt(next); previous != nil {
		previous.transport.CloseIdleConnections()
	}
}

func (t *rotatingTransport) reject(failed httpVersion, err error) {
	t.rotation.reject(failed, err)
	t.config.ReloadFailed(err)
}

func isRefusal(response *http.Response) bool {
	return response != nil && (response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden)
}

func loginError(response *http.Response, err error) error {
	if isRefusal(response) {
		return problem.WithCode(problem.AuthenticationFailed,
			fmt.Errorf("the server refuses the login: it answers %d", response.StatusCode))
	}
	return err
}

// httpFiles is the content of the credential files at one moment.
type httpFiles struct {
	tls                       TLSFiles
	username, password, token string
	// headers is an array, so that two versions can be compared.
	headers [settings.MaxHTTPHeaders]httpHeader
}

type httpHeader struct{ name, value string }

func (c HTTPConfig) readFiles() (found httpFiles, _ error) {
	var r Reader
	if t := c.TLS; t != nil {
		paths := settings.TLS{CAFile: t.CAFile, CertificateFile: t.CertificateFile, PrivateKeyFile: t.PrivateKeyFile}
		found.tls = r.ReadTLS(c.Section+".tls", paths)
	}
	if a := c.Authentication; a != nil {
		found.username = cmp.Or(r.Read(problem.DetailUsername, c.Section+".authentication.usernameFile", a.UsernameFile), a.Username)
		found.password = r.Read(problem.DetailPassword, c.Section+".authentication.passwordFile", a.PasswordFile)
		found.token = r.Read(problem.DetailToken, c.Section+".authentication.tokenFile", a.TokenFile)
	}
	for i, h := range c.Headers {
		setting := fmt.Sprintf("%s.headers[%d].valueFile", c.Section, i)
		found.headers[i] = httpHeader{h.Name, cmp.Or(r.Read(problem.HeaderDetail(i), setting, h.ValueFile), h.Value)}
	}
	return found, r.Err()
}

// httpLogin holds one set of credentials, and the connection pool that uses them.
type httpLogin struct {
	files     httpFiles
	transport stepTransport
}

var (
	visibleASCII   = regexp.MustCompile(`^[!-~]*$`)
	printableASCII = regexp.MustCompile(`^[ -~]*$`)
	errNoHTTPToken = errors.New(`the token file holds no bearer token: write the token alone, without "Bearer"`)
)

func newHTTPLogin(found httpFiles, section string) (*httpLogin, error) {
	tlsConfig, err := found.tls.Config(settings.TLSVerifyFull)
	if err != nil {
		return nil, err
	}
	if !visibleASCII.MatchString(found.token) {
		return nil, problem.WithCode(problem.CredentialsInvalid, errNoHTTPToken, problem.DetailToken)
	}
	for i, h := range found.headers {
		if !printableASCII.MatchString(h.value) {
			cause := fmt.Errorf("the file of header %s is not one line of printable ASCII", h.name)
			return nil, problem.WithCode(problem.CredentialsInvalid, cause, problem.HeaderDetail(i))
		}
	}
	transport := &http.Transport{TLSClientConfig: tlsConfig, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: maxHeaderBytes}
	return &httpLogin{found, stepTransport{transport, httpSettings{url: section + ".url", tls: section + ".tls"}}}, nil
}

// send sends a copy of the request with this login's credentials, so that the original can be sent
// again.
func (l *httpLogin) send(original *http.Request) (response *http.Response, err error) {
	request := original.Clone(original.Context())
	if original.GetBody != nil {
		request.Body, err = original.GetBody()
		if err != nil {
			return nil, err
		}
	}
	for _, h := range l.files.headers {
		if h.name != "" {
			request.Header.Set(h.name, h.value)
		}
	}
	if l.files.token != "" {
		request.Header.Set("Authorization", "Bearer "+l.files.token)
	} else if l.files.password != "" {
		request.SetBasicAuth(l.files.username, l.files.password)
	}
	response, err = l.transport.RoundTrip(request)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	}
	return response, err
}
