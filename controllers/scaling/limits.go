package scaling

import "fmt"

// Limit names the bound that overrides a recommended size.
type Limit string

// These limits can override the size that the load calls for.
var (
	// LimitKeys is the number of active keys.
	LimitKeys = declareLimit("KeyParallelism")
	// LimitConnections is the policy's MaxConnections.
	LimitConnections = declareLimit("MaxDatabaseConnections")
	// LimitMax is the policy's MaxReplicas.
	LimitMax = declareLimit("MaxReplicas")
	// LimitMin is the policy's MinReplicas.
	LimitMin = declareLimit("MinReplicas")
)

// relayConnections is how many connections to the database a relay needs at most.
const relayConnections = 8

// byConnections is how many relays MaxConnections allows.
func (p Policy) byConnections() int32 {
	if p.MaxConnections == 0 {
		return maxRequired
	}
	return max(1, p.MaxConnections/relayConnections)
}

// maxSize is the largest size that the policy allows. MinReplicas takes precedence.
func (p Policy) maxSize() int32 { return max(p.MinReplicas, min(p.MaxReplicas, p.byConnections())) }

func (p Policy) clamp(n int32) int32 { return min(max(n, p.MinReplicas), p.maxSize()) }

func (in input) limit(v verdict) Decision {
	p := in.policy
	d := Decision{Desired: v.recommended, Recommended: v.recommended, Reason: v.reason, Message: in.explain(v)}
	if keys, limited := in.keys(); limited {
		d.lower(max(in.current, keys), LimitKeys, "limited to the %d active %ss", keys, p.serialUnit())
	}
	d.lower(max(p.MinReplicas, p.byConnections()), LimitConnections, "limited by the maximum of %d database connections", p.MaxConnections)
	d.lower(p.MaxReplicas, LimitMax, "limited to the maximum of %d", p.MaxReplicas)
	if d.Desired < p.MinReplicas {
		d.Desired, d.LimitedBy = p.MinReplicas, LimitMin
		d.Message += fmt.Sprintf("; limited to the minimum of %d", p.MinReplicas)
	}
	return d
}

func (d *Decision) lower(to int32, by Limit, format string, args ...any) {
	if d.Desired > to {
		d.Desired, d.LimitedBy = to, by
		d.Message += "; " + fmt.Sprintf(format, args...)
	}
}

// keys returns the parallelism that key ordering allows, or false if it is unknown or unlimited.
func (in input) keys() (int32, bool) {
	if !in.hasLoad() || in.sample.Backlog.ActiveKeys == nil {
		return 0, false
	}
	if shards := int64(in.policy.Shards); shards > 0 && *in.sample.Backlog.ActiveKeys >= shards {
		return 0, false // More keys would not help.
	}
	return int32(min(max(1, *in.sample.Backlog.ActiveKeys), maxRequired)), true //nolint:gosec // Between 1 and maxRequired.
}
