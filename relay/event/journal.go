package event

import (
	"context"
	"time"
)

// Journal records in the database the producer id and sequence numbers with which a batch is sent.
// After a crash, any relay can resend the batch with the same numbers, and Kafka drops the
// duplicates. Package journal describes the protocol.
type Journal interface {
	// Term identifies a period in which only this relay uses its producer ids. It changes as soon as
	// another relay may repeat one of this relay's entries: when the session ends, or when an entry is
	// left open. The publisher must then get a new producer id.
	Term() uint64
	// Repeat returns the entry of an earlier, unfinished send that must be repeated, or nil. Events
	// that the entry does not list get new sequence numbers.
	Repeat() *Entry
	// Write durably replaces the batch's journal entry. Call it before each produce request that
	// uses new sequence numbers, and do not send the request if it fails.
	Write(ctx context.Context, p Progress) error
	// End reports the final state of the send, in which p.Parts lists the record batches whose
	// outcome is still unknown. End writes nothing: the store does that when it records the
	// outcomes.
	End(p Progress)
}

// Producer is a producer id of Kafka with its epoch.
type Producer struct {
	ID    int64
	Epoch int16
}

// Entry is the journal's record of one batch. It says which Kafka sequence numbers its events were
// given.
type Entry struct {
	ClusterID string
	// Producer has the highest epoch that was used. ProducerSince is when the broker issued its id, on
	// the local clock.
	Producer      Producer
	ProducerSince time.Time
	Parts         []Part
}

// Part is one record batch of an entry.
type Part struct {
	Topic         string
	TopicID       [16]byte
	Partition     int32
	Producer      Producer
	FirstSequence int32
	IsCompressed  bool
	// Events are indexes into Batch.Events. A part without events cannot be repeated, because its rows
	// have changed.
	Events []int
}

// Progress is the complete state of a batch's send so far. Each value replaces the previous one.
type Progress struct {
	Entry
	// Published are the indexes of all acknowledged events.
	Published []int
	// Doubts lists all possible duplicates of this send so far, not only those since the last
	// Progress.
	Doubts []Doubt
	// IsUnanswered is set if the record batches in Parts got no acknowledgement, and no Kafka
	// outage explains that. Their records or their topic may then be the cause.
	IsUnanswered bool
}

// Doubt names events that may be in their topic already, and are published again.
type Doubt struct {
	// Cause is one short, stable sentence.
	Cause  string
	Events []int
}
