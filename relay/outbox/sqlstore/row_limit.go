package sqlstore

import (
	"sync/atomic"
	"time"
)

// RowLimit is how many rows a repeated write may take. A trigger of the user's can make each row so
// slow that the full number never fits into the statement timeout. The limit therefore falls after
// a timeout, and rises again when writes are quick. The zero value limits nothing, and it is safe
// for concurrent use.
type RowLimit struct{ rows atomic.Int64 }

const (
	// timeoutDivisor gets from 500 rows to a single one in three timeouts.
	timeoutDivisor = 8
	// quickWrite is short enough that twice the rows are still far from the statement timeout of 5 s.
	quickWrite = time.Second
)

// Of returns how many rows the next write may take, if it would normally take full.
func (l *RowLimit) Of(full int) int {
	if rows := int(l.rows.Load()); rows > 0 {
		return min(rows, full)
	}
	return full
}

// Update adapts the limit to a write of that many rows, which has just ended with err.
func (l *RowLimit) Update(rows int, began time.Time, err error) {
	limit := l.rows.Load()
	wasFull := limit > 0 && int64(rows) >= limit
	switch {
	case rows > 0 && IsTimeout(err):
		l.rows.Store(int64(max(1, rows/timeoutDivisor)))
	case err == nil && wasFull && time.Since(began) < quickWrite:
		l.rows.Store(2 * limit)
	}
}
