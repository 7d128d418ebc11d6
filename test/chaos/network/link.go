// Package network is the way between relays and their servers, for tests that disturb it.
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

// Link is the way from relays to one server. It passes everything on
// until it is told otherwise; Mend ends whatever it was told.
type Link struct{ proxy *toxiproxy.Proxy }

// NewLink makes a link on loopback that leads nowhere before LeadTo.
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

// LeadTo makes the link lead to another server; its connections end.
func (l *Link) LeadTo(address string) error {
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

// Freeze lets nothing pass any more; connections stay, as when a machine vanishes.
func (l *Link) Freeze() error { return l.both(`"type": "timeout", "attributes": {"timeout": 0}`) }

// Hold keeps whatever the relays send, and Mend delivers it.
func (l *Link) Hold() error {
	return l.add("upstream", fmt.Sprintf(`"type": "latency", "attributes": {"latency": %d}`, (24*time.Hour).Milliseconds()))
}

// Delay makes everything take longer, each way, by up to jitter more or less.
func (l *Link) Delay(by, jitter time.Duration) error {
	return l.both(fmt.Sprintf(`"type": "latency", "attributes": {"latency": %d, "jitter": %d}`, by.Milliseconds(), jitter.Milliseconds()))
}

// Reset ends each connection with a TCP reset that long after its next byte.
func (l *Link) Reset(after time.Duration) error {
	return l.both(fmt.Sprintf(`"type": "reset_peer", "attributes": {"timeout": %d}`, after.Milliseconds()))
}

// Narrow lets only so many bytes pass in a second, each way.
func (l *Link) Narrow(bytesPerSecond int) error {
	return l.both(fmt.Sprintf(`"type": "bandwidth", "attributes": {"rate": %d}`, max(1, bytesPerSecond>>10)))
}

// Break ends each connection after it has carried so many bytes to the relay: in the
// middle of an answer.
func (l *Link) Break(afterBytes int) error {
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
		return fmt.Errorf("disturb link %s: %w", l.proxy.Name, err)
	}
	return nil
}

// Mend makes the link as it was. Connections that were frozen end: what they have not
// carried is lost, as after any long interruption.
func (l *Link) Mend(ctx context.Context) error {
	l.proxy.Toxics.ResetToxics(ctx)
	if l.proxy.Enabled {
		return nil
	}
	return l.LeadTo(l.proxy.Upstream)
}

// Close ends the link and all its connections.
func (l *Link) Close() { l.proxy.Stop() }
