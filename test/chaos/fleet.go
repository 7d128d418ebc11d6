package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testfleet"
	"github.com/relayfleet/relayfleet/test/kit/volume"
)

// Fleet has a pod at each site, and is under load until it closes. Its name is also that of its
// schema and its database role.
type Fleet struct {
	*testfleet.Fleet
	Way     Way
	Ordered bool
	Pods    []*Pod

	mayFail, mayDoubt int64
	// readByKcat sums up the topics that the fleet has had.
	readByKcat load.Comparison
	// repartitioned is how often the topic has got another number of partitions.
	repartitioned int
	// stopProducer and stopConsumer may be called more than once.
	stopProducer func()
	stopConsumer func() error
}

const batchSize = 100

// maxClaimLeases is for how many leases a claim is renewed at most.
const maxClaimLeases = 4

// partitionsPerTopic is the number with which a topic is created. A fault adds more.
const partitionsPerTopic = 6

func (s *System) newFleet(binary, name string, way Way, ordering settings.OrderingMode) *Fleet {
	preset := settings.PresetRelayfleet
	if way.hasShards() {
		preset = settings.PresetQueue
	}
	config := testfleet.Config{Name: name, Role: name, Binary: binary, Dir: s.dir, Brokers: s.Brokers.Admin()}
	f := &Fleet{Fleet: testfleet.New(config, name, preset), Way: way, Ordered: ordering == settings.OrderKey}
	f.UseOwner(s.Owner)
	f.SetLease(s.Lease)
	f.Settings.MaxClaimSeconds = int(maxClaimLeases * s.Lease.Seconds())
	f.Settings.BatchSize, f.Settings.Ordering.Mode = batchSize, ordering
	// No outage may use up an attempt: three would soon be gone.
	f.Settings.Retry = settings.Retry{MaxAttempts: 3, MaxAgeSeconds: new(0), BackoffSeconds: 1, MaxBackoffSeconds: 1}
	f.Settings.Delivery = settings.AtLeastOnce
	if way == ExactlyOnce {
		f.Settings.Delivery = settings.ExactlyOnce
	}
	return f
}

func (s *System) startFleet(ctx context.Context, f *Fleet, o Options) error {
	if err := s.provision(ctx, f); err != nil {
		return fmt.Errorf("provision fleet %s: %w", f.Name, err)
	}
	f.stopProducer = f.Produce(ctx, load.Plan{Keys: 200, RollBack: 0.1, EventsPerTransaction: o.EventsPerTransaction}, o.EventsPerSecond)
	f.stopConsumer = f.Consume(ctx)
	s.Fleets = append(s.Fleets, f)
	for _, site := range s.Sites {
		if err := s.WriteSecret(f, site); err != nil {
			return err
		}
		pod, err := startPod(ctx, f, site, relays.Options{Settings: s.settings(f, site)})
		if err != nil {
			return err
		}
		f.Pods = append(f.Pods, pod)
	}
	return nil
}

func (s *System) provision(ctx context.Context, f *Fleet) error {
	if err := s.Database.CreateRole(ctx, f.Name); err != nil {
		return err
	}
	if err := f.CreateTables(ctx); err != nil {
		return err
	}
	if err := f.CreateOrderIndexes(ctx, sqlstore.Order{ByKey: f.Ordered, Halt: true}); err != nil {
		return err
	}
	if f.Way.hasShards() {
		if err := s.execute(ctx, f.slowBacklog()); err != nil {
			return err
		}
	}
	if f.Way == ExactlyOnce {
		if err := f.Tables.CreateJournal(ctx, f.Name); err != nil {
			return err
		}
	}
	if err := f.Tables.Watch(ctx); err != nil {
		return err
	}
	return f.CreateTopic(ctx, partitionsPerTopic, nil)
}

// settings lead a relay over the links of its site.
func (s *System) settings(f *Fleet, site *Site) settings.Settings {
	given, secret := f.Settings, s.Secret(f, site)
	given.Database = settings.Database{URIFile: secret + "/uri", TLS: settings.TLS{CAFile: secret + "/ca.crt"}}
	given.Kafka = settings.Kafka{
		BootstrapServers: addresses(site.Brokers), TLS: &settings.TLS{CAFile: secret + "/broker-ca.crt"},
		Authentication: &settings.Authentication{Type: settings.ScramSHA512, Username: brokerUser, PasswordFile: secret + "/password"},
	}
	given.Kafka.Compression = f.Settings.Kafka.Compression
	return given
}

// WriteSecret gives the relay of that site the right credentials.
func (s *System) WriteSecret(f *Fleet, site *Site) error {
	dir := s.Secret(f, site)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	authority, err := os.ReadFile(s.Database.CAFile())
	if err != nil {
		return err
	}
	uri := s.uri(f, site.Database.Address())
	for name, content := range map[string]string{"uri": uri, "ca.crt": string(authority), "broker-ca.crt": string(s.brokerCA), "password": s.brokerPassword} {
		if err := volume.Write(dir, name, content+"\n"); err != nil {
			return err
		}
	}
	return nil
}

// uri is that of the fleet's role, with these hosts.
func (s *System) uri(f *Fleet, hosts ...string) string {
	uri, _, _ := strings.Cut(s.Database.URL(database, f.Name), "?")
	return strings.Replace(uri, s.Database.Address(), strings.Join(hosts, ","), 1)
}

// MayFail allows this many more events to end as FAILED.
func (f *Fleet) MayFail(events int64) { f.mayFail += events }

// Secret is the folder that is mounted for the relay of that site: uri, ca.crt,
// broker-ca.crt and password (the broker's). See test/kit/volume for how its files change.
func (s *System) Secret(f *Fleet, site *Site) string { return s.path(f.Name + "-" + site.Name) }

// errNoProgress means that a fleet which should be able to publish does not.
var errNoProgress = errors.New("nothing is published")

// AwaitProgress waits until events have been published since it was called.
func (f *Fleet) AwaitProgress(ctx context.Context, s *System) error {
	before := int64(-1)
	err := waitFor(ctx, "publications by "+f.Name, func() bool {
		now, err := f.newestSent(ctx, s)
		if err != nil {
			return false // The database may be down.
		}
		if before < 0 {
			before = now
		}
		return now > before
	})
	if err != nil {
		return fmt.Errorf("%w: %w", errNoProgress, err)
	}
	return nil
}

func (s *System) awaitProgress(ctx context.Context) error {
	for _, fleet := range s.Fleets {
		if err := fleet.AwaitProgress(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

func (f *Fleet) newestSent(ctx context.Context, s *System) (id int64, err error) {
	sent := f.Tables.Outbox().SQL() + " WHERE status = 'SENT'"
	if f.Way.hasShards() {
		sent = f.Name + ".orders WHERE event_id NOT IN (SELECT event_id FROM " + f.Tables.Outbox().SQL() + ")"
	}
	err = s.Owner.QueryRow(ctx, "SELECT COALESCE(max(id), 0) FROM "+sent).Scan(&id)
	return id, err
}

func (f *Fleet) checker() load.Checker {
	c := f.Checker()
	c.Ordered, c.ExactlyOnce = f.Ordered, f.Way == ExactlyOnce
	c.Repartitioned, c.MayFail, c.MayDoubt = f.repartitioned, f.mayFail, f.mayDoubt
	return c
}

func (f *Fleet) close() error {
	for _, pod := range f.Pods {
		pod.stopRestarting()
	}
	err := f.KillRelays(context.Background())
	f.stopProducer()
	return errors.Join(err, f.stopConsumer())
}

// waitFor polls done for up to waitTimeout.
func waitFor(ctx context.Context, what string, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for !done() {
		if service.Sleep(ctx, pollInterval) != nil {
			return fmt.Errorf("timed out waiting for %s", what)
		}
	}
	return nil
}
