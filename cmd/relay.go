package cmd

import (
	"context"
	"log/slog"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

type relayFlags struct {
	source  settingsFlags
	listen  string
	metrics string
	pprof   string
	grace   time.Duration
	verbose bool
	create  bool
	drain   bool
}

const defaultListen = ":8080"

func newRelay() *cobra.Command {
	f := relayFlags{source: settingsFlags{publishes: true}}
	c := &cobra.Command{
		Use:   "relay (--database-url URL --brokers HOST:PORT --topic NAME | --config FILE)",
		Short: "Runs one relay, which publishes the rows of an outbox table to Kafka",
		Long: `Runs one relay, which publishes the rows of an outbox table to Kafka.

It runs until you stop it, with or without Kubernetes. To share the work, start more relays with the
same settings.

Flags override environment variables, and both override the settings file.`,
		Example: `  # Create the table and the topic if they are missing, and keep publishing
  relayfleet relay --database-url "$DATABASE_URL" --brokers localhost:9092 --topic orders --create

  # Publish the waiting events, and exit
  relayfleet relay --config relay.yaml --drain`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return runRelay(c.Context(), &f) },
	}
	c.Flags().BoolVar(&f.create, "create", false, "create the table and the topic first, if they are missing")
	c.Flags().BoolVar(&f.drain, "drain", false,
		"publish the events that are already waiting, then exit; the status is 1 if events are FAILED or refused")
	c.Flags().StringVar(&f.listen, "listen", defaultListen, "the address for the status report and the health probes; empty turns them off")
	c.Flags().StringVar(&f.metrics, "metrics-listen", ":9090", "the address for Prometheus metrics; empty turns them off")
	c.Flags().StringVar(&f.pprof, "pprof-listen", "", "the address for Go's profiles; a bare port listens on loopback (default: off)")
	c.Flags().DurationVar(&f.grace, "grace", 20*time.Second, "how long the relay may take to finish sending after SIGTERM")
	c.Flags().BoolVar(&f.verbose, "verbose", false, "enable debug logging")
	f.source.add(c)
	f.source.addVariables("create", "drain", "listen", "metrics-listen", "pprof-listen", "grace", "verbose")
	return c
}

func runRelay(ctx context.Context, f *relayFlags) error {
	s, err := f.source.load()
	if err != nil {
		return serveRefusal(ctx, f, err)
	}
	if f.pprof == "" { // Go's heap profile takes a megabyte in any program that links pprof, whether it is served or not.
		runtime.MemProfileRate = 0
	}
	log := newLog(f.verbose).With(resourceAttr("fleet", s.Fleet.Namespace, s.Fleet.Name))
	tracker, metrics, drain := observe.NewTracker(identity(s), s.BatchSize), observe.NewMetrics(), relay.NewDrain()
	logs := observe.Logs(log, s.Topic, s.Ordering.OrdersTable())
	observer := pipeline.Observers(tracker.Observe, metrics.Observe, logs, logStart(log, s))
	if f.drain {
		observer = pipeline.Observers(observer, drain.Observe)
	}
	opened, err := relay.Open(s, relay.Options{ //nolint:contextcheck // Opening connects nowhere; Run has the context.
		Name: os.Getenv("POD_NAME"), Grace: f.grace, Observer: observer, Log: log,
	})
	if err != nil {
		return err
	}
	defer opened.Close()

	// A standalone relay may run without a default port, which is often taken on a laptop. A relay
	// that the operator manages may not, because the operator polls it.
	isOptional := func(flag string) bool { return s.Fleet.UID == "" && !f.source.command.Flag(flag).Changed }
	stopServing, err := serveAll(ctx, log, []endpoint{
		{"reports", f.listen, report.Handler(tracker.Report, opened.Ready, opened.Live), 5 * time.Second, isOptional("listen")},
		{"metrics", f.metrics, metrics.Handler(), 10 * time.Second, isOptional("metrics-listen")},
		{"profiles", loopback(f.pprof), profiles(), 5 * time.Minute, false},
	})
	if err != nil {
		return err
	}
	defer stopServing()
	context.AfterFunc(ctx, tracker.Stopping)
	log.Info("relay starting", "version", version, "table", s.Table.Schema+"."+s.Table.Name, "topic", s.Topic, "delivery", s.Delivery,
		"ordering", s.Ordering.Mode)
	defer log.Info("relay stopped")
	work := func(ctx context.Context) error { return createAndRun(ctx, opened, f.create) }
	if !f.drain {
		return work(ctx)
	}
	left, err := drain.Run(ctx, opened, work)
	return drainResult(ctx, log, s.Delivery, left, err)
}

func createAndRun(ctx context.Context, r *relay.Relay, create bool) error {
	if create {
		if err := r.Create(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
	r.Run(ctx)
	return nil
}

func drainResult(ctx context.Context, log *slog.Logger, delivery settings.Delivery, left event.Backlog, err error) error {
	if delivery == settings.ExactlyOnce {
		log = log.With("eventsInDoubt", left.InDoubt)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return errInterrupted
	case err != nil:
		return err
	case left.OldestUnsent > 0 || left.Blocked > 0:
		log.Warn("outbox drained, except for events that are not due yet",
			"oldest", left.OldestUnsent.Round(time.Second).String(), "blocked", left.Blocked)
	default:
		log.Info("outbox drained")
	}
	return nil
}

// logStart returns an observer that suggests --create for a missing table or topic. It also logs
// "relay ready" at the first claim, which happens only when all dependencies work.
func logStart(log *slog.Logger, s settings.Settings) pipeline.Observer {
	var ready sync.Once
	return func(notice pipeline.Notice) {
		switch n := notice.(type) {
		case pipeline.BreakerTripped:
			isStandalone := s.Fleet.UID == ""
			createWouldHelp := n.Cause.Code == problem.TableMissing || n.Cause.Code == problem.TopicMissing
			if isStandalone && createWouldHelp {
				log.Info("add --create to create a missing table or topic; the login needs permission to do so")
			}
		case pipeline.Claimed:
			ready.Do(func() { log.Info("relay ready", "table", s.Table.Schema+"."+s.Table.Name, "topic", s.Topic) })
		}
	}
}

// serveRefusal keeps a relay with unsupported settings idle, and serves a report that names them.
// The operator would see an exit only as a crash. A standalone relay just returns err.
func serveRefusal(ctx context.Context, f *relayFlags, err error) error {
	data, readErr := settings.ReadFile(f.source.config, nil)
	refused := settings.Refused(data)
	isStandalone := refused.Fleet.UID == ""
	hasUnsupportedKeys := len(refused.Keys) > 0
	if readErr != nil || isStandalone || !hasUnsupportedKeys {
		return err
	}
	refusal := report.Report{
		Version: report.Version, State: report.Refusing, Refused: refused.Keys[:min(len(refused.Keys), report.MaxFindings)],
		Namespace: refused.Fleet.Namespace, Resource: refused.Fleet.UID, Pod: os.Getenv("POD_UID"), Settings: refused.Hash, Build: version,
	}
	log := newLog(f.verbose).With(resourceAttr("fleet", refused.Fleet.Namespace, refused.Fleet.Name))
	log.Error("relay is too old for its settings, staying idle", "version", version, "error", err)
	never, always := func() bool { return false }, func() bool { return true }
	stopServing, err := serveAll(ctx, log, []endpoint{
		{"reports", f.listen, report.Handler(func() report.Report { return refusal }, never, always), 5 * time.Second, false},
	})
	if err != nil {
		return err
	}
	defer stopServing()
	<-ctx.Done()
	return nil
}

func identity(s settings.Settings) report.Report {
	return report.Report{
		Namespace: s.Fleet.Namespace, Resource: s.Fleet.UID, Pod: os.Getenv("POD_UID"),
		Settings: s.Hash(), Build: version, Limits: relay.MissingFeatures(s),
	}
}
