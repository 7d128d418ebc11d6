package reconciling

import (
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
)

// These intervals limit how often a status is written, to keep the load on the API server low. See
// docs/contributing/decisions/0009-status-writes.md, and invariants I9 and I12.
const (
	// StepInterval is the shortest time between two writes that only change numbers.
	StepInterval = 30 * time.Second
	// Heartbeat is the time after which any change is written, even just a newer sample time.
	Heartbeat = 10 * time.Minute
)

// DoubledOrHalved reports whether a number has changed by a factor of two or more, with the larger
// value above floor. It is also true for a number that becomes known or unknown.
func DoubledOrHalved(before, after *int64, floor int64) bool {
	if before == nil || after == nil {
		return before != after
	}
	low, high := min(*before, *after), max(*before, *after)
	return high > floor && high >= 2*low
}

// Differ reports whether a and b differ by the API server's semantic equality.
func Differ[T any](a, b T) bool { return !equality.Semantic.DeepEqual(a, b) }
