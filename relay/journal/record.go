package journal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"time"
	"unsafe"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Record is the row of one shard in the journal table.
type Record struct {
	Shard, Generation int64
	// Entry is the encoded entry, or nil unless this shard is the home of one. EntryShards has a bit
	// for each shard that the entry covers.
	Entry       []byte
	EntryShards int64
	// EnteredAt is the database's time before the entry was first sent.
	EnteredAt     time.Time
	FailedRepeats int
	// GivenUp is set if an entry of the shard was given up after failed repeats (invariant 10), and
	// the poison event that may have caused this can still be in the shard. While it is set, the
	// shard's entries are not repeated, and their events are put in doubt instead.
	GivenUp   bool
	Published []byte
	// RestoredUpTo is nil unless a relay has noticed a restore. It then holds the highest value of the
	// outbox's ordering column at that time. Rows up to that number may have been published before, so
	// they are in doubt.
	RestoredUpTo *int64
	WrittenAt    time.Time
}

func (r *Record) names(shard int64) bool { return r.Entry != nil && r.EntryShards&(1<<shard) != 0 }

// AnyGeneration makes a Write skip the check of a record's generation. A repeat uses it for every
// shard of its entry except the home. Those shards may belong to other relays, which raise the
// generation when they take them, and then wait for the entry.
const AnyGeneration = 0

// Write changes the records of some shards, all or none. Shards, Generations, Published and GivenUp
// have one element per shard. Generations are those that the records must still have.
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
	// ID is the row's primary key, and Partition its value of the table's partition key.
	ID, Partition string
	Version       uint32
	// Digest has 16 bits of the key's hash and 16 bits of the event id's checksum. If the row's
	// version has changed, the digest tells whether it may still hold the same key and event. It is
	// never taken as proof that a row was published.
	Digest uint32
}

// Digest computes Row.Digest.
func Digest(eventID string, keyHash int64) uint32 {
	//nolint:gosec // The checksum only reads, and a conversion would allocate.
	id := unsafe.Slice(unsafe.StringData(eventID), len(eventID))
	return uint32(keyHash)<<16 | crc32.ChecksumIEEE(id)&eventBits //nolint:gosec // Any bits serve.
}

// KeyFormatHash returns a hash of the keys' encoding, which is 0 for no encoding. The store
// combines it by XOR with the hash of each key before it calls Digest, so that the same key in
// another encoding counts as another key. This needs no field in the stored format, so even a
// release that knows no key encodings puts such rows in doubt.
func KeyFormatHash(keyFormat string) int64 { return int64(crc32.ChecksumIEEE([]byte(keyFormat))) }

const eventBits = 1<<16 - 1

// MayBeSameEvent is false if another event has taken the primary key, as after a TRUNCATE.
func (r Row) MayBeSameEvent(other Row) bool { return r.Digest&eventBits == other.Digest&eventBits }

// HasSameKeyHash is false if the row has got another key, or the key is in another column or
// encoding.
func (r Row) HasSameKeyHash(other Row) bool { return r.Digest>>16 == other.Digest>>16 }

// Entry is a stored entry.
type Entry struct {
	// Entry has the parts without their events. ProducerSince is on the database's clock.
	event.Entry
	// Rows are those of each part.
	Rows [][]Row
}

// format is the version of the stored encoding. Each published row is written to the journal twice,
// in the entry and in the list of published rows, so the encoding is binary and compact: about 17
// bytes a row. Numbers are varints, and texts and lists begin with their length.
//
//	published  format, rows
//	entry      format, cluster id, producer, microseconds of ProducerSince, parts
//	part       topic, topic id, partition, producer, first sequence, compressed, rows
//	producer   id, epoch
//	row        primary key, the table's partition key, version (4 bytes), digest (4 bytes)
const format = 1

var errFormat = errors.New("the journal has a format that this version cannot read: run the version that wrote it")

// EncodeRows returns nil for no rows.
func EncodeRows(rows []Row) []byte {
	if len(rows) == 0 {
		return nil
	}
	return appendRows([]byte{format}, rows)
}

// DecodeRows reads Record.Published.
func DecodeRows(stored []byte) ([]Row, error) {
	if stored == nil {
		return nil, nil
	}
	d := newDecoder(stored)
	return d.rows(), d.end()
}

// Encode returns nil for an entry without parts.
func (e *Entry) Encode() []byte {
	if len(e.Parts) == 0 {
		return nil
	}
	size := usualPartBytes
	for i, p := range e.Parts {
		size += usualPartBytes + len(p.Topic) + len(e.Rows[i])*usualRowBytes
	}
	b := append(make([]byte, 0, size), format)
	b = appendProducer(appendText(b, e.ClusterID), e.Producer)
	b = appendNumbers(b, e.ProducerSince.UnixMicro(), int64(len(e.Parts)))
	for i, p := range e.Parts {
		b = appendText(appendText(b, p.Topic), string(p.TopicID[:]))
		b = appendProducer(appendNumbers(b, int64(p.Partition)), p.Producer)
		var compressed int64
		if p.IsCompressed {
			compressed = 1
		}
		b = appendRows(appendNumbers(b, int64(p.FirstSequence), compressed), e.Rows[i])
	}
	return b
}

// DecodeEntry reads Record.Entry.
func DecodeEntry(stored []byte) (*Entry, error) {
	d, e := newDecoder(stored), &Entry{}
	e.ClusterID, e.Producer, e.ProducerSince = d.text(), d.producer(), time.UnixMicro(d.number())
	for range d.length() {
		p := event.Part{Topic: d.text()}
		copy(p.TopicID[:], d.text())
		//nolint:gosec // They were written as such.
		p.Partition, p.Producer, p.FirstSequence = int32(d.number()), d.producer(), int32(d.number())
		p.IsCompressed = d.number() == 1
		e.Parts, e.Rows = append(e.Parts, p), append(e.Rows, d.rows())
	}
	return e, d.end()
}

func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	return b
}

func appendText(b []byte, text string) []byte {
	return append(appendNumbers(b, int64(len(text))), text...)
}

func appendProducer(b []byte, p event.Producer) []byte {
	return appendNumbers(b, p.ID, int64(p.Epoch))
}

const (
	// usualRowBytes is the encoded size of a row with an id of ten digits.
	usualRowBytes = 20
	// usualPartBytes fits a part without its topic and rows, and also the start of an entry.
	usualPartBytes = 48
)

func appendRows(b []byte, rows []Row) []byte {
	b = appendNumbers(slices.Grow(b, len(rows)*usualRowBytes), int64(len(rows)))
	for _, r := range rows {
		b = appendText(appendText(b, r.ID), r.Partition)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, r.Version), r.Digest)
	}
	return b
}

// decoder returns zeros after its first error.
type decoder struct {
	rest     []byte
	isBroken bool
}

func newDecoder(stored []byte) *decoder {
	d := &decoder{rest: stored}
	d.require(d.bytes(1)[0] == format)
	return d
}

func (d *decoder) require(ok bool) bool {
	if !ok {
		d.rest, d.isBroken = nil, true
	}
	return ok
}

func (d *decoder) end() error {
	if d.isBroken || len(d.rest) > 0 {
		return errFormat
	}
	return nil
}

func (d *decoder) bytes(n int) (b []byte) {
	if !d.require(n <= len(d.rest)) {
		return make([]byte, n)
	}
	b, d.rest = d.rest[:n], d.rest[n:]
	return b
}

func (d *decoder) number() int64 {
	n, size := binary.Varint(d.rest)
	if d.require(size > 0) {
		d.rest = d.rest[size:]
	}
	return n
}

func (d *decoder) length() int {
	if n := d.number(); d.require(n >= 0 && n <= int64(len(d.rest))) {
		return int(n)
	}
	return 0
}

func (d *decoder) text() string { return string(d.bytes(d.length())) }

func (d *decoder) producer() event.Producer {
	return event.Producer{ID: d.number(), Epoch: int16(d.number())} //nolint:gosec // It was written as such.
}

func (d *decoder) rows() []Row {
	rows := make([]Row, d.length())
	for i := range rows {
		rows[i] = Row{d.text(), d.text(), binary.BigEndian.Uint32(d.bytes(4)), binary.BigEndian.Uint32(d.bytes(4))}
	}
	return rows
}
