package observe

import (
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
)

// bucketBounds are upper bounds in milliseconds. One more bucket holds longer durations.
var bucketBounds = [...]int64{
	1, 2, 3, 4, 5, 7, 9, 12, 16, 21, 28, 37, 50, 66, 88, 117, 156, 208, 277, 370, 493, 657, 876,
	1168, 1557, 2076, 2768, 3691, 4921, 6561, 8748, 11664, 15552, 20736, 27648, 36864, 49152, 65536,
}

type histogram struct {
	buckets [len(bucketBounds) + 1]int32
	count   int32
	max     int64
}

// milliseconds converts a duration to milliseconds, rounding up.
func milliseconds(d time.Duration) int64 { return int64((d + time.Millisecond - 1) / time.Millisecond) }

func histogramOf(took time.Duration) (s histogram) {
	millis := milliseconds(took)
	at, _ := slices.BinarySearch(bucketBounds[:], millis)
	s.buckets[at], s.count, s.max = 1, 1, millis
	return s
}

func (s *histogram) add(o *histogram) {
	if o.count == 0 {
		return
	}
	for i := range s.buckets {
		s.buckets[i] += o.buckets[i]
	}
	s.count += o.count
	s.max = max(s.max, o.max)
}

// percentile estimates the p-th percentile as the upper bound of its bucket.
func (s *histogram) percentile(p int64) int64 {
	rest := (int64(s.count)*p + 99) / 100
	for i, end := range bucketBounds {
		rest -= int64(s.buckets[i])
		if rest <= 0 {
			return min(end, s.max)
		}
	}
	return s.max
}

func (s *histogram) latency() *report.Latency {
	if s.count == 0 {
		return nil
	}
	return &report.Latency{P50: s.percentile(50), P99: s.percentile(99), Max: s.max}
}

// counts are the totals of one time interval.
type counts struct {
	rates               report.Rates
	claim, send, settle histogram
	longestStall        time.Duration
	rateLimited         time.Duration
	throttled           time.Duration
	busy                time.Duration
	publishedWhileBusy  int64
}

func (c *counts) add(o *counts) {
	c.rates = c.rates.Add(o.rates)
	c.claim.add(&o.claim)
	c.send.add(&o.send)
	c.settle.add(&o.settle)
	c.longestStall = max(c.longestStall, o.longestStall)
	c.rateLimited += o.rateLimited
	c.throttled += o.throttled
	c.busy += o.busy
	c.publishedWhileBusy += o.publishedWhileBusy
}

// lastMinute adds counts up over the last 60 whole seconds and the current one.
type lastMinute struct {
	seconds [61]struct {
		second int64
		counts counts
	}
}

func (m *lastMinute) add(now time.Time, c *counts) {
	second := now.Unix()
	entry := &m.seconds[second%int64(len(m.seconds))]
	if entry.second != second {
		entry.second, entry.counts = second, counts{}
	}
	entry.counts.add(c)
}

func (m *lastMinute) sum(now time.Time) *counts {
	total := &counts{}
	for i := range m.seconds {
		entry := &m.seconds[i]
		if age := now.Unix() - entry.second; age >= 0 && age <= 60 {
			total.add(&entry.counts)
		}
	}
	return total
}
