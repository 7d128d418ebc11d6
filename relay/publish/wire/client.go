package wire

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"github.com/rcrowley/go-metrics"

	"github.com/relayfleet/relayfleet/relay/address"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Config says how to reach the brokers. Its defaults are already applied.
type Config struct {
	settings.Kafka

	// Topic is the fleet's topic, which a test of credentials asks for. It may be empty.
	Topic string
	// ClientID names the relay in the broker's logs and quotas.
	ClientID string
	// RequestTimeout limits each step of connecting, and requests other than produce. A lookup or
	// handshake that is known to be slow gets longer.
	RequestTimeout time.Duration
	// ReplicationTimeout is how long the broker may take to replicate a batch.
	ReplicationTimeout time.Duration
	// OnThrottle is called after each produce response with the end of that broker's throttling, which
	// may be past or zero.
	OnThrottle func(end time.Time)
	// OnAnswer is called whenever a broker sends something. It may be nil.
	OnAnswer func()
	// OnProgress is called several times a second while a slow link delivers a produce request, with
	// the bytes since the last call, and the time since the request was first found on its way.
	OnProgress func(bytes uint64, followedFor time.Duration)
	// Log is told of silent addresses.
	Log *slog.Logger
	// Cluster is shared by all clients of a relay or command.
	Cluster *Cluster

	// lookUp replaces the system's resolver in tests.
	lookUp func(ctx context.Context, host string) ([]string, error)
}

// ResponseMargin is added to read timeouts, so that the broker's own timeout error arrives first.
const ResponseMargin = 2 * time.Second

// kafkaVersion limits the versions of requests. With an older broker, sarama negotiates lower ones.
// From 3.9 on, sarama opens each connection with ApiVersions 4, at which Event Hubs has been known
// to hang up instead of offering version 3.
var kafkaVersion = sarama.V3_8_0_0

// Nothing reads sarama's own metrics, whose samples take 2 MB. This is its only switch for them.
func init() { metrics.UseNilMetrics = true }

// forSarama disables the library's retries and background work, because sarama does not know the
// deadline.
func (c Config) forSarama(d *dialer, l *login) *sarama.Config {
	s := sarama.NewConfig()
	s.ClientID = c.ClientID
	s.Version = kafkaVersion
	s.Net.Proxy.Enable = true
	s.Net.Proxy.Dialer = d
	s.Net.MaxOpenRequests = 1
	s.Net.DialTimeout = c.RequestTimeout
	s.Net.ReadTimeout = c.RequestTimeout + ResponseMargin
	s.Net.WriteTimeout = c.RequestTimeout + ResponseMargin
	l.configure(s)
	s.Metadata.Full = false
	s.Metadata.AllowAutoTopicCreation = false
	s.Metadata.SingleFlight = false
	s.Metadata.RefreshFrequency = 0
	s.Metadata.Retry.Max = 0
	s.Metadata.Timeout = c.RequestTimeout + ResponseMargin
	return s
}

// Connector opens the clients of one producer, one after the other. It keeps what outlives a
// client: the brokers' throttling, and the goroutines of abandoned calls.
type Connector struct {
	config      Config
	credentials *Credentials
	throttles   throttles
	background  sync.WaitGroup
}

// NewConnector reports sarama's configuration errors at startup instead of at the first batch. It
// needs no broker.
func NewConnector(c Config, credentials *Credentials) (*Connector, error) {
	if err := c.forSarama(newDialer(c.RequestTimeout, nil, nil), &login{}).Validate(); err != nil {
		return nil, err
	}
	return &Connector{config: c, credentials: credentials}, nil
}

// Open returns a client with the current credentials. The client connects at its first request.
func (c *Connector) Open(ctx context.Context, deadline *event.Deadline) (*Client, error) {
	l, err := c.credentials.login(ctx)
	if err != nil {
		return nil, err
	}
	client, err := newClient(c.config, l, &c.throttles, &c.background)
	if err != nil {
		return nil, err
	}
	client.SetDeadline(deadline)
	return client, nil
}

// CanReuse reports whether a client can serve another batch. It is false after the credentials have
// changed, a broker has closed a connection, or cluster ids have differed. No request may be in
// flight.
func (c *Connector) CanReuse(client *Client) bool {
	return client.isCurrent() && !c.credentials.isStale(client.login) && !client.dialer.hasClosedConnection()
}

// Close waits, for at most RequestTimeout, until the goroutines of the closed clients have ended.
func (c *Connector) Close() { waitAtMost(c.config.RequestTimeout, &c.background) }

// waitAtMost abandons goroutines that are stuck, for example on a token endpoint. They have no
// broker connection left and end by themselves.
func waitAtMost(d time.Duration, background *sync.WaitGroup) {
	select {
	case <-endOf(background):
	case <-time.After(d):
	}
}

func endOf(tasks *sync.WaitGroup) <-chan struct{} {
	ended := make(chan struct{})
	go func() {
		tasks.Wait()
		close(ended)
	}()
	return ended
}

// Client is a set of connections with one login. It writes nothing after its deadline, and closes
// for good if the context of a call ends. It is not safe for concurrent use.
type Client struct {
	config     Config
	login      *login
	dialer     *dialer
	sarama     sarama.Client
	background *sync.WaitGroup
	// topics holds the result of the last lookup of each topic.
	topics map[string]*Topic

	// The remaining fields are also written by calls that have been abandoned. source is the server
	// from which the client has bootstrapped, in that generation of the Cluster.
	source     atomic.Pointer[Answer]
	generation atomic.Int64
	// loginTime is the time.Duration that source took to answer on a new connection.
	loginTime atomic.Int64
	// limitsUnavailable is set if DescribeConfigs has failed on a connection, or would be denied.
	limitsUnavailable atomic.Bool
	// isSeeded is set once sarama may know other servers than the configured ones.
	isSeeded atomic.Bool
	// verified has, for each *sarama.Broker, the ConnectionNumber of its last connection that was
	// found to lead to the cluster of source.
	verified sync.Map
}

func (c Config) dialerFor(l *login, t *throttles) *dialer {
	d := newDialer(c.RequestTimeout, l.tls, t)
	d.spacing, d.history = l.spacing, address.HistoryOf(c.BootstrapServers, c.Log)
	if c.OnAnswer != nil {
		d.onAnswer = c.OnAnswer
	}
	if c.lookUp != nil {
		d.lookUp = c.lookUp
	}
	return d
}

func newClient(c Config, l *login, t *throttles, background *sync.WaitGroup) (*Client, error) {
	c.Cluster = cmp.Or(c.Cluster, new(Cluster))
	d := c.dialerFor(l, t)
	client, err := sarama.NewClient(c.BootstrapServers, c.forSarama(d, l))
	if err != nil {
		return nil, err
	}
	// NewClient lowers the version to 1.0 for Event Hubs host names, and sarama then
	// refuses the request versions that it has negotiated with the service.
	client.Config().Version = kafkaVersion
	opened := &Client{config: c, login: l, dialer: d, sarama: client, background: background, topics: map[string]*Topic{}}
	opened.source.Store(new(Answer))
	opened.generation.Store(noGeneration)
	return opened, nil
}

// SetDeadline replaces the time after which the client neither dials nor writes.
func (c *Client) SetDeadline(deadline *event.Deadline) { c.dialer.setDeadline(deadline) }

// IsOpen is false after the deadline, after Close, and after a call whose context has ended.
func (c *Client) IsOpen() bool { return c.dialer.isOpen() }

// ConnectionNumber rises with each dial to the broker's address, so that a caller can notice a new
// connection.
func (c *Client) ConnectionNumber(broker *sarama.Broker) int { return c.dialer.dialsTo(broker.Addr()) }

// LoginAccepted tells the source of the token that a broker has accepted it.
func (c *Client) LoginAccepted() { c.login.accepted() }

// LoginRefused tells the source of the token that a broker has refused it, so that the token can be
// renewed early.
func (c *Client) LoginRefused() { c.login.refused() }

// Close resets the connections. It does not wait for sarama's client, whose locks an abandoned call
// may still hold.
func (c *Client) Close() {
	c.dialer.close()
	c.background.Go(func() { _ = c.sarama.Close() })
}

// await adds cancellation to a sarama call. If ctx ends, it closes the dialer so that the call
// cannot send anything.
func await[T any](ctx context.Context, c *Client, call func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	c.background.Go(func() {
		value, err := call()
		done <- result{value, err}
	})
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		c.dialer.close()
		var none T
		return none, unsentError{ErrTimeout}
	}
}

// connected waits for a pending connection attempt.
func connected(broker *sarama.Broker) error {
	ok, err := broker.Connected()
	if err == nil && !ok {
		err = sarama.ErrNotConnected
	}
	if err != nil {
		return unsentError{fmt.Errorf("connect to %s: %w", broker.Addr(), err)}
	}
	return nil
}
