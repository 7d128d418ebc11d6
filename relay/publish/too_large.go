package publish

import (
	"fmt"

	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// sizeDetail returns the text that is appended to the reason why a record is too large. The text
// names limit only if that is not 0 and the record exceeds it. If the broker has refused a record
// within limit, the real limit was lowered after the producer read it.
func (d *delivery) sizeDetail(r *record, limit int) string {
	size := r.sizeAsBatch()
	detail := fmt.Sprintf("it has %d bytes uncompressed", size)
	if limit > 0 && limit < size {
		detail += fmt.Sprintf(", the limit is %d,", limit)
	}
	return fmt.Sprintf(" (%s and kafka.compression is %s%s)", detail, d.config.Compression, largeHeaderHint(r))
}

// sizeAsBatch is what a broker compares with its limit, if the record is alone and uncompressed.
func (r *record) sizeAsBatch() int {
	const attributesAndDeltas = 3
	body := attributesAndDeltas + nullableSize(r.key) + nullableSize(r.value) + r.headerBytes
	return batchOverhead + varintSize(body) + body
}

// knownLimit returns the topic's size limit, or 0 if that may be a guess. The producer assumes
// Kafka's default when it cannot read the limit, so a limit equal to the default counts as unknown.
func (q *queue) knownLimit() int {
	if q.limit == wire.DefaultMessageBytes {
		return 0
	}
	return q.limit
}

// largeHeaderHint names the row's header that makes up most of a record, if there is one.
func largeHeaderHint(r *record) string {
	for _, h := range r.rowHeaders {
		if size := len(h.Key) + len(h.Value); size > r.size()/2 {
			return fmt.Sprintf("; header %.64q has %d bytes", h.Key, size)
		}
	}
	return ""
}
