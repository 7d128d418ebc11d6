package scaling

import (
	"fmt"
	"time"
)

// A holdRule can keep the current size regardless of the load. The first rule that applies wins.
type holdRule func(input) (held verdict, applies bool)

var holdRules = []holdRule{
	sampleUnavailable,   // an unknown backlog is not an empty one
	historyIncomplete,   // a scale-down needs a full window
	brokerUnavailable,   // more relays could not publish either
	credentialsInvalid,  // more relays would have the same credentials
	databaseUnavailable, // more relays could not claim either
	rateLimited,         // more relays would share the same limit
	tableOrder,          // one relay publishes the whole table
	relaysNotReady,      // the last scale-up is incomplete
	databaseSaturated,   // more relays would make it slower
	scaleUpBlocked,      // the last scale-up was ineffective
	keyParallelism,      // only one relay at a time publishes a key
	headOfLineBlocked,   // blocked rows are not load
	sparesWait,          // more relays would be spares too
	cooldown,
	stabilizing,
	effectUnknown,
}

const moreWouldNotHelp = ", because more relays would not help"

// sampleUnavailable holds the size while there is no fresh sample. If the database is down, a later
// rule applies instead and names that cause.
func sampleUnavailable(in input) (verdict, bool) {
	return in.hold(SampleUnavailable, "no relay has reported the backlog in the last %s: the size stays %d",
		seconds(in.policy.MaxSampleAge), in.current), !in.sample.fresh(in.now, in.policy) && !in.sample.Database.isDown()
}

// historyIncomplete holds a scale-down until the operator has observed a full scale-down window. A
// revert is exempt, because it rests on its own measurement.
func historyIncomplete(in input) (verdict, bool) {
	end := in.history.CompleteAt(in.policy)
	return in.hold(HistoryIncomplete, "the size stays %d while the operator observes the backlog, until %s", in.current, TimeOfDay(end)),
		in.shrinks() && !in.reverts() && in.now.Before(end)
}

func brokerUnavailable(in input) (verdict, bool) {
	return in.hold(BrokerUnavailable, "the broker, a partition or the schema registry is unavailable: "+
			"the size stays %d"+moreWouldNotHelp, in.current),
		in.sample.Broker == Unavailable
}

func credentialsInvalid(in input) (verdict, bool) {
	dependency := "database"
	if in.sample.Broker == Refused {
		dependency = "broker"
	}
	return in.hold(CredentialsInvalid, "the credentials for the %s are missing or refused: "+
			"the size stays %d"+moreWouldNotHelp, dependency, in.current),
		in.sample.Broker == Refused || in.sample.Database == Refused
}

func databaseUnavailable(in input) (verdict, bool) {
	return in.hold(DatabaseUnavailable, "no relay can use the database: the size stays %d"+moreWouldNotHelp, in.current),
		in.sample.Database == Unavailable
}

// rateLimited holds the size while the rate limit or a broker quota slows the relays. It also
// applies to a backlog that calls for no scale-up, so that the status names the cause.
func rateLimited(in input) (verdict, bool) {
	if !in.sample.isLimited() || !in.hasLoad() || in.shrinks() {
		return verdict{}, false
	}
	applies := in.grows() || in.sample.Backlog.OldestEligibleAge > busyAge
	if in.sample.Throttled {
		return in.hold(RateLimited, "a broker quota is throttling the relays, so the size stays %d: "+
			"raise the quota to publish faster", in.current), applies
	}
	return in.hold(RateLimited, "the fleet has reached its rate limit of %d events a second: the size stays %d"+moreWouldNotHelp,
		in.policy.MaxRate, in.current), applies
}

// OneRelayWorks explains why more relays do not help a fleet with Policy.OrdersTable.
const OneRelayWorks = "one relay does all the work in ordering mode Table"

// tableOrder prevents every scale-up in ordering mode Table. It looks at the backlog instead of the
// required size, which spares would seem to cover.
func tableOrder(in input) (verdict, bool) {
	if !in.policy.OrdersTable || !in.hasLoad() || in.shrinks() {
		return verdict{}, false
	}
	if in.sample.Backlog.Blocked > 0 {
		return in.hold(HeadOfLineBlocked, "all events wait behind one that is FAILED or awaits a retry: "+
			"the size stays %d"+moreWouldNotHelp, in.current), true
	}
	return in.hold(KeyParallelism, "the size stays %d, because %s: raise batchSize, or use mode Key", in.current, OneRelayWorks),
		in.backlogNeedsMoreRelays()
}

// relaysNotReady holds a scale-up until all current relays are ready. A scale-down may proceed,
// because a fleet that cannot start all its relays may be too large.
func relaysNotReady(in input) (verdict, bool) {
	if !in.grows() || in.sample.Ready == nil || *in.sample.Ready >= in.current {
		return verdict{}, false
	}
	return in.hold(RelaysNotReady, "only %d of %d relays are ready, so the scale-up waits", *in.sample.Ready, in.current), true
}

func databaseSaturated(in input) (verdict, bool) {
	spare := in.sample.SpareConnections
	switch {
	case !in.grows():
		return verdict{}, false
	case spare != nil && *spare < relayConnections:
		return in.hold(DatabaseSaturated, "the database has %s left and a relay may need %d: the size stays %d",
			quantity(max(0, *spare), "connection", "connections"), relayConnections, in.current), true
	default:
		return in.hold(DatabaseSaturated, "the database aborted %s within a minute: the size stays %d",
			quantity(in.sample.Overloads, "statement", "statements"), in.current), in.sample.Overloads > 0
	}
}

func scaleUpBlocked(in input) (verdict, bool) {
	end := in.history.BlockedUntil
	blocksIneffectiveScaleUps := in.policy.Ineffective != Ignore
	applies := in.grows() && in.now.Before(end) && blocksIneffectiveScaleUps
	return in.hold(ScaleUpIneffective,
		"the last scale-up was ineffective, so scale-ups are blocked until %s: the size stays %d",
		TimeOfDay(end), in.current), applies
}

// keyParallelism holds a scale-up if ordering limits the parallelism, and the fleet already has a
// relay for each key or shard with waiting events.
func keyParallelism(in input) (verdict, bool) {
	keys, limited := in.keys()
	if !limited || !in.grows() || keys > in.current {
		return verdict{}, false
	}
	v := in.hold(KeyParallelism, "the size stays %d, because only one relay at a time publishes a %s", in.current, in.policy.serialUnit())
	v.recommended = in.wanted
	return v, true
}

// headOfLineBlocked keeps the size while rows wait behind an earlier event of their key, so that
// the status names this cause. It does not apply if other rows are over the target. It prevents a
// scale-down only if the relay reached its count limit on blocked rows alone, because publishable
// rows may follow them.
func headOfLineBlocked(in input) (verdict, bool) {
	b := in.sample.Backlog
	if !in.hasLoad() || b.Blocked == 0 {
		return verdict{}, false
	}
	areOtherRowsBehind := in.grows() || b.age() > in.policy.TargetBacklogAge
	mayHideEligibleRows := b.Capped && b.Eligible <= 0
	canShrinkSafely := in.shrinks() && !mayHideEligibleRows
	if areOtherRowsBehind || canShrinkSafely {
		return verdict{}, false
	}
	return in.hold(HeadOfLineBlocked, "%s key that is FAILED or awaits a retry: the size stays %d"+moreWouldNotHelp,
		quantity(b.Blocked, "row is blocked by an earlier event of its", "rows are blocked by an earlier event of their"), in.current), true
}

// sparesWait holds a scale-up while spare relays could still take over shards. The hold ends after
// a rate window, because spares that can help get their shards within seconds.
func sparesWait(in input) (verdict, bool) {
	applies := in.grows() && in.sample.Spares > 0 && !in.history.isLongBehind(in.now)
	return in.hold(Stabilizing, "the size stays %d, because %s ready to take over shards if the working relay falls behind",
		in.current, quantity(int64(in.sample.Spares), "spare is", "spares are")), applies
}

func cooldown(in input) (verdict, bool) {
	if in.wanted == in.current || in.history.LastScale.IsZero() {
		return verdict{}, false
	}
	if !in.sample.Backlog.At.After(in.history.LastScale) { // At most one change per sample.
		return in.hold(Cooldown, "the size stays %d until the first backlog sample after the last change", in.current), true
	}
	end := in.history.LastScale.Add(in.policy.Cooldown)
	return in.hold(Cooldown, "the size stays %d until the cooldown ends at %s", in.current, TimeOfDay(end)), in.now.Before(end)
}

func stabilizing(in input) (verdict, bool) {
	var held, window time.Duration
	switch {
	case in.grows() && !in.willExceedTarget():
		held, window = in.history.heldFor(in.now, in.policy, in.policy.overTarget), in.policy.ScaleUpWindow
	case in.shrinks() && !in.reverts():
		fewer := func(p Point) bool { return p.Required < in.current }
		held, window = in.history.calmFor(in.now, in.policy, fewer), in.policy.ScaleDownWindow
	}
	return in.hold(Stabilizing, "the size stays %d for a stabilization window of %s, which ends at %s or later",
		in.current, seconds(window), TimeOfDay(in.now.Add(window-max(0, held)))), held < window
}

// effectUnknown delays a scale-up until the previous one has been evaluated, and until the current
// throughput is known. Without that figure, the operator could not tell whether the step helps.
func effectUnknown(in input) (verdict, bool) {
	ignoresEffect := in.policy.Ineffective == Ignore
	if !in.grows() || ignoresEffect || in.current >= in.policy.maxSize() {
		return verdict{}, false
	}
	if in.history.BaselineRate > 0 && !in.history.wasScaledDown() {
		return in.hold(Stabilizing, "the size stays %d until the effect of the last scale-up is measured", in.current), true
	}
	_, isKnown := in.history.throughput(in.sample)
	return in.hold(Stabilizing, "the size stays %d until throughput is steady enough to judge a scale-up", in.current), !isKnown
}

// The limit and the reasons of a fleet that waits for its table.
const (
	// LimitTableOwner: another fleet owns the table, so only a standby relay runs.
	LimitTableOwner Limit = "TableOwner"
	// TableOwnedBy: another fleet owns the table.
	TableOwnedBy Reason = "TableOwnedBy"
	// RelaysOfBefore: all relays wait for relays of the previous configuration to stop.
	RelaysOfBefore Reason = "RelaysOfBefore"
)

// standby is the decision while another fleet owns the table. One relay runs, ready to take over.
func standby(auto Decision) Decision {
	return Decision{
		Desired: 1, Recommended: max(1, auto.Recommended), LimitedBy: LimitTableOwner, Reason: TableOwnedBy,
		Message: "another fleet owns the table: one relay is on standby",
	}
}

// holdForPreviousRelays prevents a scale-up while relays wait for those of the previous
// configuration.
func holdForPreviousRelays(current int32, auto Decision) Decision {
	if current == 0 || auto.Desired <= current {
		return auto
	}
	return Decision{
		Desired: current, Recommended: current, Reason: RelaysOfBefore,
		Message: fmt.Sprintf("the new relays are waiting for the previous ones to stop: the size stays %d"+moreWouldNotHelp, current),
	}
}
