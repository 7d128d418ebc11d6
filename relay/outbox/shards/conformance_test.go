package shards_test

import (
	"testing"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

func conformanceSubject() outboxtest.Subject {
	return outboxtest.Subject{
		Preset: settings.PresetQueue,
		Open: func(t *testing.T, db *postgres.DB, config sqlstore.Config) outboxtest.Store {
			return openStore(t, db, config)
		},
		ExpireLeases: func(t *testing.T, o *outboxtest.Outbox) { o.TerminateLockHolders(t) },
	}
}

func TestConformance(t *testing.T) {
	outboxtest.Run(t, conformanceSubject())
}

func TestStoreGoesByTheDatabasesClock(t *testing.T) {
	t.Parallel()
	outboxtest.RunWithSteppedClock(t, conformanceSubject())
}
