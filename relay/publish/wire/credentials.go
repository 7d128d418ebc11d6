package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

// Credentials hold the TLS settings and login that all producers of a relay share.
//
// The files are read for every new client and by Refresh. New content is tested on a separate
// connection and replaces the current credentials only if it works, so a missing or wrong file
// causes no outage.
type Credentials struct {
	config Config
	// identity is nil unless the login is that of a cloud provider.
	identity *secret.Identity
	// spacing is nil unless that provider is AWS.
	spacing *loginSpacing
	// lock serializes reloads. It is a channel so that a context can end the wait.
	lock       chan struct{}
	background sync.WaitGroup
	rotation   secret.Rotation[fileContents, login]
}

// NewCredentials neither reads files nor connects.
func NewCredentials(c Config) *Credentials {
	credentials := &Credentials{config: c, spacing: newLoginSpacing(c), lock: make(chan struct{}, 1)}
	if c.Authentication != nil {
		credentials.identity = secret.NewIdentity(c.Authentication.Identity, secret.ForKafka)
	}
	return credentials
}

// Refresh tests and adopts changed files and renews tokens and cloud credentials when due. Call it
// every few seconds. After a change, each producer reconnects before its next batch.
//
// The error is a problem or the cause of ctx, and the current credentials stay in use. A nil error
// does not mean that the broker is reachable.
func (c *Credentials) Refresh(ctx context.Context) error {
	if !c.config.needsCredentials() {
		return nil
	}
	err := cmp.Or(c.identity.Renew(ctx), c.reload(ctx, 0))
	current := c.rotation.InUse()
	if err != nil || current == nil {
		return err
	}
	if err := current.oauth.Renew(ctx); err != nil || !current.isRefused.Load() {
		return err
	}
	// A broker has refused this login, so it is tested again. Open connections keep working after a
	// login is revoked, and would hide that until the relay restarts.
	return c.test(ctx, current)
}

// Close waits, for at most RequestTimeout, for test connections to end.
func (c *Credentials) Close() { waitAtMost(c.config.RequestTimeout, &c.background) }

func (c Config) needsCredentials() bool { return c.TLS != nil || c.Authentication != nil }

// retestInterval limits how often new clients test failed files while working credentials exist.
const retestInterval = 5 * time.Second

// login returns the login for a new client.
func (c *Credentials) login(ctx context.Context) (*login, error) {
	if !c.config.needsCredentials() {
		return &login{}, nil
	}
	err := c.reload(ctx, retestInterval)
	current := c.rotation.InUse()
	if current == nil || (err != nil && current.files.cloud.HasExpired()) {
		return nil, err
	}
	return current, current.prepare(ctx)
}

func (c *Credentials) isStale(l *login) bool {
	return c.config.needsCredentials() && c.rotation.InUse() != l
}

// reload adopts the files' content if it works. While working credentials exist, failed content is
// retested at most once per interval.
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
	_, err = c.rotation.Reload(found, interval, func(l *login) (_ *login, err error) {
		if l == nil {
			l, err = newLogin(c.config, c.identity, found)
			if err != nil {
				return nil, err
			}
			l.spacing = c.spacing
		}
		return l, c.test(ctx, l)
	})
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("test credentials: %w", context.Cause(ctx))
	}
	return err
}

// test requests metadata on a separate connection. Any response proves that the login works.
func (c *Credentials) test(ctx context.Context, l *login) error {
	ctx, cancel := c.config.WithTimeout(ctx, 2*(c.config.RequestTimeout+ResponseMargin))
	defer cancel()
	if err := l.prepare(ctx); err != nil {
		return err
	}
	client, err := newClient(c.config, l, new(throttles), &c.background)
	if err != nil {
		return ProblemOf("test credentials", err)
	}
	defer client.Close()
	at, _ := ctx.Deadline()
	client.SetDeadline(event.NewDeadline(at))
	_, err = await(ctx, client, func() (metadata, error) {
		return client.findServer(func(server string) (metadata, error) { return c.config.askAddress(server, client.sarama.Config()) })
	})
	if err == nil {
		l.accepted()
		return nil
	}
	if errors.Is(err, errClientCertificate) && l != c.rotation.InUse() { // Only another certificate has worked.
		err = marked(err, errFirstContact)
	}
	p := ProblemOf("test credentials", err)
	if p.Code == problem.AuthenticationFailed {
		l.refused()
	}
	return p
}
