// Package identity logs in with the process's identity at a cloud provider. A Source keeps short-lived credentials, and
// those sign a token for each connection without a request.
//
// A token dies with the credentials that signed it, so credentials are renewed after half of their life. They stay in use
// while a renewal fails.
package identity

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// Renew acts after the first share of the credentials' life. Credentials acts after the second, for commands that never call Renew.
	renewAfter, mustRenewAfter = 0.5, 0.8
	// A failed request is repeated with backoff. A refused login causes at most one request in maxBackoff.
	minBackoff, maxBackoff = time.Second, 30 * time.Second
	fetchTimeout           = 5 * time.Second
)

// Source is safe for concurrent use. Renew and Refused do nothing for a nil Source.
type Source struct {
	fetch func(context.Context) (Credentials, error)
	// lock allows one request at a time. It is a channel so that a context can end the wait.
	lock chan struct{}

	mu    sync.Mutex
	state state
}

type state struct {
	current   Credentials
	fetchedAt time.Time
	isRefused bool
	// err is that of the last request. No other is sent before nextRequest.
	err         error
	backoff     time.Duration
	nextRequest time.Time
}

// New returns nil for nil. It sends no request.
func New(i *settings.Identity) *Source {
	if i == nil {
		return nil
	}
	return newSource(func(ctx context.Context) (Credentials, error) { return fetchFromAWS(ctx, i.AWS.Region) })
}

func newSource(fetch func(context.Context) (Credentials, error)) *Source {
	return &Source{fetch: fetch, lock: make(chan struct{}, 1)}
}

// Credentials returns credentials that have not expired. An error is a *report.Problem.
func (s *Source) Credentials(ctx context.Context) (Credentials, error) {
	current, err := s.renewIfDue(ctx, mustRenewAfter)
	if current == (Credentials{}) || current.HasExpired() {
		return Credentials{}, orExpired(err)
	}
	return current, nil
}

// Renew renews the credentials early; call it every few seconds. It reports a failure even while the old ones serve.
func (s *Source) Renew(ctx context.Context) error {
	if s == nil {
		return nil
	}
	_, err := s.renewIfDue(ctx, renewAfter)
	return err
}

// Refused says that a server has refused a token. The credentials may have been revoked.
func (s *Source) Refused() {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.state.isRefused = true
	}
}

func (s *Source) renewIfDue(ctx context.Context, shareOfLife float64) (Credentials, error) {
	if now := s.snapshot(); !now.isDue(shareOfLife) {
		return now.current, now.err
	}
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return s.snapshot().current, problem(report.Unreachable, context.Cause(ctx))
	}
	if now := s.snapshot(); !now.isDue(shareOfLife) {
		return now.current, now.err
	}
	bounded, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	fetched, err := s.fetch(bounded)
	if err == nil || ctx.Err() == nil { // A cancellation is no failure of the provider.
		s.store(fetched, err)
	}
	return s.snapshot().current, err
}

func (s *Source) snapshot() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func (s *Source) store(fetched Credentials, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now().Round(0) // Expiry is by the wall clock, which also counts a suspension.
	if err == nil {
		s.state = state{current: fetched, fetchedAt: now, nextRequest: now.Add(minBackoff)}
		return
	}
	s.state.err, s.state.backoff = err, min(max(2*s.state.backoff, minBackoff), maxBackoff)
	s.state.nextRequest = now.Add(s.state.backoff)
}

func (s state) isDue(shareOfLife float64) bool {
	age := time.Since(s.fetchedAt)
	switch {
	case time.Now().Before(s.nextRequest):
		return false
	case s.fetchedAt.IsZero(), s.isRefused && age >= maxBackoff:
		return true
	default:
		return !s.current.expires.IsZero() && float64(age) >= shareOfLife*float64(s.current.expires.Sub(s.fetchedAt))
	}
}

func orExpired(err error) error {
	if err != nil {
		return err
	}
	return problem(report.AuthenticationFailed, errExpired)
}

func problem(code report.Code, err error) error {
	return &report.Problem{Code: code, Details: []string{report.DetailIdentity}, Err: fmt.Errorf("get cloud credentials: %w", err)}
}
