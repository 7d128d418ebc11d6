package settings

import "time"

// MinLease is the shortest lease that a relay takes.
const MinLease = 5 * time.Second

const (
	// MinMargin is the least Margin.
	MinMargin = time.Second
	maxMargin = 5 * time.Second
)

// Margin is the end of a lease that is reserved for settling: a fifth, between 1 s and 5 s.
func Margin(lease time.Duration) time.Duration { return min(max(lease/5, MinMargin), maxMargin) }
