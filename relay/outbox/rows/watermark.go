package rows

import (
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// scanPlan says which part of the queue index a claim scans. It also has the database outages, in
// which an expired lease costs no attempt.
type scanPlan struct {
	scanRange   scanRange
	lowerBound  time.Time
	outages     string
	mayScanKeys bool
	nextKey     *string
}

func (s *Store) planScan(started time.Time) scanPlan {
	s.mu.Lock()
	defer s.mu.Unlock()
	plan := scanPlan{outages: s.mu.outages.text(), nextKey: s.mu.nextKey}
	w := &s.mu.watermark
	w.rewindToReleased()
	switch {
	case s.config.Order.ByKey:
		plan.scanRange, plan.mayScanKeys = w.byKey(started)
	case s.config.Order.ByPriority:
		plan.scanRange = w.byPriority(started)
	default:
		plan.scanRange = w.next(started)
	}
	plan.lowerBound = w.lowerBound(plan.scanRange)
	return plan
}

func (s *Store) recordScan(pending *pendingClaim, r scanRange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.outages.recordClaim(pending.now)
	if !pending.request.SuspectedPoison {
		s.mu.watermark.advance(pending, r)
		s.mu.nextKey = pending.nextKey
	}
	// Ordered claims find overdue rows by their keys, so they need no lookback.
	if !pending.request.SuspectedPoison && !s.config.Order.ByKey {
		s.mu.watermark.lookback.finished(r, pending.started, time.Since(pending.started))
	}
}

func (s *Store) recordFailedScan(pending *pendingClaim, r scanRange, err error) {
	overload := postgres.Classify(err).Overload
	if pending.now.IsZero() || pending.request.SuspectedPoison {
		return
	}
	if !overload && !sqlstore.IsCausedByRow(err) {
		return
	}
	if overload {
		s.shrinkNextClaim(pending.request.Rows)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.scanFailed(pending, r, s.config.Order.ByKey)
}

// claimStatement returns the name of the SQL file for a claim. Claiming by priority needs a full
// scan, so a claim that scans a smaller range ignores priorities and takes the oldest rows first.
func claimStatement(o sqlstore.Order, r scanRange) string {
	switch {
	case o.ByKey:
		return "claim_ordered"
	case o.ByPriority && r == fullScan:
		return "claim_priority"
	}
	return "claim"
}

// scanRange is how far below the low watermark a claim scans the queue index.
type scanRange int

const (
	// recentScan finds the rows of short transactions.
	recentScan scanRange = iota
	// lookbackScan also finds rows of long transactions, of late clocks, and rows that were locked;
	// see lookback.
	lookbackScan
	// fullScan has no lower bound.
	fullScan
)

const (
	recentDepth = 100 * time.Millisecond
	minLookback = 5 * time.Second
	// keyScanBackoff is the wait after a failed key scan.
	keyScanBackoff = 2 * time.Minute
	// expensiveScan is the duration at or above which a full scan counts as expensive. Claims by key
	// or by priority then leave a pause between their full scans.
	expensiveScan = time.Second
	// fallbackDepth is how far back claims scan if no full scan has succeeded. Each further failure
	// divides it by shrinkFactor.
	fallbackDepth = time.Hour
	shrinkFactor  = 8
)

// Full scans, lookback scans and the growth of the lookback each get a twentieth of the time.
var (
	fullScanPace = job.Pace{Factor: 20, Min: 15 * time.Second, Max: 5 * time.Minute}
	lookbackPace = job.Pace{Factor: 20, Max: 500 * time.Millisecond}
	growthPace   = job.Pace{Factor: 20}
)

// watermark is the low watermark of claims. While a snapshot is held, dead entries pile up at the
// old end of the queue index. Most claims start above them.
type watermark struct {
	// dueTime is how far claims have scanned; zero forces a full scan.
	// releasedSince is the oldest due time of the rows released since the last claim.
	dueTime, releasedSince time.Time
	// The last scan of each kind, by the local clock.
	lookbackScanAt, fullScanAt, keyScanFailedAt time.Time
	lookbackScanCost, fullScanCost              time.Duration
	// congested is set if blocked rows hid the others in the last full scan of an ordered claim.
	congested bool
	// lastFailed is set if the last scan has failed, and fullScanFailed if the last full scan has.
	// skippedAhead is set if failures have moved dueTime past rows that were never scanned.
	lastFailed, fullScanFailed, skippedAhead bool
	lookback                                 lookback
}

// next is the range of an unordered claim.
func (w *watermark) next(started time.Time) scanRange {
	switch {
	case w.dueTime.IsZero() || started.Sub(w.fullScanAt) >= fullScanPace.After(w.fullScanCost):
		return fullScan
	case !w.lastFailed && started.Sub(w.lookbackScanAt) >= lookbackPace.After(w.lookbackScanCost):
		return lookbackScan
	}
	return recentScan
}

func (w *watermark) fullScanMustWait(started time.Time) bool {
	return w.fullScanCost >= expensiveScan && started.Sub(w.fullScanAt) < fullScanPace.After(w.fullScanCost)
}

// byPriority is the range of a claim by priority. That is a full scan, since an urgent row can have
// any age. After a failed full scan, claims use the range of an unordered claim for a while.
func (w *watermark) byPriority(started time.Time) scanRange {
	if w.fullScanFailed && w.fullScanMustWait(started) {
		return w.next(started)
	}
	return fullScan
}

// byKey is the range of an ordered claim. That is normally a full scan, since a row can be due long
// before its key is free. If blocked rows filled the last full scan (congested), the next claim
// scans only recent rows, so the two kinds alternate. While full scans are expensive, most claims
// scan only recent rows.
func (w *watermark) byKey(started time.Time) (r scanRange, mayScanKeys bool) {
	if w.dueTime.IsZero() || (!w.congested && !w.fullScanMustWait(started)) {
		return fullScan, true
	}
	return lookbackScan, started.Sub(w.keyScanFailedAt) >= keyScanBackoff
}

// rewindToReleased lowers the watermark to the oldest released row, so that the next scan finds it.
// After a congested scan it leaves that to a later claim, because this one is meant to scan only
// recent rows.
func (w *watermark) rewindToReleased() {
	if w.congested {
		return
	}
	if !w.releasedSince.IsZero() && w.releasedSince.Before(w.dueTime) {
		w.dueTime = w.releasedSince
	}
	w.releasedSince = time.Time{}
}

// lowerBound is zero for a scan from the oldest row.
func (w *watermark) lowerBound(r scanRange) time.Time {
	switch r {
	case recentScan:
		return w.dueTime.Add(-recentDepth)
	case lookbackScan:
		return w.lookback.below(w.dueTime)
	case fullScan:
	}
	return time.Time{}
}

// orNegativeInfinity turns the zero time into a bound before all others.
func orNegativeInfinity(t time.Time) pgtype.Timestamptz {
	if t.IsZero() {
		return pgtype.Timestamptz{InfinityModifier: pgtype.NegativeInfinity, Valid: true}
	}
	return pgtype.Timestamptz{Time: t, Valid: true}
}

// advance moves the watermark to the due time that the claim returned, or to the database's time
// when nothing was due.
func (w *watermark) advance(pending *pendingClaim, r scanRange) {
	w.dueTime = pending.now
	if len(pending.taken) > 0 {
		w.dueTime = pending.nextWatermark
	}
	w.congested = pending.congested && r == fullScan
	w.lastFailed, w.fullScanFailed = false, w.fullScanFailed && r != fullScan
	w.recordCost(pending, r)
	if w.skippedAhead { // The skipped range may hold a backlog.
		w.skippedAhead, w.fullScanAt = false, time.Time{}
	}
}

func (w *watermark) recordCost(pending *pendingClaim, r scanRange) {
	switch r {
	case recentScan:
	case lookbackScan:
		w.lookbackScanAt, w.lookbackScanCost = pending.started, time.Since(pending.started)
	case fullScan:
		w.lookbackScanAt = pending.started
		w.fullScanAt, w.fullScanCost = pending.started, time.Since(pending.started)
	}
}

// scanFailed narrows the next scan after a timeout or a bad row, so that newer rows still go out.
// Under a snapshot held for hours every full scan times out.
func (w *watermark) scanFailed(pending *pendingClaim, r scanRange, byKey bool) {
	w.recordCost(pending, r)
	w.lastFailed, w.congested = true, false
	if r != fullScan || w.lookback.depth >= unlimited {
		w.lookback.failed(pending.started, time.Since(pending.started))
	}
	switch {
	case r == fullScan:
		w.fullScanFailed, w.fullScanCost = true, max(w.fullScanCost, expensiveScan)
		if w.dueTime.IsZero() {
			w.dueTime = pending.now.Add(-fallbackDepth)
		}
	case pending.mayScanKeys:
		w.keyScanFailedAt = pending.started
	case r == lookbackScan && !byKey: // The next scan covers only recent rows.
	default:
		w.skippedAhead = true
		w.dueTime = pending.now.Add(-max(0, pending.now.Sub(w.dueTime)) / shrinkFactor)
	}
}

// rescanFrom makes the next claim see released rows from that due time on; zero means all.
func (s *Store) rescanFrom(oldest time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch w := &s.mu.watermark; {
	case oldest.IsZero():
		w.fullScanAt = time.Time{}
	case w.releasedSince.IsZero() || oldest.Before(w.releasedSince):
		w.releasedSince = oldest
	}
}

const (
	// lookbackBudget is how much longer than a recent scan a lookback scan may take.
	lookbackBudget = 100 * time.Millisecond
	// unlimited is the depth from which a lookback scan has no lower end.
	unlimited = 1024 * minLookback
)

// lookback decides how far below the watermark a lookback scan begins. Such a scan finds rows whose
// due time was already below the watermark when they were committed. While it is cheap, it starts
// at the oldest row. When an old snapshot keeps dead index entries, the depth shrinks until the
// scan fits lookbackBudget.
type lookback struct {
	depth time.Duration
	// recentScanCost is the time of the fastest recent scan since the last wider one; 0: there was
	// none.
	recentScanCost time.Duration
	// growAt is the earliest time at which depth may grow again. Without that wait, scans would run
	// into the same dead entries again and again.
	growAt time.Time
}

// below is where a lookback scan begins; zero: at the oldest row.
func (l *lookback) below(watermark time.Time) time.Time {
	if l.depth >= unlimited {
		return time.Time{}
	}
	return watermark.Add(-max(l.depth, minLookback))
}

// finished adapts the depth to what a claim has cost.
func (l *lookback) finished(r scanRange, started time.Time, cost time.Duration) {
	if r == recentScan {
		if l.recentScanCost == 0 || cost < l.recentScanCost {
			l.recentScanCost = cost
		}
		return
	}
	extra := cost - l.recentScanCost
	l.recentScanCost = 0
	switch {
	case r == fullScan:
		if extra <= lookbackBudget {
			l.depth = unlimited
		}
	case extra > lookbackBudget:
		l.depth /= 1 + extra/lookbackBudget // At least by half.
		l.growAt = started.Add(growthPace.After(extra))
	case extra <= lookbackBudget/2 && !started.Before(l.growAt):
		l.depth = min(2*max(l.depth, minLookback), unlimited)
	}
}

// failed resets the depth to its minimum, after a scan has timed out or has failed on a row.
func (l *lookback) failed(started time.Time, cost time.Duration) {
	*l = lookback{growAt: started.Add(growthPace.After(max(cost, expensiveScan)))}
}
