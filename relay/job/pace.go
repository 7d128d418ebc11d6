package job

import "time"

// Pace computes the wait between two runs of a task from how long the last run took, so that a slow
// task runs less often. With a Factor of 100, the task runs about 1 % of the time.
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
