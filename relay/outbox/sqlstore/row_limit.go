package sqlstore

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/job"
)

// RowLimit is a job.RowLimit that knows which errors of PostgreSQL the size of a write can cause.
type RowLimit struct{ job.RowLimit }

// Update adapts the limit to a write of that many rows, which has just ended with err.
func (l *RowLimit) Update(rows int, began time.Time, err error) {
	switch {
	case err == nil:
		l.Succeeded(rows, time.Since(began))
	case IsTimeout(err) && SmallerBatchMayWork(err):
		l.TimedOut(rows)
	}
}
