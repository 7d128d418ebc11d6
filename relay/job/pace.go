package job

import "time"

// Pace limits repeated work to a share of the time, so that it gets rarer as it gets slower. With a
// Factor of 100, the work takes about a hundredth of the time.
type Pace struct {
	Factor int
	// Max keeps one very slow run from suspending the work for hours. Zero means no limit.
	Min, Max time.Duration
}

// After returns the wait after a run: Factor times as long as it took, between Min and Max.
func (p Pace) After(took time.Duration) time.Duration {
	wait := max(time.Duration(p.Factor)*took, p.Min)
	if p.Max > 0 {
		return min(wait, p.Max)
	}
	return wait
}
