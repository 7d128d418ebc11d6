package publish

import (
	"encoding/binary"
	"math/bits"

	"github.com/relayfleet/relayfleet/relay/event"
)

// recordOverhead is an upper bound of the bytes that Kafka's record format adds to key, value and headers.
const recordOverhead = 36

// record is an event as Kafka gets it. A nil key or value is sent as null.
type record struct {
	key, value []byte
	// encodedHeaders has the count of all headers, and those that the relay sets. The row's can be large, and are not copied.
	encodedHeaders []byte
	rowHeaders     []event.Header
	// headerBytes is the encoded size of both.
	headerBytes int
}

// buildRecords returns one entry per event, an empty one for events that are not wanted.
func buildRecords(style HeaderStyle, events []event.Event, wanted func(int) bool) []record {
	headers := newHeaderEncoder(style, events)
	records := make([]record, len(events))
	for i := range events {
		if e, r := &events[i], &records[i]; wanted(i) {
			r.key, r.value, r.rowHeaders = e.Key, e.Payload, style.unreserved(e)
			r.encodedHeaders = headers.encode(e, len(r.rowHeaders))
			r.headerBytes = len(r.encodedHeaders) + headersSize(r.rowHeaders)
		}
	}
	return records
}

func (r *record) size() int { return recordOverhead + len(r.key) + len(r.value) + r.headerBytes }

// appendTo encodes the record in version 2 of Kafka's format. It has the timestamp of its batch.
func (r *record) appendTo(b []byte, offsetDelta int) []byte {
	const attributes, timestampDelta = 0, 0
	b = appendVarint(b, 2+varintSize(offsetDelta)+nullableSize(r.key)+nullableSize(r.value)+r.headerBytes)
	b = appendVarint(append(b, attributes, timestampDelta), offsetDelta)
	b = appendNullable(appendNullable(b, r.key), r.value)
	b = append(b, r.encodedHeaders...)
	for _, h := range r.rowHeaders {
		b = appendNullable(appendString(b, h.Key), h.Value)
	}
	return b
}

func headersSize(headers []event.Header) (size int) {
	for _, h := range headers {
		size += varintSize(len(h.Key)) + len(h.Key) + nullableSize(h.Value)
	}
	return size
}

func appendVarint(b []byte, n int) []byte { return binary.AppendVarint(b, int64(n)) }

func appendString(b []byte, s string) []byte { return append(appendVarint(b, len(s)), s...) }

func appendNullable(b, field []byte) []byte {
	if field == nil {
		return appendVarint(b, -1)
	}
	return append(appendVarint(b, len(field)), field...)
}

// varintSize is for numbers that are not negative. Each byte holds seven bits, and one bit is the sign.
func varintSize(n int) int { return bits.Len(uint(n))/7 + 1 }

// nullableSize also fits nil, because -1 and 0 both take one byte.
func nullableSize(field []byte) int { return varintSize(len(field)) + len(field) }
