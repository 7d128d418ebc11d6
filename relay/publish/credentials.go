package publish

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/identity"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Credentials hold the TLS settings and login that all producers of a relay share.
//
// The files are read for every new session and by Refresh. New content is tested on a separate connection and
// replaces the current credentials only if it works, so a missing or wrong file causes no outage.
type Credentials struct {
	config Config
	// identity is nil unless the login is that of a cloud provider.
	identity *identity.Source
	// lock serializes reloads. It is a channel so that a context can end the wait.
	lock       chan struct{}
	background sync.WaitGroup

	mu struct {
		sync.Mutex
		// current is nil until a login has succeeded.
		current *candidate
		// failed is the candidate that failed most recently.
		failed *candidate
	}
}

// candidate is one version of the credential files.
type candidate struct {
	fileContents fileContents
	login        *login
	failedAt     time.Time
}

// NewCredentials validates c without reading files or connecting. Producers that share the result must have the
// same servers, topic, TLS and authentication.
func NewCredentials(c Config) (*Credentials, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("configure the credentials: %w", err)
	}
	credentials := &Credentials{config: c, lock: make(chan struct{}, 1)}
	if c.Authentication != nil {
		credentials.identity = identity.New(c.Authentication.Identity)
	}
	return credentials, nil
}

// Refresh tests and adopts changed files and renews tokens and cloud credentials when due. Call it every few seconds. After a
// change, each producer reconnects before its next batch.
//
// The error is a *Problem or the cause of ctx, and the current credentials stay in use. A nil error does not mean
// that the broker is reachable.
func (c *Credentials) Refresh(ctx context.Context) error {
	if !c.config.needsCredentials() {
		return nil
	}
	err := cmp.Or(c.identity.Renew(ctx), c.reload(ctx, 0))
	if current := c.inUse(); err == nil && current != nil && current.tokens != nil {
		err = current.tokens.renew(ctx)
	}
	return err
}

// Close waits, for at most RequestTimeout, for test connections to end.
func (c *Credentials) Close() { waitAtMost(c.config.RequestTimeout, &c.background) }

func (c Config) needsCredentials() bool { return c.TLS != nil || c.Authentication != nil }

// retestInterval limits how often new sessions test failed files while working credentials exist.
const retestInterval = 5 * time.Second

// login returns the login for a new session.
func (c *Credentials) login(ctx context.Context) (*login, error) {
	if !c.config.needsCredentials() {
		return &login{}, nil
	}
	err := c.reload(ctx, retestInterval)
	current := c.inUse()
	if current == nil || err != nil && current.cloud.HasExpired() {
		return nil, err
	}
	return current, current.prepare(ctx)
}

// inUse returns nil until a login has succeeded.
func (c *Credentials) inUse() *login {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.current == nil {
		return nil
	}
	return c.mu.current.login
}

func (c *Credentials) isStale(l *login) bool { return c.config.needsCredentials() && c.inUse() != l }

// reload adopts the files' content if it works. While working credentials exist, failed content is retested at
// most once per interval.
func (c *Credentials) reload(ctx context.Context, interval time.Duration) error {
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return fmt.Errorf("test credentials: %w", context.Cause(ctx))
	}
	found, err := c.config.readFiles()
	if err == nil && c.identity != nil {
		found.cloud, err = c.identity.Credentials(ctx)
	}
	if err != nil {
		return err
	}
	next := c.candidate(found, interval)
	if next == nil {
		return nil
	}
	if next.login == nil {
		if next.login, err = newLogin(c.config, found); err != nil {
			return err
		}
		next.login.identity = c.identity
	}
	err = c.test(ctx, next.login)
	c.recordTest(next, err)
	if ctx.Err() != nil {
		return fmt.Errorf("test credentials: %w", context.Cause(ctx))
	}
	return err
}

// candidate returns nil if the content is already in use or failed within interval.
func (c *Credentials) candidate(found fileContents, interval time.Duration) *candidate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if current := c.mu.current; current != nil && current.fileContents == found {
		c.mu.failed = nil
		return nil
	}
	if failed := c.mu.failed; failed != nil && failed.fileContents == found {
		if c.mu.current != nil && time.Since(failed.failedAt) < interval {
			return nil
		}
		return failed
	}
	return &candidate{fileContents: found}
}

func (c *Credentials) recordTest(tried *candidate, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.mu.current, c.mu.failed = tried, nil
		return
	}
	tried.failedAt = time.Now()
	c.mu.failed = tried
}

// test requests metadata on a separate connection. Any response proves that the login works.
func (c *Credentials) test(ctx context.Context, l *login) error {
	ctx, cancel := context.WithTimeout(ctx, 2*(c.config.RequestTimeout+responseMargin))
	defer cancel()
	if err := l.prepare(ctx); err != nil {
		return err
	}
	s, err := newSession(c.config, l, new(throttles), &c.background)
	if err != nil {
		return problemOf("test credentials", err)
	}
	defer s.close()
	at, _ := ctx.Deadline()
	s.dialer.setDeadline(event.NewDeadline(at))
	_, err = await(ctx, s, func() (struct{}, error) { return struct{}{}, s.probeServers() })
	if err == nil {
		l.accepted()
		return nil
	}
	problem := problemOf("test credentials", err)
	if problem.Code == report.AuthenticationFailed {
		l.refused()
	}
	return problem
}

// waitAtMost abandons goroutines that are stuck, for example on a token endpoint. They have no broker connection
// left and end by themselves.
func waitAtMost(d time.Duration, background *sync.WaitGroup) {
	ended := make(chan struct{})
	go func() {
		background.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(d):
	}
}
