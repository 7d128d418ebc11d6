package roundtrips

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/testfleet"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	// lease is a third of the default. A relay waits this long for the answer to a statement, whatever
	// its lease is.
	lease      = 10 * time.Second
	batchSize  = 8
	partitions = 2
	// maxRecordBytes is the limit of each topic.
	maxRecordBytes = 8000
)

// fleet is one run of the scenario, with its own database, topic and relays.
type fleet struct {
	*testfleet.Fleet
	*site
	// target is nil in a run without a fault.
	target *faultCase
	// events are in the order of their commits.
	events []event
	// mayPass has the ids of the events that another partition may take from the batch of the
	// refused event. While it is set, awaitRows counts only the other rows, once they are held up.
	mayPass []string
	// slowest is the longest that events have waited, from their commit or a later fault.
	slowest time.Duration

	// mu guards the rest, and the fields of each relay. Every round trip takes it, so holding it holds
	// all requests.
	mu     sync.Mutex
	relays []*relay
	phase  string
	trace  []passage
	// struckAt is zero until the fault strikes. crashedAt is zero until the scenario kills a relay.
	struckAt, crashedAt time.Time
	// struckEvents are the ids of the events in the request that the fault has struck.
	struckEvents map[string]bool
	// crashOn is the id of the event whose sender the scenario kills.
	crashOn string
	// refusedPart has the ids of the events that were in one record batch with the refused one.
	refusedPart map[string]bool
}

// relay is a process with its own proxies.
type relay struct {
	*relays.Relay
	database, broker   *testnet.RoundTripProxy
	isKilled, isFrozen bool
	// isStopping is set before the scenario sends SIGTERM.
	isStopping bool
	// hasClaimed is reset by a freeze.
	hasClaimed bool
}

func (r *relay) isWorking() bool { return !r.isKilled && !r.isFrozen && !r.isStopping }

// newFleet returns a fleet that needs remove even after an error.
func (s *site) newFleet(ctx context.Context, target *faultCase) (f *fleet, err error) {
	f = &fleet{Fleet: s.configure(testfleet.NewName("fleet")), site: s, target: target, refusedPart: map[string]bool{}, struckEvents: map[string]bool{}}
	if target != nil && target.lease > 0 {
		f.SetLease(target.lease)
	}
	f.Dir, err = os.MkdirTemp("", "relayfleet-"+f.Name)
	if err != nil {
		return f, err
	}
	if _, err := s.admin.Exec(ctx, "CREATE DATABASE "+f.Name+" TEMPLATE "+pgx.Identifier{s.mode.name}.Sanitize()); err != nil {
		return f, err
	}
	owner, err := pgxpool.New(ctx, databaseURI("postgres", s.server.Address(), f.Name)+"?sslmode=disable")
	if err != nil {
		return f, err
	}
	f.UseOwner(owner)
	if err := f.CreateTopic(ctx, partitions, map[string]string{"max.message.bytes": strconv.Itoa(maxRecordBytes)}); err != nil {
		return f, err
	}
	return f, poll(ctx, "the topic's leaders", func() (bool, error) {
		_, err := f.countRecords(ctx)
		return err == nil, nil
	})
}

// stopRelays returns when nothing more can reach the servers.
func (f *fleet) stopRelays(ctx context.Context) {
	f.mu.Lock()
	running := slices.DeleteFunc(slices.Clone(f.relays), func(r *relay) bool { return r.database == nil })
	f.phase, f.crashOn = phaseStopped, ""
	f.mu.Unlock()
	_ = f.KillRelays(ctx)
	for _, r := range running {
		r.database.Close()
		r.broker.Close()
		r.database, r.broker = nil, nil
	}
}

func (f *fleet) remove(ctx context.Context) {
	f.stopRelays(ctx)
	if f.Owner != nil {
		f.Owner.Close()
	}
	_, _ = f.admin.Exec(ctx, "DROP DATABASE IF EXISTS "+f.Name+" WITH (FORCE)")
	_ = f.Brokers.DeleteTopic(ctx, f.Name)
	_ = os.RemoveAll(f.Dir)
}

// keepRelays starts relays until that many are working.
func (f *fleet) keepRelays(count int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.relays {
		if !r.isKilled && !r.isStopping && !r.Running() {
			return fmt.Errorf("%s has exited by itself", r.Name)
		}
		if r.isWorking() {
			count--
		}
	}
	for range count {
		if err := f.startRelay(); err != nil {
			return err
		}
	}
	return nil
}

// startRelay requires mu.
func (f *fleet) startRelay() (err error) {
	r, name := &relay{}, "relay"+strconv.Itoa(len(f.relays)+1)
	handler := func(trip testnet.RoundTrip) testnet.Fate {
		f.delaySend(trip)
		return f.decide(r, trip)
	}
	var brokerErr error
	r.database, err = testnet.StartPostgresRoundTrips(f.server.Address(), f.proxyTLS, handler)
	r.broker, brokerErr = testnet.StartKafkaRoundTrips(f.brokerAddress, f.proxyTLS, handler)
	err = errors.Join(err, brokerErr)
	if err == nil {
		r.Relay, err = f.startProcess(name, r.database.Address(), r.broker.Address())
	}
	if err != nil {
		r.database.Close()
		r.broker.Close()
		return err
	}
	f.relays = append(f.relays, r)
	return nil
}

// thrifty keeps a short-lived process from spending its time on waking threads and on collecting
// garbage.
var thrifty = []string{"GOMAXPROCS=1", "GOGC=400"}

func (f *fleet) startProcess(name, database, broker string) (*relays.Relay, error) {
	config := f.Settings
	config.Database = settings.Database{URIFile: filepath.Join(f.Dir, name+".uri"), TLS: settings.TLS{CAFile: f.caFile}}
	config.Kafka.BootstrapServers, config.Kafka.TLS = []string{broker}, &settings.TLS{CAFile: f.caFile}
	if err := os.WriteFile(config.Database.URIFile, []byte(databaseURI(relayRole, database, f.Name)), 0o600); err != nil {
		return nil, err
	}
	return f.StartRelay(relays.Options{Name: name, Settings: config, WithoutReport: f.target == nil || f.target.check == nil, Environment: thrifty})
}

// giveUpAfter ends every wait. No busy machine explains so long a delay.
const giveUpAfter = 6 * lease

var errGaveUp = errors.New("waited " + giveUpAfter.String() + " in vain")

// poll asks less often as it waits, because a hundred fleets wait at once.
func poll(ctx context.Context, what string, isDone func() (bool, error)) error {
	began := time.Now()
	for {
		if done, err := isDone(); done || err != nil {
			return err
		}
		waited := time.Since(began)
		if waited > giveUpAfter {
			return fmt.Errorf("%w for %s", errGaveUp, what)
		}
		select {
		case <-time.After(min(40*time.Millisecond+waited/4, 250*time.Millisecond)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
