//go:build verify

//verify:check exactly_once/journal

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

// stepCase is a step, and whether both successors take shards of the caught batch, or only one.
type stepCase struct {
	namedStep
	isShared bool
}

// stepCases shares no repeat, because a test cannot choose which of several relays makes it.
func stepCases() (cases []stepCase) {
	for _, s := range allSteps {
		cases = append(cases, stepCase{s, false})
		if s.follows == nil {
			s.name += ", shards spread"
			cases = append(cases, stepCase{s, true})
		}
	}
	return cases
}

func (f *onceFleet) catchAt(s stepCase) (caught trapped, successors []*relay) {
	f.t.Helper()
	switch {
	case s.isShared:
		successors = f.startSuccessors()
		return f.catchBeside(s.step, successors), successors
	case s.follows == nil:
		caught = f.catch(s.step, f.onAllShards())
	default:
		f.leaveEntry(*s.follows, f.onAllShards())
		caught = f.startTrapped(s.step, true)
		caught.freezeWhenCaught()
	}
	return caught, f.startSuccessors()
}

func TestExactlyOnceWithAKillAtEachStep(t *testing.T) {
	t.Parallel()
	for _, s := range stepCases() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			if s.step.stage == testnet.BeforeCommit { // The proxy keeps the transaction open, and its locks last for a lease.
				f.SetLease(10 * time.Second)
			}
			caught, successors := f.catchAt(s)
			caught.kill()
			f.takeOver(caught, successors)
			f.requireExactlyOnce()
		})
	}
}

// The transaction of a dead relay commits within its lease, when the successors already own its
// shards.
func TestExactlyOnceWhenACommitArrivesDuringTheTakeover(t *testing.T) {
	t.Parallel()
	for _, s := range stepCases() {
		if s.step.stage != testnet.BeforeCommit {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			caught, successors := f.catchAt(s)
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
	for _, s := range stepCases() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			f.SetLease(5 * time.Second)
			caught, successors := f.catchAt(s)
			f.takeOver(caught, successors)
			require.NoError(t, caught.Thaw())
			f.spread(caught.relay, successors[0], successors[1])
			f.publishMore()
			f.requireExactlyOnce()
		})
	}
}

func TestExactlyOnceWhenTwoRelaysShareTheShardsOfAnEntry(t *testing.T) {
	t.Parallel()
	for name, at := range map[string]step{"answer lost": answerLost, "late request": requestOnItsWay} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newOnceFleet(t)
			successors := f.startSuccessors()
			f.killBeside(f.catchBeside(at, successors), successors)
		})
	}
}

// killBeside lets the successors of catchBeside share the shards of the caught batch.
func (f *onceFleet) killBeside(caught trapped, successors []*relay) {
	f.t.Helper()
	caught.kill()
	f.awaitEvenShares(successors...)
	f.takeOver(caught, successors)
	f.requireExactlyOnce()
}
