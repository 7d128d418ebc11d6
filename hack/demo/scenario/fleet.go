package scenario

import (
	"context"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

// fleet abstracts over relay pods and, without a cluster, relay processes.
type fleet interface {
	start(ctx context.Context, database stack.Database) error
	state(ctx context.Context) (fleetState, error)
	// killOne sends SIGKILL to a relay, which is then started again.
	killOne(ctx context.Context) (exitCode int, err error)
	// problems lists the fleet's warnings and anything worse. A healthy fleet has none.
	problems(ctx context.Context) ([]string, error)
	close()
}

type fleetState struct {
	ready, desired int
	// decision is the operator's reason for the size.
	decision string
	// detail explains a wait that has failed.
	detail string
}

// newFleet feeds the relays' logs to faults, which uses them to explain duplicates.
func newFleet(ctx context.Context, s *stack.Stack, setup Setup, faults *load.Faults) (fleet, error) {
	if s.HasCluster() {
		return newPods(ctx, s, setup, faults)
	}
	return &processes{stack: s, setup: setup, faults: faults}, nil
}
