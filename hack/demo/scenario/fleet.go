package play

import (
	"context"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/load"
)

// fleet is the relays of a play: pods, or processes where there is no cluster.
type fleet interface {
	start(ctx context.Context, database stage.Database) error
	state(ctx context.Context) (fleetState, error)
	// killOne sends SIGKILL to a relay, which is then started again.
	killOne(ctx context.Context) (exitCode int, err error)
	close()
}

type fleetState struct {
	ready, desired int
	// decision is the operator's reason for the size.
	decision string
	// detail explains a wait that has failed.
	detail string
}

// newFleet has the relays' logs explain duplicates to faults.
func newFleet(ctx context.Context, s *stage.Stage, faults *load.Faults) (fleet, error) {
	if s.HasCluster() {
		return newPods(ctx, s, faults)
	}
	return &processes{stage: s, faults: faults}, nil
}
