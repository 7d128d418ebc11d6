package scaling

import "time"

// Kept returns the part of the history to store in the status.
type Kept struct {
	LastScale    time.Time
	From, To     int32
	BlockedUntil time.Time
	// PerRelay is History.PerRelay.
	PerRelay float64
}

// Kept is what a later Remember needs of the history.
func (h History) Kept() Kept {
	return Kept{LastScale: h.LastScale, From: h.From, To: h.To, BlockedUntil: h.BlockedUntil, PerRelay: h.PerRelay}
}

// Remember rebuilds a history after a restart. Its windows are empty, which prevents a scale-down for one
// window. A pending scale-up evaluation is lost.
func Remember(k Kept) History {
	return History{LastScale: k.LastScale, From: k.From, To: k.To, BlockedUntil: k.BlockedUntil, PerRelay: max(0, k.PerRelay)}
}
