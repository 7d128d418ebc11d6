package relay

import (
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func databaseConfig(s settings.Settings, name string) outbox.Config {
	return outbox.Config{
		URIFile: s.Database.URIFile, TLSMode: outbox.TLSMode(s.Database.TLS.Mode), CAFile: s.Database.TLS.CAFile,
		CertificateFile: s.Database.TLS.CertificateFile, PrivateKeyFile: s.Database.TLS.PrivateKeyFile,
		ApplicationName: clientName(name), Pooling: outbox.Pooling(s.Database.Pooling), MaxConnections: poolSize,
		Parts: outbox.Parts{
			Host: s.Database.Host, Port: s.Database.Port, Database: s.Database.Name,
			UsernameFile: s.Database.UsernameFile, PasswordFile: s.Database.PasswordFile,
		},
	}
}

// brokerConfig is for all producers of a relay, which share its Credentials.
func brokerConfig(s settings.Settings, name string) publish.Config {
	c := publish.Config{
		Servers: s.Kafka.BootstrapServers, Topic: s.Topic, ClientID: clientName(name),
		Compression: publish.Compression(strings.ToLower(string(s.Kafka.Compression))),
		Ordered:     s.Ordering.Mode == settings.OrderKey,
		// What takes longer than half a lease could not be recorded within it, if it
		// had to wait for another batch before.
		ReplicationTimeout: s.Lease() / 2,
	}
	if s.Mapping.Preset == settings.PresetDebezium {
		c.Headers = publish.Debezium
	}
	if t := s.Kafka.TLS; t != nil {
		c.TLS = &publish.TLS{
			Mode: publish.TLSMode(t.Mode), CAFile: t.CAFile, CertificateFile: t.CertificateFile, PrivateKeyFile: t.PrivateKeyFile,
		}
	}
	if a := s.Kafka.Authentication; a != nil {
		c.Authentication = &publish.Authentication{
			Mechanism: publish.Mechanism(a.Type), Username: a.Username, UsernameFile: a.UsernameFile, PasswordFile: a.PasswordFile,
			TokenFile: a.TokenFile, Extensions: a.Extensions,
		}
		if a.OAuth != nil {
			c.Authentication.OAuth = new(publish.OAuth(*a.OAuth))
		}
	}
	return c
}

func clientName(name string) string {
	if name == "" {
		return "relayfleet"
	}
	return "relayfleet " + name
}

func orderOf(s settings.Settings) rows.Order {
	return rows.Order{
		ByKey: s.Ordering.Mode == settings.OrderKey, Halt: s.Ordering.OnFailed == settings.Halt,
		ByPriority: s.Priority.Enabled, OldestPercent: s.Priority.OldestPercent,
	}
}

func retentionOf(r settings.Retention) *rows.Retention {
	if r.Policy != settings.RetentionDelete {
		return nil
	}
	return &rows.Retention{Window: time.Duration(r.SentSeconds) * time.Second, Statuses: r.Statuses}
}

func storeConfig(s settings.Settings, m outbox.Mapping) rows.Config {
	return rows.Config{Table: outbox.Table(s.Table), Mapping: m, Lease: s.Lease(), Order: orderOf(s), Retention: retentionOf(s.Retention)}
}
