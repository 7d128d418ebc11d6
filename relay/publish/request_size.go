package publish

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// A broker closes the connection on a request above socket.request.max.bytes, and so do some proxies. That looks like any other
// lost connection. So the producer tests the size with requests that append nothing: padding for a topic that cannot exist.

const (
	// minRequestLimit spares small requests the test. Logins and metadata need about as much.
	minRequestLimit = 4 << 10
	// sizeProofs is how often the broker must hang up on the size and then answer a small request. An outage does not alternate.
	sizeProofs = 3
	// requestLimitFor lets requests grow again after the limit was raised. Measuring it anew takes a dozen requests.
	requestLimitFor = 10 * time.Minute
)

// RequestSize brackets a broker's limit, in bytes.
type RequestSize struct{ Accepted, Refused int }

type requestLimit struct {
	mu         sync.Mutex
	size       RequestSize
	measuredAt time.Time
}

func (l *requestLimit) set(size RequestSize) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.size, l.measuredAt = size, time.Now()
}

func (l *requestLimit) measured() RequestSize {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.size
}

func (l *requestLimit) accepted() (bytes int, isKnown bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.size.Accepted, l.size.Refused > 0 && time.Since(l.measuredAt) < requestLimitFor
}

// batchBytesPerRequest leaves space for the request's header, and for what compression adds to random data.
func (c Config) batchBytesPerRequest() int {
	accepted, isKnown := c.Cluster.requests.accepted()
	if !isKnown {
		return c.maxRequestBytes
	}
	return min(c.maxRequestBytes, accepted-accepted/64-2*partitionOverhead-len(c.ClientID))
}

// checkSize sets isTooLarge if the broker has hung up on r because of its size, and then measures the limit.
func (d *delivery) checkSize(ctx context.Context, s *session, r *request) {
	if r.hungUpOn <= minRequestLimit {
		return
	}
	test := &sizeTest{client: s.client, leader: r.Leader}
	if r.isTooLarge = test.isRefused(ctx, r.hungUpOn); !r.isTooLarge {
		return
	}
	state := d.config.Cluster
	// A known limit explains the refusal if another worker has just measured it, or if a single record exceeds it.
	if accepted, isKnown := state.requests.accepted(); isKnown && accepted < r.hungUpOn && r.size > d.config.batchBytesPerRequest() {
		return
	}
	size, err := test.measure(ctx, r.hungUpOn)
	if r.isTooLarge = err == nil; r.isTooLarge {
		state.requests.set(size)
		state.signal()
	}
}

// applyTooLarge fails a record that was alone in its request. Other chunks are sent again by shrinkRequests.
func (d *delivery) applyTooLarge(q *queue, r *request) {
	c := q.chunks[0]
	if len(r.chunks) > 1 || len(c.events) > 1 {
		return
	}
	reason := fmt.Sprintf("the record is larger than the broker's request limit: it closes the connection above about %d bytes", d.config.Cluster.requests.measured().Accepted)
	d.outcomes[c.events[0]] = event.Outcome{Kind: event.PermanentError, Reason: reason + d.sizeDetail(&d.records[c.events[0]], 0)}
	d.newlyRefused = true
	q.advance()
}

// shrinkRequests splits the chunks above the limit. The new producer id keeps a wrong conclusion from costing more than a
// duplicate: the sequence numbers of the refused requests are never used for other records.
func (d *delivery) shrinkRequests(ctx context.Context, s *session) {
	d.requestBytes = d.config.batchBytesPerRequest()
	for _, q := range d.queues {
		var chunks []*chunk
		for _, c := range q.chunks {
			if c.mayBeAppended || c.size <= d.requestBytes || len(c.events) == 1 {
				chunks = append(chunks, c)
			} else {
				chunks = append(chunks, d.makeChunks(c.events, q.limit)...)
			}
		}
		q.chunks = chunks
	}
	if err := s.initProducerID(ctx); err != nil {
		d.abandon("renew the producer id", err)
	}
}

// sizeTest sends requests of chosen sizes to one broker.
type sizeTest struct {
	client *wire.Client
	leader *sarama.Broker
	// emptyBytes is the size of a request without padding.
	emptyBytes int
}

func (t *sizeTest) isRefused(ctx context.Context, size int) bool {
	for range sizeProofs {
		empty := t.client.SendPadding(ctx, t.leader, 0)
		if empty.Err != nil {
			return false
		}
		t.emptyBytes = empty.Written
		if hangsUp, err := t.hangsUp(ctx, size); err != nil || !hangsUp {
			return false
		}
	}
	return t.client.SendPadding(ctx, t.leader, 0).Err == nil
}

// measure bisects to within a sixteenth.
func (t *sizeTest) measure(ctx context.Context, refused int) (RequestSize, error) {
	size := RequestSize{Accepted: t.emptyBytes, Refused: refused}
	for size.Refused-size.Accepted > size.Refused/16 && size.Refused > minRequestLimit/2 {
		middle := (size.Accepted + size.Refused) / 2
		hangsUp, err := t.hangsUp(ctx, middle)
		switch {
		case err != nil:
			return size, err
		case hangsUp:
			size.Refused = middle
		default:
			size.Accepted = middle
		}
	}
	return size, nil
}

// hangsUp returns an error if the request has failed in another way, which says nothing about its size.
func (t *sizeTest) hangsUp(ctx context.Context, size int) (bool, error) {
	padding := max(0, size-t.emptyBytes)
	padding -= 2 * (varintSize(padding) - 1) // The lengths of value and record grow with it.
	got := t.client.SendPadding(ctx, t.leader, padding)
	if got.IsHangUp() && got.Written > padding {
		return true, nil
	}
	return false, got.Err
}
