package relay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const secured = `
version: 2
fleet: {namespace: shop, name: orders}
table: {schema: public, name: outbox}
topic: orders.events
database:
  uriFile: /database/uri
  tls: {mode: VerifyCA, caFile: /database/ca, certificateFile: /database/certificate, privateKeyFile: /database/key}
kafka:
  bootstrapServers: ["kafka:9093"]
  compression: Zstd
  partitioner: CRC32
  tls: {caFile: /kafka/ca, certificateFile: /kafka/certificate, privateKeyFile: /kafka/key}
`

func parse(t *testing.T, text string) settings.Settings {
	t.Helper()
	s, err := settings.Parse([]byte(secured + text))
	require.NoError(t, err)
	return s
}

func TestConnectionsUseTheSettings(t *testing.T) {
	s := parse(t, "  authentication: {type: SCRAM-SHA-512, usernameFile: /kafka/username, passwordFile: /kafka/password}\n")
	require.Equal(t, publish.Config{
		Kafka: settings.Kafka{
			BootstrapServers: []string{"kafka:9093"},
			Compression:      settings.Zstd,
			Partitioner:      settings.CRC32,
			TLS: &settings.TLS{
				Mode: settings.TLSVerifyFull, CAFile: "/kafka/ca", CertificateFile: "/kafka/certificate", PrivateKeyFile: "/kafka/key",
			},
			Authentication: &settings.Authentication{
				Type: settings.ScramSHA512, UsernameFile: "/kafka/username", PasswordFile: "/kafka/password",
			},
		},
		Topic:              "orders.events",
		Ordered:            true,
		ClientID:           "relayfleet a",
		ReplicationTimeout: 15 * time.Second,
	}, brokerConfig(s, "a"))
	require.Equal(t, postgres.Config{
		Database: settings.Database{
			URIFile: "/database/uri",
			Pooling: settings.PoolingSession,
			TLS: settings.TLS{
				Mode:            settings.TLSVerifyCA,
				CAFile:          "/database/ca",
				CertificateFile: "/database/certificate",
				PrivateKeyFile:  "/database/key",
			},
		},
		ApplicationName: "relayfleet a",
		MaxConnections:  6,
		ByShard:         true,
		Lease:           30 * time.Second,
	}, databaseConfig(s, "a"))
}

func TestPartsAndTokenFileReachTheConnections(t *testing.T) {
	s := parse(t, "  authentication: {type: OAUTHBEARER, tokenFile: /t, extensions: {a: b}}\n")
	require.Equal(t, &settings.Authentication{Type: settings.OAuthBearer, TokenFile: "/t", Extensions: map[string]string{"a": "b"}},
		brokerConfig(s, "").Authentication)
	s.Database = settings.Database{Host: "db", Port: 1, Name: "shop", UsernameFile: "/u", PasswordFile: "/p"}
	require.Equal(t, s.Database, databaseConfig(s, "").Database)
}

// Every mechanism and mode that settings take is one that publish takes too.
func TestEveryLoginCanBeOpened(t *testing.T) {
	for _, login := range []string{
		"{type: PLAIN, username: relay, passwordFile: /p}", "{type: SCRAM-SHA-256, username: relay, passwordFile: /p}",
		"{type: SCRAM-SHA-512, username: relay, passwordFile: /p}",
		"{type: OAUTHBEARER, oauth: {tokenEndpoint: \"https://login.example/token\", clientID: relay, clientSecretFile: /p, scope: s, audience: a, caFile: /c}}",
	} {
		for _, mode := range []settings.TLSMode{settings.TLSVerifyFull, settings.TLSVerifyCA, settings.TLSRequire} {
			s := parse(t, "  authentication: "+login+"\n")
			s.Kafka.TLS.Mode = mode
			_, err := publish.New(brokerConfig(s, ""))
			require.NoError(t, err)
		}
	}
	for _, compression := range []settings.Compression{settings.LZ4, settings.Zstd, settings.Gzip, settings.CompressionNone} {
		s := parse(t, "")
		s.Kafka.Compression = compression
		_, err := publish.New(brokerConfig(s, ""))
		require.NoError(t, err)
	}
}

// Relays with different hashes never claim together, so a change of delivery is a handover.
func TestDeliveryChangesTheConfigHash(t *testing.T) {
	config := func(text string) shards.Config {
		s := parse(t, "mapping: {preset: Queue}\n"+text)
		return shards.Config(storeConfig(s, s.TableMapping()))
	}
	require.True(t, config("delivery: ExactlyOnce").ExactlyOnce)
	require.NotEqual(t, config("").ConfigHash(), config("delivery: ExactlyOnce").ConfigHash())
	require.Equal(t, config("").ConfigHash(), config("delivery: AtLeastOnce").ConfigHash())
}

func TestKeyEncodingJoinsTheConfigHash(t *testing.T) {
	hashes := func(encoding, versions string) [2]uint32 {
		s := parse(t, "encoding: {"+encoding+"}\nschemaRegistry: {url: 'http://registry', versions: {"+versions+"}}")
		config := storeConfig(s, s.TableMapping())
		return [2]uint32{shards.Config(config).ConfigHash(), rows.Config(config).ConfigHash()}
	}
	require.Equal(t, hashes("", ""), hashes("key: Plain, value: JSONString", "orders-key: 2"))
	require.Equal(t, hashes("key: Avro", ""), hashes("key: Avro", "orders-key: 1, orders-value: 2"))
	var seen []uint32
	for _, both := range [][2]uint32{
		hashes("", ""), hashes("key: JSON", ""), hashes("key: JSONWithSchema", ""), hashes("key: Avro", ""), hashes("key: Avro", "orders-key: 2"),
	} {
		require.NotContains(t, seen, both[0])
		require.NotContains(t, seen, both[1])
		seen = append(seen, both[:]...)
	}
}

func TestOnlyExactlyOnceCountsEventsInDoubt(t *testing.T) {
	for delivery, want := range map[string][]pipeline.Notice{"AtLeastOnce": nil, "ExactlyOnce": {pipeline.InDoubtCounted{Total: 3}}} {
		var notices []pipeline.Notice
		r, err := Open(parse(t, "mapping: {preset: Queue}\ndelivery: "+delivery), Options{Observer: func(notice pipeline.Notice) {
			if _, ok := notice.(pipeline.InDoubtCounted); ok {
				notices = append(notices, notice)
			}
		}})
		require.NoError(t, err)
		r.observe(pipeline.BacklogSampled{Backlog: event.Backlog{InDoubt: 3}})
		r.Close()
		require.Equal(t, want, notices, delivery)
	}
}

func TestLimitsNameMissingCapabilities(t *testing.T) {
	for preset, want := range map[settings.Preset][]string{
		settings.PresetRelayfleet:  nil,
		settings.PresetLab:         {"attempts", "failed", "age", "token"},
		settings.PresetStatusCodes: nil,
		settings.PresetToken:       nil,
		settings.PresetDebezium:    {"age"},
	} {
		got := MissingFeatures(settings.Settings{Mapping: settings.Mapping{Preset: preset}})
		require.Equal(t, want, got, preset)
	}
	without := settings.Mapping{Preset: settings.PresetRelayfleet, Columns: settings.Columns{Attempts: new("")}}
	got := MissingFeatures(settings.Settings{Mapping: without})
	require.Equal(t, []string{"attempts"}, got)
}
