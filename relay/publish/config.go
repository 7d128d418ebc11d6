package publish

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Config is the user's Kafka settings plus the values that the relay derives for its producers.
type Config struct {
	settings.Kafka

	// Topic receives the events that name no topic. It may be empty if all do.
	Topic string
	// ClientID names the relay in the broker's logs and quotas, unless the user has set
	// Kafka.ClientID.
	ClientID string
	// RequestTimeout limits each step of connecting, and requests other than produce. A lookup or
	// handshake that is known to be slow gets longer.
	RequestTimeout time.Duration
	// ReplicationTimeout is how long the broker may take to replicate a batch, at least
	// RequestTimeout.
	ReplicationTimeout time.Duration
	// RetryFor is how long one Publish call retries a failing partition. The time starts again
	// whenever another partition recovers. If other partitions or topics work, retryFor may choose
	// another limit.
	RetryFor time.Duration
	// Ordered publishes the events with one OrderKey in the order of their batch, or not at all.
	Ordered bool
	// Headers selects the headers that every record gets.
	Headers HeaderStyle
	// Log is told of silent addresses and refused connections. Unset, it is the default logger.
	Log *slog.Logger
	// Credentials, Partitions and Cluster are shared by the producers of a relay. With nil, the
	// producer has its own.
	Credentials *wire.Credentials
	Partitions  *Partitions
	Cluster     *ClusterState
	// AdmitCluster gets the id of a connection's cluster before that connection gets a record. Its
	// error is a *Problem, and leaves the events unsent. With nil, every cluster is admitted.
	AdmitCluster func(ctx context.Context, id string) error

	// maxRequestBytes limits the batches of one produce request, before compression.
	maxRequestBytes int
}

func (c Config) withDefaults() (Config, error) {
	c.Kafka = c.WithDefaults()
	if err := c.Validate(); err != nil {
		return c, err
	}
	c.Headers = cmp.Or(c.Headers, Standard)
	if c.Headers != Standard && c.Headers != Debezium {
		return c, fmt.Errorf("unknown header style %q", string(c.Headers))
	}
	c.Log = cmp.Or(c.Log, slog.Default())
	c.ClientID = cmp.Or(c.Kafka.ClientID, c.ClientID, "relayfleet")
	c.RequestTimeout = cmp.Or(c.RequestTimeout, 3*time.Second)
	c.ReplicationTimeout = max(c.ReplicationTimeout, c.RequestTimeout)
	c.RetryFor = cmp.Or(c.RetryFor, 3*time.Second)
	if c.Partitions == nil {
		c.Partitions = NewPartitions(nil)
	}
	if c.Cluster == nil {
		c.Cluster = NewClusterState(c.Topic, 0)
	}
	c.maxRequestBytes = math.MaxInt32
	if c.isEventHubs() {
		c = c.withEventHubsLimits()
	}
	return c, nil
}

func (c Config) forWire() wire.Config {
	return wire.Config{
		Kafka: c.Kafka, Topic: c.Topic, ClientID: c.ClientID, RequestTimeout: c.RequestTimeout, ReplicationTimeout: c.ReplicationTimeout,
		OnThrottle: c.Cluster.noteThrottling, OnAnswer: c.Cluster.noteAnswer, OnProgress: c.Cluster.link.noteProgress,
		Log: c.Log, Cluster: &c.Cluster.identity,
	}
}

// NewCredentials validates c without reading files or connecting. Producers that share the result
// must have the same servers, topic, TLS and authentication.
func NewCredentials(c Config) (*wire.Credentials, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("configure the credentials: %w", err)
	}
	return wire.NewCredentials(c.forWire()), nil
}

var codecs = map[settings.Compression]sarama.CompressionCodec{
	settings.LZ4:             sarama.CompressionLZ4,
	settings.Zstd:            sarama.CompressionZSTD,
	settings.Gzip:            sarama.CompressionGZIP,
	settings.CompressionNone: sarama.CompressionNone,
}

// Azure Event Hubs has limits that its Kafka endpoint does not announce:
// https://learn.microsoft.com/azure/event-hubs/apache-kafka-configurations
const (
	// The service closes the connection above 1,046,528 bytes. The difference is
	// left for the request header and for gzip's growth on incompressible data.
	eventHubsRequestBytes = 1_040_000
	// The service asks for more than 20 s and recommends at least 30 s.
	eventHubsTimeout = 30 * time.Second
	// eventHubsUsername identifies the service behind a proxy or a custom DNS name.
	eventHubsUsername = "$ConnectionString"
)

var eventHubsDomains = []string{
	".servicebus.windows.net", ".servicebus.usgovcloudapi.net", ".servicebus.chinacloudapi.cn", ".servicebus.cloudapi.de",
}

func (c Config) isEventHubs() bool {
	hasEventHubsLogin := c.Authentication != nil && c.Authentication.Username == eventHubsUsername
	return hasEventHubsLogin || slices.ContainsFunc(c.BootstrapServers, isEventHubsAddress)
}

func isEventHubsAddress(address string) bool {
	host, _, _ := net.SplitHostPort(strings.ToLower(address))
	return slices.ContainsFunc(eventHubsDomains, func(domain string) bool { return strings.HasSuffix(host, domain) })
}

func (c Config) withEventHubsLimits() Config {
	c.maxRequestBytes = eventHubsRequestBytes
	c.ReplicationTimeout = max(c.ReplicationTimeout, eventHubsTimeout)
	if c.Compression != settings.Gzip {
		c.Compression = settings.CompressionNone
	}
	return c
}
