package publish

import (
	"net"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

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
	return slices.ContainsFunc(c.BootstrapServers, isEventHubsAddress) || c.Authentication != nil && c.Authentication.Username == eventHubsUsername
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
