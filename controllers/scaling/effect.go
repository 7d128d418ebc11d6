package scaling

import (
	"slices"
	"time"
)

// This file judges whether more relays publish more. They do not if the database, a link or a few
// hot keys are the bottleneck. After a scale-up, the throughput is compared with the baseline,
// which is the throughput before it. The next scale-up waits for the result. Undoing a scale-up (a
// revert) is evaluated in the same way.
//
// An outage, a pause of the broker or a checkpoint can only lower the throughput. So one fast
// minute proves that a step has helped, but it takes three slow ones to conclude that it has not.
// Such a dip must not become the baseline either, because any step would then seem to help.

const (
	// minEffectPercent is the share of the expected throughput gain that added relays must achieve to
	// count as effective. A higher value wastes fewer relays, but reverts steps that help a little.
	minEffectPercent = 25
	// clearEffectPercent is the share of the expected gain that ends the evaluation early. A lower
	// value allows the next step sooner, but mistakes more noise for a gain.
	clearEffectPercent = 50
	// noisePercent is the rise in throughput below which a gain may be only noise. A higher value
	// keeps fewer useless relays, but holds more real gains to the stricter smallStepPercent. Both
	// values allow for the ±15% noise in the simulator's random histories.
	noisePercent = 30
	// smallStepPercent is the share of the expected gain that a step must achieve if its gain is below
	// noisePercent. A higher value rejects more noise, but also more small steps that helped.
	smallStepPercent = 66
	// outageThroughputShare is the share of its throughput that a fleet is assumed to keep while
	// outages recur. If only the smaller size of a change was measured with outages, the larger size's
	// throughput is multiplied by it to make the two comparable. A higher value credits the relays
	// with the end of the outages, and a lower one reverts steps that helped.
	outageThroughputShare = 0.6
	// judgedWindows is the number of rate windows after which a scale-up can count as ineffective.
	// More windows keep useless relays longer. The rule comes from the simulator, where one slow
	// minute otherwise reverts a good step.
	judgedWindows = 3
	// unsteadyWindows is how many minutes (rate windows) to measure the throughput before a
	// scale-up if every minute is disturbed, for example by outages. The best rate becomes the
	// baseline. More windows give a truer baseline, but delay the scale-up.
	unsteadyWindows = 2
	// shiftPercent is how much a relay's speed must change between samples for the rates of the
	// next minute to count as unreliable. A lower value keeps more slowdowns out of the baseline,
	// but lets noise delay scale-ups.
	shiftPercent = 12
	// shiftInterval is the minimum time between two samples whose speeds are compared. A longer one
	// detects more gradual changes, but keeps the rates unsteady for longer after each.
	shiftInterval = 10 * time.Second
	// scaleUpBlockDuration is how long the fleet may not grow after an ineffective scale-up. A longer
	// block disturbs a saturated database less often, but prolongs the backlog after a wrong verdict.
	scaleUpBlockDuration = 30 * time.Minute
)

// Measurement summarizes the throughput of a fleet that is over its target. A missing sample or an
// outage is skipped, and does not restart the measurement.
type Measurement struct {
	// For is the time that the samples cover, and Best their highest throughput.
	For  time.Duration
	Best float64
	// BestBeforeOutage is what Best was at the latest outage, or 0 without one.
	BestBeforeOutage float64
}

// measure adds the sample to h.Measured if it shows the fleet's maximum throughput, and notes when
// the rates become unsteady. interval is the time since the previous sample.
func (h History) measure(policy Policy, sample Sample, interval time.Duration) History {
	b := sample.Backlog
	switch isBehind := !h.BehindSince.IsZero(); {
	case isBehind && h.hasShifted(sample):
		h = h.unsteadyUntil(b.At.Add(rateWindow))
	case !isBehind && b.isAlwaysBusy():
		// Relays that are busy without a backlog publish only what arrives. That low rate would distort
		// the first minute of a backlog.
		h = h.unsteadyUntil(b.At.Add(policy.poll() + rateWindow))
	}
	// Start measuring afresh, unless a size change is being evaluated or a backlog with unsteady
	// rates continues. Otherwise the short backlogs after separate pauses in publishing would add
	// up to one measurement, whose rates are all too low.
	isEvaluating := h.BaselineRate != 0
	isUnsteadyBacklog := !h.isSteady(b.At) && !h.BehindSince.IsZero()
	if !isEvaluating && !isUnsteadyBacklog {
		h.Measured = Measurement{}
	}
	// If the added relays got no shards, evaluate the scale-up even though the age is within the
	// target. An ordinary scale-down would remove them only once the age is below lowAge.
	isWasted := h.hasOnlyAddedSpares(sample) && b.age() >= policy.lowAge()
	isEvidence := policy.isSaturated(sample) || isWasted
	includesLargerSize := h.wasScaledDown() && !h.coversOneSize(b.At)
	if !isEvidence || includesLargerSize {
		return h
	}
	h.Measured.For += min(interval, policy.MaxSampleAge/2) // A longer interval means that a sample was missed.
	if h.coversOneSize(b.At) {
		h.Measured.Best = max(h.Measured.Best, b.throughput())
	}
	return h
}

// isSaturated reports whether the fleet publishes as fast as it can and is still over its target.
// That includes a fleet with spares, which cannot help with a backlog in one shard.
func (p Policy) isSaturated(s Sample) bool {
	isUnhindered := s.allReady() && !s.isLimited()
	return isUnhindered && s.Backlog.age() > p.TargetBacklogAge && s.Backlog.throughput() > 0
}

// hasOnlyAddedSpares reports whether the scale-up under evaluation has added only idle relays: the
// number of relays with shards is no higher than the previous size.
func (h History) hasOnlyAddedSpares(s Sample) bool {
	isEvaluatingScaleUp := h.BaselineRate > 0 && !h.wasScaledDown()
	if !isEvaluatingScaleUp || !s.allReady() {
		return false
	}
	return s.Spares > 0 && *s.Ready-s.Spares <= h.From
}

// isSteady reports whether the rate window that ends at the given time is free of gaps in the
// samples and of sudden changes in the relays' speed.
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

// coversOneSize reports whether the fleet kept its size throughout the rate window that ends at the
// given time.
func (h History) coversOneSize(at time.Time) bool { return at.Sub(h.LastScale) >= rateWindow }

// hasShifted reports whether the relays' speed has suddenly changed, as in a slowdown, a recovery
// or an unreported outage. A rise is ignored if the relays were not busy before, or if the rate is
// only recovering from a known gap.
func (h History) hasShifted(sample Sample) bool {
	isLower := func(a, b float64) bool { return a < b*(100-shiftPercent)/100 }
	for _, p := range slices.Backward(h.Points) {
		if sample.Backlog.At.Sub(p.At) >= shiftInterval {
			wasComparable := h.isSteady(p.At) || p.Speed == 0
			hasSpedUp := p.WasBusy && wasComparable && isLower(p.Speed, sample.speed())
			hasSlowedDown := isLower(sample.speed(), p.Speed)
			return hasSlowedDown || hasSpedUp
		}
	}
	return false
}

// throughput returns the fleet's events per second at its present size. isKnown says whether the
// rate is reliable enough to compare with the rate after a scale-up.
func (h History) throughput(sample Sample) (rate float64, isKnown bool) {
	b := sample.Backlog
	rate = b.throughput()
	// If some relays were not ready for the whole rate window, the measured rate is too low.
	// Estimate it from one busy relay's rate and the number that are ready now.
	if !h.ratesAreStable(b.At) && b.wasBusy() && sample.Ready != nil {
		rate = max(rate, b.Busy.perRelay()*float64(min(*sample.Ready, sample.Current)))
	}
	if !h.isSteady(b.At) {
		return max(rate, h.Measured.Best), h.Measured.For >= unsteadyWindows*rateWindow
	}
	// A high age alone does not prove full load, because rows can be inserted with old timestamps.
	wasFullyLoaded := b.wasBusy() || h.isLongBehind(b.At)
	return rate, rate > 0 && wasFullyLoaded
}

// judge evaluates whether the last scale-up or revert changed the throughput. After an ineffective
// scale-up it blocks growth, and requests a revert if the policy says so. The evaluation continues
// until the revert happens, because a long cooldown can delay it.
func (h History) judge(now time.Time, policy Policy, sample Sample) History {
	hasRevertLapsed := h.RevertTo > 0 && !now.Before(h.BlockedUntil)
	switch {
	case h.BaselineRate <= 0:
		return h
	case policy.Ineffective == Ignore, hasRevertLapsed, h.hasKeptUp(now, policy):
		return h.endEvaluation()
	}
	effect, isOver := h.effectPercent(policy, sample), h.Measured.For >= judgedWindows*rateWindow
	switch {
	case effect >= clearEffectPercent, isOver && effect >= minEffectPercent:
		h.BlockedUntil = time.Time{} // If a revert has cost throughput, the fleet may grow again at once.
		return h.endEvaluation()
	case !isOver, h.RevertTo > 0:
		return h
	case h.wasScaledDown():
		return h.endEvaluation()
	}
	h.BlockedUntil = now.Add(scaleUpBlockDuration)
	if policy.Ineffective == Revert {
		h.RevertTo = h.From
	} else {
		h.BaselineRate = 0
	}
	return h
}

// hasKeptUp reports whether the fleet has stayed within its target for long enough to drop the
// evaluation of the last change. The baseline could be outdated by the next backlog.
func (h History) hasKeptUp(now time.Time, policy Policy) bool {
	isWithinTarget := func(p Point) bool { return p.Age <= policy.TargetBacklogAge && p.At.After(h.LastScale) }
	return h.heldFor(now, policy, isWithinTarget) >= max(policy.ScaleDownWindow, judgedWindows*rateWindow)
}

// endEvaluation ends the evaluation of the last change, and cancels a pending revert.
func (h History) endEvaluation() History {
	if h.RevertTo > 0 {
		h.RevertTo, h.BlockedUntil = 0, time.Time{}
	}
	h.BaselineRate = 0
	return h
}

// effectPercent returns the throughput that the larger size of the last change gains over the
// smaller one, in percent of the expected gain. At 100, each added relay publishes as much as an
// old one. It is 0 unless the samples prove a gain.
func (h History) effectPercent(policy Policy, sample Sample) float64 {
	best := max(h.Measured.Best, sample.Backlog.throughput())
	_, isKnown := h.throughput(sample)
	// A fleet shows its maximum throughput after a whole rate window at full speed.
	isMaximumMeasured := isKnown && policy.isSaturated(sample) && h.Measured.For >= rateWindow
	areAddedRelaysWorking := sample.Ready != nil && *sample.Ready-sample.Spares > h.From
	var ratio float64
	switch {
	case h.wasScaledDown() && isMaximumMeasured:
		ratio = h.BaselineRate / best
		if h.hasRecurringOutages(sample.Backlog.At) && !h.BaselineHasOutages {
			ratio *= outageThroughputShare
		}
	case !h.wasScaledDown() && areAddedRelaysWorking:
		if h.BaselineHasOutages { // The outages may have ended.
			best = max(h.Measured.BestBeforeOutage, best*outageThroughputShare)
		}
		ratio = best / h.BaselineRate
	default:
		return 0
	}
	fewer, more := max(1, min(h.From, h.To)), max(h.From, h.To)
	gain := 100 * (ratio - 1)
	effect := gain * float64(fewer) / float64(max(1, more-fewer))
	if gain < noisePercent && effect < smallStepPercent {
		return 0
	}
	return effect
}

func (h History) wasScaledDown() bool { return h.To < h.From }
