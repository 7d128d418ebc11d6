package event

// Link is what a relay has lately seen of its link to the brokers.
type Link int

const (
	// LinkUnknown is idle, or neither fast nor too slow.
	LinkUnknown Link = iota
	// LinkFast is carrying batches, and has delayed none.
	LinkFast
	// LinkTooSlow is delaying requests, and carries less than 400 kbit/s while they are on their way.
	LinkTooSlow
)
