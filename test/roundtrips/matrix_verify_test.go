//go:build verify

//verify:check round_trips/postgres15
//verify:check round_trips/postgres18

package roundtrips

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
)

// The name of a case is VERSION/MODE/PHASE/ROUND TRIP/FAULT, so -run selects some. Without package
// arguments, go test prints each verdict at once.
func TestEveryFaultAtEveryRoundTrip(t *testing.T) {
	var total tally
	shared := newSite(t, kafka.StartForTest(t, kafka.Options{}).Addresses()[0])
	sideBySide(t, []int{15, 18}, strconv.Itoa, func(t *testing.T, version int) {
		t.Helper()
		server := shared.withPostgres(t, version)
		sideBySide(t, modes, mode.String, func(t *testing.T, m mode) {
			t.Helper()
			s := server.withMode(t, m)
			cases := s.discover(t, m.wholeScenario(), 5)
			fmt.Printf("%s has %d cases\n", t.Name(), len(cases))
			if m.preset == settings.PresetQueue {
				requireChangesOfRole(t, m, cases)
			}
			// Cases that compute and cases that wait alternate, and a run that is interrupted has tried some
			// of each.
			rand.Shuffle(len(cases), func(i, j int) { cases[i], cases[j] = cases[j], cases[i] })
			sideBySide(t, cases, faultCase.String, func(t *testing.T, c faultCase) {
				t.Helper()
				slowest, err := s.try(t, m.scenarioOf(c), c)
				isAbsent := errors.Is(err, errNotStruck) && c.isOccasional
				total.add(t.Name(), slowest, err, isAbsent)
				if !isAbsent {
					require.NoError(t, err)
				}
			})
		})
	})
	fmt.Printf("%d cases: %d passed, %d failed, and %d at round trips that only some runs have did not strike. Events waited at most %s in a case that passed.\n",
		total.passed+total.failed+total.absent, total.passed, total.failed, total.absent, total.slowest.Round(100*time.Millisecond))
	require.Positive(t, total.passed+total.failed, "no case has run")
}

// requireChangesOfRole fails if the scenario has lost a round trip that only its timing brings
// about.
func requireChangesOfRole(t *testing.T, m mode, cases []faultCase) {
	t.Helper()
	requireCase := func(phase, name string) {
		isIt := func(c faultCase) bool { return c.phase == phase && c.name == name }
		require.True(t, slices.ContainsFunc(cases, isIt), "the scenario has no %s/%s", phase, name)
	}
	requireCase(anyPhase, "peek")
	requireCase(anyPhase, "guard,ownership_guard,version") // This is the renewal of a lease.
	for phase, names := range changesOfRole {
		if m == wholeTable && (phase == phaseSpread || phase == phaseShare) {
			continue
		}
		for _, name := range names {
			requireCase(phase, name)
		}
	}
}

type tally struct {
	mu                     sync.Mutex
	passed, failed, absent int
	slowest                time.Duration
}

func (t *tally) add(name string, slowest time.Duration, err error, isAbsent bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	verdict := "passed"
	switch {
	case isAbsent:
		t.absent++
		verdict = "did not strike"
	case err != nil:
		t.failed++
		verdict = "FAILED"
	default:
		t.passed++
		t.slowest = max(t.slowest, slowest)
	}
	// go test prints the verdicts of subtests only at the end.
	fmt.Printf("%5d %-14s %4.1f s  %s\n", t.passed+t.failed+t.absent, verdict, slowest.Seconds(), name)
}
