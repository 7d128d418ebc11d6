package scaling

import "slices"

// Reason is the machine-readable reason for a decision. It is part of the API.
type Reason string

// The reasons, in order of precedence: user settings, holds, then load.
var (
	// Suspended: spec.suspend is true.
	Suspended = declareReason("Suspended")
	// Manual: the user sets the size.
	Manual = declareReason("Manual")
	// WithinBounds: the size was outside minimum and maximum, or there was none.
	WithinBounds = declareReason("WithinBounds")

	// SampleUnavailable: no relay has reported the backlog recently.
	SampleUnavailable = declareReason("SampleUnavailable")
	// HistoryIncomplete: the history is too short for a scale-down.
	HistoryIncomplete = declareReason("HistoryIncomplete")
	// BrokerUnavailable: no relay can publish the waiting events, so more of them cannot either.
	BrokerUnavailable = declareReason("BrokerUnavailable")
	// CredentialsInvalid: the relays' credentials are missing or wrong, and more
	// relays would have the same.
	CredentialsInvalid = declareReason("CredentialsInvalid")
	// DatabaseUnavailable: no relay can claim, so more of them cannot either.
	DatabaseUnavailable = declareReason("DatabaseUnavailable")
	// RateLimited: the fleet publishes as much as its rate limit or a broker's quota allows.
	RateLimited = declareReason("RateLimited")
	// RelaysNotReady: the relays of the last decision have not started yet.
	RelaysNotReady = declareReason("RelaysNotReady")
	// DatabaseSaturated: the database is overloaded or short of connections.
	DatabaseSaturated = declareReason("DatabaseSaturated")
	// ScaleUpIneffective: relays that were added did not help.
	ScaleUpIneffective = declareReason("ScaleUpIneffective")
	// KeyParallelism: few keys hold the backlog, and one relay at a time works on each.
	KeyParallelism = declareReason("KeyParallelism")
	// HeadOfLineBlocked: rows are blocked by an earlier event of their key.
	HeadOfLineBlocked = declareReason("HeadOfLineBlocked")
	// Cooldown: the last change is too recent.
	Cooldown = declareReason("Cooldown")
	// CatchingUp: the backlog clears within the policy's CatchUp.
	CatchingUp = declareReason("CatchingUp")
	// Stabilizing: a stabilization window has not passed, or the last scale-up or the throughput is
	// not measured yet.
	Stabilizing = declareReason("Stabilizing")

	// WithinTarget: the fleet has the right size.
	WithinTarget = declareReason("WithinTarget")
	// BacklogOverTarget: the fleet grows, or would without a limit.
	BacklogOverTarget = declareReason("BacklogOverTarget")
	// BacklogLow: the fleet shrinks, or would without a limit.
	BacklogLow = declareReason("BacklogLow")
)

// These lists collect every declared reason and limit, so that tests can check that the manual
// describes them all.
var (
	declaredReasons []Reason
	declaredLimits  []Limit
)

func declareReason(r Reason) Reason {
	declaredReasons = append(declaredReasons, r)
	return r
}

func declareLimit(l Limit) Limit {
	declaredLimits = append(declaredLimits, l)
	return l
}

// Reasons lists every reason of a decision.
func Reasons() []Reason { return slices.Clone(declaredReasons) }

// Limits lists every limit.
func Limits() []Limit { return slices.Clone(declaredLimits) }
