package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/relayfleet/relayfleet/hack/service"
)

// Fault is one way to break the system.
type Fault struct {
	// Name says what is done, in the words of the table.
	Name string
	// Expensive is the reason why only `make verify` and the soak have this fault; empty: `make test` has it too.
	Expensive string
	// Strike breaks something while the load goes on, waits until the relays have felt
	// it, and mends it. It returns how often it hit: what somebody has felt, not what
	// was tried. Everything that it chooses it takes from r, so that a seed repeats it.
	Strike func(ctx context.Context, s *Stage, r *rand.Rand) (hits int, err error)
	// Steady faults watch relays so closely that none may be killed meanwhile.
	Steady bool
	// Harmless marks the control: whatever is wrong during it is not its doing.
	Harmless bool
}

// Why a fault is expensive.
const (
	restartsBrokers    = "a broker takes 10 s of processor time to start again"
	waitsForKafka      = "it waits until replicas, quotas or metadata have changed on all brokers"
	needsAnotherServer = "it sets up another database server, disk or pooler"
	waitsForTimeouts   = "it waits for time limits, and then for a lease"
	waitsForBackOff    = "it waits until the relays' back-off has ended"
)

// control is a time in which nothing is done, and in which nothing may happen: without
// it, every duplicate of a run could be put down to some fault.
var control = Fault{Name: "nothing at all (the control)", Strike: doNothing, Steady: true, Harmless: true}

// doNothing lasts for so long that a fault's after-effects explain only its beginning.
func doNothing(ctx context.Context, s *Stage, _ *rand.Rand) (published int, err error) {
	if err := service.Sleep(ctx, 4*s.Lease); err != nil {
		return 0, err
	}
	for _, fleet := range s.Fleets {
		recent, err := fleet.Count(ctx, s, fmt.Sprintf("status = 'SENT' AND sent_at > now() - interval '%d s'", int(s.Lease.Seconds())))
		if err != nil {
			return 0, err
		}
		published += int(recent)
	}
	return published, nil
}

// Faults are all that there are.
func Faults() []Fault {
	return slices.Concat([]Fault{control}, relayFaults(), databaseFaults(), brokerFaults(), topicFaults(), networkFaults())
}

// mending mends what a strike has broken, also when the strike went wrong: then nothing
// counts as hit.
func mending(strike func() (int, error), mend func() error) (hits int, err error) {
	hits, err = strike()
	if err := errors.Join(err, mend()); err != nil {
		return 0, err
	}
	return hits, nil
}

// pick takes one of a list.
func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }
