// Package network injects network faults between relays and servers, with toxiproxy. Unlike the proxies of
// test/testnet, its links also work outside a test, for the soak command.
package network

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	toxiproxy "github.com/Shopify/toxiproxy/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/relayfleet/relayfleet/hack/service"
)

// Link is a TCP proxy for one server. Faults stay in effect until Restore.
type Link struct{ proxy *toxiproxy.Proxy }

// NewLink listens on loopback. Connections fail until SetUpstream is called.
func NewLink(name string) (*Link, error) {
	server := toxiproxy.NewServer(toxiproxy.NewMetricsContainer(prometheus.NewRegistry()), zerolog.Nop())
	proxy := toxiproxy.NewProxy(server, name, net.JoinHostPort(service.Loopback, "0"), "")
	if err := proxy.Start(); err != nil {
		return nil, fmt.Errorf("open link %s: %w", name, err)
	}
	return &Link{proxy}, nil
}

// Address is where the relays connect to.
func (l *Link) Address() string { return l.proxy.Listen }

// SetUpstream changes the server and closes all connections.
func (l *Link) SetUpstream(address string) error {
	return l.update(&toxiproxy.Proxy{Listen: l.proxy.Listen, Upstream: address, Enabled: true})
}

// Cut ends all connections and refuses new ones.
func (l *Link) Cut() error {
	return l.update(&toxiproxy.Proxy{Listen: l.proxy.Listen, Upstream: l.proxy.Upstream})
}

func (l *Link) update(to *toxiproxy.Proxy) error {
	if err := l.proxy.Update(to); err != nil {
		return fmt.Errorf("change link %s: %w", l.proxy.Name, err)
	}
	return nil
}

// Freeze drops all traffic but keeps the connections open, as when a machine disappears.
func (l *Link) Freeze() error { return l.both(`"type": "timeout", "attributes": {"timeout": 0}`) }

// Delay adds latency in both directions.
func (l *Link) Delay(by, jitter time.Duration) error {
	return l.both(fmt.Sprintf(`"type": "latency", "attributes": {"latency": %d, "jitter": %d}`, by.Milliseconds(), jitter.Milliseconds()))
}

// Reset ends each connection with a TCP reset that long after its next byte.
func (l *Link) Reset(after time.Duration) error {
	return l.both(fmt.Sprintf(`"type": "reset_peer", "attributes": {"timeout": %d}`, after.Milliseconds()))
}

// LimitBandwidth limits the rate in both directions.
func (l *Link) LimitBandwidth(bytesPerSecond int) error {
	return l.both(fmt.Sprintf(`"type": "bandwidth", "attributes": {"rate": %d}`, max(1, bytesPerSecond>>10)))
}

// CloseAfterBytes closes each connection after afterBytes of responses, usually in the middle of one.
func (l *Link) CloseAfterBytes(afterBytes int) error {
	return l.add("downstream", fmt.Sprintf(`"type": "limit_data", "attributes": {"bytes": %d}`, afterBytes))
}

func (l *Link) both(toxic string) error {
	if err := l.add("upstream", toxic); err != nil {
		return err
	}
	return l.add("downstream", toxic)
}

func (l *Link) add(direction, toxic string) error {
	if _, err := l.proxy.Toxics.AddToxicJson(strings.NewReader(fmt.Sprintf(`{"stream": %q, %s}`, direction, toxic))); err != nil {
		return fmt.Errorf("add a fault to link %s: %w", l.proxy.Name, err)
	}
	return nil
}

// Restore removes all faults. Frozen connections are closed and their data is lost.
func (l *Link) Restore(ctx context.Context) error {
	l.proxy.Toxics.ResetToxics(ctx)
	if l.proxy.Enabled {
		return nil
	}
	return l.SetUpstream(l.proxy.Upstream)
}

// Close ends the link and all its connections.
func (l *Link) Close() { l.proxy.Stop() }
