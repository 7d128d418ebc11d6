package publish

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// This file keeps the journal of a batch that is delivered exactly once. Package journal describes
// the protocol, and the invariants that are cited here by number.

const (
	causeRefused      = "the broker refused a batch that may have been sent before"
	causeNotEncodable = "an event of a batch that may have been sent before no longer fits its schema or the settings"
	causeRecreated    = "the cluster or the topic was recreated"
	causeRerouted     = "the settings name another topic for an event of a batch that may have been sent before"
	causeWithdrawn    = "the topic was deleted, or the relay may no longer use it"
)

// resumeFromJournal queues the parts of an entry, as chunks whose first send has had an unknown
// outcome. It returns false if the other events of the batch must be left to the next claim.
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
		if slices.ContainsFunc(part.Events, func(i int) bool { return !d.isUnsent(i) }) {
			// It cannot be repeated whole (invariant 5).
			d.doubts = append(d.doubts, event.Doubt{Cause: causeNotEncodable, Events: part.Events})
			continue
		}
		c := d.rechunk(part.Events)
		if !part.IsCompressed {
			c.batch.Codec = sarama.CompressionNone
		}
		c.number(wire.TopicPartition{Topic: part.Topic, Partition: part.Partition}, s.cluster, part.Producer, part.FirstSequence)
		c.topicID = part.TopicID // Parts of one topic have different ids if it was recreated.
		d.setUnknown(c)
		d.queues = append(d.queues, &queue{target: c.target, limit: wire.DefaultMessageBytes, chunks: []*chunk{c}})
	}
	return len(rerouted) == 0
}

// rerouted returns the events whose topic in the settings differs from that of their part, and the
// events whose topic appears in no part at all (invariant 5). With ordering, it adds the later
// events of their key and topic, which must not pass them.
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
		hasOrder := d.config.Ordered && d.events[i].OrderKey() != nil
		topic, isInPart := entered[i]
		hasNewTopic := (isInPart && topic != to.topic) || !isEnteredTopic[to.topic]
		followsRerouted := hasOrder && isBlocked[to]
		if hasNewTopic || followsRerouted {
			rerouted[i], isBlocked[to] = true, isBlocked[to] || hasOrder
		}
	}
	return rerouted
}

// writeJournal writes the chunks of a round into the journal (invariant 2).
func (d *delivery) writeJournal(ctx context.Context, s *session, requests []*request) error {
	if d.journal == nil {
		return nil
	}
	var numbered []*chunk
	for _, r := range requests {
		for _, c := range r.chunks {
			if !c.mayBeAppended {
				numbered = append(numbered, c)
			}
		}
	}
	if len(numbered) == 0 {
		return nil
	}
	return d.journal.Write(ctx, d.progress(s, numbered))
}

// progress returns the state to store in the journal. It has a part for each chunk with an unknown
// outcome, and for each chunk in numbered, which are about to be sent for the first time.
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

// endJournal gives the journal the final state of the batch. If the batch is a repeat, it also
// resets refused events to Unsent: a repeat settles no rows, so the refusal is recorded when a
// later claim sends the event again.
func (d *delivery) endJournal(s *session) {
	if d.journal == nil {
		return
	}
	// An entry names only one cluster, that of the current producer id. Chunks that were sent to
	// another cluster cannot stay in it.
	d.dropOutdated(s, s.cluster.ClusterIDs, nil)
	p := d.progress(s, nil)
	mayBeCause := slices.ContainsFunc(d.unknownChunks(), func(c *chunk) bool { return !c.lacksReplicas })
	p.IsUnanswered = mayBeCause && !d.endedInOutage()
	d.journal.End(p)
	if len(p.Parts) > 0 { // The entry stays open, and an id is in one entry only (invariant 4).
		s.retireProducer()
	}
	if d.journal.Repeat() == nil {
		return
	}
	for i, o := range d.outcomes {
		if o.Kind == event.RetriableError || o.Kind == event.PermanentError {
			d.outcomes[i] = event.Outcome{Kind: event.Unsent}
		}
	}
}

// endedInOutage reports whether the delivery has a problem that its events cannot have caused. A
// missing acknowledgement does not count, unless the broker blames the partition's replicas.
func (d *delivery) endedInOutage() bool {
	if d.problem == nil {
		return false
	}
	return wire.Classify(d.problem.Err).Class != wire.ClassMaybeAppended || wire.LacksReplicas(d.problem)
}

// isRefusedForGood reports whether the broker has refused a journaled chunk with an unknown outcome
// in such a way that sending it again can never succeed. The events are then in doubt, and not
// failed: a broker validates a batch before it looks for a duplicate, so the refusal does not show
// that the first send has failed (invariant 3).
func (d *delivery) isRefusedForGood(result chunkResult) bool {
	c, v := result.queue.chunks[0], wire.Classify(result.err)
	if d.journal == nil || !c.mayBeAppended {
		return false
	}
	recordsViolatePolicy := errors.Is(result.err, sarama.ErrPolicyViolation) && len(namedRecords(result.block, len(c.events))) > 0
	isRefused := v.Class == wire.ClassEvent || recordsViolatePolicy
	return isRefused || v.NewProducerID || result.request.isTooLarge
}

// doubt stops retrying a chunk with an unknown outcome under its sequence numbers, and records its
// events as in doubt. They become Unsent, so they are published again and may be duplicated.
func (d *delivery) doubt(c *chunk, cause string) {
	c.mayBeAppended = false
	d.newlyRefused = true
	d.doubts = append(d.doubts, event.Doubt{Cause: cause, Events: c.events})
	d.setOutcome(c.events, event.Outcome{Kind: event.Unsent})
}

// With a journal, other relays may raise the epoch of a session's producer id too. The rest of this
// file keeps them from choosing the same one (invariants 1 and 8).

const (
	// epochTick is the unit of epochs: a new epoch is at least the age of its producer id, counted in
	// these ticks. So an entry from a backup never leads to an epoch that was already used. The 15
	// bits of an epoch last for 13 minutes.
	epochTick = 25 * time.Millisecond
	// Of every epochsPerTurn consecutive epochs, the last is reserved for repeats, and the others for
	// the session that got the producer id. The two must not share an epoch, because a repeat may come
	// from a copy of the database while that session is still publishing. Each has to wait for the
	// tick of its next epoch. Repeats are rare, so they get the smaller share and the longer wait.
	epochsPerTurn = 4
	// maxProducerAge is the age after which a session replaces its producer id before a batch. Epochs
	// last for 13 minutes, so a relay that takes over an entry has ten minutes in which it can fence
	// the entry's parts with a higher epoch.
	maxProducerAge = 3 * time.Minute
)

// retireProducer keeps the producer id from numbering any further chunk. It marks the epoch as
// spent and the id as too old for another epoch, so that nextEpoch requests a new id. The entry
// stores that age, so a relay that repeats it does the same.
func (s *session) retireProducer() {
	s.producerSince = time.Time{}
	s.isEpochSpent = true
}

// forJournal returns the session that sends a batch with this journal, which may be nil. A batch of
// new events keeps the session's producer id, unless that id is older than maxProducerAge, or has
// served another term of the journal, whose entry another relay may continue.
func (s *session) forJournal(ctx context.Context, j event.Journal) (*session, error) {
	if j == nil {
		return s, nil
	}
	if entry := j.Repeat(); entry != nil {
		return s.forRepeat(entry), nil
	}
	hasServedOtherTerm := s.term != 0 && s.term != j.Term()
	if hasServedOtherTerm || time.Since(s.producerSince) > maxProducerAge {
		if err := s.initProducerID(ctx); err != nil {
			return nil, err
		}
	}
	s.term = j.Term()
	return s, nil
}

// forRepeat returns a session for one repeat, with the same connections and the producer id of the
// entry. s keeps its own id, so the repeats during an outage need no new ones.
func (s *session) forRepeat(entry *event.Entry) *session {
	repeat := newSession(s.config, s.client)
	repeat.beginEpoch(entry.Producer, entry.ProducerSince)
	// The entry's parts keep their numbers. Any other chunk needs a new epoch, because the relay that
	// wrote the entry may have given out any number of this one.
	repeat.isEpochSpent = true
	repeat.usesRepeatEpochs = true
	repeat.cluster = clusterOf(entry)
	return repeat
}

// nextEpoch is raiseEpoch for a producer id that may be in a journal entry.
func (s *session) nextEpoch(ctx context.Context) error {
	next := max(int64(s.producer.Epoch)+1, int64(time.Since(s.producerSince)/epochTick))
	for isForRepeats(next) != s.usesRepeatEpochs {
		next++
	}
	if next > math.MaxInt16 {
		return s.initProducerID(ctx)
	}
	// An epoch must not be used before the id has reached that age. The wait is capped at one turn,
	// because a longer one only means that the database's clock has stepped back.
	if wait := time.Until(s.producerSince.Add(time.Duration(next) * epochTick)); wait > 0 {
		if err := job.SleepExactly(ctx, min(wait, epochsPerTurn*epochTick)); err != nil {
			return wire.Unsent(wire.ErrTimeout)
		}
	}
	s.beginEpoch(event.Producer{ID: s.producer.ID, Epoch: int16(next)}, s.producerSince) //nolint:gosec // Bounded right above.
	return nil
}

func isForRepeats(epoch int64) bool { return epoch%epochsPerTurn == epochsPerTurn-1 }
