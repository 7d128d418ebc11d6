package publish

import (
	"context"
	"math"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// A sequence number is never used for two different events, because a broker would drop the second
// as a repeat and report success. No error code frees a number: a broker that forwards requests can
// refuse a chunk that the leader has appended, and with a journal another relay may send the chunk
// at any later time.
//
// So a chunk keeps its numbers until it is acknowledged. If it is given up, split or changed
// instead, the session raises its epoch, in which all numbers begin at 0 again. That needs no
// request and no login: a broker accepts a higher epoch that starts at 0, and refuses lower ones
// from then on.

// beginEpoch treats the producer's epoch as unused: its sequence numbers start at 0.
func (s *session) beginEpoch(p event.Producer, since time.Time) {
	s.producer, s.producerSince = p, since
	s.isEpochSpent = false
	s.nextSequence, s.unacknowledged = map[wire.TopicPartition]int32{}, map[wire.TopicPartition]*chunk{}
}

// assignSequence gives a chunk the next sequence numbers of a partition.
func (s *session) assignSequence(c *chunk, target wire.TopicPartition) {
	c.number(target, s.cluster, s.producer, s.nextSequence[target])
	s.unacknowledged[target] = c
}

// giveUpUnacknowledged ends the epoch if a batch has left chunks without an acknowledgement. The
// session does not keep those chunks, because they refer to payloads.
func (s *session) giveUpUnacknowledged() {
	if len(s.unacknowledged) > 0 {
		s.isEpochSpent = true
		clear(s.unacknowledged)
	}
}

// ensureUnusedSequences starts a new epoch if a chunk of the next round would otherwise get
// sequence numbers that another chunk has had, or may have had.
func (d *delivery) ensureUnusedSequences(ctx context.Context, s *session) error {
	for _, q := range d.queues {
		if len(q.chunks) == 0 || q.chunks[0].mayBeAppended {
			continue
		}
		other := s.unacknowledged[q.target]
		isTaken := other != nil && other != q.chunks[0]
		if isTaken || s.isEpochSpent {
			return d.raiseEpoch(ctx, s)
		}
	}
	return nil
}

// raiseEpoch starts a higher epoch, or requests a new producer id if its epochs have run out.
// Without a journal no other relay uses the id, so the very next epoch is free.
func (d *delivery) raiseEpoch(ctx context.Context, s *session) error {
	switch {
	case d.journal != nil:
		return s.nextEpoch(ctx)
	case s.producer.Epoch == math.MaxInt16:
		return s.initProducerID(ctx)
	}
	s.beginEpoch(event.Producer{ID: s.producer.ID, Epoch: s.producer.Epoch + 1}, s.producerSince)
	return nil
}

func (d *delivery) sequenceWouldOverflow(s *session) bool {
	for _, q := range d.queues {
		if int64(s.nextSequence[q.target])+int64(len(q.chunks[0].events)) > math.MaxInt32 {
			return true
		}
	}
	return false
}
