package publish

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// delivery is the state of one Publish call. It sends in rounds of at most one chunk per partition.
type delivery struct {
	config        Config
	began         time.Time
	codec         sarama.CompressionCodec
	events        []event.Event
	outcomes      []event.Outcome
	records       []record
	queues        []*queue
	topicFailures []topicFailure
	// journal is nil unless delivery is exactly once. unknown lists the chunks that have had an
	// unknown outcome; unknownChunks leaves out those that have been resolved since. doubts lists the
	// events that may be in their topic already, and will be published again.
	journal event.Journal
	unknown []*chunk
	doubts  []event.Doubt
	// requestBytes limits the batches of one request.
	requestBytes int
	// isClusterUnreachable is set if a metadata request got no response.
	isClusterUnreachable bool
	// newlyRefused is set if events were refused since the last removeBlocked.
	newlyRefused bool
	// recovered is when a partition last accepted a chunk after a failure.
	recovered time.Time
	// problem is the first failure that retries did not resolve.
	problem *problem.Problem
	// discardSession is set if the session must not serve another batch: the cluster has failed or was
	// replaced, or a request that was given up may still arrive.
	discardSession bool
}

// queue holds the remaining chunks of one partition, in order.
type queue struct {
	target wire.TopicPartition
	// limit is the topic's maximum batch size in bytes.
	limit  int
	chunks []*chunk
	// Consecutive failures of the first chunk: their count, the time of the first and the error of the
	// last.
	failures     int
	firstFailure time.Time
	err          error
}

func newDelivery(c Config, events []event.Event) *delivery {
	d := &delivery{
		config:       c,
		began:        time.Now(),
		events:       events,
		outcomes:     make([]event.Outcome, len(events)),
		requestBytes: c.batchBytesPerRequest(),
	}
	d.codec = codecs[c.Compression]
	for i := range events {
		d.outcomes[i].Kind = event.Unsent
		if why := events[i].Invalid; why != "" {
			d.outcomes[i] = event.Outcome{Kind: event.PermanentError, Reason: why}
		} else if refusal := events[i].Refusal; refusal != nil {
			d.outcomes[i] = *refusal
		}
	}
	return d
}

func (d *delivery) isUnsent(i int) bool { return d.outcomes[i].Kind == event.Unsent }

func (d *delivery) isDone() bool {
	for i := range d.outcomes {
		if d.isUnsent(i) {
			return false
		}
	}
	return true
}

// recordProblem keeps only the first problem, because later ones usually follow from it.
func (d *delivery) recordProblem(operation string, err error) {
	d.discardSession = true
	if d.problem == nil {
		d.problem = wire.ProblemOf(operation, err)
	}
}

// run sends until every queue is empty or the deadline passes.
func (d *delivery) run(ctx context.Context, s *session) {
	for d.dropEmpty(); len(d.queues) > 0 && ctx.Err() == nil && s.client.IsOpen(); d.dropEmpty() {
		switch failed := d.round(ctx, s); {
		case len(failed) > 0:
			d.prepareRetries(ctx, s, failed)
		case d.shouldEndEarly():
			d.drainAll() // The published rows are settled, and smaller claims bring the others again.
		}
	}
	for _, q := range d.queues {
		if q.err != nil {
			d.giveUp(failure{q, q.err})
		}
	}
	d.resolveTopicFailures()
	s.giveUpUnacknowledged()
}

func (d *delivery) dropEmpty() {
	live := d.queues[:0]
	for _, q := range d.queues {
		if len(q.chunks) > 0 {
			live = append(live, q)
		}
	}
	d.queues = live
}

// round sends the first chunk of each queue and returns the queues that failed. Results refer to
// those first chunks, so blocked events are removed only after all results are applied.
func (d *delivery) round(ctx context.Context, s *session) []failure {
	requests, failed := d.requests(ctx, s)
	if d.writeJournal(ctx, s, requests) != nil { // The store reports it.
		d.drainAll()
		return nil
	}
	results, measured := s.sendAll(ctx, requests)
	d.config.Cluster.window.update(measured, d.config.ReplicationTimeout+wire.ResponseMargin)
	isTooLarge := false
	for _, r := range requests {
		d.checkSize(ctx, s, r)
		isTooLarge = isTooLarge || r.isTooLarge
	}
	for _, result := range results {
		d.noteIfTurnedAway(result)
		if err := d.applyResult(s, result); err != nil {
			failed = append(failed, failure{result.queue, result.queue.causeOf(err)})
		}
	}
	if d.newlyRefused {
		d.newlyRefused = false
		d.removeBlocked()
	}
	if isTooLarge {
		d.shrinkRequests(ctx, s)
	}
	return failed
}

// causeOf returns the error to report for a failed send. If the deadline has cut a retry short, the
// broker's earlier answer that the partition lacks a leader or replicas says more than the timeout.
func (q *queue) causeOf(err error) error {
	if errors.Is(err, wire.ErrTimeout) && wire.LacksReplicas(q.err) {
		return q.err
	}
	return err
}

// failure is a queue whose first chunk has no final outcome yet.
type failure struct {
	queue *queue
	err   error
}

// prepareRetries gives up the queues that cannot be retried, then backs off and refreshes metadata
// for the rest.
func (d *delivery) prepareRetries(ctx context.Context, s *session, failed []failure) {
	renew, maxFailures := false, 0
	var retries []*queue
	for _, f := range failed {
		d.noteFailure(f.queue.target, f.err)
	}
	for _, f := range failed {
		if shouldRetry := d.countFailure(f); !shouldRetry {
			d.releaseIfTurnedAway(ctx, s, f)
			d.giveUp(f)
			continue
		}
		retries = append(retries, f.queue)
		renew = renew || wire.Classify(f.err).NewProducerID
		maxFailures = max(maxFailures, f.queue.failures)
	}
	if len(retries) == 0 || job.SleepExactly(ctx, backoff(maxFailures)) != nil {
		return
	}
	d.refreshTopics(ctx, s, retries)
	if renew {
		if err := s.initProducerID(ctx); err != nil {
			d.abandon("renew the producer id", err)
		}
	}
}

// refreshTopics gives up at once on missing or forbidden event topics, so that they do not delay
// other topics.
func (d *delivery) refreshTopics(ctx context.Context, s *session, queues []*queue) {
	names := map[string]bool{}
	for _, q := range queues {
		names[q.target.Topic] = true
	}
	failed := s.refresh(ctx, slices.Sorted(maps.Keys(names)))
	for _, q := range queues {
		switch err := failed[q.target.Topic]; {
		case err == nil:
		case !wire.IsBrokerError(err):
			d.isClusterUnreachable = true
		case d.config.Cluster.topics.rowsAreAtFault(q.target.Topic, err):
			d.giveUp(failure{q, err})
		}
	}
}

func (d *delivery) countFailure(f failure) (shouldRetry bool) {
	q := f.queue
	q.err = f.err
	q.failures++
	if q.failures == 1 {
		q.firstFailure = time.Now()
	}
	v := wire.Classify(f.err)
	// A broker brings hundreds of partitions online one by one, which can take longer than RetryFor.
	// So the time limit starts again whenever a partition recovers. Giving up while partitions are
	// still recovering would leave outcomes unknown, and those rows would wait for a whole lease.
	withoutProgress := min(time.Since(q.firstFailure), time.Since(d.recovered))
	isPermanent := v.Class == wire.ClassEvent || (v.Class == wire.ClassConfig && !v.Retry)
	return !isPermanent && withoutProgress < d.retryFor(q)
}

// giveUp empties a queue. Its unsent events stay Unsent, unless the failure is that of their
// partition or topic alone.
func (d *delivery) giveUp(f failure) {
	unknown, unsent := d.drain(f.queue)
	if unknown != nil {
		unknown.lacksReplicas = wire.LacksReplicas(f.err)
	}
	switch {
	case errors.Is(f.err, wire.ErrThrottled): // The broker works, and the next batch waits for it.
	case d.mayIsolate(f.queue.target.Topic, f.err):
		d.refuse(topicFailure{f.queue.target, unknown, unsent, f.err})
	default:
		d.recordProblem("send", f.err)
	}
}

// abandon empties all queues after a failure of the whole session.
func (d *delivery) abandon(operation string, err error) {
	d.recordProblem(operation, err)
	d.drainAll()
}

func (d *delivery) drainAll() {
	for _, q := range d.queues {
		d.drain(q)
	}
}

// drain empties a queue and returns the chunk that may have been appended, and the other events.
func (d *delivery) drain(q *queue) (unknown *chunk, unsent []int) {
	for i, c := range q.chunks {
		if i == 0 && c.mayBeAppended {
			d.setOutcome(c.events, event.Outcome{Kind: event.Unknown})
			unknown = c
			// A higher epoch would not do, because Redpanda 24.3 appends a late request of a lower one.
			d.discardSession = d.discardSession || c.mayArriveLate
		} else {
			unsent = append(unsent, c.events...)
		}
	}
	q.chunks, q.err = nil, nil
	return unknown, unsent
}

func (d *delivery) setOutcome(events []int, o event.Outcome) {
	for _, i := range events {
		d.outcomes[i] = o
	}
}

const (
	minBackoff = 50 * time.Millisecond
	maxBackoff = time.Second
)

func backoff(failed int) time.Duration {
	return min(minBackoff<<min(max(failed-1, 0), 10), maxBackoff)
}
