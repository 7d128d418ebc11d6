package shards_test

import (
	"testing"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/conformance"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestConformance(t *testing.T) {
	conformance.Run(t, conformance.Subject{
		Preset: settings.PresetQueue,
		Open: func(t *testing.T, db *outbox.DB, config sqlstore.Config) conformance.Store {
			return openStore(t, db, config)
		},
		ExpireLeases: func(t *testing.T, o *conformance.Outbox) { o.TerminateLockHolders(t) },
	})
}
