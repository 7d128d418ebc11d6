package scaling

import (
	"cmp"
	"fmt"
	"time"
)

// Decision is the number of relays to run, and why.
type Decision struct {
	// Desired is between MinReplicas and MaxReplicas.
	Desired int32
	// Recommended is the size before limits are applied.
	Recommended int32
	// LimitedBy is empty when Desired is Recommended.
	LimitedBy Limit
	Reason    Reason
	// Message explains the decision to the user, with the figures behind it.
	Message string
}

const (
	// lowPercent is the backlog age, in percent of the target, below which the fleet may shrink. A
	// higher value frees relays sooner, but makes it likelier that the fleet has to grow again.
	lowPercent = 30
	// tolerancePercent is how far the age may exceed the target, or arrivals the throughput, before
	// that counts. A higher value ignores more noise, but reacts later to real load.
	tolerancePercent = 10
	// minStepUp lets a small fleet more than double in one step, for example from 1 relay to 5.
	// With a higher value a small fleet catches up in fewer steps, but can overshoot further.
	minStepUp = 4
	// nearLimitPercent detects a shared bottleneck. If busy relays publish less than this share of
	// their measured capacity, the fleet grows by only half per step. A higher value protects a
	// saturated database sooner, but slows growth after a mere dip. forgetLowCapacity also assumes
	// that a relay can easily sustain this share.
	nearLimitPercent = 70
	// stepDownDivisor limits a scale-down to a quarter of the fleet, or one relay if that is more.
	// Larger steps free relays sooner, but cause more backlog if they go too far.
	stepDownDivisor = 4
	// assumedStartUp is a relay's startup time until one has been measured. A longer time adds relays
	// earlier for a rising load, but more often without need.
	assumedStartUp = 20 * time.Second
)

func (p Policy) overTarget(seen Point) bool {
	return seen.Age > p.TargetBacklogAge/100*(100+tolerancePercent)
}

func (p Policy) lowAge() time.Duration { return p.TargetBacklogAge / 100 * lowPercent }

func (p Policy) low(seen Point) bool { return seen.Age < p.lowAge() }

func stepUp(n int32) int32 { return max(2*n, n+minStepUp) }

func stepDown(n int32) int32 { return n - max(1, n/stepDownDivisor) }

type input struct {
	now     time.Time
	policy  Policy
	sample  Sample
	history History
	current int32
	// load and required are zero if the backlog is unknown or there is an outage.
	load     load
	required int32
	// wanted is the size that the load calls for, before holdRules and limits are applied.
	wanted int32
}

func (in input) hasLoad() bool { return in.required > 0 }
func (in input) grows() bool   { return in.wanted > in.current }
func (in input) shrinks() bool { return in.wanted < in.current }

// verdict is a decision before limits are applied.
type verdict struct {
	recommended int32
	reason      Reason
	message     string
}

// Decide returns the number of relays to run. Call Observe with the sample first, and
// History.Scaled after applying a change.
func Decide(now time.Time, policy Policy, sample Sample, history History) Decision {
	in := input{now: now, policy: policy, sample: sample, history: history, current: max(sample.Current, 0)}
	// A size outside the bounds means that the user changed them, so no hold applies.
	if bounded := policy.clamp(in.current); bounded != sample.Current {
		return in.moveWithinBounds(bounded)
	}
	in.wanted = in.current
	if sample.fresh(now, policy) && !sample.outage() {
		in.load = loadOf(sample.Backlog, history)
		in.required = history.requiredRelays(now, policy, sample, in.load)
		in.wanted = in.sizeForLoad()
	}
	for _, rule := range holdRules {
		if v, applies := rule(in); applies {
			return in.limit(v)
		}
	}
	return in.limit(in.change())
}

func (in input) sizeForLoad() int32 {
	age := Point{Age: in.sample.Backlog.age()}
	hasSurplusRelays := in.required < in.current && in.current > in.policy.MinReplicas
	isBacklogAgeLow := in.policy.low(age)
	switch {
	case in.reverts():
		return in.history.RevertTo
	case in.required > in.current && in.backlogNeedsMoreRelays():
		return min(in.required, in.largestStep())
	case hasSurplusRelays && isBacklogAgeLow:
		return max(stepDown(in.current), in.required)
	default:
		return in.current
	}
}

// backlogNeedsMoreRelays reports whether the age is over the target or soon will be, and the
// current relays cannot clear the backlog in time.
func (in input) backlogNeedsMoreRelays() bool {
	missesTarget := in.policy.overTarget(Point{Age: in.sample.Backlog.age()}) || in.willExceedTarget()
	return missesTarget && !in.drainsWithin(in.allowedDrain())
}

// allowedDrain returns how long the backlog may take to clear without a scale-up. That is normally
// CatchUp. Once the fleet has grown for this backlog, it is the shorter plannedDrain, so that the
// fleet goes on to the planned size.
func (in input) allowedDrain() time.Duration {
	h := in.history
	hasGrownForBacklog := h.hasScaledForBacklog() && !h.wasScaledDown()
	if hasGrownForBacklog && in.current < in.policy.maxSize() {
		return in.policy.plannedDrain()
	}
	return in.policy.CatchUp
}

func (in input) drainsWithin(d time.Duration) bool {
	left, drains := in.load.drain()
	return drains && left <= d
}

// largestStep returns the largest size that the next scale-up may reach. The first step for a
// backlog only doubles the fleet, unless arrivals exceed its capacity. Caution is cheap then,
// because the backlog is not growing, while too many relays could congest a shared network link.
func (in input) largestStep() int32 {
	h := in.history
	switch {
	case !h.hasScaledForBacklog() && in.load.recentArrivals <= h.PerRelay*float64(in.current):
		return 2 * in.current
	case !h.hasScaledForBacklog(), in.policy.Ineffective == Ignore:
		return stepUp(in.current)
	case h.wasScaledDown() && h.From > in.current: // After a revert, first return to the size before it.
		return min(h.From, stepUp(in.current))
	case h.capacity(in.now, in.policy, in.sample) < h.PerRelay*nearLimitPercent/100:
		return in.current + max(1, in.current/2)
	default:
		return stepUp(in.current)
	}
}

// reverts reports whether an ineffective scale-up is still to be undone. That is no longer the case
// once the fleet is at MinReplicas, or scale-ups are allowed again (BlockedUntil).
func (in input) reverts() bool {
	h := in.history
	isRevertPending := h.RevertTo > 0 && h.RevertTo < in.current
	return isRevertPending && in.current > in.policy.MinReplicas && in.now.Before(h.BlockedUntil)
}

// willExceedTarget predicts whether the age will exceed the target before relays added at the next
// poll are ready. While the fleet falls behind, the age grows by 1 - published/arrivals per second.
// Predictions start at a quarter of the target: earlier ones would gain time, but also react to
// brief peaks.
func (in input) willExceedTarget() bool {
	l, target := in.load, in.policy.TargetBacklogAge
	age := in.sample.Backlog.age()
	hasReliableRates := in.history.PerRelay != 0 && l.known && !l.mayBeBurst
	matchesArrivals := l.arrivals*100 <= l.published*(100+tolerancePercent)
	isTooEarlyToPredict := age <= target/4
	if !hasReliableRates || matchesArrivals || isTooEarlyToPredict {
		return false
	}
	ahead := cmp.Or(in.history.StartUp, assumedStartUp)
	ahead += in.policy.poll()
	return age+time.Duration(float64(ahead)*(1-l.published/l.arrivals)) > target
}

// peakRequired is the highest required size in the scale-down window.
func (in input) peakRequired() int32 {
	var most int32
	for observed, p := range in.policy.lookBack(in.now, in.history.Points, in.policy.memory()) {
		if observed > in.policy.ScaleDownWindow {
			break
		}
		most = max(most, p.Required)
	}
	return most
}

// change returns the size that the load calls for, with its reason. It is used when none of the
// holdRules applies.
func (in input) change() verdict {
	switch {
	case in.grows() && in.sample.Backlog.age() <= in.policy.TargetBacklogAge:
		return in.resize(in.wanted, BacklogOverTarget, "the backlog age will exceed the target")
	case in.grows():
		return in.resize(in.wanted, BacklogOverTarget, "")
	case in.reverts():
		return in.resize(in.wanted, ScaleUpIneffective, "the added relays did not increase throughput")
	case in.shrinks():
		return in.resize(max(in.wanted, in.peakRequired()), BacklogLow, "")
	default:
		return in.stay()
	}
}

// resize recommends a size. The message states the step that the limits leave of it, and the cause
// if there is one that the figures do not show.
func (in input) resize(recommended int32, reason Reason, cause string) verdict {
	size := in.allowed(recommended).size
	message, conjunction := DescribeStep(in.current, size), ", because "
	if size == in.current {
		message, conjunction = fmt.Sprintf("the size stays %d", size), ", although "
	}
	if cause != "" {
		message += conjunction + cause
	}
	return verdict{recommended, reason, message}
}

// DescribeStep returns the words with which a message about a change of size begins.
func DescribeStep(from, to int32) string {
	return fmt.Sprintf("scaling from %d to %s", from, relays(to))
}

// stay returns the verdict when the load calls for no change of size. Its reason is WithinTarget
// only if no row has waited for a relay for longer than the target, and CatchingUp only if the
// backlog clears within CatchUp.
func (in input) stay() verdict {
	b := in.sample.Backlog
	switch isWithinTarget := b.OldestEligibleAge <= in.policy.TargetBacklogAge; {
	case isWithinTarget && in.required > in.current:
		return in.hold(WithinTarget, "the size stays %d while the backlog is within its target", in.current)
	case isWithinTarget:
		return in.hold(WithinTarget, "a size of %d is enough", in.current)
	case b.keepsUp():
		return in.hold(WithinTarget, "a size of %d is enough, because the relays have time to spare: "+
			"the oldest row was already old when it arrived, or is delayed by something else", in.current)
	case in.drainsWithin(in.policy.CatchUp):
		left, _ := in.load.drain()
		return in.hold(CatchingUp, "the backlog clears at about %s, and the size stays %d", TimeOfDay(in.now.Add(left)), in.current)
	default:
		return in.hold(Stabilizing, "the size stays %d until the rates show whether the backlog clears in time", in.current)
	}
}

func (in input) hold(reason Reason, format string, args ...any) verdict {
	return verdict{in.current, reason, fmt.Sprintf(format, args...)}
}

// explain returns the verdict's message followed by the figures that the decision used. The figures
// come last, because a narrow view may cut the message off. A required size above the recommended
// one appears only if the fleet is growing toward it.
func (in input) explain(v verdict) string {
	if !in.hasLoad() {
		return v.message
	}
	facts := fmt.Sprintf("backlog age %s, target %s",
		seconds(max(0, in.sample.Backlog.OldestEligibleAge)), seconds(in.policy.TargetBacklogAge))
	if in.load.known {
		published := in.load.published
		if !in.history.BehindSince.IsZero() {
			published = in.load.throughput
		}
		facts += fmt.Sprintf("; %.0f events/min arrive and %.0f are published", in.load.recentArrivals*60, published*60)
	}
	isRequiredMeasured := in.load.known && in.history.PerRelay > 0
	isFreeToGrow := in.grows() && !in.sample.isLimited()
	headsForRequired := in.required <= v.recommended || isFreeToGrow
	if isRequiredMeasured && headsForRequired && !in.policy.OrdersTable {
		facts += fmt.Sprintf("; this load needs %s", relays(in.required))
	}
	return v.message + " (" + facts + ")"
}

func relays(n int32) string { return quantity(int64(n), "relay", "relays") }

// quantity returns a number with the words that agree with it, such as "1 row is" or "2 rows are".
func quantity(n int64, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// seconds formats a duration in whole seconds, so that messages do not change with every sample.
func seconds(d time.Duration) string {
	return fmt.Sprintf("%d s", int64(d.Round(time.Second)/time.Second))
}

// TimeOfDay formats the end of a wait. Messages never give the time left, because the status is not
// written at every poll (I12), so a countdown would stand still.
func TimeOfDay(t time.Time) string { return t.UTC().Format("15:04:05 MST") }

// Suspend is the decision for a suspended fleet. No hold or limit applies.
func Suspend() Decision {
	return Decision{Reason: Suspended, Message: "spec.suspend is true: no relay runs and nothing is published"}
}

// DecideManual is the decision in mode Manual: replicas, or the current size if that is nil. The
// policy's bounds do not apply, and the automatic decision is only a recommendation.
func DecideManual(current int32, replicas *int32, auto Decision) Decision {
	d := Decision{Desired: max(1, current), Recommended: auto.Recommended, Reason: Manual}
	d.Message = "scaling mode Manual: spec.replicas is not set"
	if replicas != nil {
		d.Desired = max(1, *replicas)
		d.Message = fmt.Sprintf("scaling mode Manual: spec.replicas is %d", d.Desired)
	}
	if auto.Desired != d.Desired {
		d.Message += fmt.Sprintf("; mode Auto would choose %d (%s)", auto.Desired, auto.Reason)
	}
	return d
}
