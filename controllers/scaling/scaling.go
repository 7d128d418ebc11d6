// Package scaling decides the number of relays. It is pure: no clock, no I/O, no Kubernetes.
//
// The age of the oldest eligible row decides whether to scale (decide.go). The arrival rate, the
// backlog and the measured throughput per relay decide how far (size.go). The size is held when
// data is missing or more relays cannot help (holds.go). A scale-up that does not raise throughput
// is reverted, and so is a revert that lowers it (effect.go). The administrator's limit, the shards
// and the ownership of the table cap the result (caps.go). docs/guides/scaling.md describes the
// rules for users.
//
// Each tuned constant says what it trades. The simulator in this package's tests checks the values
// together (docs/contributing/scaling-simulation.md), so run it after changing one.
package scaling

import "time"

// Policy is spec.scaling with defaults applied.
type Policy struct {
	// MinReplicas and MaxReplicas bound every decision. MinReplicas is at
	// least 1 and at most MaxReplicas.
	MinReplicas, MaxReplicas int32
	// MaxConnections limits the fleet's database connections; 0 is unlimited. MinReplicas takes
	// precedence.
	MaxConnections int32
	// Shards is the number of shards that the relays share, or 0 with claims in rows.
	Shards int32
	// OrdersTable is set in ordering mode Table, where all relays but one are spares.
	OrdersTable bool
	// MaxRate is the rate limit in events per second; 0 is unlimited.
	MaxRate int32
	// TargetBacklogAge is the age above which the fleet is too small.
	TargetBacklogAge time.Duration
	// CatchUp is the time within which a backlog must clear, or the fleet grows.
	CatchUp time.Duration
	// UtilizationPercent is the target load of a relay.
	UtilizationPercent int32
	// ScaleUpWindow is how long the age must have been above the target.
	ScaleUpWindow time.Duration
	// ScaleDownWindow is how long fewer relays must have been enough.
	ScaleDownWindow time.Duration
	// Cooldown is the minimum time between two changes in either direction.
	Cooldown time.Duration
	// Ineffective is the action when added relays do not raise throughput.
	Ineffective Ineffective
	// MaxSampleAge is the age at which a sample is stale. A longer interval between two samples
	// counts as a gap in the history.
	MaxSampleAge time.Duration
}

// maxSampleAgePolls is MaxSampleAge in poll intervals. It must match validIntervals in package
// backlog.
const maxSampleAgePolls = 3

func (p Policy) poll() time.Duration { return p.MaxSampleAge / maxSampleAgePolls }

// Ineffective is the action when added relays do not raise throughput.
type Ineffective int

const (
	// Revert removes the added relays and blocks scale-ups for a while.
	Revert Ineffective = iota
	// Hold keeps the added relays and blocks scale-ups for a while.
	Hold
	// Ignore continues to scale up.
	Ignore
)

// Availability is the state of the broker or database, as the relays report it.
type Availability int

const (
	// Unknown: no relay has reported. This alone does not pause scaling.
	Unknown Availability = iota
	// Available: at least one relay can use it.
	Available
	// Unavailable: no relay can, and at least one has tried.
	Unavailable
	// Refused: unavailable because the credentials are missing or wrong.
	Refused
)

func (a Availability) isDown() bool { return a == Unavailable || a == Refused }

// Sample is the fleet's current state. A nil field is unknown.
type Sample struct {
	// Current is the size of the last decision, or 0.
	Current int32
	// Ready is how many relays are ready.
	Ready *int32
	// Spares is how many of the ready relays wait without shards. It never includes all of them.
	Spares int32
	// Replacing is set during a rollout. Rates are too low then, because new relays have run for less
	// than a minute and old ones no longer report.
	Replacing bool
	// Backlog is the newest measurement.
	Backlog *Backlog
	// Broker and Database summarize the relays' reports.
	Broker, Database Availability
	// SpareConnections is how many more connections the database accepts.
	SpareConnections *int64
	// Overloads counts the statements that timed out or ran out of resources in the last minute.
	Overloads int64
	// RateLimited is set if relays have waited for the rate limit in the last minute.
	RateLimited bool
	// Throttled is set if a broker's quota has delayed relays in the last minute.
	Throttled bool
}

// isLimited reports whether the rate limit or a broker quota slows the relays. Their rates then say
// nothing about their capacity.
func (s Sample) isLimited() bool { return s.RateLimited || s.Throttled }

// Backlog is one measurement of the table.
type Backlog struct {
	// At is when it was taken.
	At time.Time
	// OldestEligibleAge is how long the oldest row that could be claimed has
	// been due. Negative counts as 0.
	OldestEligibleAge time.Duration
	// Eligible is how many rows could be claimed; Capped means "or more".
	Eligible int64
	Capped   bool
	// Estimated is an estimate of Eligible if that is capped, or 0 if the relays make none.
	Estimated int64
	// Inserted is the cumulative insert count. It resets with PostgreSQL's statistics.
	Inserted *int64
	// PublishedPerMinute is the fleet's total for the last minute.
	PublishedPerMinute *int64
	// Busy is how long the relays worked at full speed in the last minute, or nil if unreported.
	Busy *Busy
	// ActiveKeys counts the keys with waiting events, which bounds how many relays can work at
	// once. It is nil without ordering, or if there are more keys than a fleet can have relays.
	// With Policy.Shards, it counts the shards that have eligible rows.
	ActiveKeys *int64
	// Blocked counts due rows blocked by an earlier event of their key that is FAILED or awaits a
	// retry. Eligible excludes them.
	Blocked int64
}

// Busy is the time of the last minute in which relays worked as fast as they could.
type Busy struct {
	// Total adds the times of all relays up, and Longest is that of the busiest one.
	Total, Longest time.Duration
	// Published counts the events that the relays published while busy.
	Published int64
}

func (b *Busy) perRelay() float64 { return float64(b.Published) / b.Total.Seconds() }

const (
	// minBusy is the shortest busy time that gives a usable rate. A lower value measures relays
	// sooner, but perhaps from a single batch.
	minBusy = 5 * time.Second
	// fewRows is how many rows may wait between two claims in a fleet that keeps up. A higher value
	// ignores more rows that were inserted with old timestamps, but can hide a small real backlog.
	fewRows = 100
)

func (b *Backlog) wasBusy() bool { return b.Busy != nil && b.Busy.Longest >= minBusy }

// isAlwaysBusy reports whether a relay was busy for at least three quarters of the rate window.
// That happens under a backlog, but also at any load if batches are slow.
func (b *Backlog) isAlwaysBusy() bool { return b.Busy != nil && b.Busy.Longest >= rateWindow*3/4 }

// keepsUp is true if the relays report time to spare, and the waiting rows are the work of a few
// seconds.
func (b *Backlog) keepsUp() bool {
	hasTimeToSpare := b.Busy != nil && !b.wasBusy()
	hasFewRows := !b.Capped && float64(b.Eligible) <= fewRows+b.published()*minBusy.Seconds()
	return hasTimeToSpare && hasFewRows
}

// age returns the backlog age that scaling uses: that of the oldest eligible row, or 0 if the
// relays keep up. A row can already be old when it appears, because the application sets its
// timestamp or its transaction was long, and more relays would not change that.
func (b *Backlog) age() time.Duration {
	if b.keepsUp() {
		return 0
	}
	return max(0, b.OldestEligibleAge)
}

// published is the fleet's events per second in the last minute, or 0 if that is unknown.
func (b *Backlog) published() float64 {
	if b.PublishedPerMinute == nil {
		return 0
	}
	return float64(*b.PublishedPerMinute) / rateWindow.Seconds()
}

// throughput returns the fleet's events per second while its relays are busy. Early in a backlog
// this exceeds b.published, whose one-minute average still includes idle time.
func (b *Backlog) throughput() float64 {
	if !b.wasBusy() {
		return b.published()
	}
	return max(b.published(), float64(b.Busy.Published)/b.Busy.Longest.Seconds())
}

// speed is the events per second of one relay. A change of the size leaves it the same, unless the
// relays share a bottleneck.
func (s Sample) speed() float64 {
	if s.Backlog.wasBusy() {
		return s.Backlog.Busy.perRelay()
	}
	return s.Backlog.published() / float64(max(1, s.Current))
}

func (s Sample) fresh(now time.Time, policy Policy) bool {
	return s.Backlog != nil && now.Sub(s.Backlog.At) <= policy.MaxSampleAge
}

func (s Sample) outage() bool { return s.Broker.isDown() || s.Database.isDown() }

func (s Sample) allReady() bool {
	if s.Ready == nil || s.Replacing {
		return false
	}
	return s.Current > 0 && *s.Ready >= s.Current
}
