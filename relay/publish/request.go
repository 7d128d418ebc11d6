package publish

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
)

// roundBytes limits one round across all leaders, because encoding needs up to four times the bytes sent. A single
// larger record is sent alone.
const roundBytes = 4 << 20

// request is one produce request, to the leader of all its queues.
type request struct {
	leader  *sarama.Broker
	queues  []*queue
	produce *sarama.ProduceRequest
	// size is an upper bound of the batches before compression.
	size int
}

// chunkResult is the result for the first chunk of a queue. err is nil if the chunk was appended.
type chunkResult struct {
	queue *queue
	block *sarama.ProduceResponseBlock
	err   error
}

// requests groups the first chunks by leader, as many as fit into a round.
func (d *delivery) requests(ctx context.Context, s *session) ([]*request, []failure) {
	targets := make([]topicPartition, len(d.queues))
	for i, q := range d.queues {
		targets[i] = q.target
	}
	leaders, errs, err := s.leaders(ctx, targets)
	if err == nil && d.sequenceWouldOverflow(s) {
		err = s.initProducerID(ctx)
	}
	if err != nil {
		d.abandon("find the leaders", err)
		return nil, nil
	}
	var failed []failure
	var requests []*request
	byLeader := map[*sarama.Broker]*request{}
	size := 0
	for i, q := range d.queues {
		if errs[i] != nil {
			failed = append(failed, failure{q, errs[i]})
			continue
		}
		if size > 0 && size+q.chunks[0].size > roundBytes {
			continue
		}
		r := byLeader[leaders[i]]
		if r == nil {
			r = d.newRequest(leaders[i])
			byLeader[leaders[i]] = r
			requests = append(requests, r)
		} else if r.size+q.chunks[0].size > d.config.maxRequestBytes {
			continue
		}
		size += q.chunks[0].size
		r.add(s, q)
	}
	return requests, failed
}

func (d *delivery) sequenceWouldOverflow(s *session) bool {
	for _, q := range d.queues {
		if int64(s.nextSequence[q.target])+int64(len(q.chunks[0].events)) > math.MaxInt32 {
			return true
		}
	}
	return false
}

func (d *delivery) newRequest(leader *sarama.Broker) *request {
	return &request{leader: leader, produce: &sarama.ProduceRequest{
		Version: produceVersion, RequiredAcks: sarama.WaitForAll,
		Timeout: int32(min(d.config.ReplicationTimeout.Milliseconds(), math.MaxInt32)), //nolint:gosec // Bounded right here.
	}}
}

// add appends the queue's first chunk with the partition's next sequence number.
func (r *request) add(s *session, q *queue) {
	c := q.chunks[0]
	if !c.mayBeAppended {
		c.producer = s.producer
		c.batch.ProducerID, c.batch.ProducerEpoch = s.producer.id, s.producer.epoch
		c.batch.FirstSequence = s.nextSequence[q.target]
	}
	r.queues = append(r.queues, q)
	r.size += c.size + partitionOverhead
	r.produce.AddBatch(q.target.topic, q.target.partition, c.batch)
}

// sendAll sends the requests concurrently and returns one result per chunk.
func (s *session) sendAll(ctx context.Context, requests []*request) []chunkResult {
	s.dialer.setReadTimeout(s.config.ReplicationTimeout + answerMargin)
	defer s.dialer.setReadTimeout(0)
	replies := make([]chan reply, len(requests))
	for i, r := range requests {
		replies[i] = make(chan reply, 1)
		throttledUntil := s.dialer.throttles.end(r.leader.Addr())
		s.background.Go(func() { replies[i] <- s.send(ctx, r, throttledUntil) })
	}
	var results []chunkResult
	for i, r := range requests {
		got := <-replies[i]
		results = append(results, r.results(got, s.login)...)
		if got.err != nil && ctx.Err() == nil {
			// A late response could be matched to the next request, so reconnect.
			_, _ = await(ctx, s, func() (struct{}, error) { return struct{}{}, r.leader.Close() })
		}
	}
	return results
}

type reply struct {
	response *sarama.ProduceResponse
	err      error
}

// send writes one request and waits for its response. Any error but an unsentError is an unknown outcome.
func (s *session) send(ctx context.Context, r *request, throttledUntil time.Time) reply {
	// A throttling broker would not read the request, which would leave its outcome unknown.
	if wait := time.Until(throttledUntil); wait > 0 && sleep(ctx, wait) != nil {
		return reply{err: unsentError{errors.New("throttled by the broker")}}
	}
	done := make(chan reply, 1)
	address := r.leader.Addr()
	var begun atomic.Bool
	s.background.Go(func() {
		if err := connected(r.leader); err != nil {
			done <- reply{err: err}
			return
		}
		begun.Store(true)
		err := r.leader.AsyncProduce(r.produce, func(response *sarama.ProduceResponse, err error) {
			if err != nil {
				s.dialer.throttles.forget(address)
			}
			done <- reply{response, err}
		})
		if err != nil {
			done <- reply{err: unsentError{err}}
		}
	})
	select {
	case got := <-done:
		if !s.dialer.isOpen() {
			s.dialer.close()
			return reply{err: errTimeout} // Responses after the deadline are ignored.
		}
		return got
	case <-ctx.Done():
		s.dialer.close() // Close first, so that the write cannot start after begun is read.
		if !begun.Load() {
			return reply{err: unsentError{errTimeout}}
		}
		return reply{err: errTimeout}
	}
}

func (r *request) results(got reply, l *login) []chunkResult {
	results := make([]chunkResult, len(r.queues))
	for i, q := range r.queues {
		result := chunkResult{queue: q, err: got.err}
		if got.err == nil {
			result.block = got.response.GetBlock(q.target.topic, q.target.partition)
			result.err = blockError(result.block, l)
		}
		results[i] = result
	}
	return results
}

func blockError(b *sarama.ProduceResponseBlock, l *login) error {
	switch {
	case b == nil:
		return sarama.ErrIncompleteResponse
	case errors.Is(b.Err, sarama.ErrNoError), errors.Is(b.Err, sarama.ErrDuplicateSequenceNumber):
		// Sequence numbers are never reused, so a duplicate is this batch, appended by an earlier attempt.
		return nil
	default:
		return newBatchError(b, l)
	}
}

// applyResult returns an error if the chunk failed and has to be retried or given up.
func (d *delivery) applyResult(s *session, result chunkResult) error {
	q, c := result.queue, result.queue.chunks[0]
	if result.err == nil {
		d.setOutcome(c.events, event.Outcome{Kind: event.Published})
		if c.producer == s.producer {
			s.nextSequence[q.target] = c.batch.FirstSequence + int32(len(c.events)) //nolint:gosec // sequenceWouldOverflow prevents an overflow.
		}
		if q.failures > 0 {
			d.recovered = time.Now()
		}
		q.advance()
		return nil
	}
	switch v := classify(result.err); {
	case v.class == ClassUnknown:
		if !c.mayBeAppended {
			c.mayBeAppended = true
			d.setOutcome(c.events, event.Outcome{Kind: event.Unknown})
		}
	case c.mayBeAppended: // The batch must not change, or the broker could not deduplicate it.
	case errors.Is(result.err, sarama.ErrUnsupportedForMessageFormat) && c.batch.Codec != sarama.CompressionNone:
		s.uncompressed, d.codec = true, sarama.CompressionNone
		q.chunks[0] = d.rechunk(c.events)
		return nil
	case errors.Is(result.err, sarama.ErrPolicyViolation) && len(namedRecords(result.block, len(c.events))) > 0:
		d.isolate(q, result, event.Outcome{Kind: event.Refused, Reason: "the record violates a policy of the broker"})
		return nil
	case v.class == ClassEvent:
		d.isolate(q, result, event.Outcome{Kind: v.kind, Reason: v.reason})
		return nil
	}
	return result.err
}

func (q *queue) advance() {
	q.chunks[0] = nil // Frees the encoded batch.
	q.chunks = q.chunks[1:]
	q.failures, q.err = 0, nil
}

// isolate gives the records that the broker names the outcome refusal. If it names none, the chunk is split and
// sent again. Nothing was appended, so the sequence numbers can be reused.
func (d *delivery) isolate(q *queue, result chunkResult, refusal event.Outcome) {
	c := q.chunks[0]
	q.advance()
	if q.mayFitUncompressed(c) && errors.Is(result.err, sarama.ErrMessageSizeTooLarge) {
		plain := d.rechunk(c.events)
		plain.batch.Codec = sarama.CompressionNone
		q.chunks = append([]*chunk{plain}, q.chunks...)
		return
	}
	named := namedRecords(result.block, len(c.events))
	if len(c.events) == 1 {
		named = map[int]bool{0: true}
	}
	if len(named) == 0 {
		var parts []*chunk
		for _, events := range d.split(c) {
			parts = append(parts, d.rechunk(events))
		}
		q.chunks = append(parts, q.chunks...)
		return
	}
	var others []int
	for i, at := range c.events {
		if named[i] {
			d.outcomes[at] = event.Outcome{Kind: refusal.Kind, Reason: refusal.Reason + recordDetail(result.err, i, d.records[at])}
		} else {
			others = append(others, at)
		}
	}
	if len(others) > 0 {
		q.chunks = append([]*chunk{d.rechunk(others)}, q.chunks...)
	}
	d.newlyRefused = true
}

// mayFitUncompressed detects a single incompressible record that exceeds the limit only by compression overhead.
func (q *queue) mayFitUncompressed(c *chunk) bool {
	return len(c.events) == 1 && c.batch.Codec != sarama.CompressionNone && c.size <= q.limit+batchOverhead+recordOverhead
}

// split halves a chunk. A record larger than all others together is the likely cause and is separated instead.
func (d *delivery) split(c *chunk) [][]int {
	for i, at := range c.events {
		if 2*recordSize(d.records[at]) > c.size {
			return slices.DeleteFunc([][]int{c.events[:i], {at}, c.events[i+1:]}, func(part []int) bool { return len(part) == 0 })
		}
	}
	middle := len(c.events) / 2
	return [][]int{c.events[:middle], c.events[middle:]}
}

// namedRecords returns the valid batch indexes that the broker reports errors for (KIP-467).
func namedRecords(b *sarama.ProduceResponseBlock, count int) map[int]bool {
	if b == nil {
		return nil
	}
	named := map[int]bool{}
	for _, e := range b.RecordErrors {
		if at := int(e.BatchIndex); at >= 0 && at < count {
			named[at] = true
		}
	}
	return named
}
