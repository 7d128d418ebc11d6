package observe

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/relayfleet/relayfleet/relay/event"
)

// latencyBounds are the buckets of the latency histogram, in seconds. They are finest around the
// median of a healthy fleet, and reach up to an outage of one day.
var latencyBounds = []float64{
	0.001, 0.002, 0.005, 0.01, 0.015, 0.02, 0.03, 0.05, 0.1, 0.2, 0.5,
	1, 2, 5, 10, 30, 60, 2 * 60, 5 * 60, 15 * 60, 3600, 6 * 3600, 24 * 3600,
}

// latencyHistogram counts events by the time from their creation to the broker's acknowledgement.
type latencyHistogram struct{ prometheus.Histogram }

func newLatencyHistogram() latencyHistogram {
	return latencyHistogram{prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    metricsPrefix + "event_latency_seconds",
		Help:    "Time from the creation of an event to the broker's acknowledgement.",
		Buckets: latencyBounds,
	})}
}

// add records the latency of the events that the broker has just acknowledged. The latency is the
// event's age at the claim, by the database's clock, plus the time since then, by the relay's. So
// the two clocks need not agree.
//
// An event without an age has no creation time, or one in the future. It is left out, because it
// would look fast however long it has waited.
func (h latencyHistogram) add(b event.Batch, outcomes []event.Outcome) {
	sinceClaim := time.Since(b.AgedAt)
	for i := range b.Events {
		// An event counts only if its age is known and this batch has published it, not an earlier
		// one.
		if age := b.Events[i].Age; age > 0 && outcomes[i].Kind == event.Published && !outcomes[i].IsEarlier {
			h.Observe((age + sinceClaim).Seconds())
		}
	}
}
