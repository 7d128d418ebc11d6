package publish

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// This file keeps the journal of a batch that is delivered exactly once. Package journal has the protocol, and numbers its invariants.

const (
	causeRefused   = "the broker refused a batch that may have been sent before"
	causeUnshaped  = "an event of a batch that may have been sent before no longer fits its schema or the settings"
	causeRebuilt   = "the cluster or the topic was made anew"
	causeRerouted  = "the settings name another topic for an event of a batch that may have been sent before"
	causeWithdrawn = "the topic was deleted, or the relay may no longer use it"
)

// resumeFromJournal queues the parts of an entry, as chunks whose first send has had an unknown outcome. It returns false if the other
// events of the batch must be left to the next claim.
func (d *delivery) resumeFromJournal(s *session) (maySendOthers bool) {
	if d.journal == nil || d.journal.Repeat() == nil {
		return true
	}
	parts := d.journal.Repeat().Parts
	rerouted := d.rerouted(parts)
	if len(rerouted) > 0 { // The database may be a copy, whose original still uses the producer id.
		s.retireProducer()
	}
	for _, part := range parts {
		if len(part.Events) == 0 {
			continue
		}
		if slices.ContainsFunc(part.Events, func(i int) bool { return rerouted[i] }) {
			d.doubts = append(d.doubts, event.Doubt{Cause: causeRerouted, Events: part.Events})
			continue
		}
		if slices.ContainsFunc(part.Events, func(i int) bool { return !d.isUnsent(i) }) { // It cannot be repeated whole (invariant 5).
			d.doubts = append(d.doubts, event.Doubt{Cause: causeUnshaped, Events: part.Events})
			continue
		}
		c := d.rechunk(part.Events)
		if !part.IsCompressed {
			c.batch.Codec = sarama.CompressionNone
		}
		c.number(wire.TopicPartition{Topic: part.Topic, Partition: part.Partition}, s.cluster, part.Producer, part.FirstSequence)
		c.topicID = part.TopicID // The parts of a topic that was made anew can differ in it.
		d.setUnknown(c)
		d.queues = append(d.queues, &queue{target: c.target, limit: wire.DefaultMessageBytes, chunks: []*chunk{c}})
	}
	return len(rerouted) == 0
}

// rerouted returns the events for which the settings name another topic than the entry does (invariant 5). With ordering, it
// adds the later events of their key and topic, which must not pass them.
func (d *delivery) rerouted(parts []event.Part) map[int]bool {
	type stream struct{ topic, key string }
	entered, isEnteredTopic := map[int]string{}, map[string]bool{}
	for _, part := range parts {
		isEnteredTopic[part.Topic] = true
		for _, i := range part.Events {
			entered[i] = part.Topic
		}
	}
	rerouted, isBlocked := map[int]bool{}, map[stream]bool{}
	for i := range d.events {
		to := stream{d.topicOf(i), string(d.events[i].OrderKey())}
		hasOrder := d.config.Ordered && d.events[i].Key != nil
		topic, isInPart := entered[i]
		if isInPart && topic != to.topic || !isEnteredTopic[to.topic] || hasOrder && isBlocked[to] {
			rerouted[i], isBlocked[to] = true, isBlocked[to] || hasOrder
		}
	}
	return rerouted
}

// writeJournal writes the chunks of a round into the journal (invariant 2). It encodes them first, so that an event that crashes
// the relay leaves no entry.
func (d *delivery) writeJournal(ctx context.Context, s *session, requests []*request) error {
	if d.journal == nil {
		return nil
	}
	var numbered []*chunk
	for _, r := range requests {
		_ = r.encode() // The send meets the same error.
		for _, c := range r.chunks {
			if !c.mayBeAppended {
				s.unacknowledged[c.target], numbered = c, append(numbered, c)
			}
		}
	}
	if len(numbered) == 0 {
		return nil
	}
	return d.journal.Write(ctx, d.progress(s, numbered))
}

// progress has a part for each chunk with an unknown outcome, and for those that are about to be sent.
func (d *delivery) progress(s *session, numbered []*chunk) event.Progress {
	p := event.Progress{
		Entry:  event.Entry{ClusterID: s.cluster.ID, Producer: s.producer, ProducerSince: s.producerSince},
		Doubts: d.doubts,
	}
	for _, c := range slices.Concat(d.unknownChunks(), numbered) {
		p.Parts = append(p.Parts, event.Part{
			Topic: c.target.Topic, TopicID: c.topicID, Partition: c.target.Partition, Producer: c.producer,
			FirstSequence: c.batch.FirstSequence, IsCompressed: c.batch.Codec != sarama.CompressionNone, Events: c.events,
		})
	}
	for i := range d.outcomes {
		if d.outcomes[i].Kind == event.Published {
			p.Published = append(slices.Grow(p.Published, len(d.outcomes)-i), i)
		}
	}
	return p
}

func (d *delivery) unknownChunks() []*chunk {
	d.unknown = slices.DeleteFunc(d.unknown, func(c *chunk) bool { return !c.mayBeAppended })
	return d.unknown
}

// endJournal hands over what is known at the end. A repeat records no refusal: the next claim meets it again.
func (d *delivery) endJournal(s *session) {
	if d.journal == nil {
		return
	}
	d.dropOutdated(s, s.cluster.ClusterIDs, nil) // An entry names one cluster, and the last producer id may be from another.
	p := d.progress(s, nil)
	mayBeCause := slices.ContainsFunc(d.unknownChunks(), func(c *chunk) bool { return !c.lacksReplicas })
	p.IsUnanswered = mayBeCause && (d.problem == nil || wire.Classify(d.problem.Err).Class == wire.ClassMaybeAppended && !wire.LacksReplicas(d.problem))
	d.journal.End(p)
	if d.journal.Repeat() == nil {
		return
	}
	s.retireProducer()
	for i, o := range d.outcomes {
		if o.Kind == event.RetriableError || o.Kind == event.PermanentError {
			d.outcomes[i] = event.Outcome{Kind: event.Unsent}
		}
	}
}

// endsRepeats says whether a chunk with an unknown outcome will never be acknowledged. A broker validates a batch before it
// looks for a duplicate, so even a refusal does not show that the first send has failed (invariant 3).
func (d *delivery) endsRepeats(result chunkResult) bool {
	c, v := result.queue.chunks[0], wire.Classify(result.err)
	isRefused := v.Class == wire.ClassEvent || errors.Is(result.err, sarama.ErrPolicyViolation) && len(namedRecords(result.block, len(c.events))) > 0
	return d.journal != nil && c.mayBeAppended && (isRefused || v.NewProducerID || result.request.isTooLarge)
}

// doubt gives up the sequence numbers of a chunk with an unknown outcome. Its events count as unsent.
func (d *delivery) doubt(c *chunk, cause string) {
	c.mayBeAppended, d.newlyRefused = false, true
	d.doubts = append(d.doubts, event.Doubt{Cause: cause, Events: c.events})
	d.setOutcome(c.events, event.Outcome{Kind: event.Unsent})
}

// With a journal, other processes may send what this one has numbered. So no sequence number is ever given out twice, not even
// after a refusal (invariants 1 and 8 of package journal).

const (
	// An epoch is the age of its producer id in these ticks, which lasts for 13 minutes.
	epochTick = 25 * time.Millisecond
	// The last of each epochsPerTurn epochs is for repeats, and the others are for the session that got the id. A repeat may
	// come from a copy of the database, while that session goes on. Repeats are rare, so they do most of the waiting.
	epochsPerTurn = 4
	// maxProducerAge leaves a successor ten minutes in which it can fence an entry.
	maxProducerAge = 3 * time.Minute
)

func (s *session) setProducer(p event.Producer, since time.Time) {
	s.producer, s.producerSince, s.isEpochSpent = p, since, false
	s.nextSequence, s.unacknowledged = map[wire.TopicPartition]int32{}, map[wire.TopicPartition]*chunk{}
}

// retireProducer makes the id too old for another epoch, also in the entry. So it gets no further sequence numbers.
func (s *session) retireProducer() { s.producerSince, s.isEpochSpent = time.Time{}, true }

// prepareProducer chooses the producer id of a batch with a journal: that of the entry to repeat, or one of this term.
func (s *session) prepareProducer(ctx context.Context, j event.Journal) error {
	if j == nil {
		return nil
	}
	if entry := j.Repeat(); entry != nil {
		s.setProducer(entry.Producer, entry.ProducerSince)
		s.isEpochSpent, s.isInherited, s.cluster = true, true, clusterOf(entry)
		return nil
	}
	isUnused := s.term == 0 && !s.producerSince.IsZero()
	if term := j.Term(); term != s.term && !isUnused || time.Since(s.producerSince) > maxProducerAge {
		if err := s.initProducerID(ctx); err != nil {
			return err
		}
	}
	s.term = j.Term()
	return nil
}

// bumpEpochIfSequenceUsed starts a new epoch if a chunk of the next round would get numbers that another one had.
func (d *delivery) bumpEpochIfSequenceUsed(ctx context.Context, s *session) error {
	for _, q := range d.queues {
		if len(q.chunks) == 0 {
			continue
		}
		if c, other := q.chunks[0], s.unacknowledged[q.target]; !c.mayBeAppended && (s.isEpochSpent || other != nil && other != c) {
			return s.nextEpoch(ctx)
		}
	}
	return nil
}

// nextEpoch needs no request: a broker accepts a higher epoch that starts at sequence 0, and refuses lower ones from then on.
func (s *session) nextEpoch(ctx context.Context) error {
	next := max(int64(s.producer.Epoch)+1, int64(time.Since(s.producerSince)/epochTick))
	for isForRepeats(next) != s.isInherited {
		next++
	}
	if next > math.MaxInt16 {
		return s.initProducerID(ctx)
	}
	// A longer wait means that the database's clock has stepped back.
	if wait := time.Until(s.producerSince.Add(time.Duration(next) * epochTick)); wait > 0 {
		if err := sleep(ctx, min(wait, epochsPerTurn*epochTick)); err != nil {
			return wire.Unsent(wire.ErrTimeout)
		}
	}
	s.setProducer(event.Producer{ID: s.producer.ID, Epoch: int16(next)}, s.producerSince) //nolint:gosec // Bounded right above.
	return nil
}

func isForRepeats(epoch int64) bool { return epoch%epochsPerTurn == epochsPerTurn-1 }
