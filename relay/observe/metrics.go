package observe

import (
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Metrics exports a relay's notices to Prometheus; see docs/reference/metrics.md. All label values
// are fixed.
type Metrics struct {
	registry *prometheus.Registry

	published, abandoned, reclaimed, unrecorded prometheus.Counter
	emptyClaims, suspected, purged, wakeUps     prometheus.Counter
	earlierVersions                             prometheus.Counter
	stalled, rateLimited, throttled             prometheus.Counter
	unpublished, recorded, refused, spans       *prometheus.CounterVec
	claim, send, settle                         prometheus.Histogram
	latency                                     latencyHistogram
	events, bytes, shards, refusingTopics       prometheus.Gauge
	publishing, inDoubt, registryUp             prometheus.Gauge
	table                                       tableGauges
	findings                                    *prometheus.GaugeVec
	breakers                                    map[pipeline.Dependency]*breakerMetrics
}

// tableGauges show the latest backlog sample, or NaN until there is one.
type tableGauges struct {
	sampledAt, oldestEligible, oldestUnsent, eligible, claimed, expired, failed prometheus.Gauge
}

// outcomeNames are the values of the label outcome.
var outcomeNames = map[event.OutcomeKind]string{
	event.RetriableError: "refused", event.PermanentError: "rejected", event.Unknown: "unknown", event.Unsent: "unsent",
}

// NewMetrics returns metrics in a registry of their own, with those of the Go
// runtime and of the process.
func NewMetrics() *Metrics {
	m := &Metrics{registry: prometheus.NewRegistry()}
	m.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))

	m.published = m.counter("published_events_total", "Events that the broker has acknowledged.")
	m.unpublished = m.counters("unpublished_events_total", "Claimed events that were not acknowledged, by outcome.",
		"outcome", "refused", "rejected", "unknown", "unsent")
	m.recorded = m.counters("recorded_events_total", "Rows whose outcome was recorded in the table, by outcome.",
		"as", "sent", "retried", "failed", "released", "renewed")
	m.refused = m.counters("refused_records_total", "Rows left unchanged because the claim no longer covers them, by kind.",
		"kind", "stale", "already_mine", "overtaken")
	m.unrecorded = m.counter("unrecorded_events_total", "Events whose outcome could not be recorded within the lease.")
	m.abandoned = m.counter("abandoned_events_total", "Poison events marked FAILED after relays crashed repeatedly while publishing them.")
	m.reclaimed = m.counter("reclaimed_events_total", "Claimed events whose previous lease had expired.")
	m.suspected = m.counter("suspected_batches_total",
		"Batches that a healthy broker did not acknowledge; they may contain a poison event.")
	m.purged = m.counter("purged_rows_total", "Published rows that retention has deleted.")
	m.wakeUps = m.counter("hinted_waits_total", "Wake-ups by a notification.")
	m.stalled = m.counter("standstill_seconds_total", "Time lost to process stalls, counting the longest stall of each second.")
	m.rateLimited = m.counter("rate_limited_seconds_total", "Time that claims have waited for the rate limit.")
	m.throttled = m.counter("broker_throttled_seconds_total", "Time for which a broker throttled the relay because of a quota.")
	m.refusingTopics = m.gauge("refusing_topics", "Topics that refuse records while others accept them.")
	m.emptyClaims = m.counter("empty_claims_total", "Claims that found nothing due.")

	m.claim = m.histogram("claim_seconds", "Duration of claims that found events.")
	m.send = m.histogram("send_seconds", "Time from the first send of a batch until its outcomes are known.")
	m.settle = m.histogram("settle_seconds", "Time taken to record the outcomes of a batch.")
	m.latency = newLatencyHistogram()
	m.registry.MustRegister(m.latency)

	m.events = m.gauge("events_in_flight", "Events that are claimed and not yet settled by this relay.")
	m.bytes = m.gauge("payload_bytes_in_flight", "Payload bytes that this relay holds.")
	m.shards = m.gauge("owned_shards", "Shards that this relay owns; NaN with claims in rows.")
	m.shards.Set(math.NaN())
	m.publishing = m.gauge("publishing", "1 if the audit of the table finds progress, 0 if publishing has stopped; NaN if unknown.")
	m.publishing.Set(math.NaN())
	m.inDoubt = m.gauge("events_in_doubt",
		"Events of the whole table that may have been published twice since its journal was created; NaN without delivery ExactlyOnce.")
	m.inDoubt.Set(math.NaN())
	m.registryUp = m.gauge("schema_registry_up",
		"1 if the relay can read the schemas that it needs, 0 if not; NaN without a schema registry.")
	m.registryUp.Set(math.NaN())
	m.earlierVersions = m.counter("earlier_schema_version_events_total",
		"Events that were encoded with an earlier version of their subject, because they did not fit the latest.")
	m.spans = m.counters("spans_total", "Spans of sampled events, by export result.", "result", "exported", "dropped")
	m.table = m.tableGauges()
	m.findings = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: metricsPrefix + "table_findings", Help: "1 if the latest schema check has this finding; see docs/reference/findings.md.",
	}, []string{"code"})
	m.registry.MustRegister(m.findings)
	m.setFindings(func(problem.Code) float64 { return math.NaN() })
	m.breakers = map[pipeline.Dependency]*breakerMetrics{}
	for _, d := range []pipeline.Dependency{pipeline.Database, pipeline.Broker, pipeline.TableOwnership} {
		m.breakers[d] = m.newBreakerMetrics(d)
	}
	return m
}

func (m *Metrics) tableGauges() tableGauges {
	g := tableGauges{
		sampledAt: m.gauge("table_looked_at_timestamp_seconds", "Time of the backlog sample that the other table metrics show."),
		oldestEligible: m.gauge("table_oldest_eligible_age_seconds",
			"The backlog age: how long the oldest event that can be published has waited; 0 without one."),
		oldestUnsent: m.gauge("table_oldest_unsent_age_seconds",
			"Age of the oldest row that is neither SENT nor FAILED; 0 when there is none."),
		eligible: m.gauge("table_eligible_rows", "Rows that could be claimed; counting stops at a cap."),
		claimed:  m.gauge("table_claimed_rows", "Rows claimed by any relay; counting stops at a cap. 0 with claims by shard."),
		expired:  m.gauge("table_expired_leases", "Rows with an expired lease that are not yet reclaimed; counting stops at a cap."),
		failed:   m.gauge("table_failed_rows", "Rows that are FAILED; counting stops at a cap."),
	}
	for _, unknown := range []prometheus.Gauge{g.sampledAt, g.oldestEligible, g.oldestUnsent, g.eligible, g.claimed, g.expired, g.failed} {
		unknown.Set(math.NaN())
	}
	return g
}

// Handler serves the metrics.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{Registry: m.registry})
}

// Observe updates the metrics from a notice of the pipeline.
func (m *Metrics) Observe(notice pipeline.Notice) {
	switch n := notice.(type) {
	case pipeline.Claimed:
		m.onClaimed(n.Batch, n.Took)
	case pipeline.Published:
		m.onPublished(n.Outcomes, n.Took)
		m.latency.add(n.Batch, n.Outcomes)
	case pipeline.PoisonSuspected:
		m.suspected.Inc()
	case pipeline.Renewed:
		m.onRecorded(n.Rows)
	case pipeline.Settled:
		m.settle.Observe(n.Took.Seconds())
		m.onRecorded(n.Rows)
	case pipeline.SettleFailed:
		m.unrecorded.Add(float64(n.Rows))
	case pipeline.InFlightChanged:
		m.events.Set(float64(n.Events))
		m.bytes.Set(float64(n.Bytes))
	case pipeline.BreakerTripped:
		if b := m.breakers[n.Dependency]; b != nil { // The schema registry is shown by registryUp instead.
			b.begin()
		}
	case pipeline.BreakerReset:
		if b := m.breakers[n.Dependency]; b != nil {
			b.end()
		}
	case pipeline.RegistryChanged:
		m.registryUp.Set(registryValue(n))
	case pipeline.EarlierVersionUsed:
		m.earlierVersions.Inc()
	case pipeline.SpansCounted:
		m.spans.WithLabelValues("exported").Add(float64(n.Exported))
		m.spans.WithLabelValues("dropped").Add(float64(n.Dropped))
	case pipeline.BacklogSampled:
		m.onSampled(n.Backlog)
	case pipeline.InDoubtCounted:
		m.inDoubt.Set(float64(n.Total))
	case pipeline.WokenUp:
		m.wakeUps.Inc()
	case pipeline.Purged:
		m.purged.Add(float64(n.Rows))
	case pipeline.SchemaChecked:
		m.onSchemaChecked(n.Findings)
	case pipeline.Audited:
		m.publishing.Set(publishingValue(n))
	case pipeline.ShardsCounted:
		m.shards.Set(float64(n.Owned))
	case pipeline.ProcessStalled:
		m.stalled.Add(n.Duration.Seconds())
	case pipeline.RateLimited:
		m.rateLimited.Add(n.Waited.Seconds())
	case pipeline.Throttled:
		m.throttled.Add(n.Duration.Seconds())
	case pipeline.TopicsRefusing:
		m.refusingTopics.Set(float64(len(n.Topics)))
	}
}

func publishingValue(n pipeline.Audited) float64 {
	switch {
	case n.IsNotPublishing():
		return 0
	case n.Code == problem.OK:
		return 1
	}
	return math.NaN()
}

func registryValue(n pipeline.RegistryChanged) float64 {
	if n.Problem == nil {
		return 1
	}
	return 0
}

func (m *Metrics) onClaimed(b event.Batch, took time.Duration) {
	m.abandoned.Add(float64(len(b.PoisonFailed)))
	if len(b.Events) == 0 {
		m.emptyClaims.Inc()
		return
	}
	m.claim.Observe(took.Seconds())
	m.reclaimed.Add(float64(b.Reclaimed))
}

func (m *Metrics) onPublished(outcomes []event.Outcome, took time.Duration) {
	m.send.Observe(took.Seconds())
	earlier := 0
	for i := range outcomes {
		if outcomes[i].IsEarlier {
			earlier++
		}
	}
	for kind, n := range countKinds(outcomes) {
		if kind == event.Published {
			m.published.Add(float64(n - earlier))
		} else {
			m.unpublished.WithLabelValues(outcomeNames[kind]).Add(float64(n))
		}
	}
}

func (m *Metrics) onRecorded(done event.RowCounts) {
	for as, n := range map[string]int{
		"sent": done.Sent, "retried": done.Retried, "failed": done.Failed, "released": done.Released, "renewed": done.Renewed,
	} {
		m.recorded.WithLabelValues(as).Add(float64(n))
	}
	for kind, n := range map[string]int{"stale": done.Stale, "already_mine": done.AlreadyRecorded, "overtaken": done.MovedByConsumer} {
		m.refused.WithLabelValues(kind).Add(float64(n))
	}
}

func (m *Metrics) onSampled(b event.Backlog) {
	t := m.table
	t.sampledAt.SetToCurrentTime()
	t.oldestEligible.Set(b.OldestEligible.Seconds())
	t.oldestUnsent.Set(b.OldestUnsent.Seconds())
	t.eligible.Set(float64(b.Eligible))
	t.claimed.Set(float64(b.InFlight))
	t.expired.Set(float64(b.ExpiredLeases))
	t.failed.Set(float64(b.Failed))
}

func (m *Metrics) onSchemaChecked(findings []problem.Problem) {
	m.setFindings(func(code problem.Code) float64 {
		if slices.ContainsFunc(findings, func(f problem.Problem) bool { return f.Code == code }) {
			return 1
		}
		return 0
	})
}

func (m *Metrics) setFindings(value func(problem.Code) float64) {
	for _, code := range problem.WarningCodes() {
		m.findings.WithLabelValues(string(code)).Set(value(code))
	}
}

// breakerMetrics describe one circuit breaker, which starts tripped.
type breakerMetrics struct {
	count prometheus.Counter

	mu     sync.Mutex
	since  time.Time // zero: not tripped
	before time.Duration
}

func (m *Metrics) newBreakerMetrics(s pipeline.Dependency) *breakerMetrics {
	p := &breakerMetrics{since: time.Now()}
	labels := prometheus.Labels{"subject": string(s)}
	p.count = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "relayfleet_pauses_total", ConstLabels: labels,
		Help: "Circuit breaker trips, by dependency.",
	})
	m.registry.MustRegister(p.count, prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "relayfleet_paused_seconds_total", ConstLabels: labels,
		Help: "Time with a tripped circuit breaker, including startup, by dependency.",
	}, p.seconds))
	return p
}

// begin records that the circuit breaker has tripped. It ignores further calls before end, which
// occur when the cause changes.
func (p *breakerMetrics) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.since.IsZero() {
		p.since = time.Now()
		p.count.Inc()
	}
}

func (p *breakerMetrics) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.since.IsZero() {
		p.before += time.Since(p.since)
		p.since = time.Time{}
	}
}

func (p *breakerMetrics) seconds() float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	total := p.before
	if !p.since.IsZero() {
		total += time.Since(p.since)
	}
	return total.Seconds()
}

const metricsPrefix = "relayfleet_"

func (m *Metrics) counter(name, help string) prometheus.Counter {
	c := prometheus.NewCounter(prometheus.CounterOpts{Name: metricsPrefix + name, Help: help})
	m.registry.MustRegister(c)
	return c
}

// counters registers a counter with one label. It starts each of the label's values at zero, so
// that rate() sees the first increment.
func (m *Metrics) counters(name, help, label string, values ...string) *prometheus.CounterVec {
	c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: metricsPrefix + name, Help: help}, []string{label})
	for _, value := range values {
		c.WithLabelValues(value)
	}
	m.registry.MustRegister(c)
	return c
}

func (m *Metrics) gauge(name, help string) prometheus.Gauge {
	g := prometheus.NewGauge(prometheus.GaugeOpts{Name: metricsPrefix + name, Help: help})
	m.registry.MustRegister(g)
	return g
}

// histogram registers a histogram with buckets from half a millisecond to more than a minute.
func (m *Metrics) histogram(name, help string) prometheus.Histogram {
	const first, factor, count = 0.0005, 2, 18
	h := prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: metricsPrefix + name, Help: help, Buckets: prometheus.ExponentialBuckets(first, factor, count),
	})
	m.registry.MustRegister(h)
	return h
}
