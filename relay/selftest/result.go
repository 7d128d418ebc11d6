package selftest

import (
	"bytes"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
)

// Verdict is the overall result of a test.
type Verdict string

const (
	// Passed: each event is in the topic once and in order, although relays have repeated some.
	Passed Verdict = "Passed"
	// Failed: an event is lost, duplicated or out of order.
	Failed Verdict = "Failed"
	// Inconclusive: no fault was found, but the broker never had to drop a repeated event.
	Inconclusive Verdict = "Inconclusive"
)

// Result is the output of the command. Its JSON is public.
type Result struct {
	Verdict Verdict `json:"verdict"`
	// Events is the number of committed events. The next four fields count subsets of them.
	Events     int   `json:"events"`
	Lost       int   `json:"lost"`
	Duplicated int   `json:"duplicated"`
	OutOfOrder int   `json:"outOfOrder"`
	InDoubt    int64 `json:"inDoubt"`
	Kills      int   `json:"kills"`
	// Repeats counts how often an acknowledged event was sent and acknowledged again.
	// RepeatsDropped counts the repeats that the broker has deduplicated.
	Repeats        int     `json:"repeats"`
	RepeatsDropped int     `json:"repeatsDropped"`
	Latency        Latency `json:"latency,omitzero"`
	WakeUp         WakeUp  `json:"wakeUp,omitzero"`
}

// Latency is the time from sending an INSERT to the broker's acknowledgement.
type Latency struct {
	MedianMilliseconds float64 `json:"medianMilliseconds"`
	P99Milliseconds    float64 `json:"p99Milliseconds"`
}

// WakeUp says how relays have learned of new rows.
type WakeUp struct {
	// Woken is set if most batches have followed a notification. Otherwise relays poll.
	Woken        bool `json:"woken"`
	Batches      int  `json:"batches"`
	WokenBatches int  `json:"wokenBatches"`
}

func (w *WakeUp) count(wasWoken bool) {
	w.Batches++
	if wasWoken {
		w.WokenBatches++
	}
	w.Woken = 2*w.WokenBatches > w.Batches
}

// history records the writes, acknowledgements and kills of a self-test, to compare the topic with.
type history struct {
	// written lists the committed events. It is in the order of the commits, because there is one
	// writer.
	written []writtenEvent
	kills   int
	wakeUps WakeUp

	// mu guards answers, which the workers of a draining relay update concurrently.
	mu      sync.Mutex
	answers map[string][]acknowledgement
}

type writtenEvent struct {
	writtenRow
	at time.Time
}

// acknowledgement records when the broker acknowledged an event, and when the sending relay had
// finished its warm-up. warmSince is zero during the warm-up and in a drain.
type acknowledgement struct{ at, warmSince time.Time }

func (h *history) acknowledged(rows []string, warmSince time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.answers == nil {
		h.answers = map[string][]acknowledgement{}
	}
	for _, row := range rows {
		h.answers[row] = append(h.answers[row], acknowledgement{time.Now(), warmSince})
	}
}

// judge compares the topic's records with the events that were written. It ignores records with
// another payload, so an event whose record was altered counts as lost.
func (h *history) judge(records []event.Record, payload []byte) *Result {
	r := &Result{Verdict: Passed, Events: len(h.written), Kills: h.kills, WakeUp: h.wakeUps}
	copies, newest := map[writtenRow]int{}, map[string]int64{}
	for _, record := range records {
		id, err := strconv.ParseInt(string((&event.Event{Headers: record.Headers}).HeaderValue(publish.RowIDHeader)), 10, 64)
		if err != nil || !bytes.Equal(record.Value, payload) {
			continue
		}
		row := writtenRow{id, string(record.Key)}
		copies[row]++
		if copies[row] == 1 && id < newest[row.Key] {
			r.OutOfOrder++
		}
		newest[row.Key] = max(newest[row.Key], id)
	}
	var latencies []time.Duration
	for _, e := range h.written {
		found, answers := copies[e.writtenRow], h.answers[strconv.FormatInt(e.ID, 10)]
		r.Repeats += max(0, len(answers)-1)
		if found == 0 {
			r.Lost++
			continue
		}
		r.RepeatsDropped += max(0, len(answers)-found)
		if found > 1 {
			r.Duplicated++
		}
		isWrittenAfterWarmUp := len(answers) > 0 && !answers[0].warmSince.IsZero() && e.at.After(answers[0].warmSince)
		if isWrittenAfterWarmUp {
			latencies = append(latencies, answers[0].at.Sub(e.at))
		}
	}
	slices.Sort(latencies)
	if len(latencies) > 0 {
		milliseconds := func(percentile int) float64 {
			return float64(latencies[len(latencies)*percentile/100].Microseconds()) / 1000
		}
		r.Latency = Latency{milliseconds(50), milliseconds(99)}
	}
	switch {
	case r.Lost+r.Duplicated+r.OutOfOrder > 0:
		r.Verdict = Failed
	case r.RepeatsDropped == 0:
		r.Verdict = Inconclusive
	}
	return r
}
