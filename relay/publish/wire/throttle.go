package wire

import (
	"encoding/binary"
	"sync"
	"time"
)

// A broker over its quota responds with a throttle time, during which it reads no requests
// (KIP-219). sarama would sleep for that time, up to 24 days, even after its session has ended. So
// connections zero the field before sarama sees it. The client itself waits out the throttle time
// of produce responses. Throttling of other requests is rare and only delays the next response.

// maxThrottle caps the throttle time. Kafka asks for more only if the quota was exceeded many times
// over.
const maxThrottle = 2 * time.Minute

// throttles records, by broker address, when throttling ends. It outlives connections.
type throttles struct {
	mu   sync.Mutex
	ends map[string]time.Time
}

func (t *throttles) add(address string, d time.Duration) {
	if d <= 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ends == nil {
		t.ends = map[string]time.Time{}
	}
	t.ends[address] = time.Now().Add(min(d, maxThrottle))
}

// forget drops a throttle time that came from an invalid response.
func (t *throttles) forget(address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.ends, address)
}

func (t *throttles) end(address string) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ends[address]
}

// requestType determines the layout of the response.
type requestType struct{ api, version int16 }

// The numbers are those of https://kafka.apache.org/protocol.
const (
	apiProduce          = 0
	apiMetadata         = 3
	apiSASLHandshake    = 17
	apiVersions         = 18
	apiInitProducerID   = 22
	apiDescribeConfigs  = 32
	apiSASLAuthenticate = 36

	// produceVersion is the last version whose response ends with the throttle time.
	produceVersion = 8

	// throttleBytes is the size of the field throttle_time_ms.
	throttleBytes = 4
)

// throttleOffset returns the position of the throttle time in a response, or -1. The header of a
// flexible version has one more byte, which counts its tagged fields. No tagged field can follow,
// because sarama refuses a header that has any.
func (r requestType) throttleOffset(length int) int {
	var since, flexibleSince int16
	switch r.api {
	case apiProduce:
		if r.version < 1 || r.version > produceVersion {
			return -1
		}
		return length - throttleBytes
	case apiMetadata:
		since, flexibleSince = 3, 9
	case apiInitProducerID:
		since, flexibleSince = 0, 2
	case apiDescribeConfigs:
		since, flexibleSince = 0, 4
	default:
		return -1
	}
	switch {
	case r.version < since:
		return -1
	case r.version < flexibleSince:
		return minResponseBytes
	default:
		return minResponseBytes + 1
	}
}

// throttleFilter zeroes the throttle time in the responses of one connection.
type throttleFilter struct {
	// onThrottle receives the throttle time of each produce response.
	onThrottle func(time.Duration)

	mu sync.Mutex
	// pending lists the requests that await a response, oldest first.
	pending []requestType

	// The response being read: its type, the bytes seen, and the position and value of its throttle
	// time.
	current      requestType
	seen, offset int
	millis       uint32
}

// trackRequest relies on sarama writing each request in one call.
func (f *throttleFilter) trackRequest(request []byte) {
	if len(request) < lengthBytes+4 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pending = append(f.pending, requestType{
		api:     int16(binary.BigEndian.Uint16(request[lengthBytes:])),   //nolint:gosec // The field is signed.
		version: int16(binary.BigEndian.Uint16(request[lengthBytes+2:])), //nolint:gosec // The field is signed.
	})
}

// beginResponse returns false for an unsolicited response, whose throttle time could otherwise
// reach sarama.
func (f *throttleFilter) beginResponse(length int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.pending) == 0 {
		return false
	}
	f.current, f.pending = f.pending[0], f.pending[1:]
	f.seen, f.offset, f.millis = 0, f.current.throttleOffset(length), 0
	return true
}

// lastAndNext returns the key of the request that was answered last, and that of the one whose
// response is due, or -1.
func (f *throttleFilter) lastAndNext() (answered, awaited int16) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.pending) == 0 {
		return f.current.api, -1
	}
	return f.current.api, f.pending[0].api
}

// strip zeroes the bytes of the throttle time in the next part of the response.
func (f *throttleFilter) strip(part []byte) {
	from := f.seen
	f.seen += len(part)
	end := f.offset + throttleBytes
	if f.offset < 0 || end <= from || f.seen <= f.offset {
		return
	}
	for i := max(f.offset, from); i < min(end, f.seen); i++ {
		f.millis = f.millis<<8 | uint32(part[i-from])
		part[i-from] = 0
	}
	if f.seen >= end && f.current.api == apiProduce {
		f.onThrottle(time.Duration(int32(f.millis)) * time.Millisecond) //nolint:gosec // The field is signed.
	}
}
