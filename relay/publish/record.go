package publish

import (
	"fmt"
	"math/bits"
	"slices"
	"sync"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
)

// recordOverhead is an upper bound of the bytes that Kafka's record format adds to key, value and
// headers.
const recordOverhead = 36

// record is an event as Kafka gets it. A nil key or value is sent as null.
type record struct {
	key, value []byte
	// relayHeaders are the headers that the relay sets. The row's own headers follow them. Those can
	// be large, so rowHeaders refers to them without a copy.
	relayHeaders []sarama.RecordHeader
	rowHeaders   []event.Header
	// headerBytes is the encoded size of both, and of their number.
	headerBytes int
}

// recordBuffer is the memory for the records of a batch. It is reused for the next batch, which
// spares the garbage collector about 400 bytes per event.
type recordBuffer struct {
	records []record
	headers headerBuffer
}

// maxReusedHeaderBytes keeps a batch with unusually large headers from taking memory for good.
const maxReusedHeaderBytes = 1 << 20

// build returns one entry per event, an empty one for events that are not wanted. The buffer must
// be new or reset.
func (b *recordBuffer) build(style HeaderStyle, events []event.Event, wanted func(int) bool) []record {
	b.headers.reserve(events)
	b.records = slices.Grow(b.records, len(events))[:len(events)]
	for i := range events {
		if e, r := &events[i], &b.records[i]; wanted(i) {
			r.key, r.value = e.Key, e.Payload
			r.relayHeaders, r.rowHeaders = b.headers.addFor(style, e), style.unreserved(e)
			r.headerBytes = r.headersSize()
		}
	}
	return b.records
}

// reset lets go of the payloads. No request may still be encoding the records.
func (b *recordBuffer) reset() {
	b.records = emptied(b.records)
	b.headers.reset()
}

// emptied returns s with length 0, and without the references that it held.
func emptied[T any](s []T) []T {
	clear(s)
	return s[:0]
}

func (r *record) size() int { return recordOverhead + len(r.key) + len(r.value) + r.headerBytes }

func (r *record) headersSize() int {
	size := varintSize(len(r.relayHeaders) + len(r.rowHeaders))
	for _, h := range r.relayHeaders {
		size += nullableSize(h.Key) + nullableSize(h.Value)
	}
	for _, h := range r.rowHeaders {
		size += varintSize(len(h.Key)) + len(h.Key) + nullableSize(h.Value)
	}
	return size
}

// varintSize is for numbers that are not negative. Each byte holds seven bits, and one bit is the
// sign.
func varintSize(n int) int { return bits.Len(uint(n))/7 + 1 }

// nullableSize returns the encoded size of a field with its length. It is also right for nil, whose
// length -1 takes one byte, as 0 does.
func nullableSize(field []byte) int { return varintSize(len(field)) + len(field) }

// fillBatch gives the chunk's batch its records, once: a retry must send the same bytes. sarama
// encodes and compresses them when it writes the request.
func (c *chunk) fillBatch(records []record) error {
	if c.structs != nil {
		return nil
	}
	if c.size > int(sarama.MaxRequestSize) {
		return sarama.PacketEncodingError{Info: fmt.Sprintf("invalid request size (%d)", c.size)}
	}
	c.structs = structsPool.Get().(*recordStructs)
	c.structs.records = slices.Grow(c.structs.records, len(c.events))
	for _, i := range c.events {
		c.structs.add(&records[i])
	}
	c.batch.Records = c.structs.recordPointers
	return nil
}

// releaseBatch lets another chunk reuse the structs of the batch. It may be called only after the
// broker has acknowledged the batch, because until then sarama may still be reading them.
func (c *chunk) releaseBatch() {
	s := c.structs
	c.structs, c.batch.Records = nil, nil
	if cap(s.rowHeaders) > maxReusedRowHeaders || cap(s.rowHeaderNames) > maxReusedHeaderBytes {
		return
	}
	s.records, s.recordPointers = emptied(s.records), emptied(s.recordPointers)
	s.rowHeaders, s.headerPointers = emptied(s.rowHeaders), emptied(s.headerPointers)
	s.rowHeaderNames = s.rowHeaderNames[:0]
	structsPool.Put(s)
}

// maxReusedRowHeaders limits how many structs for the rows' headers are kept for reuse. That many
// take about 1 MiB.
const maxReusedRowHeaders = 20_000

// recordStructs holds the records of one chunk in the form that sarama takes: a pointer to a struct
// for each record and each header. Only the names of the rows' headers are copied, because sarama
// takes them as bytes.
type recordStructs struct {
	records        []sarama.Record
	recordPointers []*sarama.Record
	rowHeaders     []sarama.RecordHeader
	headerPointers []*sarama.RecordHeader
	// rowHeaderNames is never nil, or sarama would send an empty name as null.
	rowHeaderNames []byte
}

func newRecordStructs() *recordStructs { return &recordStructs{rowHeaderNames: []byte{}} }

var structsPool = sync.Pool{New: func() any { return newRecordStructs() }}

// add appends r, which gets the timestamp of its batch. If a slice has to grow, the earlier
// pointers stay valid: they keep its previous array alive.
func (s *recordStructs) add(r *record) *sarama.Record {
	firstHeader := len(s.headerPointers)
	for i := range r.relayHeaders {
		s.headerPointers = append(s.headerPointers, &r.relayHeaders[i])
	}
	for _, h := range r.rowHeaders {
		nameStart := len(s.rowHeaderNames)
		s.rowHeaderNames = append(s.rowHeaderNames, h.Key...)
		s.rowHeaders = append(s.rowHeaders, sarama.RecordHeader{Key: s.rowHeaderNames[nameStart:], Value: h.Value})
		s.headerPointers = append(s.headerPointers, &s.rowHeaders[len(s.rowHeaders)-1])
	}
	at := len(s.records)
	s.records = append(s.records, sarama.Record{
		OffsetDelta: int64(at),
		Key:         r.key,
		Value:       r.value,
		Headers:     s.headerPointers[firstHeader:],
	})
	s.recordPointers = append(s.recordPointers, &s.records[at])
	return &s.records[at]
}
