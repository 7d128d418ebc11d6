package relay

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/schema"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// workers is the number of batches sent in parallel. More gave no measurable gain.
	workers = 3
	// poolSize excludes the connection that holds the ownership lock.
	poolSize = 7
	// takeoverDelay is how long another fleet must be gone from the table: longer than replacing a relay takes.
	takeoverDelay = 30 * time.Second
	// listenerHeartbeat is how often an idle listener tests its connection.
	listenerHeartbeat = 30 * time.Second
)

// Options holds the inputs of a relay that are not in its settings file.
type Options struct {
	// Name appears in pg_stat_activity and in the Kafka client ID.
	Name string
	// Grace is how long sends may continue during a shutdown.
	Grace    time.Duration
	Observer Observer
}

// Opened is a pipeline with its connections and background tasks.
type Opened struct {
	*Relay

	settings  settings.Settings
	observe   Observer
	db        *outbox.DB
	store     *rows.Store
	ownership *ownership.Ownership
	checker   *schema.Doctor
	listener  *outbox.Listener
	// producers has one entry per worker, and a last one so that health checks never wait for a send.
	producers []*publish.Producer
	// tableChanged requests an early schema check.
	tableChanged chan struct{}
}

// Open assembles a relay. It does not connect or read credentials; Run waits for them.
func Open(s settings.Settings, options Options) (*Opened, error) {
	o := &Opened{settings: s, observe: Observers(options.Observer), tableChanged: make(chan struct{}, 1)}
	var err error
	if o.db, err = outbox.Open(databaseConfig(s, options.Name)); err != nil {
		return nil, fmt.Errorf("open database: %w", err)
	}
	if err := o.openStore(); err != nil {
		o.Close()
		return nil, fmt.Errorf("open store: %w", err)
	}
	if err := o.openProducers(brokerConfig(s, options.Name)); err != nil {
		o.Close()
		return nil, fmt.Errorf("open broker: %w", err)
	}
	if s.WakeUp.Mode == settings.WakeUpNotify {
		o.listener = o.db.Listen(s.WakeUp.Channel, listenerHeartbeat, o.listenerChanged)
	}
	o.Relay = New(o.pipelineConfig(options.Grace))
	return o, nil
}

func (o *Opened) openStore() (err error) {
	mapping, err := mappingOf(o.settings)
	if err != nil {
		return err
	}
	config := storeConfig(o.settings, mapping)
	o.ownership = ownership.New(o.db, ownership.Config{
		Table: config.Table, Fleet: o.settings.FleetTag(), Contract: config.Contract(), Absence: takeoverDelay, Claims: config.ClaimedUntil,
	})
	o.checker = newChecker(o.settings, o.db, mapping)
	config.Guard, config.Check = o.ownership.Guard, checkAndSignal(o.checker, o.tableChanged)
	o.store, err = rows.New(o.db, config)
	return err
}

func (o *Opened) openProducers(c publish.Config) (err error) {
	c.Partitions = publish.NewPartitions(func(count, previous int) {
		o.observe(PartitionsChanged{Count: count, Previous: previous})
	})
	if c.Credentials, err = publish.NewCredentials(c); err != nil {
		return err
	}
	for range workers + 1 {
		producer, err := publish.New(c)
		if err != nil {
			return err
		}
		o.producers = append(o.producers, producer)
	}
	return nil
}

func (o *Opened) pipelineConfig(grace time.Duration) Config {
	s := o.settings
	c := Config{
		Store:          o.store,
		Abilities:      o.store.Abilities(),
		CheckDatabase:  func(ctx context.Context) error { return checkDatabase(ctx, o.db, o.checker) },
		CheckBroker:    o.producers[workers].Probe,
		CheckOwnership: o.ownership.Keep,
		Diagnose:       Diagnose,
		BatchSize:      s.BatchSize,
		MaxBytes:       s.MaxBytesInFlight,
		MaxClaim:       s.MaxClaim(),
		Ordered:        s.Ordering.Mode == settings.OrderKey,
		Retry: RetryPolicy{
			MaxAttempts: s.Retry.MaxAttempts, MaxAge: s.Retry.MaxAge(), Backoff: s.Retry.Backoff(), MaxBackoff: s.Retry.MaxBackoff(),
		},
		Grace:    grace,
		Observer: o.observe,
	}
	for _, p := range o.producers[:workers] {
		c.Publishers = append(c.Publishers, p)
	}
	if s.Retention.Policy == settings.RetentionDelete {
		c.Purge = o.store.Purge
	}
	if o.listener != nil {
		c.Notifications, c.Listening = o.listener.Hints(), o.listener.Working
	}
	return c
}

// Run runs the pipeline and the background tasks until ctx ends.
func (o *Opened) Run(ctx context.Context) {
	var background sync.WaitGroup
	for _, task := range []func(context.Context){o.reloadCredentials, o.checkSchema, o.watchStalls, o.watchPartitions, o.listen} {
		background.Go(func() { task(ctx) })
	}
	o.Relay.Run(ctx)
	o.ownership.End(ctx)
	background.Wait()
}

// Close ends the connections.
func (o *Opened) Close() {
	o.db.Close()
	for _, p := range o.producers {
		p.Close()
	}
}
