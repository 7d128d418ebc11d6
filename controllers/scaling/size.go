package scaling

import (
	"math"
	"slices"
	"time"
)

// rateWindow is the period over which rates are averaged. It must match the one that relays use in
// their reports.
const rateWindow = time.Minute

// load holds the fleet's rates, per second, and its backlog.
type load struct {
	// known is set if the rates are valid.
	known bool
	// arrivals and published both cover the last minute, so they are comparable.
	arrivals, published float64
	// recentArrivals is the current arrival rate, which follows a change within two samples. It
	// ignores a single burst, which counts as backlog.
	recentArrivals float64
	// mayBeBurst is set while there are only two samples, as after a restart. That is too few to
	// tell a one-off burst from a lasting arrival rate.
	mayBeBurst bool
	// throughput is the fleet's events per second while it is behind.
	throughput float64
	// waiting is the backlog in rows, estimated if above the count limit.
	waiting float64
}

func loadOf(b *Backlog, h History) load {
	l := load{waiting: h.Counted.Waiting, throughput: b.throughput()}
	before := b.sinceCounterReset(h.Points)
	if len(before) == 0 || b.PublishedPerMinute == nil {
		return l
	}
	l.known, l.mayBeBurst, l.published = true, len(before) == 1, b.published()
	minute := lastMinuteOf(append(before, Point{At: b.At, Inserted: b.Inserted, Waiting: b.measuredRows()}))
	l.arrivals, l.recentArrivals = insertsPerSecond(minute[0], minute[len(minute)-1]), lastingRate(minute, insertsPerSecond)
	if uncounted := arrivalsByGrowth(minute, l); uncounted > 0 {
		l.arrivals, l.recentArrivals = max(l.arrivals, uncounted), uncounted
	}
	// If the relay has stopped counting and gives no estimate, a short history underestimates the
	// backlog. Estimate it from its age too, unless some of the rows are blocked.
	isSizeUnknown := b.Capped && b.Estimated == 0
	if isSizeUnknown && b.Blocked == 0 {
		// After a burst few rows arrive, and only the throughput shows how large it must have been.
		l.waiting = max(l.waiting, max(l.recentArrivals, l.throughput)*b.age().Seconds())
	}
	return l
}

// lastMinuteOf returns the shortest suffix of points that spans a minute, or all points if they
// span less. The caller passes at least two.
func lastMinuteOf(points []Point) []Point {
	newest := points[len(points)-1]
	for i, p := range slices.Backward(points) {
		if newest.At.Sub(p.At) >= rateWindow {
			return points[i:]
		}
	}
	return points
}

// lastingRate returns a recent rate that ignores a single spike. It is the median of three values:
// the rates of the last two intervals, and the median rate of all intervals.
func lastingRate(points []Point, rate func(from, to Point) float64) float64 {
	var rates []float64
	for i := range points[1:] {
		rates = append(rates, rate(points[i], points[i+1]))
	}
	if n := len(rates); n >= 2 {
		return median(median(rates...), rates[n-1], rates[n-2])
	}
	return rates[0]
}

// estimateErrorPercent is how far two estimates of the same backlog are assumed to differ. A lower
// value notices uncounted inserts sooner, but mistakes more sampling errors for arrivals.
const estimateErrorPercent = 10

// arrivalsByGrowth derives the arrival rate from the growth of the backlog. It returns 0 unless
// that rate is clearly above the one from PostgreSQL's insert counter. The counter can lag: it
// shows a stored procedure's inserts only when the procedure returns, even if it commits in
// between.
func arrivalsByGrowth(minute []Point, l load) float64 {
	first, newest := minute[0], minute[len(minute)-1]
	span := newest.At.Sub(first.At)
	if span < rateWindow || slices.ContainsFunc(minute, func(p Point) bool { return p.Waiting == nil }) {
		return 0
	}
	growth := func(from, to Point) float64 { return (*to.Waiting - *from.Waiting) / to.At.Sub(from.At).Seconds() }
	arrivals := l.published + min(growth(first, newest), lastingRate(minute, growth))
	doubt := (*newest.Waiting*estimateErrorPercent/span.Seconds() + l.published*tolerancePercent) / 100
	if arrivals <= max(l.arrivals, l.recentArrivals)+doubt {
		return 0
	}
	return arrivals
}

// sinceCounterReset returns the points before b since the insert counter was last reset, as by a
// failover.
func (b *Backlog) sinceCounterReset(points []Point) []Point {
	if b.Inserted == nil {
		return nil
	}
	first, end := 0, 0
	for i, p := range points {
		if !p.At.Before(b.At) {
			break
		}
		end = i + 1
		if p.Inserted == nil || *p.Inserted > *b.Inserted {
			first = end
		}
	}
	return slices.Clip(points[first:end])
}

func insertsPerSecond(from, to Point) float64 {
	return float64(*to.Inserted-*from.Inserted) / to.At.Sub(from.At).Seconds()
}

// median returns the middle value, or the lower of the two middle values.
func median(values ...float64) float64 {
	return slices.Sorted(slices.Values(values))[(len(values)-1)/2]
}

// measuredRows is the backlog by the relay's count or estimate. It is nil if counting has stopped
// and there is no estimate.
func (b *Backlog) measuredRows() *float64 {
	if b.Capped && b.Estimated == 0 {
		return nil
	}
	return new(float64(max(0, b.Eligible, b.Estimated)))
}

// waiting returns the backlog in rows. Above the count limit, a relay sends no estimate if that
// query fails. Then waiting adds inserts to the previous count and subtracts published events.
func (b *Backlog) waiting(policy Policy, before Count) float64 {
	if measured := b.measuredRows(); measured != nil {
		return *measured
	}
	counted := float64(max(0, b.Eligible))
	passed := b.At.Sub(before.At)
	hasCounters := b.PublishedPerMinute != nil && b.Inserted != nil && before.Inserted != nil
	// Extrapolating needs the counters and a recent count. It is also skipped if rows are blocked:
	// the insert counter includes them, so they would be mistaken for rows that relays can publish.
	if !hasCounters || b.Blocked > 0 || passed > policy.MaxSampleAge {
		return counted
	}
	published := float64(*b.PublishedPerMinute) * passed.Minutes()
	return max(counted, before.Waiting+float64(*b.Inserted-*before.Inserted)-published)
}

// maxRequired caps the required number of relays, to prevent an overflow under an absurd load.
const maxRequired = 10_000

// plannedDrain returns the time in which a growing fleet is sized to clear its backlog. The rest of
// CatchUp is left for starting relays and evaluating each step. A longer time needs fewer relays:
// in the simulator, using all of CatchUp saves a fifth of the relay-minutes, but leaves a burst
// over the target for 5.2 minutes instead of 2.0.
func (p Policy) plannedDrain() time.Duration { return p.CatchUp / 3 }

// capacity returns the events per second that one relay can publish. That is PerRelay, or the
// current rate per relay if that is lower during a lasting backlog.
func (h History) capacity(now time.Time, policy Policy, sample Sample) float64 {
	// If all relays work at full speed on a lasting backlog, their present rate is their limit.
	if rate, _ := h.throughput(sample); policy.isSaturated(sample) && sample.Spares == 0 && h.isLongBehind(now) {
		return min(h.PerRelay, rate/float64(sample.Current))
	}
	return h.PerRelay
}

// requiredRelays returns the relays needed to handle arrivals and clear the backlog within
// plannedDrain. A backlog of half the target age is tolerated. Without measured rates, it doubles
// the size above the target and steps down after a quiet window.
func (h History) requiredRelays(now time.Time, policy Policy, sample Sample, l load) int32 {
	current := max(1, sample.Current)
	seen := Point{Age: sample.Backlog.age()}
	switch {
	case sample.Spares > 0 && policy.low(seen): // The working relays keep up, whatever capacity was learned.
		return max(1, current-sample.Spares)
	case l.known && h.PerRelay > 0:
		surplus := max(0, l.waiting-l.recentArrivals*policy.TargetBacklogAge.Seconds()/2)
		rate := l.recentArrivals + surplus/policy.plannedDrain().Seconds()
		if policy.MaxRate > 0 {
			rate = min(rate, float64(policy.MaxRate))
		}
		perRelay := h.capacity(now, policy, sample)
		relays := rate / (perRelay * float64(policy.UtilizationPercent) / 100)
		relays = max(relays, policy.forWholeShards(rate/perRelay))
		return int32(math.Ceil(min(max(1, relays), maxRequired)))
	case policy.overTarget(seen):
		return min(2*current, maxRequired)
	case h.calmFor(now, policy, policy.low) >= policy.ScaleDownWindow:
		return max(1, stepDown(current))
	default:
		return current
	}
}

const (
	// gainPercent is how far throughput must exceed arrivals for the backlog to count as shrinking. A
	// lower value recognizes slower drains, but predicts more drain times from noise.
	gainPercent = 2
	maxDrain    = 365 * 24 * time.Hour
)

func (l load) drain() (time.Duration, bool) {
	if !l.known || l.throughput*100 <= l.recentArrivals*(100+gainPercent) {
		return 0, false
	}
	seconds := min(l.waiting/(l.throughput-l.recentArrivals), maxDrain.Seconds())
	return time.Duration(seconds * float64(time.Second)), true
}

// Drain returns the time to clear the backlog at the current rates, or false if that is unknown or
// the backlog is not shrinking.
func Drain(now time.Time, policy Policy, sample Sample, history History) (time.Duration, bool) {
	if !sample.fresh(now, policy) || sample.outage() {
		return 0, false
	}
	return loadOf(sample.Backlog, history).drain()
}
