package scaling

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// The simulator models the outbox as a first-in, first-out fluid queue in one-second steps. Relays
// take time to start.

const (
	simulatedTime   = 5400
	simulatedTarget = 30
	simulatedMax    = 20
	simulatedPoll   = 15
	// countedRows is where the relays stop counting.
	countedRows = 10_000
)

// scenario describes a load and its environment. Times are in seconds.
type scenario struct {
	name     string
	arrivals func(second int) float64
	// burst is rows that arrive at once.
	burst map[int]float64
	// relays is the size at the start; 0 is 1. startUp is how long new ones take.
	relays, startUp int
	// keys is the number of active keys; 0 is unlimited. keysReported makes the relays report it.
	keys         int
	keysReported bool
	// outage is the span of a broker outage.
	outage [2]int
	// slow is the span in which relays run at a fifth of their throughput.
	slow [2]int
	// capacity is the database's maximum throughput. It drops with each relay beyond knee.
	capacity float64
	knee     int

	// perRelay is one relay's events per second; 0 is defaultPerRelay. speed multiplies it in each
	// second, and may be nil.
	perRelay float64
	speed    func(second int) float64
	// link is the fleet's throughput by its size, if all relays share a link. It may be nil.
	link func(relays int) float64
	// blocked rows wait behind a FAILED event.
	blocked int64
	// backdated is how old a row is when it arrives.
	backdated func(second int) float64
	// uncounted is the span in which the server's counter of inserts stands still.
	uncounted [2]int
	// hasNoEstimate makes the query fail that estimates a backlog above the count limit.
	hasNoEstimate bool
	// hasSlowBatches makes each batch take slowBatch seconds, so that relays report busy time at any
	// load.
	hasSlowBatches bool
	// hasSpares lets one relay work alone while it keeps up, as relays by shard do.
	hasSpares bool
	// gaps interrupt the samples.
	gaps gaps
	// restarts are the polls at which the operator restarts.
	restarts []int
	// seconds is the length of the simulation; 0 is simulatedTime.
	seconds int
}

const (
	defaultPerRelay = 50
	slowBatch       = 2
	// Spares get shards after spreadAfter seconds of a backlog, and give them back after gatherAfter
	// calm seconds.
	spreadAfter = 3
	gatherAfter = 180
)

type gapKind int

const (
	// failedSample: all relays report that the database has failed, although they lose no time.
	failedSample gapKind = iota
	// lostReports: the operator reaches no relay.
	lostReports
	// refusedConnections: relays publish nothing, report the outage, and count it as busy time.
	refusedConnections
	// silentOutage: the same, but no relay reports an error.
	silentOutage
)

// gaps last for length seconds, and recur within a span.
type gaps struct {
	kind          gapKind
	span          [2]int
	every, length int
}

func (g gaps) has(kind gapKind, second int) bool {
	return g.kind == kind && g.span[0] <= second && second < g.span[1] && (second-g.span[0])%g.every < g.length
}

// throughputOf is what that many relays can publish in a second in which nothing fails.
func (s scenario) throughputOf(relays, second int) float64 {
	working := relays
	if s.keys > 0 {
		working = min(working, s.keys)
	}
	capacity := float64(working) * cmp.Or(s.perRelay, defaultPerRelay)
	if s.link != nil {
		capacity = s.link(working)
	}
	if s.speed != nil {
		capacity *= s.speed(second)
	}
	if s.slow[0] <= second && second < s.slow[1] {
		capacity /= 5
	}
	if s.capacity > 0 {
		capacity = min(capacity, s.capacity*max(0.3, 1-0.03*float64(max(0, relays-s.knee))))
	}
	return capacity
}

type simulator struct {
	scenario
	second int
	// arrived and published are totals by second.
	arrived, published []float64
	// busy has the seconds in which rows were left over, and relaysBusy and publishedBusy have totals
	// of those, all by second.
	busy, relaysBusy, publishedBusy []float64
	head                            int
	ready, desired                  int
	// starting are the moments at which relays will be ready.
	starting []int
	// slowedUntil ends the period of half speed that follows a size change.
	slowedUntil int
	// behindFor is how long rows have been left over. The shards are spread until spreadUntil.
	behindFor, spreadUntil int
}

func newSimulator(s scenario) *simulator {
	s.relays, s.perRelay, s.seconds = max(1, s.relays), cmp.Or(s.perRelay, defaultPerRelay), cmp.Or(s.seconds, simulatedTime)
	return &simulator{
		scenario: s, arrived: []float64{0}, published: []float64{0}, busy: []float64{0}, relaysBusy: []float64{0}, publishedBusy: []float64{0},
		ready: s.relays, desired: s.relays,
	}
}

func last(totals []float64) float64 { return totals[len(totals)-1] }

func (sim *simulator) isDown() bool { return sim.outage[0] <= sim.second && sim.second < sim.outage[1] }

// admitStarted reports whether any relay became ready.
func (sim *simulator) admitStarted() (started bool) {
	var rest []int
	for _, at := range sim.starting {
		if at <= sim.second {
			sim.ready, started = sim.ready+1, true
		} else {
			rest = append(rest, at)
		}
	}
	sim.starting = rest
	return started
}

func (sim *simulator) spares() int {
	if !sim.hasSpares || sim.second < sim.spreadUntil {
		return 0
	}
	return sim.ready - 1
}

// step advances by one second.
func (sim *simulator) step() {
	working := sim.ready - sim.spares()
	capacity := sim.throughputOf(working, sim.second)
	if sim.keys > 0 {
		working = min(working, sim.keys)
	}
	if sim.isDown() || sim.gaps.has(refusedConnections, sim.second) || sim.gaps.has(silentOutage, sim.second) {
		capacity = 0
	}
	if sim.slowedUntil > sim.second {
		capacity /= 2
	}
	sim.arrived = append(sim.arrived, last(sim.arrived)+sim.arrivals(sim.second)+sim.burst[sim.second])
	isBehind, before := last(sim.arrived) > last(sim.published)+capacity, last(sim.published)
	sim.published = append(sim.published, min(last(sim.arrived), before+capacity))
	var busy, publishedBusy float64
	if isBehind {
		busy, publishedBusy = 1, capacity
	} else if sim.hasSlowBatches {
		busy, publishedBusy = 1, last(sim.published)-before
	}
	sim.busy, sim.relaysBusy = append(sim.busy, last(sim.busy)+busy), append(sim.relaysBusy, last(sim.relaysBusy)+busy*float64(working))
	sim.publishedBusy = append(sim.publishedBusy, last(sim.publishedBusy)+publishedBusy)
	sim.moveShards(isBehind)
	sim.second++
}

// moveShards keeps the shards spread unless the load is below half of what one relay can publish. A
// backlog of one key is in one shard, and does not spread them.
func (sim *simulator) moveShards(isBehind bool) {
	sim.behindFor++
	if !isBehind || sim.keys == 1 {
		sim.behindFor = 0
	}
	if sim.behindFor >= spreadAfter || sim.second+1 == sim.spreadUntil && sim.arrivals(sim.second) >= sim.throughputOf(1, sim.second)/2 {
		sim.spreadUntil = sim.second + gatherAfter
	}
}

// age is the age of the oldest waiting row.
func (sim *simulator) age() float64 {
	const grain = 1e-6
	if last(sim.published) >= last(sim.arrived)-grain {
		return 0
	}
	for sim.head < len(sim.arrived) && sim.arrived[sim.head] <= last(sim.published)+grain {
		sim.head++
	}
	return max(0, float64(sim.second-sim.head))
}

func (sim *simulator) scale(to int) {
	if to == sim.desired {
		return
	}
	sim.slowedUntil = sim.second + 5
	for range to - sim.desired {
		sim.starting = append(sim.starting, sim.second+sim.startUp)
	}
	for range sim.desired - to {
		if n := len(sim.starting); n > 0 {
			sim.starting = sim.starting[:n-1]
		} else {
			sim.ready--
		}
	}
	sim.desired = to
}

func (sim *simulator) sample() Sample {
	waits, inserted := int64(last(sim.arrived)-last(sim.published)), int64(last(sim.arrived))
	if sim.uncounted[0] <= sim.second && sim.second < sim.uncounted[1] {
		inserted = int64(sim.arrived[sim.uncounted[0]])
	}
	lastMinute := func(totals []float64) float64 { return last(totals) - totals[max(0, sim.second-60)] }
	s := Sample{
		Current: int32(sim.desired), Ready: new(int32(sim.ready)), Spares: int32(sim.spares()), Broker: Available, Database: Available,
		Backlog: &Backlog{
			At: noon.Add(time.Duration(sim.second) * time.Second), OldestEligibleAge: time.Duration(sim.age()) * time.Second,
			Eligible: min(waits, countedRows), Capped: waits >= countedRows, Blocked: sim.blocked,
			Inserted: &inserted, PublishedPerMinute: new(int64(math.Round(lastMinute(sim.published)))),
		},
	}
	if sim.backdated != nil && sim.backdated(sim.second) > 0 {
		s.Backlog.OldestEligibleAge += time.Duration(sim.backdated(sim.second)) * time.Second
		s.Backlog.Eligible = max(2, s.Backlog.Eligible)
	}
	if sim.hasSlowBatches && !s.Backlog.Capped { // The rows of a batch are eligible until it is settled.
		s.Backlog.OldestEligibleAge += slowBatch * time.Second
		s.Backlog.Eligible += int64(slowBatch * lastMinute(sim.published) / 60)
	}
	s.Backlog.Busy = &Busy{
		Total: time.Duration(lastMinute(sim.relaysBusy)) * time.Second, Longest: time.Duration(lastMinute(sim.busy)) * time.Second,
		Published: int64(lastMinute(sim.publishedBusy)),
	}
	if s.Backlog.Capped && !sim.hasNoEstimate { // An estimate is off by a few percent.
		s.Backlog.Estimated = int64(float64(waits) * (0.97 + 0.06*noise(sim.second)))
	}
	if sim.keysReported {
		s.Backlog.ActiveKeys = new(int64(sim.keys))
	}
	if sim.isDown() {
		s.Broker = Unavailable
	}
	switch {
	case sim.gaps.has(lostReports, sim.second):
		s.Backlog = nil
	case sim.gaps.has(failedSample, sim.second), sim.gaps.has(refusedConnections, sim.second):
		s.Backlog, s.Database = nil, Unavailable
	}
	return s
}

// A scaler returns the desired size. It is called at every poll, and when relays become ready.
type scaler interface {
	onPoll(sim *simulator) int
	onReady(sim *simulator) int
}

// autoscaler models a HorizontalPodAutoscaler with default settings.
type autoscaler struct{ wanted []struct{ at, size int } }

func (a *autoscaler) onReady(sim *simulator) int { return sim.desired }

// ageHPA follows the backlog age.
type ageHPA struct{ autoscaler }

func (a *ageHPA) onPoll(sim *simulator) int { return a.follow(sim, sim.age()/simulatedTarget) }

// rowsHPA follows the waiting rows, as with KEDA's PostgreSQL scaler. Its user knows what a relay
// can publish within the target.
type rowsHPA struct{ autoscaler }

func (a *rowsHPA) onPoll(sim *simulator) int {
	return a.follow(sim, (last(sim.arrived)-last(sim.published))/(simulatedTarget*sim.perRelay)/float64(sim.desired))
}

// follow takes the ratio of a metric to its target.
func (a *autoscaler) follow(sim *simulator, ratio float64) int {
	wanted := sim.desired
	if math.Abs(ratio-1) > 0.1 {
		wanted = int(math.Ceil(float64(sim.desired) * ratio))
	}
	wanted = min(max(wanted, 1), simulatedMax)
	a.wanted = append(a.wanted, struct{ at, size int }{sim.second, wanted})
	for a.wanted[0].at < sim.second-300 {
		a.wanted = a.wanted[1:]
	}
	if wanted > sim.desired {
		return min(wanted, max(2*sim.desired, sim.desired+4))
	}
	for _, earlier := range a.wanted {
		wanted = max(wanted, earlier.size)
	}
	return min(wanted, sim.desired)
}

// relayfleet is this package, as the operator uses it.
type relayfleet struct {
	policy  Policy
	history History
	// newest is the last backlog that a poll has brought.
	newest *Backlog
	// onDecision is optional.
	onDecision func(sim *simulator, d Decision)
}

func newRelayfleet() *relayfleet {
	p := policy
	p.MaxReplicas = simulatedMax
	return &relayfleet{policy: p}
}

func (r *relayfleet) onPoll(sim *simulator) int {
	if slices.Contains(sim.restarts, sim.second) {
		r.history = Restore(r.history.Saved())
	}
	r.newest = cmp.Or(sim.sample().Backlog, r.newest)
	return r.onReady(sim)
}

func (r *relayfleet) onReady(sim *simulator) int {
	if r.newest == nil {
		r.newest = sim.sample().Backlog
	}
	now, sample := noon.Add(time.Duration(sim.second)*time.Second), sim.sample()
	sample.Backlog = r.newest
	r.history = Observe(now, r.policy, sample, r.history)
	d := Decide(now, r.policy, sample, r.history)
	if r.onDecision != nil {
		r.onDecision(sim, d)
	}
	if d.Desired != sample.Current {
		r.history = r.history.Scaled(now, sample, d)
	}
	return int(d.Desired)
}

// outcome is the result of one simulation.
type outcome struct {
	// minutesOver the target, and the greatest age in seconds.
	minutesOver, peakAge float64
	// changes of the size, and how many of them went the other way than the one before.
	changes, reversals int
	relayMinutes       float64
	most               int
}

func simulate(s scenario, by scaler) outcome {
	sim, o, grew := newSimulator(s), outcome{}, 0
	resize := func(to int) {
		if to == sim.desired {
			return
		}
		direction := 1
		if to < sim.desired {
			direction = -1
		}
		if direction == -grew {
			o.reversals++
		}
		o.changes, grew = o.changes+1, direction
		sim.scale(to)
	}
	resize(by.onReady(sim))
	for sim.second < sim.seconds {
		if sim.admitStarted() && sim.second%simulatedPoll != 0 {
			resize(by.onReady(sim))
		}
		sim.step()
		age := sim.age()
		if age > simulatedTarget {
			o.minutesOver += 1.0 / 60
		}
		o.peakAge = max(o.peakAge, age)
		o.relayMinutes += float64(sim.desired) / 60
		o.most = max(o.most, sim.desired)
		if sim.second%simulatedPoll == 0 {
			resize(by.onPoll(sim))
		}
	}
	return o
}
