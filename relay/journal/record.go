package journal

import (
	"hash/crc32"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Record is the row of one shard in the journal table.
type Record struct {
	Shard, Generation int64
	// Entry is nil unless the shard is the home of one. EntryShards has a bit for each shard that it names.
	Entry       []byte
	EntryShards int64
	// EnteredAt is the database's time before the entry was first sent.
	EnteredAt     time.Time
	FailedRepeats int
	// GivenUp is set if an entry of the shard was given up, and the shard may still have its poison event. The shard's entries
	// are then not repeated.
	GivenUp   bool
	Published []byte
	// RestoredUpTo is the highest number of the outbox when it was restored, or nil.
	RestoredUpTo *int64
	WrittenAt    time.Time
}

func (r *Record) names(shard int64) bool { return r.Entry != nil && r.EntryShards&(1<<shard) != 0 }

// AnyGeneration lets a Write change a shard that waits for the entry, whose owner may still raise it.
const AnyGeneration = 0

// Write changes the records of some shards, all or none. The slices belong together by index.
type Write struct {
	Shards, Generations []int64
	Published           [][]byte
	GivenUp             []bool
	// The next fields are for the record of Home.
	Home          int64
	Entry         []byte
	EntryShards   int64
	EnteredAt     time.Time
	FailedRepeats int
	// InDoubt is added to the count of events in doubt.
	InDoubt int
	// IsDurable asks for a synchronous commit.
	IsDurable bool
}

// Row is one version of a row of the outbox, as the journal stores it.
type Row struct {
	ID, Partition string
	Version       uint32
	// Digest has 16 bits of the key and 16 of the event id. It tells what became of a changed row, and never proves that a
	// row was published.
	Digest uint32
}

// Digest is that of a Row.
func Digest(eventID string, keyHash int64) uint32 {
	return uint32(keyHash)<<16 | crc32.ChecksumIEEE([]byte(eventID))&eventBits //nolint:gosec // Any bits serve.
}

const eventBits = 1<<16 - 1

// MayBeSameEvent is false if another event has taken the primary key, as after a TRUNCATE.
func (r Row) MayBeSameEvent(other Row) bool { return r.Digest&eventBits == other.Digest&eventBits }

// HasSameKeyHash is false if the row has got another key, or the key is in another column.
func (r Row) HasSameKeyHash(other Row) bool { return r.Digest>>16 == other.Digest>>16 }

// Entry is a stored entry.
type Entry struct {
	// Entry has the parts without their events. ProducerSince is on the database's clock.
	event.Entry
	// Rows are those of each part.
	Rows [][]Row
}
