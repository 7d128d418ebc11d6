package rows_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
)

func conformanceSubject() outboxtest.Subject {
	return outboxtest.Subject{
		Preset: settings.PresetRelayfleet,
		Open: func(t *testing.T, db *postgres.DB, config sqlstore.Config) outboxtest.Store {
			store, err := rows.New(db, rows.Config(config))
			require.NoError(t, err)
			return store
		},
		ExpireLeases: func(_ *testing.T, o *outboxtest.Outbox) {
			o.Exec("UPDATE outbox SET lease_until = now() WHERE status = 'INPROGRESS'")
		},
	}
}

func TestConformance(t *testing.T) {
	t.Parallel()
	outboxtest.Run(t, conformanceSubject())
}

func TestStoreGoesByTheDatabasesClock(t *testing.T) {
	t.Parallel()
	outboxtest.RunWithSteppedClock(t, conformanceSubject())
}
