package observe

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

func TestLatencyIsTheAgePlusTheTimeSinceTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, published := NewMetrics(), event.Outcome{Kind: event.Published}
		b := event.Batch{AgedAt: time.Now(), Events: []event.Event{{Age: 250 * time.Millisecond}, {Age: 750 * time.Millisecond}, {Age: 48 * time.Hour}}}
		time.Sleep(250 * time.Millisecond)
		b.Started = time.Now() // A renewal of the lease has moved it.
		m.Observe(pipeline.Published{Batch: b, Outcomes: []event.Outcome{published, published, published}})

		text := served(m)
		for _, line := range []string{
			`bucket{le="0.2"} 0`, `bucket{le="0.5"} 1`, `bucket{le="1"} 2`, `bucket{le="86400"} 2`, `bucket{le="+Inf"} 3`, `count 3`, `sum 172801.75`,
		} {
			require.Contains(t, text, "\nrelayfleet_event_latency_seconds_"+line+"\n")
		}
	})
}

func TestLatencyLeavesOutEventsWithoutAnAgeOrANewAcknowledgement(t *testing.T) {
	m := NewMetrics()
	observe := func(e event.Event, o event.Outcome) {
		m.Observe(pipeline.Published{Batch: event.Batch{AgedAt: time.Now(), Events: []event.Event{e}}, Outcomes: []event.Outcome{o}})
	}
	observe(event.Event{}, event.Outcome{Kind: event.Published})
	observe(event.Event{CreatedAt: time.Now().Add(time.Hour)}, event.Outcome{Kind: event.Published})
	observe(event.Event{Age: time.Second}, event.Outcome{Kind: event.Published, IsEarlier: true})
	for kind := range outcomeNames {
		observe(event.Event{Age: time.Second}, event.Outcome{Kind: kind})
	}
	require.Contains(t, served(m), "\nrelayfleet_event_latency_seconds_count 0\n")
}

// fullBatch has published events whose ages are spread over most buckets.
func fullBatch() (event.Batch, []event.Outcome) {
	b := event.Batch{AgedAt: time.Now(), Events: make([]event.Event, 1000)}
	for i := range b.Events {
		b.Events[i].Age = time.Millisecond << (i % 25)
	}
	return b, slices.Repeat([]event.Outcome{{Kind: event.Published}}, len(b.Events))
}

func TestLatencyAllocatesNothing(t *testing.T) {
	h := newLatencyHistogram()
	b, outcomes := fullBatch()
	require.Zero(t, testing.AllocsPerRun(10, func() { h.add(b, outcomes) }))
}

func BenchmarkLatency(b *testing.B) {
	h := newLatencyHistogram()
	batch, outcomes := fullBatch()
	for b.Loop() {
		h.add(batch, outcomes)
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(outcomes)), "ns/event")
}
