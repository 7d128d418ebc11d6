package relay

import (
	"context"
	"errors"
	"fmt"

	"github.com/relayfleet/relayfleet/relay/compare"
	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Compare compares the newest records of the fleet's topics with those that its relays would send.
// It changes nothing.
func Compare(ctx context.Context, s settings.Settings, options compare.Options) (compare.Report, error) {
	config := databaseConfig(s, "compare")
	config.StatementTimeout, config.MaxConnections = searchTimeout, 1
	config.Lease, config.ByShard = 0, false // The command holds no claim and no shard.
	db, err := postgres.Open(config)        //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return compare.Report{}, fmt.Errorf("open database: %w", err)
	}
	defer db.Close()
	table, err := sqlstore.NewLookup(ctx, db, outbox.Table(s.Table), s.TableMapping())
	var missingColumns error
	if p, ok := errors.AsType[*problem.Problem](err); ok && p.Code == problem.ColumnsMissing {
		missingColumns = err
	} else if err != nil {
		return compare.Report{}, fmt.Errorf("read the table: %w", err)
	}
	kafka, err := publish.NewReader(brokerConfig(s, "compare"))
	if err != nil {
		return compare.Report{}, fmt.Errorf("open broker: %w", err)
	}
	defer kafka.Close()
	return compare.Run(ctx, compare.Config{
		Options: options, Settings: s, Table: table, MissingColumns: missingColumns, Kafka: kafka, NewRegistry: unobservedRegistry,
	})
}

// unobservedRegistry returns a schema registry client without logs or metrics. Its failures still
// show as encoding errors of events.
func unobservedRegistry(s settings.Settings) (*registry.Registry, error) {
	if s.SchemaRegistry == nil {
		return nil, nil //nolint:nilnil // Encoders take nil for no registry.
	}
	return registry.New(registry.Config{
		SchemaRegistry: *s.SchemaRegistry, Encoding: s.Encoding, Topic: s.Topic, MaxBackoff: s.Retry.MaxBackoff(),
		Changed: func(*problem.Problem) {}, UsedEarlierVersion: func() {}, ReloadFailed: func(error) {},
	})
}
