package observe

import (
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Tracker builds the relay's report from its notices.
type Tracker struct {
	identity  report.Report
	batchSize int

	mu struct {
		sync.Mutex
		database, schema, table, broker health
		// registry is the schema registry's health, or nil before its first check. waitsForRegistry is
		// set while its circuit breaker is tripped.
		registry         *health
		waitsForRegistry bool
		backlog          *event.Backlog
		sampled          time.Time
		inDoubt          *int64
		// arrivals is the number of inserts per minute between the last two samples, or nil if unknown.
		arrivals       *float64
		findings       []problem.Code
		missingIndexes []string
		publishing     report.Publishing
		ownership      report.Ownership
		// partitions is the partition count of the fleet's topic, or 0 if unknown.
		partitions     int
		refusingTopics []report.RefusingTopic
		collector      pipeline.CollectorJudged
		credentials    map[report.Credentials]health
		// newConnections says why new connections fail. It is nil while they work.
		newConnections *health
		// listens is set once the listener for notifications has reported. listenErr is its latest error.
		listens       bool
		listenErr     error
		notifyMissing bool
		isSpare       bool
		stopping      bool
		minute        lastMinute
		// busyUntil is when the last batch ended that was slow, or that left more rows waiting.
		busyUntil time.Time
	}
}

// health is the state of a dependency (OK or a problem), and the time at which that state began.
type health struct {
	cause problem.Problem
	since time.Time
}

func (h *health) set(c problem.Problem) {
	if !c.Same(h.cause) {
		*h = health{c, time.Now()}
	}
}

func (h health) report() report.Health {
	return report.Health{Code: h.cause.Code, Details: h.cause.Details, ForSeconds: int64(time.Since(h.since).Seconds())}
}

// NewTracker returns a tracker whose reports start from r, the relay's identity.
func NewTracker(r report.Report, batchSize int) *Tracker {
	r.Version = report.Version
	t := &Tracker{identity: r, batchSize: batchSize}
	t.mu.publishing.Code = problem.Unchecked
	t.mu.credentials = map[report.Credentials]health{}
	for _, h := range []*health{&t.mu.database, &t.mu.schema, &t.mu.table, &t.mu.broker} {
		h.set(problem.Problem{Code: problem.Unchecked})
	}
	return t
}

// Observe updates the state and the counts for the next report from a notice of the pipeline.
func (t *Tracker) Observe(notice pipeline.Notice) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.updateState(notice)
	t.mu.minute.add(time.Now(), new(t.countsOf(notice)))
}

func (t *Tracker) updateState(notice pipeline.Notice) {
	switch n := notice.(type) {
	case pipeline.BreakerTripped:
		t.setHealth(n.Dependency, n.Cause)
	case pipeline.BreakerReset:
		t.setHealth(n.Dependency, problem.Problem{Code: problem.OK})
	case pipeline.BacklogSampled:
		t.mu.arrivals = arrivals(t.mu.backlog, n.Backlog)
		t.mu.backlog, t.mu.sampled = &n.Backlog, time.Now()
	case pipeline.RegistryChanged:
		t.mu.registry = &health{n.Cause(), time.Now()}
	case pipeline.OwnershipChecked:
		t.mu.ownership = n.Ownership
	case pipeline.InDoubtCounted:
		t.mu.inDoubt = &n.Total
	case pipeline.NotifyTriggerChanged:
		t.mu.notifyMissing = !n.Working
	case pipeline.ListenerChanged:
		t.mu.listens, t.mu.listenErr = true, n.Err
	case pipeline.Audited:
		t.mu.publishing = n.Publishing
	case pipeline.ShardsCounted:
		t.mu.isSpare = n.IsSpare
	case pipeline.PartitionsChanged:
		t.mu.partitions = n.Count
	case pipeline.TopicsRefusing:
		t.mu.refusingTopics = reportedTopics(n.Topics)
	case pipeline.CollectorJudged:
		t.mu.collector = n
	case pipeline.CredentialsChecked:
		t.mu.credentials[n.Of] = health{n.Cause, time.Now()}
	case pipeline.NewConnectionsChanged:
		t.mu.newConnections = nil
		if n.Cause.Code != problem.OK {
			t.mu.newConnections = &health{n.Cause, time.Now()}
		}
	case pipeline.SchemaChecked:
		t.mu.findings, t.mu.missingIndexes = n.Warnings, n.MissingIndexes
	}
}

// reportedTopics keeps as many topics as fit into a report.
func reportedTopics(all []pipeline.RefusingTopic) (topics []report.RefusingTopic) {
	bytesLeft := report.MaxTopicBytes
	for _, t := range all {
		bytesLeft -= len(t.Topic)
		if bytesLeft < 0 || len(topics) == report.MaxRefusingTopics {
			break
		}
		topics = append(topics, report.RefusingTopic{
			Name: t.Topic, Code: t.Code, RefusesTimestamps: t.Cause == problem.RefusedTimestamp,
			Partitions: t.Partitions[:min(len(t.Partitions), report.MaxRefusingPartitions)],
		})
	}
	return topics
}

func (t *Tracker) countsOf(notice pipeline.Notice) (c counts) {
	switch n := notice.(type) {
	case pipeline.Claimed:
		c = t.claimed(n.Batch, n.Took)
	case pipeline.Published:
		if n.Err == nil { // A send that an outage ended says nothing about latency.
			c.send = histogramOf(n.Took)
		}
	case pipeline.PoisonSuspected:
		c.rates.Suspected, c.send = 1, histogramOf(n.Took)
	case pipeline.Renewed:
		c = settled(n.Rows)
	case pipeline.Settled:
		c = settled(n.Rows)
		c.settle = histogramOf(n.Took)
		c.busy, c.publishedWhileBusy = t.busyWith(n)
	case pipeline.BreakerTripped:
		if n.Dependency == pipeline.Database && n.Cause.Overload {
			c.rates.Overloads = 1
		}
	case pipeline.WokenUp:
		c.rates.Hinted = 1
	case pipeline.ProcessStalled:
		c.longestStall = n.Duration
	case pipeline.RateLimited:
		c.rateLimited = n.Waited
	case pipeline.Throttled:
		c.throttled = n.Duration
	}
	return c
}

// slowBatch is how long a batch that empties the queue must take before it can count as busy time.
const slowBatch = time.Second

// busyWith returns the time that a batch adds to the relay's busy time. Time in which several
// batches were in flight counts once.
//
// A batch that empties the queue normally does not count, because a relay at a tenth of its
// capacity can spend all its time on such small batches. It does count if it is slow and closely
// follows another busy or slow batch. A single slow batch only shows a brief delay at the broker.
func (t *Tracker) busyWith(n pipeline.Settled) (busy time.Duration, published int64) {
	now, from := time.Now(), n.Batch.Started
	isQuickLastBatch := !n.Batch.More && now.Sub(from) < slowBatch
	if from.IsZero() || isQuickLastBatch {
		return 0, 0
	}
	previous := t.mu.busyUntil
	t.mu.busyUntil = now
	if !n.Batch.More && from.Sub(previous) > slowBatch {
		return 0, 0
	}
	if previous.After(from) {
		from = previous
	}
	return now.Sub(from), int64(n.Rows.Sent)
}

// setHealth records the state of a dependency. The database's circuit breaker also trips for
// problems of the table's schema, which the report shows in a separate entry.
func (t *Tracker) setHealth(d pipeline.Dependency, c problem.Problem) {
	switch {
	case d == pipeline.Broker:
		t.mu.broker.set(c)
	case d == pipeline.SchemaRegistry:
		t.mu.waitsForRegistry = c.Code != problem.OK
	case d == pipeline.TableOwnership:
		t.mu.table.set(c)
	case c.Code == problem.OK || problem.Schema.Has(c.Code):
		t.mu.database.set(problem.Problem{Code: problem.OK})
		t.mu.schema.set(c)
	default:
		t.mu.database.set(c)
	}
}

func (t *Tracker) notifications() problem.Code {
	switch {
	case !t.mu.listens:
		return ""
	case t.mu.listenErr != nil:
		return problem.NotHeard
	case t.mu.notifyMissing && !t.mu.isSpare: // A spare would not notice that the trigger is back.
		return problem.NotAnnounced
	default:
		return problem.OK
	}
}

// Stopping marks the relay as shutting down.
func (t *Tracker) Stopping() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.mu.stopping = true
}

// Report returns the current report.
func (t *Tracker) Report() report.Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.identity
	r.Database, r.Schema, r.Broker = t.mu.database.report(), t.mu.schema.report(), t.mu.broker.report()
	r.Table, r.Ownership = t.mu.table.report(), new(t.mu.ownership)
	if t.mu.registry != nil {
		r.SchemaRegistry = new(t.mu.registry.report())
	}
	if t.mu.newConnections != nil {
		r.NewConnections = new(t.mu.newConnections.report())
	}
	r.RefusedCredentials = t.refusedCredentials()
	copyOwnershipError(&r)
	r.State, r.IsSpare = t.state(), t.mu.isSpare
	r.Backlog = t.backlog()
	r.Findings, r.MissingIndexes, r.Publishing = t.mu.findings, t.mu.missingIndexes, t.mu.publishing
	r.Partitions = int64(t.mu.partitions)
	r.Notifications = t.notifications()
	r.Collector, r.CollectorDetails = t.mu.collector.Code, t.mu.collector.Details
	minute := t.mu.minute.sum(time.Now())
	r.Rates, r.Busy = minute.rates, &report.Busy{Millis: milliseconds(minute.busy), Published: minute.publishedWhileBusy}
	r.Latencies = report.Latencies{
		ClaimMillis: minute.claim.latency(), SendMillis: minute.send.latency(), SettleMillis: minute.settle.latency(),
	}
	r.StallMillis = milliseconds(minute.longestStall)
	r.RateLimitedMillis = milliseconds(minute.rateLimited)
	r.ThrottledMillis, r.RefusingTopics = milliseconds(minute.throttled), t.mu.refusingTopics
	return r
}

func (t *Tracker) refusedCredentials() (refused map[report.Credentials]report.Health) {
	for of, h := range t.mu.credentials {
		if h.cause.Code == problem.OK {
			continue
		}
		if refused == nil {
			refused = map[report.Credentials]report.Health{}
		}
		refused[of] = h.report()
	}
	return refused
}

// copyOwnershipError copies an error of the session that checks table ownership into the report's
// database or schema entry. Without ownership the relay does not claim, so no other session might
// run into the error.
func copyOwnershipError(r *report.Report) {
	isAboutOwnership := r.Table.Code == problem.OK || r.Table.Code == problem.Unchecked || problem.Ownership.Has(r.Table.Code)
	// Only a database or schema error is copied, and only if neither entry has a problem of its
	// own.
	if isAboutOwnership || r.Database.Code != problem.OK || r.Schema.Code != problem.OK {
		return
	}
	if problem.Schema.Has(r.Table.Code) {
		r.Schema = r.Table
	} else {
		r.Database = r.Table
	}
}

func (t *Tracker) state() report.State {
	isOK := func(h health) bool { return h.cause.Code == problem.OK }
	canClaim := isOK(t.mu.database) && isOK(t.mu.schema) && isOK(t.mu.table)
	switch {
	case t.mu.stopping:
		return report.Stopping
	case t.mu.waitsForRegistry:
		return report.Waiting
	case canClaim && isOK(t.mu.broker):
		return report.Running
	default:
		return report.Waiting
	}
}

func (t *Tracker) backlog() *report.Backlog {
	b := t.mu.backlog
	if b == nil {
		return nil
	}
	return &report.Backlog{
		AgeSeconds:               time.Since(t.mu.sampled).Seconds(),
		SampledAt:                b.SampledAt.UTC(),
		OldestEligibleAgeSeconds: b.OldestEligible.Seconds(),
		OldestUnsentAgeSeconds:   b.OldestUnsent.Seconds(),
		Eligible:                 int64(b.Eligible),
		InFlight:                 int64(b.InFlight),
		ExpiredLeases:            int64(b.ExpiredLeases),
		Failed:                   int64(b.Failed),
		Cap:                      int64(b.Cap),
		Blocked:                  int64(b.Blocked),
		BlockedBy:                b.BlockedBy,
		FailureCauses:            b.FailureCauses,
		EstimatedRows:            b.EstimatedRows,
		EventsInDoubt:            t.mu.inDoubt,
		ArrivalsPerMinute:        t.mu.arrivals,
		Inserted:                 new(b.Inserted),
		ActiveKeys:               activeKeys(b.ActiveKeys),
		TableBytes:               new(b.TableBytes),
		SpareConnections:         new(b.SpareConnections),
	}
}

func activeKeys(n *int) *int64 {
	if n == nil {
		return nil
	}
	return new(int64(*n))
}

// arrivals returns inserts per minute, or nil for the first sample and after a failover or
// statistics reset.
func arrivals(before *event.Backlog, now event.Backlog) *float64 {
	if before == nil || now.Inserted < before.Inserted || !now.SampledAt.After(before.SampledAt) {
		return nil
	}
	return new(float64(now.Inserted-before.Inserted) / now.SampledAt.Sub(before.SampledAt).Minutes())
}

func (t *Tracker) claimed(b event.Batch, took time.Duration) counts {
	c := counts{rates: report.Rates{PoisonFailed: int64(len(b.PoisonFailed))}}
	if len(b.Events) == 0 {
		return c
	}
	c.claim = histogramOf(took)
	c.rates.Batches, c.rates.Reclaimed = 1, int64(b.Reclaimed)
	if len(b.Events) == t.batchSize {
		c.rates.FullBatches = 1
	}
	return c
}

func settled(done event.RowCounts) counts {
	return counts{rates: report.Rates{
		Published:       int64(done.Sent),
		Retried:         int64(done.Retried),
		Failed:          int64(done.Failed),
		Released:        int64(done.Released),
		Stale:           int64(done.Stale),
		MovedByConsumer: int64(done.MovedByConsumer),
		AlreadyMine:     int64(done.AlreadyRecorded),
	}}
}
