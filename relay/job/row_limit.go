package job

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
	// fractions gets from 500 rows to a single one in three steps.
	fractions = 8
	// QuickWrite is short enough that twice the rows are still far from the statement timeout of 5 s.
	QuickWrite = time.Second
)

// Fraction returns how many rows to try after a write of that many has failed.
func Fraction(rows int) int { return (rows + fractions - 1) / fractions }

// Of returns how many rows the next write may take, if it would normally take full.
func (l *RowLimit) Of(full int) int {
	if rows := int(l.rows.Load()); rows > 0 {
		return min(rows, full)
	}
	return full
}

// TimedOut lowers the limit after a write of that many rows has taken too long.
func (l *RowLimit) TimedOut(rows int) {
	if rows > 0 {
		l.rows.Store(int64(Fraction(rows)))
	}
}

// Succeeded doubles the limit if a write has reached it and was quick.
func (l *RowLimit) Succeeded(rows int, took time.Duration) {
	limit := l.rows.Load()
	if wasFull := limit > 0 && int64(rows) >= limit; wasFull && took < QuickWrite {
		l.rows.Store(2 * limit)
	}
}
