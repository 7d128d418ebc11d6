package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/relays"
)

// processes is a fleet of two relays without Kubernetes.
type processes struct {
	stack    *stack.Stack
	setup    Setup
	faults   *load.Faults
	settings settings.Settings
	// killed counts the killed relays, which are the first ones of started.
	killed int

	mu      sync.Mutex
	started []*relays.Relay
}

func (p *processes) start(_ context.Context, database stack.Database) error {
	uri, _, _ := strings.Cut(database.URL, "?")
	uriFile := filepath.Join(p.stack.Dir(), "uri")
	if err := os.WriteFile(uriFile, []byte(uri), 0o600); err != nil {
		return err
	}
	p.settings = settings.Settings{
		Fleet: settings.Fleet{Namespace: p.setup.Name, Name: "orders"}, Table: settings.Table(table), Topic: p.setup.Topic,
		BatchSize: batchSize, LeaseDurationSeconds: int(p.setup.lease().Seconds()), Delivery: p.setup.delivery(),
		Mapping:  settings.Mapping{Preset: p.setup.Preset},
		Ordering: settings.Ordering{Mode: p.setup.ordering()},
		Database: settings.Database{URIFile: uriFile, TLS: settings.TLS{CAFile: p.stack.Database().CAFile()}},
		Kafka:    settings.Kafka{BootstrapServers: p.stack.Admin().Addresses},
	}
	return errors.Join(p.add(), p.add())
}

func (p *processes) add() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	name := fmt.Sprintf("relay-%d", len(p.started)+1)
	relay, err := relays.Start(relays.Options{Binary: p.stack.Binary, Dir: p.stack.Dir(), Name: name, Settings: p.settings})
	if err != nil {
		return err
	}
	p.faults.Listen(name, relay.Output)
	p.started = append(p.started, relay)
	return nil
}

func (p *processes) all() []*relays.Relay {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.started
}

func (p *processes) state(ctx context.Context) (fleetState, error) {
	state := fleetState{desired: 2, decision: "-"}
	for _, relay := range p.all() {
		if ready, _ := relay.Ready(ctx); ready { // One that does not answer is not ready.
			state.ready++
		} else {
			state.detail, _ = relay.Output()
		}
	}
	return state, nil
}

func (p *processes) killOne(ctx context.Context) (exitCode int, err error) {
	relay := p.all()[p.killed]
	if err := relay.Signal(syscall.SIGKILL); err != nil {
		return 0, err
	}
	exitCode, err = relay.Wait(ctx)
	if err != nil {
		return 0, err
	}
	p.killed++
	return exitCode, p.add()
}

// problems reads the relays' reports, from which an operator would make the status.
func (p *processes) problems(ctx context.Context) (found []string, err error) {
	for _, relay := range p.all()[p.killed:] {
		r, err := relay.Report(ctx)
		if err != nil {
			return nil, err
		}
		for _, text := range problemsIn(r) {
			found = append(found, relay.Name+": "+text)
		}
	}
	return found, nil
}

func problemsIn(r report.Report) (found []string) {
	for _, health := range []report.Health{r.Database, r.Schema, r.Table, r.Broker} {
		if health.Code != problem.OK {
			found = append(found, string(health.Code))
		}
	}
	if r.Publishing.IsNotPublishing() {
		found = append(found, string(r.Publishing.Code))
	}
	if r.Ownership != nil && r.Ownership.CannotRecord {
		found = append(found, "DestinationUnprotected")
	}
	return found
}

func (p *processes) close() {
	for _, relay := range p.all() {
		_ = relay.Signal(syscall.SIGKILL) // It ends with this process at the latest.
	}
}
