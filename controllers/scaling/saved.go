package scaling

import "time"

// Saved returns the part of the history to store in the status.
type Saved struct {
	LastScale    time.Time
	From, To     int32
	BlockedUntil time.Time
	// PerRelay is History.PerRelay.
	PerRelay float64
}

// Saved is what a later Remember needs of the history.
func (h History) Saved() Saved {
	return Saved{LastScale: h.LastScale, From: h.From, To: h.To, BlockedUntil: h.BlockedUntil, PerRelay: h.PerRelay}
}

// Restore rebuilds a history after a restart. Its windows are empty, which prevents a scale-down for one
// window. A pending scale-up evaluation is lost.
func Restore(k Saved) History {
	return History{LastScale: k.LastScale, From: k.From, To: k.To, BlockedUntil: k.BlockedUntil, PerRelay: max(0, k.PerRelay)}
}
