package scaling

// Reason is the machine-readable reason for a decision. It is part of the API.
type Reason string

// The reasons, in order of precedence: user settings, holds, then load.
const (
	// Suspended: spec.suspend is true.
	Suspended Reason = "Suspended"
	// Manual: the user sets the size.
	Manual Reason = "Manual"
	// WithinBounds: the size was outside minimum and maximum, or there was none.
	WithinBounds Reason = "WithinBounds"

	// SampleUnavailable: no relay has reported the backlog recently.
	SampleUnavailable Reason = "SampleUnavailable"
	// HistoryIncomplete: the history is too short for a scale-down.
	HistoryIncomplete Reason = "HistoryIncomplete"
	// BrokerUnavailable: no relay can publish the waiting events, so more of them cannot either.
	BrokerUnavailable Reason = "BrokerUnavailable"
	// CredentialsInvalid: the relays' credentials are missing or wrong, and more
	// relays would have the same.
	CredentialsInvalid Reason = "CredentialsInvalid"
	// DatabaseUnavailable: no relay can claim, so more of them cannot either.
	DatabaseUnavailable Reason = "DatabaseUnavailable"
	// RateLimited: the fleet publishes as much as its rate limit or a broker's quota allows.
	RateLimited Reason = "RateLimited"
	// RelaysNotReady: the relays of the last decision have not started yet.
	RelaysNotReady Reason = "RelaysNotReady"
	// DatabaseSaturated: the database is overloaded or short of connections.
	DatabaseSaturated Reason = "DatabaseSaturated"
	// ScaleUpIneffective: relays that were added did not help.
	ScaleUpIneffective Reason = "ScaleUpIneffective"
	// KeyParallelism: few keys hold the backlog, and one relay at a time works on each.
	KeyParallelism Reason = "KeyParallelism"
	// HeadOfLineBlocked: rows are blocked by an earlier event of their key.
	HeadOfLineBlocked Reason = "HeadOfLineBlocked"
	// Cooldown: the last change is too recent.
	Cooldown Reason = "Cooldown"
	// CatchingUp: the backlog clears within the policy's CatchUp.
	CatchingUp Reason = "CatchingUp"
	// Stabilizing: a stabilization window has not passed, or the last scale-up or the throughput is
	// not measured yet.
	Stabilizing Reason = "Stabilizing"

	// WithinTarget: the fleet has the right size.
	WithinTarget Reason = "WithinTarget"
	// BacklogOverTarget: the fleet grows, or would without a limit.
	BacklogOverTarget Reason = "BacklogOverTarget"
	// BacklogLow: the fleet shrinks, or would without a limit.
	BacklogLow Reason = "BacklogLow"
)
