package cluster

import (
	"context"
	"slices"
)

// Fault is one way to break the cluster.
type Fault struct {
	Name string
	// Graceful faults let every relay shut down cleanly, so they explain no duplicate.
	Graceful bool
	// Inject breaks something, waits for an effect, and repairs it. hits counts the observed effects.
	Inject func(ctx context.Context, s *System) (hits int, err error)
}

// Faults returns every fault.
func Faults() []Fault {
	return slices.Concat(relayFaults(), shutdownFaults(), managerFaults(), nodeFaults(), networkFaults(), apiServerFaults(), secretFaults())
}
