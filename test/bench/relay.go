package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

var outboxTable = outbox.Table{Schema: "public", Name: "outbox"}

const insertEvents = `INSERT INTO outbox (event_id, key, payload)
	SELECT * FROM unnest($1::uuid[], $2::text[], $3::bytea[])`

// isQueued matches the rows of a Queue table that are neither FAILED nor blocked.
const isQueued = "failed_at IS NULL AND next_attempt_at IS NULL"

// createOutbox makes the preset's table with its own indexes.
func (s *services) createOutbox(ctx context.Context) error {
	ddl, err := tablesql.Essentials("Relayfleet", outboxTable)
	if err != nil {
		return err
	}
	return s.exec(ctx, ddl, tablesql.Grants(outboxTable, settings.PresetRelayfleet.Mapping(), relayRole), "GRANT SELECT ON SEQUENCE outbox_id_seq TO "+relayRole)
}

// The names of the two ways of claiming.
const (
	rowsName   = "relay, rows"
	shardsName = "relay, shards"
)

// relayProcess is one relay process.
type relayProcess struct {
	binary string
	title  string
	// number distinguishes the relays of one measurement.
	number  int
	table   outbox.Table
	mapping settings.Mapping
	// ordering is that of the settings; the zero value is the preset's default.
	ordering settings.Ordering
	delivery settings.Delivery
	// wakeUp with the mode Poll also leaves a Queue table without the trigger.
	wakeUp settings.WakeUp
	// batchSize is 0 for the default, and brokers is nil for the cluster's own addresses.
	batchSize int
	brokers   []string
	// registryURL makes the relay encode orders as Avro.
	registryURL string
	// profiles is the directory for CPU profiles, or "".
	profiles string
	// relay and metricsAddress are those of the latest start.
	relay          *relays.Relay
	metricsAddress string
}

// newRelayProcess builds the program that relay pods run, and returns a relay that claims rows.
func newRelayProcess(ctx context.Context, dir string, buildFlags ...string) (*relayProcess, error) {
	// relays.Build would leave out the symbols that perf needs.
	binary := filepath.Join(dir, "relayfleet")
	build := slices.Concat([]string{"go", "build", "-o", binary, relays.WithoutManager}, buildFlags, []string{"github.com/relayfleet/relayfleet"})
	err := service.Run(ctx, nil, "", nil, build...)
	return &relayProcess{
		binary: binary, title: rowsName, table: outboxTable,
		mapping: settings.Mapping{Preset: settings.PresetRelayfleet}, ordering: settings.Ordering{Mode: settings.OrderNone},
	}, err
}

// byShard returns another relay of the same binary, with preset Queue.
func (o *relayProcess) byShard(title string) *relayProcess {
	return &relayProcess{
		binary: o.binary, title: title, table: o.table, mapping: settings.Mapping{Preset: settings.PresetQueue}, profiles: o.profiles,
	}
}

func (o *relayProcess) name() string                    { return o.title }
func (*relayProcess) serverSettings() map[string]string { return nil }

func (o *relayProcess) insert() string {
	if o.registryURL != "" {
		return insertOrders
	}
	return strings.Replace(insertEvents, outboxTable.Name, o.table.SQL(), 1)
}

func (o *relayProcess) prepare(ctx context.Context, s *services) (int, error) {
	if !o.mapping.ByShard() {
		return 0, s.createOutbox(ctx)
	}
	use := schema.Use{ExactlyOnce: o.delivery == settings.ExactlyOnce}
	use.Order.OrdersTable = o.ordering.OrdersTable()
	ddl, err := tablesql.Print(string(o.mapping.Preset), o.table, relayRole, use)
	if err != nil {
		return 0, err
	}
	if o.wakeUp.Mode == settings.WakeUpPoll {
		ddl += "DROP TRIGGER relayfleet_wake ON " + o.table.SQL()
	}
	return 0, s.exec(ctx, ddl)
}

func (o *relayProcess) kill(ctx context.Context) error {
	if o.relay == nil {
		return nil
	}
	if err := o.relay.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	_, err := o.relay.Wait(ctx)
	return err
}

func (o *relayProcess) start(_ context.Context, s *services) (err error) {
	uri, err := s.uriFile(relayRole)
	if err != nil {
		return err
	}
	brokers := o.brokers
	if brokers == nil {
		brokers = s.cluster.Addresses()
	}
	var registry *settings.SchemaRegistry
	if o.registryURL != "" {
		registry = &settings.SchemaRegistry{URL: o.registryURL}
	}
	return o.launch(s.dir, settings.Settings{
		SchemaRegistry:       registry,
		Fleet:                settings.Fleet{Namespace: "bench", Name: o.table.Name},
		Table:                settings.Table(o.table),
		Mapping:              o.mapping,
		Topic:                s.topic,
		LeaseDurationSeconds: int(lease.Seconds()),
		Destination:          settings.Destination{Protect: new(false)},
		Ordering:             o.ordering,
		Delivery:             o.delivery,
		WakeUp:               o.wakeUp,
		BatchSize:            o.batchSize,
		Database:             settings.Database{URIFile: uri, TLS: settings.TLS{CAFile: s.server.CAFile()}},
		Kafka:                settings.Kafka{BootstrapServers: brokers, Compression: codec},
	})
}

func (o *relayProcess) launch(dir string, with settings.Settings) error {
	port, err := service.FreePorts(1)
	if err != nil {
		return err
	}
	o.metricsAddress = net.JoinHostPort(service.Loopback, strconv.Itoa(port))
	o.relay, err = relays.Start(relays.Options{
		Binary: o.binary, Dir: dir, Name: fmt.Sprintf("relay-%d", o.number), Settings: with, Environment: o.profileEnvironment(),
		MetricsAddress: o.metricsAddress,
	})
	return err
}

func (o *relayProcess) settled(ctx context.Context, s *services) error {
	if o.mapping.ByShard() {
		return s.awaitNone(ctx, o.table, isQueued)
	}
	return s.awaitNone(ctx, o.table, "status IN ('READY', 'INPROGRESS')")
}

func (o *relayProcess) processes() []service.Process {
	if o.relay == nil {
		return nil
	}
	process, _ := service.Find(o.relay.PID()) // The zero value stands for an exited process.
	return []service.Process{process}
}

func (o *relayProcess) stop(ctx context.Context) error {
	if o.relay == nil || !o.relay.Running() {
		return nil
	}
	if err := o.relay.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	code, err := o.relay.Wait(ctx)
	if err != nil || code == 0 {
		return err
	}
	output, _ := o.relay.Output() // Best effort, for the error text.
	return fmt.Errorf("the relay ended with %d: %s", code, output[max(0, len(output)-2000):])
}

// awaitNone waits until no row matches. It polls slowly, to keep its own cost out of the
// measurement.
func (s *services) awaitNone(ctx context.Context, table outbox.Table, where string) error {
	deadline := time.Now().Add(10 * progressTimeout)
	for {
		var unsent bool
		err := s.pool.QueryRow(ctx, "SELECT EXISTS (SELECT 1 FROM "+table.SQL()+" WHERE "+where+")").Scan(&unsent)
		if err != nil {
			return fmt.Errorf("wait for unsent rows: %w", err)
		}
		if !unsent {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("wait for unsent rows: %w", os.ErrDeadlineExceeded)
		}
		if err := service.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

func (s *services) settleRate(ctx context.Context) (perSecond float64, err error) {
	err = s.pool.QueryRow(ctx, `
		SELECT count(*) FILTER (WHERE sent_at > (SELECT min(sent_at) FROM outbox)) / extract(epoch FROM max(sent_at) - min(sent_at))::float8
		FROM outbox WHERE status = 'SENT'`).Scan(&perSecond)
	if err != nil {
		return 0, fmt.Errorf("compute the rate: %w", err)
	}
	return perSecond, nil
}
