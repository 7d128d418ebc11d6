package rows

import "time"

const (
	// lookbackBudget is how much longer than a recent scan a lookback scan may take.
	lookbackBudget = 100 * time.Millisecond
	// unlimited is the depth from which a lookback scan has no lower end.
	unlimited = 1024 * minLookback
)

// lookback is how far below the watermark a lookback scan begins. Such a scan finds rows that were
// overdue when they were committed. It has no lower end while that is cheap. A held snapshot
// keeps dead index entries, and then the depth follows lookbackBudget.
type lookback struct {
	depth time.Duration
	// recentScanCost is the time of the fastest recent scan since the last wider one; 0: there was none.
	recentScanCost time.Duration
	// growAt keeps the depth from running into the same dead entries again and again.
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
		l.growAt = started.Add(pauseFactor * extra)
	case extra <= lookbackBudget/2 && !started.Before(l.growAt):
		l.depth = min(2*max(l.depth, minLookback), unlimited)
	}
}

// failed returns to the least depth: the server has ended a scan, or refused a row in it.
func (l *lookback) failed(started time.Time, cost time.Duration) {
	*l = lookback{growAt: started.Add(pauseFactor * max(cost, expensiveScan))}
}
