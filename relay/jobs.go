package relay

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/observe"
	"github.com/relayfleet/relayfleet/relay/observe/stall"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// jobs are the background jobs that end as soon as the relay is told to stop. The pipeline has a
// few of its own.
func (r *Relay) jobs() []job.Job {
	return []job.Job{
		r.reloadCredentials, r.checkSchema, r.auditProgress, r.watchJournal,
		r.watchBroker, r.watchKafkaCluster, r.watchRegistry, r.watchKeySubjects, r.watchStalls, r.connectSpare,
		r.connectOneWorker, r.watchNewConnections,
	}
}

// jobsUntilLastSettle returns the background jobs that keep running during a shutdown, until the
// outcome of the last batch is recorded. The relay still publishes during that time, so it needs
// its locks, its notifications and the export of spans.
func (r *Relay) jobsUntilLastSettle() []job.Job {
	return []job.Job{r.keepShards, r.countShards, r.keepWakeUpLock, r.listen, r.exportSpans}
}

func (r *Relay) listen(ctx context.Context) {
	if r.listener != nil && r.WaitForDatabase(ctx) == nil {
		r.listener.Run(ctx)
	}
}

func (r *Relay) listenerChanged(working bool, err error) {
	if working {
		err = nil
	}
	r.observe(pipeline.ListenerChanged{Err: err})
}

// schemaChecked logs and reports the findings of a schema check.
func (r *Relay) schemaChecked(findings []schema.Finding) {
	findings = slices.Concat(findings, r.keySubjectFindings())
	r.findingsLog.LogNew(r.log, findings)
	r.observe(observe.NoticeOfFindings(findings))
}

func (r *Relay) auditProgress(ctx context.Context) { r.auditor.Run(ctx, r.store.NewProbe(), r.observe) }

// checkSchemaAfterAudit asks for a schema check when the fleet stops publishing for no known cause,
// because a finding may explain it.
func (r *Relay) checkSchemaAfterAudit(notice pipeline.Notice) {
	n, ok := notice.(pipeline.Audited)
	if !ok {
		return
	}
	hasJustStopped := n.IsNotPublishing() && !n.WasNotPublishing
	if hasJustStopped && n.Dependency == "" {
		r.requestSchemaCheck()
	}
}

func (r *Relay) requestSchemaCheck() {
	select {
	case r.tableChanged <- struct{}{}:
	default: // A check is pending.
	}
}

func (r *Relay) watchJournal(ctx context.Context) {
	if r.settings.Delivery == settings.ExactlyOnce {
		r.auditor.WatchJournal(ctx, r.checker.FindJournalLocks)
	}
}

const watchNewConnectionsEvery = 5 * time.Second

// watchNewConnections reports when the pool has recently failed to open a connection. Otherwise
// nobody would notice, because the relay keeps working on its open connections.
func (r *Relay) watchNewConnections(ctx context.Context) {
	for last := (problem.Problem{Code: problem.OK}); job.Sleep(ctx, watchNewConnectionsEvery) == nil; {
		cause := problem.Problem{Code: problem.OK}
		if refusal := r.db.RecentRefusal(); refusal != nil {
			cause = Diagnose(pipeline.Database, refusal)
		}
		if !cause.Same(last) {
			last = cause
			r.observe(pipeline.NewConnectionsChanged{Cause: cause})
		}
	}
}

// With these times, an idle relay notices within 50 s that the broker is gone, even if its
// connections only hang.
const (
	watchBrokerEvery, askBrokerTimeout = 15 * time.Second, 15 * time.Second
	// askAgainAfter is the wait before a failed check is repeated. It is longer than a change of a
	// partition's leader takes.
	askAgainAfter = 3 * time.Second
)

// watchBroker checks the broker periodically, because an idle relay has no sends from which it
// would learn of added partitions, a replaced cluster or an outage. Two failed checks in a row trip
// the circuit breaker, unless the relay has published something meanwhile.
func (r *Relay) watchBroker(ctx context.Context) {
	for job.Sleep(ctx, watchBrokerEvery) == nil {
		r.hasSent.Store(false)
		// Check the broker, unless it is already known to be down. Only if that check fails, wait
		// and check a second time.
		if !r.BrokerAvailable() || r.askBroker(ctx) == nil || job.Sleep(ctx, askAgainAfter) != nil {
			continue
		}
		err := r.askBroker(ctx)
		hasFailedAgain := err != nil && ctx.Err() == nil
		if hasFailedAgain && !r.hasSent.Load() && r.BrokerAvailable() {
			r.BrokerFailed(err)
		}
	}
}

func (r *Relay) askBroker(ctx context.Context) error {
	ctx, cancel := r.producers[r.workers()].WithTimeout(ctx, askBrokerTimeout)
	defer cancel()
	if r.settings.Topic != "" { // Without a topic, each probe would use up a producer id.
		if err := r.producers[r.workers()].Probe(ctx); err != nil {
			return err
		}
	}
	return r.learnCluster(ctx)
}

const (
	// watchLimitsEvery is the wait between two rounds of watchKafkaCluster. When claims have
	// stopped because all known topics fail, it bounds how late an event for a working topic is
	// noticed. See lookForWorkingTopics.
	watchLimitsEvery = 500 * time.Millisecond
	// lookTimeout limits lookForWorkingTopics, so that a slow server cannot stall
	// watchKafkaCluster.
	lookTimeout = 3 * time.Second
)

// watchKafkaCluster reports what the producers learn about failing topics, the largest request
// size, throttling and a second cluster. While all is well it sleeps until the producers signal a
// change.
func (r *Relay) watchKafkaCluster(ctx context.Context) {
	last := publish.ClusterSnapshot{IsSettled: true}
	for ctx.Err() == nil {
		if last.IsSettled {
			select {
			case <-r.kafkaCluster.Changed():
			case <-ctx.Done():
			}
		}
		state := r.kafkaCluster.Snapshot()
		r.noticeKafkaCluster(last, state)
		if state.IsDisputed {
			r.stopIfClustersDiffer(ctx)
		}
		r.lookForWorkingTopics(ctx, state)
		last = state
		_ = job.Sleep(ctx, watchLimitsEvery) // The loop notices the end of ctx.
	}
	r.noticeKafkaCluster(last, r.kafkaCluster.Snapshot())
}

func (r *Relay) noticeKafkaCluster(last, state publish.ClusterSnapshot) {
	if !reflect.DeepEqual(last.FailingTopics, state.FailingTopics) {
		var unavailable, wrong []pipeline.RefusingTopic
		for _, refusal := range state.FailingTopics {
			if (report.RefusingTopic{Name: refusal.Topic, Code: refusal.Code}).IsWrong(r.settings.Topic) {
				wrong = append(wrong, pipeline.RefusingTopic(refusal))
			} else {
				unavailable = append(unavailable, pipeline.RefusingTopic(refusal))
			}
		}
		// Unavailable topics come first, because a report has room for only a few topics.
		r.observe(pipeline.TopicsRefusing{Topics: append(unavailable, wrong...)})
	}
	if state.RequestSize != last.RequestSize {
		r.log.Warn("broker closes the connection on large requests, request size lowered",
			"acceptedBytes", state.RequestSize.Accepted, "refusedBytes", state.RequestSize.Refused,
			"remedy", "none is needed unless a single record is larger; then raise socket.request.max.bytes, or the limit of a proxy")
	}
	if state.Throttled > last.Throttled {
		r.observe(pipeline.Throttled{Duration: state.Throttled - last.Throttled})
	}
}

// lookForWorkingTopics looks for a topic that accepts records. If all known topics fail, claims
// have stopped and cannot discover events for other topics, so it reads the topics of recent rows
// from the table. Otherwise it probes the fleet's own topic until that has worked once, which Ready
// requires. It ignores errors, because the circuit breakers report them.
func (r *Relay) lookForWorkingTopics(ctx context.Context, state publish.ClusterSnapshot) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	switch {
	case state.NoTopicWorks:
		topics, _ := outbox.RecentTopics(ctx, r.db, outbox.Table(r.settings.Table), r.settings.TableMapping())
		r.kafkaCluster.AddTopics(topics)
		if !r.kafkaCluster.Snapshot().NoTopicWorks {
			r.RecheckBroker()
		}
	case !r.kafkaCluster.FleetTopicHasWorked() && r.BrokerAvailable():
		_ = r.producers[r.workers()].Probe(ctx)
	}
}

// checkRegistryEvery bounds how late an outage of the schema registry, and its end, are noticed.
const checkRegistryEvery = 5 * time.Second

// watchRegistry checks the schema registry and refreshes its schemas periodically. It waits while
// the registry's circuit breaker is tripped, because the breaker then runs its own checks.
func (r *Relay) watchRegistry(ctx context.Context) {
	for r.registry != nil && r.WaitForRegistry(ctx) == nil && job.Sleep(ctx, checkRegistryEvery) == nil {
		if err := r.registry.Check(ctx); err != nil && ctx.Err() == nil {
			r.RegistryFailed(err)
		}
		r.registry.Refresh(ctx)
	}
}

func (r *Relay) watchStalls(ctx context.Context) {
	stall.Watch(ctx, func(d time.Duration) { r.observe(pipeline.ProcessStalled{Duration: d}) })
}

func (r *Relay) keepShards(ctx context.Context) {
	if store, ok := r.store.(*shards.Store); ok {
		store.Run(ctx, func(task string, err error) { job.LogFailure(r.log, task, err) })
	}
}

// connectSpare keeps the workers of a standby relay connected to Kafka, so that they need not log
// in first when the relay takes over shards. It ignores errors, because the broker's circuit
// breaker reports them.
func (r *Relay) connectSpare(ctx context.Context) {
	store, isByShard := r.store.(*shards.Store)
	for isByShard && ctx.Err() == nil {
		if !store.IsSpare() || !r.BrokerAvailable() {
			_ = job.Sleep(ctx, time.Second) // The loop notices the end of ctx.
			continue
		}
		for _, producer := range r.producers[:r.workers()] {
			if producer.Connect(ctx) != nil {
				break
			}
		}
		_ = job.Sleep(ctx, watchBrokerEvery)
	}
}

// connectOneWorker keeps at least one worker connected to Kafka, even while the relay is idle. If
// the broker begins to refuse new connections, the relay can then publish without borrowing those
// of the health check. It ignores errors, because the broker's circuit breaker reports them.
func (r *Relay) connectOneWorker(ctx context.Context) {
	for job.Sleep(ctx, time.Second) == nil {
		if r.BrokerAvailable() {
			_ = publish.ConnectOne(ctx, r.producers[:r.workers()])
			_ = job.Sleep(ctx, watchBrokerEvery) // The loop notices the end of ctx.
		}
	}
}

func (r *Relay) countShards(ctx context.Context) {
	store, ok := r.store.(*shards.Store)
	for ok && ctx.Err() == nil {
		r.observe(pipeline.ShardsCounted{Owned: len(store.Owned()), IsSpare: store.IsSpare()})
		_ = job.Sleep(ctx, time.Second) // The loop notices the end of ctx.
	}
}

func (r *Relay) keepWakeUpLock(ctx context.Context) {
	if r.waker != nil {
		r.waker.Run(ctx, r.ownership.WithSession)
	}
}

func (r *Relay) exportSpans(ctx context.Context) {
	if r.exporter != nil {
		r.exporter.Run(ctx)
	}
}
