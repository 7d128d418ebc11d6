package relay

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/audit"
	"github.com/relayfleet/relayfleet/relay/encode"
	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/destination"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/ratelimit"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/outbox/wakeup"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/relay/tracing"
)

const (
	// rowWorkers and shardWorkers are the numbers of workers, each of which sends one batch at a time.
	// More workers bring no measurable gain with claims in rows, and cost 2 MB each with claims by
	// shard.
	rowWorkers, shardWorkers = 3, 4
	// poolSize is the number of database connections, besides the one with the ownership lock.
	poolSize = 7
	// takeoverDelay is how long another fleet must be absent before this one takes over its table.
	// It is longer than replacing a relay takes.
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
	Observer pipeline.Observer
	// Log receives the messages that the relay logs directly, or nil drops them. Notices go to
	// Observer instead, where observe.Logs can log them.
	Log *slog.Logger
}

// Relay is a pipeline with its connections and background jobs.
type Relay struct {
	*pipeline.Pipeline

	settings  settings.Settings
	observe   pipeline.Observer
	log       *slog.Logger
	db        *postgres.DB
	store     store
	table     *sqlstore.Table
	ownership *ownership.Ownership
	// destination checks and updates the record of where the table's events go.
	destination *destination.Guard
	// ownsTable is set if the latest ownership check (keepTable) found that this fleet owns the
	// table.
	ownsTable  atomic.Bool
	otherFleet otherFleet
	checker    *schema.Checker
	auditor    *audit.Auditor
	// listener receives notifications from the user's own trigger, and waker from the trigger
	// relayfleet_wake. At most one of them is set.
	listener *postgres.Listener
	waker    *wakeup.Waker
	// producers has one entry per worker, and one more at the end for health checks, so that a
	// check never waits for a send. Workers borrow that one only if none of them can connect to the
	// broker.
	producers    []*publish.Producer
	kafkaCluster *publish.ClusterState
	// hasSent is set by each published batch, and cleared by watchBroker.
	hasSent atomic.Bool
	// registry and exporter are nil unless the settings ask for them.
	registry *registry.Registry
	exporter *tracing.Exporter
	// keySubjects lists the subjects that watchKeySubjects warns of.
	keySubjects atomic.Pointer[string]
	// tableChanged requests an early schema check.
	tableChanged chan struct{}
	findingsLog  observe.FindingsLog
}

// Open assembles a relay. It does not connect or read credentials; Run waits for them.
func Open(s settings.Settings, options Options) (*Relay, error) {
	log := cmp.Or(options.Log, slog.New(slog.DiscardHandler))
	r := &Relay{settings: s, log: log, auditor: audit.New(s.Lease(), log), tableChanged: make(chan struct{}, 1)}
	r.auditor.OrdersTable = s.Ordering.OrdersTable()
	r.observe = pipeline.Observers(
		observe.Steady(options.Observer, r.auditor.Observe), r.countInDoubt, r.checkSchemaAfterAudit, r.notePublished,
	)
	database := databaseConfig(s, options.Name)
	database.HasOwnershipSession, database.Log = true, log
	var err error
	r.db, err = postgres.Open(database)
	if err != nil {
		return nil, fmt.Errorf("open database: %w", err)
	}
	if err := r.openStore(); err != nil {
		r.Close()
		return nil, fmt.Errorf("open store: %w", err)
	}
	if err := r.openProducers(brokerConfig(s, options.Name)); err != nil {
		r.Close()
		return nil, fmt.Errorf("open broker: %w", err)
	}
	if err := r.openRegistry(); err != nil {
		r.Close()
		return nil, fmt.Errorf("open schema registry: %w", err)
	}
	r.openExporter(options.Name)
	if s.WakeUp.Mode == settings.WakeUpNotify {
		r.listener = r.db.Listen(s.WakeUp.Channel, listenerHeartbeat, r.listenerChanged)
	}
	r.Pipeline = pipeline.New(r.pipelineConfig(options.Grace))
	return r, nil
}

func (r *Relay) workers() int {
	if r.settings.Mapping.ByShard() {
		return shardWorkers
	}
	return rowWorkers
}

func (r *Relay) openProducers(c publish.Config) (err error) {
	c.Partitions = publish.NewPartitions(func(count, previous int) {
		r.observe(pipeline.PartitionsChanged{Count: count, Previous: previous})
	})
	r.kafkaCluster = publish.NewClusterState(c.Topic, r.settings.Retry.MaxBackoff())
	c.Log = r.log
	c.Cluster, c.AdmitCluster = r.kafkaCluster, r.admitCluster
	c.Credentials, err = publish.NewCredentials(c)
	if err != nil {
		return err
	}
	for range r.workers() + 1 {
		producer, err := publish.New(c)
		if err != nil {
			return err
		}
		r.producers = append(r.producers, producer)
	}
	return nil
}

func (r *Relay) openRegistry() (err error) {
	s := r.settings
	if s.SchemaRegistry == nil {
		return nil
	}
	r.registry, err = registry.New(registry.Config{
		SchemaRegistry: *s.SchemaRegistry, Encoding: s.Encoding, Topic: s.Topic, MaxBackoff: s.Retry.MaxBackoff(),
		Changed: func(p *problem.Problem) { r.observe(pipeline.RegistryChanged{Problem: p}) },
		WaitsForPin: func(subject, remedy string) {
			r.log.Warn("binary Avro waits, because its subject has several versions", "subject", subject, "remedy", remedy)
		},
		UsedEarlierVersion: func() { r.observe(pipeline.EarlierVersionUsed{}) },
		FirstUsedEarlierVersion: func(subject string, version int) {
			r.log.Info("events do not fit the latest version of their subject, and use an earlier one",
				"subject", subject, "version", version)
		},
		ReloadFailed: func(err error) {
			job.LogFailure(r.log, "reload credentials of the schema registry", err)
		},
	})
	return err
}

func (r *Relay) openExporter(name string) {
	s := r.settings
	if s.Tracing == nil || s.Tracing.Collector == nil {
		return
	}
	r.exporter = tracing.New(tracing.Config{
		Collector: *s.Tracing.Collector, Fleet: s.Fleet, Instance: name, Topic: s.Topic,
		Counted: func(exported, dropped int) { r.observe(pipeline.SpansCounted{Exported: exported, Dropped: dropped}) },
		Failed:  func(err error) { job.LogFailure(r.log, "export spans", err) },
		Judged: func(code problem.Code, details []string) {
			r.observe(pipeline.CollectorJudged{Code: code, Details: details})
		},
	})
}

func (r *Relay) pipelineConfig(grace time.Duration) pipeline.Config {
	s := r.settings
	c := pipeline.Config{
		Store:               r.store,
		Capabilities:        r.table.Capabilities(),
		CheckDatabase:       r.checkDatabase,
		CheckBroker:         r.checkBroker,
		BrokerAnsweredAt:    r.kafkaCluster.AnsweredAt,
		RecordsMovedAt:      r.kafkaCluster.MovedAt,
		CheckOwnership:      r.keepTable,
		CheckOwnershipEvery: r.ownership.KeepEvery(),
		Diagnose:            r.diagnose,
		BatchSize:           s.BatchSize,
		MaxBytes:            s.MaxBytesInFlight,
		Window:              r.kafkaCluster.Window,
		MaxClaimDuration:    s.MaxClaimDuration(),
		Ordered:             s.Ordering.IsOn(),
		Retry: pipeline.RetryPolicy{
			MaxAttempts: s.Retry.MaxAttempts, MaxAge: s.Retry.MaxAge(), Backoff: s.Retry.Backoff(), MaxBackoff: s.Retry.MaxBackoff(),
		},
		Grace:    grace,
		Observer: r.observe,
		Log:      r.log,
	}
	for _, p := range r.producers[:r.workers()] {
		c.Publishers = append(c.Publishers, publish.NewWorker(p, r.producers))
	}
	if encode.IsNeeded(s) {
		c.NewEncoder = func() pipeline.Encoder { return encode.New(s, r.registry) }
	}
	if r.exporter != nil {
		c.QueueSpans = r.exporter.QueueSpans
	}
	if r.registry != nil {
		c.CheckRegistry = r.registry.Check
	}
	if s.MaxEventsPerSecond > 0 {
		c.RateLimit = ratelimit.New(r.db, outbox.Table(s.Table), s.MaxEventsPerSecond)
	}
	if s.Retention.SentSeconds > 0 {
		c.Purge = r.purge
	}
	if r.listener != nil {
		c.Notifications, c.Listening = r.listener.Hints(), r.listener.Working
	} else if r.waker != nil {
		c.Notifications, c.Listening = r.waker.Signals(), r.waker.Notified
	}
	return c
}

// Run runs the pipeline and the background jobs until ctx ends.
func (r *Relay) Run(ctx context.Context) {
	stopJobs := job.Start(ctx, r.jobs()...)
	defer stopJobs()
	stopAfterLastSettle := job.Start(context.WithoutCancel(ctx), r.jobsUntilLastSettle()...)
	claiming, cancel := r.afterHandOver(ctx)
	defer cancel()
	r.Pipeline.Run(claiming)
	stopAfterLastSettle()
	r.recordLastEvents(ctx)
	r.ownership.End(ctx)
}

// Ready adds one condition to Pipeline.Ready: the fleet's own topic must have worked once. That
// stops a rollout with a wrong topic, even though the relay can still publish the rows that name
// another topic.
func (r *Relay) Ready() bool { return r.Pipeline.Ready() && r.kafkaCluster.FleetTopicHasWorked() }

// Close ends the connections.
func (r *Relay) Close() {
	r.db.Close()
	for _, p := range r.producers {
		p.Close()
	}
}
