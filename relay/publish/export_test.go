package publish

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Redirect opens a session that is set up for the configured servers but connects
// to others. The configured names are never resolved: an unarmed gate dials nothing,
// and they are replaced before it is armed.
func (p *Producer) Redirect(ctx context.Context, servers []string, deadline *event.Deadline) error {
	s, err := newSession(p.config, &login{}, &p.pauses, &p.helpers)
	if err != nil {
		return err
	}
	p.session, p.config.Servers, s.config.Servers = s, servers, servers
	if err := s.client.RefreshBrokers(servers); err != nil {
		return err
	}
	s.gate.arm(deadline)
	if err := s.begin(ctx); err != nil {
		return err
	}
	return s.identify(ctx)
}
