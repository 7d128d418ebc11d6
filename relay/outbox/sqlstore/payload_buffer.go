package sqlstore

import "bytes"

// maxReusedBytes bounds what a PayloadBuffer keeps between batches. Larger payloads are few, and cheap to collect.
const maxReusedBytes = 1 << 20

// PayloadBuffer holds the payloads of one batch after another. A payload that does not fit is allocated by itself, so
// the zero value works too.
type PayloadBuffer struct {
	space []byte
	// needed counts the bytes of the current batch, including those that did not fit.
	needed int
}

// Reuse returns an empty buffer for a batch like b's. It may overwrite b's payloads.
func (b *PayloadBuffer) Reuse() PayloadBuffer {
	if size := min(b.needed, maxReusedBytes); size > cap(b.space) {
		return PayloadBuffer{space: make([]byte, 0, size+size/8)} // The next batch may be a little larger.
	}
	return PayloadBuffer{space: b.space[:0]}
}

// clone keeps nil, a tombstone, apart from an empty payload.
func (b *PayloadBuffer) clone(payload []byte) []byte {
	b.needed += len(payload)
	start, end := len(b.space), len(b.space)+len(payload)
	if len(payload) == 0 || end > cap(b.space) {
		return bytes.Clone(payload)
	}
	b.space = append(b.space, payload...)
	return b.space[start:end:end]
}
