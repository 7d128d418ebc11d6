package publish

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// maxRoundBytes limits one round across all leaders, because encoding needs up to four times the
// bytes sent. A single larger record is sent alone.
const maxRoundBytes = 4 << 20

// request is one produce request, to the leader of all its queues.
type request struct {
	wire.Request
	queues []*queue
	// chunks holds the first chunk of each queue. records holds the records of the whole delivery,
	// which the chunks refer to by index.
	chunks  []*chunk
	records []record
	// size is an upper bound of the batches before compression.
	size int
	// hungUpOn is the size of the request on the wire if the broker has closed the connection instead
	// of responding, and otherwise 0.
	hungUpOn int
	// isTooLarge is set if checkSize has shown that the broker hung up because of that size. The
	// broker has then appended nothing.
	isTooLarge bool
	// isCutShort is that of the reply.
	isCutShort bool
}

// requests groups the first chunks by leader, as many as fit into a round.
func (d *delivery) requests(ctx context.Context, s *session) ([]*request, []failure) {
	roundBytes := d.config.Cluster.window.roundBytes()
	d.fitFirstChunks(roundBytes)
	targets := make([]wire.TopicPartition, len(d.queues))
	for i, q := range d.queues {
		targets[i] = q.target
	}
	leaders, errs, err := s.client.Leaders(ctx, targets)
	if err == nil && d.sequenceWouldOverflow(s) {
		err = s.initProducerID(ctx)
	}
	if err == nil {
		d.checkLeaders(ctx, s, leaders, errs)
		err = d.ensureUnusedSequences(ctx, s)
	}
	if err != nil {
		d.abandon("find the leaders", err)
		return nil, nil
	}
	d.dropOutdated(s, s.cluster.ClusterIDs, nil) // A new producer id may be from another cluster.
	var failed []failure
	var requests []*request
	byLeader := map[*sarama.Broker]*request{}
	size := 0
	for i, q := range d.queues {
		if len(q.chunks) == 0 { // dropOutdated has emptied it.
			continue
		}
		if errs[i] == nil && !s.isChecked(leaders[i], q.target.Topic) {
			// The producer id has changed since its check.
			errs[i] = wire.Unsent(errOtherCluster)
		}
		if errs[i] != nil {
			failed = append(failed, failure{q, q.causeOf(errs[i])})
			continue
		}
		if size > 0 && size+q.chunks[0].size > roundBytes {
			continue
		}
		r := byLeader[leaders[i]]
		if r == nil {
			r = &request{Request: s.client.NewRequest(leaders[i]), records: d.records}
			r.Prepare = r.fillBatches
			byLeader[leaders[i]] = r
			requests = append(requests, r)
		} else if r.size+q.chunks[0].size > d.requestBytes {
			continue
		}
		size += q.chunks[0].size
		r.add(s, q)
	}
	limitSendTime(requests)
	return requests, failed
}

// add appends the queue's first chunk with the partition's next sequence number.
func (r *request) add(s *session, q *queue) {
	c := q.chunks[0]
	if !c.mayBeAppended {
		s.assignSequence(c, q.target)
	}
	r.queues, r.chunks = append(r.queues, q), append(r.chunks, c)
	r.size += c.size + partitionOverhead
	r.AddBatch(q.target, c.batch)
}

func (r *request) fillBatches() error {
	for _, c := range r.chunks {
		if err := c.fillBatch(r.records); err != nil {
			return err
		}
	}
	return nil
}

// sendAll sends the requests concurrently and returns one result per chunk, and their pace.
func (s *session) sendAll(ctx context.Context, requests []*request) (results []chunkResult, measured pace) {
	toSend := make([]*wire.Request, len(requests))
	for i, r := range requests {
		toSend[i] = &r.Request
	}
	s.client.Produce(ctx, toSend, func(i int, got wire.Reply) {
		r := requests[i]
		own := r.results(got, s.client)
		results = append(results, own...)
		isAccepted := !slices.ContainsFunc(own, func(c chunkResult) bool { return c.err != nil })
		measured.add(r, got, isAccepted)
		r.isCutShort = got.IsCutShort
		if got.IsHangUp() {
			r.hungUpOn = got.Written
		}
	})
	return results, measured
}

// chunkResult is the result for the first chunk of a queue. err is nil if the chunk was appended.
type chunkResult struct {
	queue   *queue
	request *request
	block   *sarama.ProduceResponseBlock
	err     error
}

func (r *request) results(got wire.Reply, client *wire.Client) []chunkResult {
	results := make([]chunkResult, len(r.queues))
	for i, q := range r.queues {
		result := chunkResult{queue: q, request: r, err: got.Err}
		if got.Err == nil {
			result.block = got.Response.GetBlock(q.target.Topic, q.target.Partition)
			result.err = r.blockError(result.block, client)
		}
		results[i] = result
	}
	return results
}

func (r *request) blockError(b *sarama.ProduceResponseBlock, client *wire.Client) error {
	switch {
	case b == nil:
		return sarama.ErrIncompleteResponse
	case errors.Is(b.Err, sarama.ErrNoError), errors.Is(b.Err, sarama.ErrDuplicateSequenceNumber):
		// Sequence numbers are never given to other records. So a duplicate can only be this batch,
		// appended by an earlier attempt.
		return nil
	default:
		return client.BatchError(r.Leader, b)
	}
}

// isOutcomeUnknown reports whether a failed send may have been appended. With a journal that
// includes LEADER_NOT_AVAILABLE in a response: AutoMQ answers so if it has forwarded the request to
// the leader and lost the response, and events that then got new numbers would be duplicated.
//
// A request that was cut short counts as unknown only with a journal, which trusts nothing but a
// response. Without one, its rows would wait for their lease to end.
func (d *delivery) isOutcomeUnknown(result chunkResult) bool {
	if result.err == nil || (result.request.isCutShort && d.journal == nil) {
		return false
	}
	mayBeForwarded := result.block != nil && errors.Is(result.err, sarama.ErrLeaderNotAvailable)
	if mayBeForwarded && d.journal != nil {
		return true
	}
	return wire.Classify(result.err).Class == wire.ClassMaybeAppended
}

// applyResult returns an error if the chunk failed and has to be retried or given up.
func (d *delivery) applyResult(s *session, result chunkResult) error {
	q, c := result.queue, result.queue.chunks[0]
	if result.err == nil {
		d.setOutcome(c.events, event.Outcome{Kind: event.Published})
		// The acknowledgement resolves any earlier unknown outcome, so the chunk needs no repeat.
		c.mayBeAppended = false
		// A chunk that was retried under an earlier producer id or epoch does not advance the sequence
		// numbers of the current one.
		if c.producer == s.producer {
			delete(s.unacknowledged, q.target)
			//nolint:gosec // sequenceWouldOverflow prevents an overflow.
			s.nextSequence[q.target] = c.batch.FirstSequence + int32(len(c.events))
		}
		if q.failures > 0 {
			d.recovered = time.Now()
		}
		d.config.Cluster.topics.accepted(q.target)
		c.releaseBatch()
		q.advance()
		return nil
	}
	switch v := wire.Classify(result.err); {
	case d.isRefusedForGood(result):
		if v.NewProducerID {
			// The events get a new producer id instead of a higher epoch. The broker would refuse a late
			// send of this chunk anyway, so there is nothing to fence. And if the database is a copy, a
			// higher epoch would fence the relay of the original.
			s.retireProducer()
		}
		d.doubt(c, causeRefused)
		q.chunks[0] = d.rechunk(c.events)
		return nil
	case result.request.isTooLarge && !c.mayBeAppended:
		d.applyTooLarge(q, result.request)
		return nil
	case d.isOutcomeUnknown(result):
		c.mayArriveLate = c.mayArriveLate || result.block == nil
		if !c.mayBeAppended {
			d.setUnknown(c)
		}
	case c.mayBeAppended && v.NewProducerID && c.producer != s.producer:
		// The broker refuses the producer id of this chunk, which the session has already replaced, so a
		// retry with the same numbers cannot succeed. The events get new numbers and may be duplicated.
		// This case has no journal, so giving up would be no better: the rows would be published again
		// when their lease ends.
		d.doubt(c, causeRefused)
		q.chunks[0] = d.rechunk(c.events)
		return nil
	case c.mayBeAppended: // The batch must not change, or the broker could not deduplicate it.
	case errors.Is(result.err, sarama.ErrUnsupportedForMessageFormat) && c.batch.Codec != sarama.CompressionNone:
		s.uncompressed, d.codec = true, sarama.CompressionNone
		q.chunks[0] = d.rechunk(c.events)
		return nil
	case errors.Is(result.err, sarama.ErrMessageSizeTooLarge) && c.skippedLZ4:
		q.chunks[0] = d.rechunk(c.events)
		return nil
	case errors.Is(result.err, sarama.ErrPolicyViolation) && len(namedRecords(result.block, len(c.events))) > 0:
		d.isolate(q, result, event.Outcome{Kind: event.RetriableError, Reason: problem.WhyBrokerPolicy})
		return nil
	case v.Class == wire.ClassEvent:
		d.isolate(q, result, event.Outcome{Kind: v.Kind, Reason: v.Reason})
		return nil
	}
	return result.err
}

func (d *delivery) setUnknown(c *chunk) {
	d.unknown = append(d.unknownChunks(), c)
	c.mayBeAppended = true
	d.setOutcome(c.events, event.Outcome{Kind: event.Unknown})
}

func (q *queue) advance() {
	q.chunks[0] = nil // Frees the encoded batch.
	q.chunks = q.chunks[1:]
	q.failures, q.err = 0, nil
}

// isolate handles a chunk that the broker has refused because of a record. The records that the
// broker names get refusal as their outcome, and the others are sent again. If it names none, the
// chunk is split and sent again.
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
			d.outcomes[at] = event.Outcome{Kind: refusal.Kind, Reason: refusal.Reason + d.recordDetail(result, i, &d.records[at])}
		} else {
			others = append(others, at)
		}
	}
	if len(others) > 0 {
		q.chunks = append([]*chunk{d.rechunk(others)}, q.chunks...)
	}
	d.newlyRefused = true
}

// mayFitUncompressed detects a single incompressible record that exceeds the limit only by
// compression overhead.
func (q *queue) mayFitUncompressed(c *chunk) bool {
	return len(c.events) == 1 && c.batch.Codec != sarama.CompressionNone && c.size <= q.limit+batchOverhead+recordOverhead
}

// split halves a chunk. A record larger than all others together is the likely cause and is
// separated instead.
func (d *delivery) split(c *chunk) [][]int {
	for i, at := range c.events {
		if 2*d.records[at].size() > c.size {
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

// recordDetail returns a suffix for the reason of the refused record at index.
func (d *delivery) recordDetail(result chunkResult, index int, r *record) string {
	err := result.err
	var detail string
	if message := wire.RecordMessage(err, index); message != "" {
		detail = ": " + message
	}
	switch {
	case errors.Is(err, sarama.ErrMessageSizeTooLarge):
		return d.sizeDetail(r, result.queue.knownLimit()) + detail
	case errors.Is(err, sarama.ErrMessageSetSizeTooLarge), errors.As(err, new(sarama.PacketEncodingError)):
		return d.sizeDetail(r, 0) + detail
	case detail == "" && errors.Is(err, sarama.ErrInvalidRecord) && r.key == nil:
		return ": it has no key, which a compacted topic requires"
	default:
		return detail
	}
}
