package scaling

import (
	"slices"
	"time"
)

// This file judges whether more relays publish more. They do not if the database, a link or a few
// hot keys are the bottleneck. A scale-up and a revert are judged alike, by the fleet's throughput
// at both sizes, and no scale-up follows one without a verdict.
//
// An outage, a pause of the broker or a checkpoint can only lower the throughput. So one good rate
// window proves what a size can do, but it takes three to show what it cannot, and a low rate must
// not become the baseline, because any step would then seem to help.

const (
	// minEffectPercent is the share of the expected throughput gain that more relays must achieve.
	minEffectPercent = 25
	// clearEffectPercent is the share that ends the evaluation early. It is higher, so that noise does
	// not pass for a gain.
	clearEffectPercent = 50
	// chancePercent is a gain that noise can feign. A step that is too small to gain much more has to
	// achieve smallStepPercent of the expected gain instead.
	chancePercent    = 30
	smallStepPercent = 66
	// leftByOutages is the share of its throughput that a fleet is assumed to keep while outages
	// recur. It applies if only the smaller size of a change was measured with outages, whose absence
	// would otherwise pass for the effect of relays.
	leftByOutages = 0.6
	// judgedWindows is the number of rate windows after which a scale-up can count as ineffective.
	judgedWindows = 3
	// unsteadyWindows is the number of rate windows whose best one stands in for a steady one while
	// gaps recur.
	unsteadyWindows = 2
	// shiftPercent is the change of a relay's speed between two samples that is more than noise, if
	// they are shiftInterval apart.
	shiftPercent  = 12
	shiftInterval = 10 * time.Second
	// scaleUpBlockDuration follows an ineffective scale-up.
	scaleUpBlockDuration = 30 * time.Minute
)

// Measurement sums up the good samples in which the fleet was over its target, on both sides of any
// gap.
type Measurement struct {
	// For is the time that the samples cover, and Best their highest throughput.
	For  time.Duration
	Best float64
	// BestBeforeOutage is what Best was at the latest outage, or 0 without one.
	BestBeforeOutage float64
}

// measure adds a sample that was taken some time after the previous one.
func (h History) measure(policy Policy, sample Sample, interval time.Duration) History {
	b := sample.Backlog
	switch isBehind := !h.BehindSince.IsZero(); {
	case isBehind && h.hasShifted(sample):
		h = h.unsteadyUntil(b.At.Add(rateWindow))
	case !isBehind && b.isAlwaysBusy(): // The busy rate is that of the arrivals, and will dilute that of a backlog.
		h = h.unsteadyUntil(b.At.Add(policy.poll() + rateWindow))
	}
	// The short backlogs that follow pauses in publishing must not add up to a baseline, because each
	// of their rates includes such a pause.
	if h.BaselineRate == 0 && (h.isSteady(b.At) || h.BehindSince.IsZero()) {
		h.Measured = Measurement{}
	}
	// Spares are removed by a scale-down if the age is low, and otherwise only by a verdict.
	isWasted := h.hasOnlyAddedSpares(sample) && b.age() >= policy.lowAge()
	counts, mixesSizes := policy.showsLimit(sample) || isWasted, h.wasLowered() && !h.coversOneSize(b.At)
	if !counts || mixesSizes {
		return h
	}
	h.Measured.For += min(interval, policy.MaxSampleAge/2) // A longer interval has a gap.
	if h.coversOneSize(b.At) {
		h.Measured.Best = max(h.Measured.Best, b.throughput())
	}
	return h
}

// showsLimit is true if the fleet publishes as much as it can, and that is not enough. Relays that
// are still spares then cannot help, as with a backlog in one shard.
func (p Policy) showsLimit(s Sample) bool {
	return s.allReady() && !s.isLimited() && s.Backlog.age() > p.TargetBacklogAge && s.Backlog.throughput() > 0
}

// hasOnlyAddedSpares is true if a scale-up awaits its verdict, and no more relays have shards than
// the fleet had before it.
func (h History) hasOnlyAddedSpares(s Sample) bool {
	return h.BaselineRate > 0 && !h.wasLowered() && s.allReady() && s.Spares > 0 && *s.Ready-s.Spares <= h.From
}

// isSteady is false if the rate window that ends then has a gap, or mixes two speeds.
func (h History) isSteady(at time.Time) bool { return !at.Before(h.SteadyAt) }

func (h History) hasRecurringOutages(at time.Time) bool {
	return !h.isSteady(at) && h.Measured.BestBeforeOutage > 0
}

func (h History) unsteadyUntil(at time.Time) History {
	if at.After(h.SteadyAt) {
		h.SteadyAt = at
	}
	return h
}

// coversOneSize is false if the size has changed in the rate window that ends then.
func (h History) coversOneSize(at time.Time) bool { return at.Sub(h.LastScale) >= rateWindow }

// hasShifted notices a slowdown, a recovery, and a pause in publishing that no relay has reported.
// A rise means nothing if the relays were not busy, or if a known gap is leaving the rate window.
func (h History) hasShifted(sample Sample) bool {
	isLower := func(a, b float64) bool { return a < b*(100-shiftPercent)/100 }
	for _, p := range slices.Backward(h.Points) {
		if sample.Backlog.At.Sub(p.At) >= shiftInterval {
			countsRise := p.WasBusy && (h.isSteady(p.At) || p.Speed == 0)
			return isLower(sample.speed(), p.Speed) || countsRise && isLower(p.Speed, sample.speed())
		}
	}
	return false
}

// throughput is what the fleet publishes at its present size, and whether that can serve as a
// baseline.
func (h History) throughput(sample Sample) (rate float64, isKnown bool) {
	b := sample.Backlog
	rate = b.throughput()
	if !h.ratesAreStable(b.At) && b.wasBusy() && sample.Ready != nil { // Fewer relays may have worked for a part of the window.
		rate = max(rate, b.Busy.perRelay()*float64(min(*sample.Ready, sample.Current)))
	}
	if b.Busy == nil {
		rate = max(rate, h.publishedWhileBehind(sample))
	}
	if !h.isSteady(b.At) {
		return max(rate, h.Measured.Best), h.Measured.For >= unsteadyWindows*rateWindow
	}
	if b.Busy == nil { // Nothing corrects the rate for the time in which new relays were starting.
		return rate, rate > 0 && (h.wasLowered() || h.coversOneSize(b.At.Add(-h.StartUp)))
	}
	// Rows that arrive old can ask for a step before the relays have shown what they can do.
	return rate, rate > 0 && (b.wasBusy() || h.isLongBehind(b.At))
}

// publishedWhileBehind takes the time before a young backlog out of the rate of relays that report
// no busy time. It is 0 for any other backlog.
func (h History) publishedWhileBehind(sample Sample) float64 {
	b := sample.Backlog
	next := slices.IndexFunc(h.Points, func(p Point) bool { return p.At.After(h.BehindSince) })
	if next < 1 || h.isLongBehind(b.At) {
		return 0
	}
	before := h.Points[next-1].Speed * float64(sample.Current)
	return before + (b.published()-before)*rateWindow.Seconds()/max(b.At.Sub(h.BehindSince), rateWindow/4).Seconds()
}

// judge runs for every good sample from a scale-up or a revert until its verdict. If relays are to
// be removed, it goes on until that happens, because a long cooldown can delay their removal.
func (h History) judge(now time.Time, policy Policy, sample Sample) History {
	switch {
	case h.BaselineRate <= 0:
		return h
	case policy.Ineffective == Ignore, h.RevertTo > 0 && !now.Before(h.BlockedUntil), h.hasKeptUp(now, policy):
		return h.withoutVerdict()
	}
	effect, isOver := h.effectPercent(policy, sample), h.Measured.For >= judgedWindows*rateWindow
	switch {
	case effect >= clearEffectPercent, isOver && effect >= minEffectPercent:
		h.BlockedUntil = time.Time{} // This also lets a fleet take back the relays of a revert.
		return h.withoutVerdict()
	case !isOver, h.RevertTo > 0:
		return h
	case h.wasLowered():
		return h.withoutVerdict()
	}
	h.BlockedUntil = now.Add(scaleUpBlockDuration)
	if policy.Ineffective == Revert {
		h.RevertTo = h.From
	} else {
		h.BaselineRate = 0
	}
	return h
}

// hasKeptUp ends an evaluation whose baseline may be outdated before the next backlog.
func (h History) hasKeptUp(now time.Time, policy Policy) bool {
	isWithinTarget := func(p Point) bool { return p.Age <= policy.TargetBacklogAge && p.At.After(h.LastScale) }
	return h.heldFor(now, policy, isWithinTarget) >= max(policy.ScaleDownWindow, judgedWindows*rateWindow)
}

// withoutVerdict ends the evaluation, and withdraws a verdict that has not been carried out.
func (h History) withoutVerdict() History {
	if h.RevertTo > 0 {
		h.RevertTo, h.BlockedUntil = 0, time.Time{}
	}
	h.BaselineRate = 0
	return h
}

// effectPercent is what the larger size of the last change has gained over the smaller one, as far
// as the samples prove it. At 100, each further relay publishes as much as one of the others.
func (h History) effectPercent(policy Policy, sample Sample) float64 {
	best := max(h.Measured.Best, sample.Backlog.throughput())
	_, isKnown := h.throughput(sample)
	var ratio float64
	switch {
	case h.wasLowered() && isKnown && policy.showsLimit(sample) && h.Measured.For >= rateWindow:
		ratio = h.BaselineRate / best
		if h.hasRecurringOutages(sample.Backlog.At) && !h.BaselineHasOutages {
			ratio *= leftByOutages
		}
	case !h.wasLowered() && sample.Ready != nil && *sample.Ready-sample.Spares > h.From:
		if h.BaselineHasOutages { // The outages may have ended.
			best = max(h.Measured.BestBeforeOutage, best*leftByOutages)
		}
		ratio = best / h.BaselineRate
	default:
		return 0
	}
	fewer, more := max(1, min(h.From, h.To)), max(h.From, h.To)
	gain := 100 * (ratio - 1)
	effect := gain * float64(fewer) / float64(max(1, more-fewer))
	if gain < chancePercent && effect < smallStepPercent {
		return 0
	}
	return effect
}

func (h History) wasLowered() bool { return h.To < h.From }
