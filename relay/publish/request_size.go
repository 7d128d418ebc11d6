package publish

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// A broker closes the connection on a request above socket.request.max.bytes, and so do some
// proxies. That looks like any other lost connection. So the producer tests the size with requests
// that append nothing: padding for a topic that cannot exist.

const (
	// minRequestLimit is the size up to which a lost request is not tested. A broker with a lower
	// limit would hardly work at all, because logins and metadata need about as much.
	minRequestLimit = 4 << 10
	// sizeProofs is how many times the broker must hang up on a request of the suspected size, and
	// answer a small request in between. An outage would not alternate in this way.
	sizeProofs = 3
	// requestLimitFor is how long a measured limit applies, so that requests grow again if the
	// broker's limit was raised. Measuring it again takes a dozen requests.
	requestLimitFor = 10 * time.Minute
)

// RequestSize holds the two sizes, in bytes, between which a broker's limit on requests lies.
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

// batchBytesPerRequest leaves space for the request's header, and for what compression adds to
// random data.
func (c Config) batchBytesPerRequest() int {
	accepted, isKnown := c.Cluster.requests.accepted()
	if !isKnown {
		return c.maxRequestBytes
	}
	return min(c.maxRequestBytes, accepted-accepted/64-2*partitionOverhead-len(c.ClientID))
}

// checkSize sets isTooLarge if the broker has hung up on r because of its size, and then measures
// the limit.
func (d *delivery) checkSize(ctx context.Context, s *session, r *request) {
	if r.hungUpOn <= minRequestLimit {
		return
	}
	test := &sizeTest{client: s.client, leader: r.Leader}
	r.isTooLarge = test.isRefused(ctx, r.hungUpOn)
	if !r.isTooLarge {
		return
	}
	state := d.config.Cluster
	// There is no need to measure again if the request exceeds the known limit. That happens if
	// another worker has just measured it, or if a single record is larger.
	if accepted, isKnown := state.requests.accepted(); isKnown && accepted < r.hungUpOn && r.size > d.config.batchBytesPerRequest() {
		return
	}
	size, err := test.measure(ctx, r.hungUpOn)
	r.isTooLarge = err == nil
	if r.isTooLarge {
		state.requests.set(size)
		state.signal()
	}
}

// applyTooLarge fails a record that was alone in its request. Other chunks stay in their queues:
// shrinkRequests splits those that are too large, and the next round sends them again.
func (d *delivery) applyTooLarge(q *queue, r *request) {
	c := q.chunks[0]
	if len(r.chunks) > 1 || len(c.events) > 1 {
		return
	}
	reason := fmt.Sprintf(problem.WhyClosesConnection,
		d.config.Cluster.requests.measured().Accepted)
	d.outcomes[c.events[0]] = event.Outcome{Kind: event.PermanentError, Reason: reason + d.sizeDetail(&d.records[c.events[0]], 0)}
	d.newlyRefused = true
	q.advance()
}

// shrinkRequests splits the chunks above the limit, and takes a new producer id. If the size test
// was wrong and the broker did append a request, its sequence numbers are then not reused for other
// records, so the mistake can cause a duplicate but no loss.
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

// measure finds the broker's limit by bisection, to within a sixteenth of its value.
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

// hangsUp returns an error if the request has failed in another way, which says nothing about its
// size.
func (t *sizeTest) hangsUp(ctx context.Context, size int) (bool, error) {
	padding := max(0, size-t.emptyBytes)
	// The value and the record each have a varint length, which takes more bytes as the padding grows.
	padding -= 2 * (varintSize(padding) - 1)
	got := t.client.SendPadding(ctx, t.leader, padding)
	if got.IsHangUp() && got.Written > padding {
		return true, nil
	}
	return false, got.Err
}
