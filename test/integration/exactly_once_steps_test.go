//go:build verify

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

type namedStep struct {
	name string
	step step
	// follows is where the previous owner was killed, if the step is one of a repeat.
	follows *step
}

var allSteps = []namedStep{
	{"after the claim", step{payloadRead, testnet.BeforeAnswer, 0}, nil},
	{"entry on its way", step{"journal_write", testnet.BeforeStatements, 0}, nil},
	{"during the write of the entry", step{"journal_write", testnet.BeforeCommit, 0}, nil},
	{"after the write of the entry", step{"journal_write", testnet.BeforeAnswer, 0}, nil},
	{"request on its way", requestOnItsWay, nil},
	{"answer lost", answerLost, nil},
	{"before the settle", step{"settle_sent", testnet.BeforeStatements, 0}, nil},
	{"during the settle", step{"settle_sent", testnet.BeforeCommit, 0}, nil},
	{"after the settle", step{"settle_sent", testnet.BeforeAnswer, 0}, nil},
	{"repeat, during the take", step{"journal_take", testnet.BeforeCommit, 0}, &answerLost},
	{"repeat, after the read", step{payloadRead, testnet.BeforeAnswer, 0}, &answerLost},
	{"repeat, request on its way", requestOnItsWay, &requestOnItsWay},
	{"repeat, answer lost", answerLost, &requestOnItsWay},
	{"repeat, before the close", step{"journal_write", testnet.BeforeStatements, 1}, &requestOnItsWay},
	{"repeat, during the close", step{"journal_write", testnet.BeforeCommit, 1}, &answerLost},
	{"repeat, after the close", step{"journal_write", testnet.BeforeAnswer, 1}, &answerLost},
}

func (f *onceFleet) catchAt(s namedStep) trapped {
	f.t.Helper()
	if s.follows == nil {
		return f.catch(s.step, f.onAllShards())
	}
	f.leaveEntry(*s.follows, f.onAllShards())
	r := f.startTrapped(s.step, true)
	r.freezeWhenCaught()
	return r
}

func TestExactlyOnceWithAKillAtEachStep(t *testing.T) {
	t.Parallel()
	for _, s := range allSteps {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			if s.step.stage == testnet.BeforeCommit { // The proxy keeps the transaction open, and its locks last for a lease.
				f.lease, f.settings.LeaseDurationSeconds = 10*time.Second, 10
			}
			f.killAndTakeOver(f.catchAt(s))
		})
	}
}

// The transaction of a dead relay commits within its lease, when the successors already own its shards.
func TestExactlyOnceWhenACommitArrivesDuringTheTakeover(t *testing.T) {
	t.Parallel()
	for _, s := range allSteps {
		if s.step.stage != testnet.BeforeCommit {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			caught, successors := f.catchAt(s), f.startSuccessors()
			caught.kill()
			f.awaitAllShards(successors)
			caught.release()
			f.publishMore()
			f.requireExactlyOnce()
		})
	}
}

// The relay wakes up after its successors have published newer events, and goes on from its step.
func TestExactlyOnceWithAFreezeAtEachStep(t *testing.T) {
	t.Parallel()
	for _, s := range allSteps {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			f.lease, f.settings.LeaseDurationSeconds = 5*time.Second, 5
			caught := f.catchAt(s)
			f.takeOver(caught, f.startSuccessors())
			require.NoError(t, caught.Thaw())
			require.Eventually(t, func() bool { return caught.ownedShards() > 0 }, soon, often)
			f.publishMore()
			f.requireExactlyOnce()
		})
	}
}
