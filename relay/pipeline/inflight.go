package pipeline

import (
	"context"
	"sync"

	"github.com/relayfleet/relayfleet/relay/event"
)

// inFlight counts the batches that are claimed but not settled, and the payload bytes that are not yet sent.
type inFlight struct {
	observe Observer

	mu              sync.Mutex
	batches, events int
	bytes           int64
	// empty is closed when the last batch ends.
	empty chan struct{}
}

func (f *inFlight) begin(b event.Batch) { f.add(1, len(b.Events), payloadBytes(b)) }

// dropPayloads frees memory for the next claim: settling needs no payloads.
func (f *inFlight) dropPayloads(b event.Batch) {
	bytes := payloadBytes(b)
	for i := range b.Events {
		b.Events[i].Payload, b.Events[i].Headers = nil, nil
	}
	f.add(0, 0, -bytes)
}

func (f *inFlight) end(b event.Batch) { f.add(-1, -len(b.Events), -payloadBytes(b)) }

func (f *inFlight) add(batches, events int, bytes int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.batches += batches
	f.events += events
	f.bytes += bytes
	f.observe(InFlightChanged{Events: f.events, Bytes: f.bytes})
	if f.batches == 0 && f.empty != nil {
		close(f.empty)
		f.empty = nil
	}
}

// waitEmpty blocks until no batch is in flight or ctx ends.
func (f *inFlight) waitEmpty(ctx context.Context) error {
	for ctx.Err() == nil {
		empty := f.emptySignal()
		if empty == nil {
			return nil
		}
		select {
		case <-empty:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// emptySignal returns nil if no batch is in flight.
func (f *inFlight) emptySignal() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.batches > 0 && f.empty == nil {
		f.empty = make(chan struct{})
	}
	return f.empty
}

func payloadBytes(b event.Batch) (sum int64) {
	for i := range b.Events {
		sum += int64(len(b.Events[i].Payload))
	}
	return sum
}
