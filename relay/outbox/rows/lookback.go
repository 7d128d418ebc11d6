package rows

import "time"

const (
	// lookbackBudget is how much longer than an ordinary claim a far look may take.
	lookbackBudget = 100 * time.Millisecond
	// unlimited is the depth from which a far look has no lower end.
	unlimited = 1024 * farSlack
)

// lookback is how far below the watermark a far look begins. Such a look finds rows that were
// overdue when they were committed. It has no lower end while that is cheap. A held snapshot
// keeps dead index entries, and then the depth follows lookbackBudget.
type lookback struct {
	depth time.Duration
	// nearCost is the time of the fastest near look since the last deeper one; 0: there was none.
	nearCost time.Duration
	// growAt keeps the depth from running into the same dead entries again and again.
	growAt time.Time
}

// below is where a far look begins; zero: at the oldest row.
func (l *lookback) below(mark time.Time) time.Time {
	if l.depth >= unlimited {
		return time.Time{}
	}
	return mark.Add(-max(l.depth, farSlack))
}

// finished adapts the depth to what a claim has cost.
func (l *lookback) finished(r reach, started time.Time, cost time.Duration) {
	if r == near {
		if l.nearCost == 0 || cost < l.nearCost {
			l.nearCost = cost
		}
		return
	}
	extra := cost - l.nearCost
	l.nearCost = 0
	switch {
	case r == everywhere:
		if extra <= lookbackBudget {
			l.depth = unlimited
		}
	case extra > lookbackBudget:
		l.depth /= 1 + extra/lookbackBudget // At least by half.
		l.growAt = started.Add(farShare * extra)
	case extra <= lookbackBudget/2 && !started.Before(l.growAt):
		l.depth = min(2*max(l.depth, farSlack), unlimited)
	}
}

// failed returns to the least depth: the server has ended a look, or refused a row in it.
func (l *lookback) failed(started time.Time, cost time.Duration) {
	*l = lookback{growAt: started.Add(farShare * max(cost, dear))}
}
