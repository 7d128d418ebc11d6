// Package scaling decides how many relays there shall be. It is pure: no clock,
// no I/O, no Kubernetes; the same input gives the same decision.
//
// Age is the gate, rates are the size. The age of the oldest row that could be
// claimed says whether the fleet is too small; how many relays it takes follows
// from what arrives, what waits, and what one relay is known to publish. What is
// unknown holds the size, and so does all that more relays cannot mend: see
// gates.go. Relays that were added and did not help are taken away again: see
// effect.go. docs/guides/scaling.md says the same to users, and a simulation
// in the tests holds it to its promises.
package scaling

import "time"

// Policy is what the user wants, with defaults filled in.
type Policy struct {
	// MinReplicas and MaxReplicas bound every decision. MinReplicas is at
	// least 1 and at most MaxReplicas.
	MinReplicas, MaxReplicas int32
	// MaxConnections is how many connections to the database the fleet may need; 0
	// is no limit. MinReplicas goes before it.
	MaxConnections int32
	// TargetBacklogAge is the age above which the fleet is too small.
	TargetBacklogAge time.Duration
	// CatchUp is within what time a backlog shall be worked off.
	CatchUp time.Duration
	// UtilizationPercent is how busy relays shall be.
	UtilizationPercent int32
	// ScaleUpWindow is how long the age must have been above the target.
	ScaleUpWindow time.Duration
	// ScaleDownWindow is how long fewer relays must have been enough.
	ScaleDownWindow time.Duration
	// Cooldown is the least time between two changes, in either direction.
	Cooldown time.Duration
	// Ineffective says what becomes of relays that were added and did not help.
	Ineffective Ineffective
	// MaxSampleAge is the age at which a sample is no longer believed, and the
	// greatest gap between two samples of one window: three polls.
	MaxSampleAge time.Duration
}

// polls is how many of them MaxSampleAge is.
const polls = 3

// Ineffective says what becomes of relays that were added and did not help.
type Ineffective int

const (
	// Revert takes them away again, and adds none for a while.
	Revert Ineffective = iota
	// Hold keeps them, and adds none for a while.
	Hold
	// Ignore goes on as if they had helped.
	Ignore
)

// Availability says whether something that the relays need can be used.
type Availability int

const (
	// Unknown: no relay has said. It closes no gate.
	Unknown Availability = iota
	// Available: at least one relay can use it.
	Available
	// Unavailable: no relay can, and at least one has tried.
	Unavailable
	// Refused: as Unavailable, because the relays' credentials are missing or wrong.
	Refused
)

func (a Availability) isOut() bool { return a == Unavailable || a == Refused }

// Sample is what is known now. nil is unknown, everywhere.
type Sample struct {
	// Current is how many relays were decided last; 0 when nothing was.
	Current int32
	// Ready is how many relays are ready.
	Ready *int32
	// Replacing: relays are being replaced. The new ones have not published for a whole
	// minute yet, and what the old ones did is not told any more.
	Replacing bool
	// Backlog is the newest look at the table.
	Backlog *Backlog
	// Broker and Database are what the relays say of them.
	Broker, Database Availability
	// SpareConnections is how many more the database takes.
	SpareConnections *int64
	// Overloads is how often the database has given up a statement of a relay for
	// lack of time or room in the last minute.
	Overloads int64
}

// Backlog is one look at the table.
type Backlog struct {
	// At is when it was taken.
	At time.Time
	// OldestEligibleAge is how long the oldest row that could be claimed has
	// been due. Negative counts as 0.
	OldestEligibleAge time.Duration
	// Eligible is how many rows could be claimed; Capped means "or more".
	Eligible int64
	Capped   bool
	// Inserted counts all rows that were ever inserted. It begins anew at times.
	Inserted *int64
	// PublishedPerMinute is what all relays together published in the last minute.
	PublishedPerMinute *int64
	// ActiveKeys is how many relays can work side by side because of the order of
	// keys; nil where there is none, or more keys than a fleet can have relays.
	ActiveKeys *int64
	// HeldBack is how many rows are due and wait for an earlier one of their key
	// that is FAILED or to be tried again later. They are not in Eligible.
	HeldBack int64
}

func (b *Backlog) age() time.Duration { return max(0, b.OldestEligibleAge) }

func (s Sample) fresh(now time.Time, policy Policy) bool {
	return s.Backlog != nil && now.Sub(s.Backlog.At) <= policy.MaxSampleAge
}

func (s Sample) outage() bool { return s.Broker.isOut() || s.Database.isOut() }

// allReady says whether the relays of the last decision are all there, and stay.
func (s Sample) allReady() bool {
	return s.Ready != nil && s.Current > 0 && *s.Ready >= s.Current && !s.Replacing
}
