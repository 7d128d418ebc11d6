// Package httpclient connects to the HTTP services of a relay, the schema registry and the collector, with credentials from files.
//
// The files are read for each request. Changed ones replace those in use unless they fail where those work, so a missing or
// wrong file causes no outage. Proxy variables are ignored, and redirects are not followed.
package httpclient

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	maxResponseBytes = 8 << 20
	// retestInterval keeps a wrong password from locking the account.
	retestInterval = 30 * time.Second
)

// Config describes one service. TLS and Authentication may be nil.
type Config struct {
	TLS            *settings.HTTPTLS
	Authentication *settings.HTTPAuthentication
	// Timeout limits one request with its response.
	Timeout time.Duration
	// ReloadFailed is told why changed files are not used.
	ReloadFailed func(error)
}

// New reads no file yet. Problem explains the client's errors.
func New(c Config) *http.Client {
	return &http.Client{
		Timeout: c.Timeout, Transport: &transport{config: c},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

type transport struct {
	config Config

	mu sync.Mutex
	// current is nil until the files could be used.
	current *login
	// rejected are the files that failed most recently where current worked.
	rejected   fileContents
	rejectedAt time.Time
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	found, err := t.config.readFiles()
	current, isCurrentPreferred := t.choose(found)
	if isCurrentPreferred {
		response, sendErr := current.send(request)
		if err != nil || found == current.files || !isRefusal(response) {
			return response, sendErr
		}
		_ = response.Body.Close() // The server may have followed the files.
	}
	var next *login
	if err == nil {
		next, err = newLogin(found)
	}
	switch {
	case err != nil && current == nil:
		return nil, err
	case err != nil:
		t.reject(found, err)
		return current.send(request)
	default:
		return t.try(request, next, current)
	}
}

func (t *transport) choose(found fileContents) (current *login, isPreferred bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isRejected := found == t.rejected && time.Since(t.rejectedAt) < retestInterval
	return t.current, t.current != nil && (found == t.current.files || isRejected)
}

// try sends the request with changed files, and again with the previous ones if that fails.
func (t *transport) try(request *http.Request, next, previous *login) (*http.Response, error) {
	response, err := next.send(request)
	refusal := loginError(response, err)
	if refusal == nil || previous == nil {
		t.adopt(next)
		return response, err
	}
	if err == nil {
		_ = response.Body.Close()
	}
	next.transport.CloseIdleConnections()
	response, err = previous.send(request)
	if loginError(response, err) == nil {
		t.reject(next.files, refusal)
	} else if err == nil { // The server refuses both. During an outage, nothing is known.
		t.adopt(next)
	}
	return response, err
}

func (t *transport) adopt(next *login) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != nil {
		t.current.transport.CloseIdleConnections()
	}
	t.current = next
}

func (t *transport) reject(found fileContents, err error) {
	t.mu.Lock()
	t.rejected, t.rejectedAt = found, time.Now()
	t.mu.Unlock()
	t.config.ReloadFailed(err)
}

func isRefusal(response *http.Response) bool {
	return response != nil && (response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden)
}

func loginError(response *http.Response, err error) error {
	if isRefusal(response) {
		return fmt.Errorf("the server answers %d", response.StatusCode)
	}
	return err
}

// Problem classifies the error of a request that got no response. It returns nil for any other error.
func Problem(err error) *report.Problem {
	failed, ok := errors.AsType[*url.Error](err)
	if !ok {
		return nil
	}
	if problem, ok := errors.AsType[*report.Problem](err); ok {
		return problem
	}
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	op, isOperation := errors.AsType[*net.OpError](err)
	if isUntrusted || errors.Is(err, http.ErrSchemeMismatch) || isOperation && op.Op == "remote error" { // The last is the server's alert.
		return &report.Problem{Code: report.TLSFailed, Err: failed.Err}
	}
	return &report.Problem{Code: report.Unreachable, Err: failed.Err}
}
