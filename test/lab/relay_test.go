package lab

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// kindRelay makes a child process a whole relay: the project's store, publishers and
// pipeline.
const kindRelay = "relay"

// shortLease is short because tests wait for the leases of killed and frozen relays.
const shortLease = 3 * time.Second

// relaySettings is passed to the child process as JSON in relayVariable.
type relaySettings struct {
	Setup    setup
	Table    outbox.Table
	Database postgres.Config
	Broker   []string
}

const relayVariable = "LAB_RELAY"

// childRelay works until SIGTERM, and ends at once when its parent does.
func childRelay(ctx context.Context) error {
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // Stdin closes when the parent exits.
		os.Exit(0)
	}()
	var s relaySettings
	if err := json.Unmarshal([]byte(os.Getenv(relayVariable)), &s); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	fmt.Println("ready to be ended")
	db, err := postgres.Open(s.Database) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return err
	}
	defer db.Close()
	m, _ := settings.LookupPreset(s.Setup.Preset)
	store, err := newStore(db, sqlstore.Config{
		Table: s.Table, Mapping: m, Lease: shortLease, UsesSpares: s.Setup.Spares,
		Order: sqlstore.Order{ByKey: s.Setup.Ordered, OrdersTable: s.Setup.OrdersTable},
	})
	if err != nil {
		return err
	}
	if byShard, ok := store.(*shards.Store); ok {
		go byShard.Run(context.WithoutCancel(ctx), func(string, error) {}) // The exit of the process frees the shards.
	}
	headers, _ := headersOf(s.Setup.Preset)
	var producers []*publish.Producer
	for range s.Setup.Workers + 1 {
		p, err := publish.New(publish.Config{
			Kafka:    settings.Kafka{BootstrapServers: s.Broker, Compression: settings.CompressionNone},
			Topic:    topic,
			Headers:  headers,
			Ordered:  s.Setup.Ordered,
			RetryFor: 200 * time.Millisecond,
		})
		if err != nil {
			return err
		}
		defer p.Close()
		producers = append(producers, p)
	}
	config := pipeline.Config{
		Store: store, Capabilities: outbox.Capabilities(m), BatchSize: s.Setup.Batch, Ordered: s.Setup.Ordered, MaxClaimDuration: 4 * shortLease,
		CheckDatabase: func(ctx context.Context) error { return db.Pool().Ping(ctx) }, CheckBroker: producers[s.Setup.Workers].Probe,
		Diagnose: relay.Diagnose,
		Retry:    pipeline.RetryPolicy{MaxAttempts: 1000, Backoff: 10 * time.Millisecond, MaxBackoff: 100 * time.Millisecond},
	}
	for _, p := range producers[:s.Setup.Workers] {
		config.Publishers = append(config.Publishers, p)
	}
	pipeline.New(config).Run(ctx)
	return nil
}

// process is a relay that can be killed and frozen.
type process struct {
	*exec.Cmd
	// alive is the child's stdin. The child exits when it closes.
	alive io.Closer
}

// startRelay returns once the relay handles SIGTERM.
func startRelay(t *testing.T, s relaySettings) *process {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	text, err := json.Marshal(s)
	require.NoError(t, err)
	p := &process{Cmd: exec.Command(self)}
	p.Env = append(os.Environ(), childVariable+"="+kindRelay, relayVariable+"="+string(text))
	p.Stderr = os.Stderr
	p.alive, err = p.StdinPipe()
	require.NoError(t, err)
	stdout, err := p.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, p.Start())
	_, err = stdout.Read(make([]byte, 1))
	require.NoError(t, err)
	return p
}

func (p *process) signal(t *testing.T, s syscall.Signal) {
	t.Helper()
	require.NoError(t, p.Process.Signal(s))
}

// end sends a signal and waits for the exit.
func (p *process) end(t *testing.T, by syscall.Signal) {
	t.Helper()
	p.signal(t, by)
	err := p.Wait()
	if by == syscall.SIGKILL {
		require.EqualError(t, err, "signal: killed")
		return
	}
	require.NoError(t, err)
}

// setup is a relay configuration. The published events must not depend on it.
type setup struct {
	Preset string
	// Workers and Batch are per relay.
	Workers, Batch int
	// Ordered: by key. Pooled: behind PgBouncer in transaction mode.
	Ordered, Pooled bool
	// OrdersTable extends Ordered to events with different keys.
	OrdersTable bool
	// Spares lets one relay keep all shards. Otherwise both work.
	Spares bool
}

func (s setup) String() string {
	text := fmt.Sprintf("%s, %d workers, batches of %d", s.Preset, s.Workers, s.Batch)
	if s.OrdersTable {
		text += ", whole table"
	} else if s.Ordered {
		text += ", by key"
	}
	if s.Spares {
		text += ", with a spare"
	}
	if s.Pooled {
		text += ", transaction pooling"
	}
	return text
}
