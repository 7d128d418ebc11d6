package publish_test

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// zstdEncoderBytes is twice the window of the fastest level, and the encoder's tables.
const zstdEncoderBytes = 9 << 20

// Four workers send incompressible payloads of 1 MiB, with the default budget of 32 MiB in flight.
// The heap stays below 2.5 times the budget, plus one encoder for each worker with zstd.
func realMemory(t *testing.T, c *kafka.Cluster) {
	t.Helper()
	const workers, rows, budget = 4, 8, 32 << 20
	const rounds = 7 // They send more than the heap may hold.
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(2 * budget))
	createTopic(t, c, admin.Topic{Name: "memory", Partitions: 48})
	runtime.GC()
	var before runtime.MemStats // Excludes memory that other tests left.
	runtime.ReadMemStats(&before)
	// Zstd is last, because sarama keeps its idle encoders for the life of the process.
	for _, compression := range []settings.Compression{settings.CompressionNone, settings.LZ4, settings.Zstd} {
		most := int64(budget * 5 / 2)
		if compression == settings.Zstd {
			most += workers * zstdEncoderBytes
		}
		var running sync.WaitGroup
		for n := range workers {
			p := newProducer(t, c.Addresses(), to("memory"), func(c *publish.Config) { c.Compression = compression })
			batch := event.Batch{Events: make([]event.Event, rows)}
			for i := range batch.Events {
				id := fmt.Sprint(n, "-", i)
				batch.Events[i] = event.Event{ID: id, Row: id, Key: []byte(id), Payload: noise(1<<20 - 1000)}
			}
			running.Go(func() {
				for range rounds {
					outcomes, err := p.Publish(context.Background(), batch, event.NewDeadline(time.Now().Add(2*timeout)))
					if err != nil || count(outcomes, event.Published) != rows {
						t.Error("publish: ", err)
					}
				}
			})
		}
		peak, end := watchMemory()
		running.Wait()
		end()
		used := peak.Load() - int64(before.HeapInuse)
		t.Logf("%s: %d MiB at most, beside %d MiB of others", compression, used>>20, before.HeapInuse>>20)
		require.Less(t, used, most)
	}
}

// watchMemory samples the peak heap size.
func watchMemory() (peak *atomic.Int64, end func()) {
	peak = &atomic.Int64{}
	stop := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		var m runtime.MemStats
		for {
			runtime.ReadMemStats(&m)
			peak.Store(max(peak.Load(), int64(m.HeapInuse)))
			select {
			case <-stop:
				return
			case <-time.After(5 * time.Millisecond):
			}
		}
	})
	return peak, func() { close(stop); watcher.Wait() }
}
