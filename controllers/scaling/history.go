package scaling

import (
	"iter"
	"slices"
	"time"
)

// History is the state between decisions. Functions return a modified copy and leave their input
// unchanged.
type History struct {
	// Since is the start of the history, which is the operator's startup.
	Since time.Time
	// LastScale, From and To describe the last size change, if any.
	LastScale time.Time
	From, To  int32
	// ReadySince is when all relays became ready, or zero if some are not. It restarts when Spares
	// changes, because the rates of that minute come from a changing number of working relays.
	ReadySince time.Time
	Spares     int32
	// Starting is set from a scale-up until all relays are ready. StartUp is how long that last took,
	// or 0.
	Starting bool
	StartUp  time.Duration
	// PerRelay is the events per second of one busy relay, or 0 if not measured yet.
	PerRelay float64
	// WithEase is the highest rate, in events per second, that one relay is known to sustain with time
	// to spare. PlausibleAt is when PerRelay was last at least that high.
	WithEase    float64
	PlausibleAt time.Time
	// BehindSince is when the present backlog began, or zero if the fleet keeps up.
	BehindSince time.Time
	// SteadyAt is when the one-minute rates become reliable again after an outage, missing samples
	// or a sudden change in the relays' speed.
	SteadyAt time.Time
	// Measured is the throughput seen since the last change of size, while that change is being
	// evaluated. At other times, it accumulates only during a backlog with unsteady rates.
	Measured Measurement
	// BaselineRate is the fleet's events per second before the last scale-up or revert. It is 0 once
	// that change has been judged. BaselineHasOutages is set if recurring outages may have lowered it.
	BaselineRate       float64
	BaselineHasOutages bool
	// RevertTo is the size before an ineffective scale-up, or 0.
	RevertTo int32
	// BlockedUntil is when scaling up is allowed again after an ineffective scale-up.
	BlockedUntil time.Time
	// Counted is the backlog size at the last sample.
	Counted Count
	// Points holds the recent samples, oldest first. They cover the policy's longest window.
	Points []Point
}

// Count is the number of waiting rows at one time, estimated if above the count limit.
type Count struct {
	At       time.Time
	Inserted *int64
	Waiting  float64
}

// Point is one sample in the history.
type Point struct {
	At  time.Time
	Age time.Duration
	// Inserted is the table's cumulative insert count, or nil if it is unknown.
	Inserted *int64
	// Waiting is the backlog in rows, or nil if the relay has not measured it.
	Waiting *float64
	// Speed is the events per second of one relay, which is its capacity if WasBusy.
	Speed   float64
	WasBusy bool
	// Required is the number of relays that the load required.
	Required int32
}

// Observe adds the sample to the history and drops expired points. No point is added if the sample
// is missing or was taken during an outage. Earlier points survive such a gap, unless it lasts
// longer than Policy.memory.
func Observe(now time.Time, policy Policy, sample Sample, history History) History {
	next, isFresh := history.trackReadiness(now, sample), sample.fresh(now, policy)
	next.Points = policy.recent(now, history.Points)
	if next.Since.IsZero() {
		next.Since, next.PlausibleAt = now, now
		if sample.Current > 0 { // The fleet has run unobserved, and may just have had an outage.
			next.SteadyAt = now.Add(rateWindow)
		}
	}
	haveSamplesStopped := !isFresh && !next.Counted.At.IsZero()
	if sample.outage() || haveSamplesStopped { // The gap may last until the next poll.
		next.SteadyAt = now.Add(policy.poll() + rateWindow)
	}
	if sample.outage() { // Unlike a missing sample, an outage lowers the throughput.
		next.Measured.BestBeforeOutage = next.Measured.Best
	}
	if !isFresh || !sample.Backlog.At.After(next.Counted.At) {
		return next
	}
	b, previous := sample.Backlog, next.Counted.At
	next.Counted = Count{b.At, b.Inserted, b.waiting(policy, next.Counted)}
	if sample.outage() {
		return next
	}
	seen := loadOf(b, next)
	next = next.trackBacklog(policy, b, seen, previous).measure(policy, sample, b.At.Sub(previous))
	next = next.judge(now, policy, sample).learnCapacity(now, policy, sample, seen)
	next.Points = append(next.Points, Point{
		At: b.At, Age: b.age(), Inserted: b.Inserted, Waiting: b.measuredRows(), Speed: sample.speed(), WasBusy: b.wasBusy(),
		Required: next.requiredRelays(now, policy, sample, seen),
	})
	return next.forgetLowCapacity(now, policy, sample)
}

// lookBack yields the points, newest first, with the time that has been observed since each. A gap
// between samples that exceeds MaxSampleAge counts as just one poll interval, and the iteration
// stops at a gap that exceeds longestGap.
func (p Policy) lookBack(now time.Time, points []Point, longestGap time.Duration) iter.Seq2[time.Duration, Point] {
	return func(yield func(time.Duration, Point) bool) {
		later, observed := now, time.Duration(0)
		for _, seen := range slices.Backward(points) {
			interval := later.Sub(seen.At)
			if interval > longestGap {
				return
			}
			if interval > p.MaxSampleAge {
				interval = p.poll()
			}
			later, observed = seen.At, observed+interval
			if !yield(observed, seen) {
				return
			}
		}
	}
}

// memory returns how much observed time the history keeps. A gap in the samples that is longer than
// this clears the points.
func (p Policy) memory() time.Duration {
	return max(p.ScaleUpWindow, p.ScaleDownWindow, judgedWindows*rateWindow) + p.MaxSampleAge
}

// recent returns the points that are no older than p.memory, in observed time. Appending to them
// makes a copy.
func (p Policy) recent(now time.Time, points []Point) []Point {
	first := len(points)
	for observed := range p.lookBack(now, points, p.memory()) {
		if observed > p.memory() {
			break
		}
		first--
	}
	return slices.Clip(points[first:])
}

func (h History) trackReadiness(now time.Time, sample Sample) History {
	if sample.Spares != h.Spares {
		h.Spares, h.ReadySince = sample.Spares, time.Time{}
	}
	switch {
	case !sample.allReady():
		h.ReadySince = time.Time{}
	case h.ReadySince.IsZero():
		h.ReadySince = now
		if h.Starting {
			h.Starting, h.StartUp = false, now.Sub(h.LastScale)
		}
	}
	return h
}

// ratesAreStable reports whether all relays have been ready for a full rate window.
func (h History) ratesAreStable(now time.Time) bool {
	return !h.ReadySince.IsZero() && now.Sub(h.ReadySince) >= rateWindow
}

const (
	// busyAge is the backlog age above which relays count as fully loaded. A lower value learns the
	// capacity from shorter backlogs, but may learn too low a value from relays that were partly idle.
	busyAge = 5 * time.Second
	// slowTime is how long a slow database or broker is expected to stay slow, and so how long a
	// suspiciously low capacity is kept. A shorter time frees surplus relays sooner, but may shrink
	// the fleet while the slowdown lasts.
	slowTime = 30 * time.Minute
)

// hasBacklog reports whether the waiting rows are a real backlog: publishing them takes longer than
// both busyAge and lowAge. Busy time cannot show that, because a relay with slow batches is busy at
// any load.
func (p Policy) hasBacklog(b *Backlog, l load) bool {
	return b.age() > 0 && l.waiting > l.throughput*max(busyAge, p.lowAge()).Seconds()
}

// trackBacklog sets BehindSince when a backlog begins, and clears it when the backlog ends. The
// start is the time of the oldest row, but no earlier than the previous sample, because rows can be
// inserted with old timestamps.
func (h History) trackBacklog(policy Policy, b *Backlog, seen load, previous time.Time) History {
	switch {
	case !policy.hasBacklog(b, seen) && b.age() <= policy.TargetBacklogAge:
		h.BehindSince = time.Time{}
	case h.BehindSince.IsZero():
		h.BehindSince = b.At.Add(-min(b.age(), b.At.Sub(previous)))
	}
	return h
}

// isLongBehind reports whether the present backlog has lasted for a whole rate window.
func (h History) isLongBehind(now time.Time) bool {
	return !h.BehindSince.IsZero() && now.Sub(h.BehindSince) >= rateWindow
}

// hasScaledForBacklog reports whether a running fleet has changed its size since the present
// backlog began.
func (h History) hasScaledForBacklog() bool {
	wasRunning := h.From > 0
	isBehind := !h.BehindSince.IsZero()
	return wasRunning && isBehind && h.LastScale.After(h.BehindSince)
}

// learnCapacity updates PerRelay from a sample in which the relays work on a backlog. A higher rate
// is accepted at once, and a lower one only if mayLowerCapacity allows it.
func (h History) learnCapacity(now time.Time, policy Policy, sample Sample, seen load) History {
	b := sample.Backlog
	// A sample shows the capacity only if its rate is known, no limit slows the relays, and they
	// have a backlog to work on.
	if _, isKnown := h.throughput(sample); !isKnown || sample.isLimited() || !policy.hasBacklog(b, seen) {
		return h
	}
	var rate float64
	switch {
	case b.wasBusy() && sample.allReady():
		rate = b.Busy.perRelay()
	case h.ratesAreStable(now) && h.ageShowsLoad(now, policy, b):
		rate = b.published() / float64(*sample.Ready-sample.Spares)
	}
	if rate > h.PerRelay || (rate > 0 && h.mayLowerCapacity(now, b)) {
		h.PerRelay = rate
	}
	return h
}

// mayLowerCapacity reports whether a lower rate may replace the learned capacity. That takes a
// whole steady rate window under load, with no change of size during the backlog. Added relays may
// only share a saturated database, and their low rate would keep the fleet large after the load has
// passed.
func (h History) mayLowerCapacity(now time.Time, b *Backlog) bool {
	isEvaluating, isBlocked := h.BaselineRate != 0, now.Before(h.BlockedUntil)
	if isEvaluating || isBlocked || !h.isSteady(b.At) {
		return false
	}
	// A backlog that is older than the history may have begun before the last change.
	beganAtThisSize := h.BehindSince.After(h.Since) && !h.hasScaledForBacklog()
	if h.From != 0 && !beganAtThisSize {
		return false
	}
	if b.wasBusy() {
		return b.isAlwaysBusy()
	}
	return h.isLongBehind(b.At)
}

// forgetLowCapacity resets PerRelay if it is below a rate that relays have sustained easily. Such a
// value was measured during a slowdown. It keeps the fleet so large that no backlog arises in which
// to measure again. If the relays are still slow, a reset shrinks the fleet too far, so it happens
// only after slowTime, and only if the low value is what prevents a scale-down.
func (h History) forgetLowCapacity(now time.Time, policy Policy, sample Sample) History {
	calm := h.calmFor(now, policy, policy.low)
	h.WithEase = max(h.WithEase, h.PerRelay*nearLimitPercent/100)
	if calm >= rateWindow && h.ratesAreStable(now) {
		h.WithEase = max(h.WithEase, sample.Backlog.published()/float64(*sample.Ready-sample.Spares))
	}
	preventsScaleDown := sample.Current > policy.MinReplicas && h.Points[len(h.Points)-1].Required >= sample.Current
	isCalmEnoughToShrink := calm >= policy.ScaleDownWindow
	hasLongBeenTooLow := now.Sub(h.PlausibleAt) >= slowTime
	switch {
	case h.PerRelay == 0 || h.PerRelay >= h.WithEase:
		h.PlausibleAt = now
	case preventsScaleDown && isCalmEnoughToShrink && hasLongBeenTooLow:
		h.PerRelay, h.WithEase = 0, 0
	}
	return h
}

// ageShowsLoad reports whether the backlog age proves that the relays are fully loaded, when their
// busy time does not. Relays that report little busy time may just have received old rows, so their
// backlog must have lasted for a rate window.
func (h History) ageShowsLoad(now time.Time, policy Policy, b *Backlog) bool {
	if b.age() <= busyAge {
		return false
	}
	isOld := func(p Point) bool { return p.Age > busyAge }
	return h.heldFor(now, policy, isOld) >= rateWindow
}

// Scaled records that the decision was applied.
func (h History) Scaled(now time.Time, sample Sample, decision Decision) History {
	h.RevertTo, h.BaselineRate = 0, 0
	needsEvaluation := decision.Reason == BacklogOverTarget || decision.Reason == ScaleUpIneffective
	if needsEvaluation && sample.Backlog != nil {
		h.BaselineRate, _ = h.throughput(sample)
		h.BaselineHasOutages = h.hasRecurringOutages(sample.Backlog.At)
	}
	if decision.Reason == BacklogLow { // The load has passed, so allow scale-ups again.
		h.BlockedUntil = time.Time{}
	}
	h.LastScale, h.From, h.To, h.Measured = now, sample.Current, decision.Desired, Measurement{}
	h.ReadySince, h.Starting = time.Time{}, decision.Desired > sample.Current
	return h
}

// CompleteAt is when the history is long enough for a scale-down.
func (h History) CompleteAt(policy Policy) time.Time { return h.Since.Add(policy.ScaleDownWindow) }

// heldFor is how long the newest points have met the condition without a gap, or negative if the
// newest one does not. It stops at a gap in the samples, so that short backlogs from separate
// outages do not add up and trigger a scale-up.
func (h History) heldFor(now time.Time, policy Policy, condition func(Point) bool) time.Duration {
	return timeWhile(policy.lookBack(now, h.Points, policy.MaxSampleAge), condition)
}

// calmFor is like heldFor, but adds up the observed time on both sides of a gap.
func (h History) calmFor(now time.Time, policy Policy, condition func(Point) bool) time.Duration {
	return timeWhile(policy.lookBack(now, h.Points, policy.memory()), condition)
}

func timeWhile(points iter.Seq2[time.Duration, Point], condition func(Point) bool) time.Duration {
	held := time.Duration(-1)
	for observed, p := range points {
		if !condition(p) {
			break
		}
		held = observed
	}
	return held
}

// Saved is the part of the history to store in the status.
type Saved struct {
	LastScale    time.Time
	From, To     int32
	BlockedUntil time.Time
	// See the fields of the same names in History.
	PerRelay, WithEase, BaselineRate float64
	BaselineHasOutages               bool
}

// Saved returns the part of the history that Restore needs after a restart.
func (h History) Saved() Saved {
	return Saved{
		LastScale: h.LastScale, From: h.From, To: h.To, BlockedUntil: h.BlockedUntil,
		PerRelay: h.PerRelay, WithEase: h.WithEase, BaselineRate: h.BaselineRate,
		BaselineHasOutages: h.BaselineHasOutages && h.BaselineRate > 0,
	}
}

// Restore rebuilds a history after a restart. It has no samples yet, so the fleet cannot shrink for
// one ScaleDownWindow. The evaluation of a scale-up or a revert starts again.
func Restore(k Saved) History {
	return History{
		LastScale: k.LastScale, From: k.From, To: k.To, BlockedUntil: k.BlockedUntil,
		PerRelay: max(0, k.PerRelay), WithEase: max(0, k.WithEase), BaselineRate: max(0, k.BaselineRate),
		BaselineHasOutages: k.BaselineHasOutages,
	}
}
