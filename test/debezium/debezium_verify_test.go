//go:build verify

//verify:check ecosystem/debezium

package debezium

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// waitTimeout is more than any step takes on a busy machine.
const waitTimeout = 2 * time.Minute

// Topic, partition, key, value and headers must equal the router's byte for byte, except the
// headers in which Connect identifies its connector.
func TestMessagesMatchDebeziumRouter(t *testing.T) {
	service.Need(t)
	binary, err := relays.Build(t.Context(), t.TempDir(), relays.WithoutManager)
	require.NoError(t, err)
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	require.NoError(t, server.CreateRole(t.Context(), "relay"))
	cluster := kafka.StartForTest(t, kafka.Options{})
	for _, r := range Recordings {
		t.Run(r.Name, func(t *testing.T) {
			want, err := r.Load(".")
			require.NoError(t, err)
			require.Len(t, want, Count())
			for _, topic := range Topics {
				require.NoError(t, cluster.Admin().CreateTopic(t.Context(), admin.Topic{Name: topic, Partitions: Partitions, Replicas: 1}))
			}
			began := time.Now().Truncate(time.Millisecond)
			got := r.publishWithRelay(t, binary, server, cluster)
			for i := range want {
				require.False(t, got[i].At.Before(began), "the time of a message is that of its sending, as the router's")
				got[i].At = time.Time{}
				require.Equal(t, r.withoutContext(want[i]), got[i])
			}
			for _, topic := range Topics {
				require.NoError(t, cluster.Admin().DeleteTopic(t.Context(), topic))
			}
		})
	}
}

// withoutContext takes away the headers that name the connector, its task and its run.
func (r Recording) withoutContext(m Message) Message {
	if r.NoContextHeaders {
		return m
	}
	m.Headers = slices.DeleteFunc(m.Headers, func(h Header) bool { return strings.HasPrefix(h.Key, "__debezium.context.") })
	return m
}

// publishWithRelay publishes the rows with a relay and returns the messages.
func (r Recording) publishWithRelay(t *testing.T, binary string, server *pgserver.Server, cluster *kafka.Cluster) []Message {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	conn, err := server.Connect(ctx, "postgres")
	require.NoError(t, err)
	defer conn.Close(ctx)
	require.NoError(t, r.CreateTable(ctx, conn))
	require.NoError(t, r.Insert(ctx, conn))
	_, err = conn.Exec(ctx, tablesql.Grants(r.Table(), settings.PresetDebezium.Mapping(), "relay"))
	require.NoError(t, err)

	process, err := relays.Start(relays.Options{Binary: binary, Dir: t.TempDir(), Name: "relay", Settings: r.settings(t, server, cluster)})
	require.NoError(t, err)
	defer func() {
		require.NoError(t, process.Signal(syscall.SIGTERM))
		code, err := process.Wait(ctx)
		require.NoError(t, err)
		require.Zero(t, code)
	}()
	messages, err := Read(ctx, cluster.Addresses(), Count())
	output, _ := process.Output()
	require.NoError(t, err, output)
	requireSent(t, conn, r.Table())
	return messages
}

func requireSent(t *testing.T, conn *pgx.Conn, table outbox.Table) {
	t.Helper()
	require.Eventually(t, func() bool {
		var left int
		require.NoError(t, conn.QueryRow(t.Context(), "SELECT count(*) FROM "+pgx.Identifier{table.Name}.Sanitize()+" WHERE status <> 'SENT'").Scan(&left))
		return left == 0
	}, waitTimeout, 20*time.Millisecond)
}

func (r Recording) settings(t *testing.T, server *pgserver.Server, cluster *kafka.Cluster) settings.Settings {
	t.Helper()
	uri, _, _ := strings.Cut(server.URL("postgres", "relay"), "?")
	file := filepath.Join(t.TempDir(), "uri")
	require.NoError(t, os.WriteFile(file, []byte(uri), 0o600))
	s := settings.Settings{
		Fleet: settings.Fleet{Namespace: "shop", Name: r.Name, UID: "uid"}, Table: settings.Table(r.Table()),
		Mapping:     settings.Mapping{Preset: settings.PresetDebezium},
		Destination: settings.Destination{Protect: new(false)},
		Ordering:    settings.Ordering{Mode: settings.OrderNone},
		Database:    settings.Database{URIFile: file, TLS: settings.TLS{CAFile: server.CAFile()}},
		Kafka:       settings.Kafka{BootstrapServers: cluster.Addresses()},
	}
	if r.Placement != "" {
		for placed := range strings.SplitSeq(r.Placement, ",") {
			parts := strings.Split(placed, ":")
			s.Mapping.Headers = append(s.Mapping.Headers, settings.HeaderColumn{Column: parts[0], Name: parts[len(parts)-1]})
			if len(parts) == 2 {
				s.Mapping.Headers[len(s.Mapping.Headers)-1].Name = parts[0]
			}
		}
	}
	return s
}
