package publish

import (
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// Redirect makes a producer that is configured for other servers connect to these, without TLS or a
// login. It must precede the first use of the producer, so that the configured names are never
// resolved.
func (p *Producer) Redirect(servers []string) (err error) {
	c := p.config.forWire()
	c.BootstrapServers, c.TLS, c.Authentication = servers, nil, nil
	p.connector, err = wire.NewConnector(c, wire.NewCredentials(c))
	return err
}

// RecordBufferSize returns how much of the session's record buffer is in use, and how many bytes
// the buffer keeps for headers.
func (p *Producer) RecordBufferSize() (used, headerBytes int) {
	b := p.session.records
	return len(b.records) + len(b.headers.headers) + len(b.headers.values), cap(b.headers.values)
}

// ForgetFailures ends the pause in which a failing topic or partition gets no request.
func (p *Producer) ForgetFailures() {
	h := &p.config.Cluster.topics
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.byName {
		clear(t.failures)
	}
}

// AssumeWideLink sets the window as a few quick rounds would, so that the first round may be full.
func (p *Producer) AssumeWideLink() { p.config.Cluster.window.measured = maxRoundBytes }

// AssumeUnknownLink gives the window the size that a new relay has.
func (p *Producer) AssumeUnknownLink() { p.config.Cluster.window.measured = 0 }
