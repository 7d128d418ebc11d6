package settings

import (
	"cmp"
	"fmt"
)

// Overrides are values from the command line. Each one that is set replaces the file's.
type Overrides struct {
	// DatabaseURL or URIFile replaces the file's address and login. The file's tls and pooling stay.
	DatabaseURL, URIFile string
	Table                Table
	Brokers              []string
	Topic                string
	Delivery             Delivery
	// Manifest is a file with an OutboxRelay, which replaces all but the file's connections.
	Manifest []byte
	// DatabaseOnly accepts settings without brokers and topic, for commands that publish nothing.
	DatabaseOnly bool
}

// ParseWith is Parse with overrides.
func ParseWith(data []byte, o Overrides) (Settings, error) {
	var s Settings
	if err := decode(data, &s); err != nil {
		return Settings{}, fmt.Errorf("parse settings: %w", err)
	}
	s.hash = Hash(data)
	if err := s.Fleet.checkNamespace(); err != nil {
		return Settings{}, fmt.Errorf("settings: %w", err)
	}
	return o.complete(s)
}

// WithoutFile returns the settings of a relay that has only flags. It does not protect its
// destination, because no flag could confirm a change of it.
func WithoutFile(o Overrides) (Settings, error) {
	return o.complete(Settings{
		Version: Version, Table: Table{Schema: "public", Name: "outbox"}, Destination: Destination{Protect: new(false)},
	})
}

func (o Overrides) complete(s Settings) (_ Settings, err error) {
	if o.Manifest != nil {
		s, err = s.withManifest(o.Manifest)
		if err != nil {
			return Settings{}, fmt.Errorf("manifest: %w", err)
		}
	}
	switch d := s.Database; {
	case o.URIFile != "":
		s.Database = Database{URIFile: o.URIFile, uriFlag: "--uri-file", TLS: d.TLS, Pooling: d.Pooling}
	case o.DatabaseURL != "":
		s.Database = Database{TLS: d.TLS, Pooling: d.Pooling}.WithURL(o.DatabaseURL)
	}
	s.Table, s.Topic = cmp.Or(o.Table, s.Table), cmp.Or(o.Topic, s.Topic)
	s.Delivery = cmp.Or(o.Delivery, s.Delivery)
	if len(o.Brokers) > 0 {
		s.Kafka.BootstrapServers = o.Brokers
	}
	s = s.withDefaults()
	if err := o.validate(s); err != nil {
		return Settings{}, fmt.Errorf("settings: %w", err)
	}
	return s, nil
}

func (o Overrides) validate(s Settings) error {
	if o.DatabaseOnly {
		// The placeholders only satisfy validation; s is a copy.
		s.Topic = cmp.Or(s.Topic, "unused")
		if len(s.Kafka.BootstrapServers) == 0 {
			s.Kafka.BootstrapServers = []string{"unused:9092"}
		}
	}
	return s.validate()
}
