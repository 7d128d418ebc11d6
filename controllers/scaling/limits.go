package scaling

import "fmt"

// Limit names the bound that overrides a recommended size.
type Limit string

// These limits can override the size that the load calls for.
const (
	// LimitKeys is the number of active keys.
	LimitKeys Limit = "KeyParallelism"
	// LimitConnections is the policy's MaxConnections.
	LimitConnections Limit = "MaxDatabaseConnections"
	// LimitMax is the policy's MaxReplicas.
	LimitMax Limit = "MaxReplicas"
	// LimitMin is the policy's MinReplicas.
	LimitMin Limit = "MinReplicas"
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

// moveWithinBounds is the decision for a fleet that is new, or outside the policy's bounds.
func (in input) moveWithinBounds(size int32) Decision {
	p := in.policy
	message := fmt.Sprintf("%s to stay between the minimum of %d and the maximum of %d",
		DescribeStep(in.current, size), p.MinReplicas, p.maxSize())
	if size < in.current && size < p.MaxReplicas {
		message += p.connectionsNote()
	}
	return Decision{Desired: size, Recommended: size, Reason: WithinBounds, Message: message}
}

func (p Policy) connectionsNote() string {
	return fmt.Sprintf("; limited by the maximum of %d database connections", p.MaxConnections)
}

func (in input) limit(v verdict) Decision {
	a := in.allowed(v.recommended)
	return Decision{Desired: a.size, Recommended: v.recommended, LimitedBy: a.limit, Reason: v.reason, Message: in.explain(v) + a.note}
}

// allowedSize is a size within all limits. If one of them has set it, note is the suffix that says
// so in the message.
type allowedSize struct {
	size  int32
	limit Limit
	note  string
}

func (in input) allowed(recommended int32) allowedSize {
	p, a := in.policy, allowedSize{size: recommended}
	if keys, limited := in.keys(); limited && a.size > max(in.current, keys) {
		unit := "active " + p.serialUnit()
		a = allowedSize{max(in.current, keys), LimitKeys, "; limited by the " + quantity(int64(keys), unit, unit+"s")}
	}
	if most := max(p.MinReplicas, p.byConnections()); a.size > most {
		a = allowedSize{most, LimitConnections, p.connectionsNote()}
	}
	if a.size > p.MaxReplicas {
		a = allowedSize{p.MaxReplicas, LimitMax, fmt.Sprintf("; limited to the maximum of %d", p.MaxReplicas)}
	}
	if a.size < p.MinReplicas {
		a = allowedSize{p.MinReplicas, LimitMin, fmt.Sprintf("; limited to the minimum of %d", p.MinReplicas)}
	}
	return a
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
