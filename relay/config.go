package relay

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func databaseConfig(s settings.Settings, name string) postgres.Config {
	c := postgres.Config{
		Database:        s.Database,
		ApplicationName: clientName(name),
		MaxConnections:  poolSize,
		Lease:           s.Lease(),
		ByShard:         s.Mapping.ByShard(),
	}
	if c.ByShard {
		c.MaxConnections-- // Leave one connection for the session that holds the shard locks.
	}
	return c
}

func brokerConfig(s settings.Settings, name string) publish.Config {
	c := publish.Config{
		Kafka: s.Kafka, Topic: s.Topic, ClientID: clientName(name),
		Ordered: s.Ordering.IsOn(),
		// The broker gets only half of the lease to replicate a batch. The batch may first wait for
		// another one, and its outcome must still be recorded before the lease ends.
		ReplicationTimeout: s.Lease() / 2,
	}
	if s.Mapping.Preset == settings.PresetDebezium {
		c.Headers = publish.Debezium
	}
	return c
}

func clientName(name string) string {
	if name == "" {
		return "relayfleet"
	}
	return "relayfleet " + name
}

func orderOf(s settings.Settings) sqlstore.Order {
	return sqlstore.Order{
		ByKey: s.Ordering.IsOn(), OrdersTable: s.Ordering.OrdersTable(), Halt: s.Ordering.OnFailed == settings.Halt,
		ByPriority: s.Priority.Enabled, OldestPercent: s.Priority.OldestPercent,
	}
}

func retentionOf(r settings.Retention) *sqlstore.Retention {
	if r.Policy != settings.RetentionDelete {
		return nil
	}
	return &sqlstore.Retention{Window: time.Duration(r.SentSeconds) * time.Second, Statuses: r.Statuses}
}

func storeConfig(s settings.Settings, m outbox.Mapping) sqlstore.Config {
	return sqlstore.Config{
		Table: outbox.Table(s.Table), Mapping: m, Lease: s.Lease(), Order: orderOf(s), Retention: retentionOf(s.Retention),
		ExactlyOnce: s.Delivery == settings.ExactlyOnce, KeyFormat: s.KeyFormat(),
	}
}

// MissingFeatures lists the optional features that the table lacks, such as a FAILED status, for
// the relay's status report.
func MissingFeatures(s settings.Settings) []string {
	m := s.TableMapping()
	var missing []string
	table := outbox.Capabilities(m)
	for _, capability := range []struct {
		name    string
		present bool
	}{
		{report.LimitAttempts, table.HasAttempts},
		{report.LimitFailed, table.HasFailedStatus},
		{report.LimitAge, table.HasCreatedAt},
		{report.LimitToken, table.HasClaimToken || m.ByShard()},
	} {
		if !capability.present {
			missing = append(missing, capability.name)
		}
	}
	return missing
}
