package relay

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// OpenDoctor returns the schema checker of the configured table. It uses the relay's role, or the URI in
// adminURIFile if that is set. It does not connect yet.
func OpenDoctor(s settings.Settings, adminURIFile string) (doctor *schema.Doctor, closeAll func(), err error) {
	mapping, err := mappingOf(s)
	if err != nil {
		return nil, nil, err
	}
	config := databaseConfig(s, "schema")
	if adminURIFile != "" {
		config = schema.AdminConfig(config, adminURIFile)
		s.Database.Pooling = settings.PoolingSession
	}
	db, err := outbox.Open(config)
	if err != nil {
		return nil, nil, fmt.Errorf("open database: %w", err)
	}
	return newDoctor(s, db, mapping), db.Close, nil
}
