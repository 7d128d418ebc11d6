package scaling

import (
	"fmt"
	"math"
)

// LimitOperator is the administrator's limit on the size of any fleet.
const LimitOperator Limit = "OperatorLimit"

// Caps are the limits that override every decision, also mode Manual and minReplicas.
type Caps struct {
	// Operator is the administrator's limit, and Shards the number of shards. 0 is no limit.
	Operator, Shards int32
	// MinReplicas and MaxReplicas are those of the spec, before a cap has lowered them.
	MinReplicas, MaxReplicas int32
	// Current is the size of the last decision, or 0.
	Current int32
	// Table says whether the fleet may use its table.
	Table TableState
	// WasStandby is set if the last decision kept only one relay, because another fleet owned the
	// table.
	WasStandby bool
}

// TableState is what the relays report about the ownership of their table.
type TableState int

const (
	// TableUsable: at least one relay may claim.
	TableUsable TableState = iota
	// TableUnchecked: no relay has checked, or the check has failed.
	TableUnchecked
	// TableOfOtherFleet: all relays report another owner.
	TableOfOtherFleet
	// TableOfPreviousRelays: all relays wait for those of the previous configuration.
	TableOfPreviousRelays
)

// WithOperatorLimit returns the policy with bounds of at most limit; 0 is no limit.
func (p Policy) WithOperatorLimit(limit int32) Policy {
	if limit > 0 {
		p.MinReplicas, p.MaxReplicas = min(p.MinReplicas, limit), min(p.MaxReplicas, limit)
	}
	return p
}

// Apply caps a decision and records which limit was the binding one.
func (c Caps) Apply(d Decision) Decision {
	if d.Reason == Suspended {
		return d
	}
	return c.byOwnership(c.byShards(c.byOperator(d)))
}

func (c Caps) byOperator(d Decision) Decision {
	if c.Operator == 0 || d.Desired < c.Operator {
		return d
	}
	d.Desired, d.Recommended = c.Operator, c.uncapped(d)
	// If maxReplicas is just as low, that limit is reported instead of the operator's.
	specAllowsMore := d.Reason == Manual || c.MaxReplicas > c.Operator
	if d.Recommended > c.Operator && specAllowsMore {
		d.LimitedBy = LimitOperator
	}
	if max(d.Recommended, c.Current) > c.Operator && specAllowsMore {
		d.Message += "; the operator limits each fleet to " + relays(c.Operator)
	}
	return d
}

// byShards caps the size at the number of shards, because a relay without a shard only uses up
// connections.
func (c Caps) byShards(d Decision) Decision {
	if c.Shards == 0 || d.Desired < c.Shards {
		return d
	}
	d.Desired, d.Recommended = c.Shards, c.uncapped(d)
	if d.Recommended > c.Shards {
		d.LimitedBy = LimitShards
	}
	if max(d.Recommended, c.Current) > c.Shards {
		d.Message += fmt.Sprintf("; the table has %d shards, so more relays would be idle", c.Shards)
	}
	return d
}

// byOwnership limits the fleet to one standby relay while another fleet owns the table, and keeps
// it so if reports go missing. It also prevents an automatic scale-up while all relays wait for
// those of the previous configuration to release the table.
func (c Caps) byOwnership(d Decision) Decision {
	switch {
	case c.Table == TableOfOtherFleet, c.Table == TableUnchecked && c.WasStandby:
		return standby(d)
	case c.Table == TableOfPreviousRelays && d.Reason != Manual:
		return holdForPreviousRelays(c.Current, d)
	default:
		return d
	}
}

// uncapped is the largest size that the load or the user asks for.
func (c Caps) uncapped(d Decision) int32 {
	if d.Reason == Manual {
		return max(d.Recommended, d.Desired)
	}
	return max(d.Recommended, d.Desired, c.MinReplicas)
}

// LimitShards caps the size at the number of shards, because only one relay works on a shard.
const LimitShards Limit = "Shards"

// WithShards returns the policy for a fleet that claims by shard.
func (p Policy) WithShards(shards int32) Policy {
	p.Shards, p.MinReplicas, p.MaxReplicas = shards, min(p.MinReplicas, shards), min(p.MaxReplicas, shards)
	return p
}

// forWholeShards raises a required number of relays to allow for shards being indivisible: the
// relay with the most shards must keep up too. For example, a load of 17 relays on 32 shards needs
// 32, because with any fewer, some relay has two shards and falls behind.
func (p Policy) forWholeShards(load float64) float64 {
	if p.Shards == 0 || load <= 1 {
		return load
	}
	shards := float64(p.Shards)
	return shards / max(1, math.Floor(shards/load))
}

// serialUnit returns the word that messages use for the unit of ordering, "shard" or "key". Only
// one relay at a time can publish such a unit.
func (p Policy) serialUnit() string {
	if p.Shards > 0 {
		return "shard"
	}
	return "key"
}
