package roundtrips

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// alwaysSampled are a settle that keeps the journal's row locks, and a TLS error after the broker
// has appended a batch.
var alwaysSampled = []struct{ name, fault string }{{"settle_sent", "cut-and-node-lost"}, {"Produce", "alert"}}

// Each mode has a few drawn cases on the path of a batch, which run the short scenario, and a fixed
// kill. All use the embedded broker.
func TestSampleOfFaults(t *testing.T) {
	const drawn = 2
	seed := effort.Seed()
	t.Logf("seed %d", seed)
	server := newSite(t, startEmbeddedBroker(t)).withPostgres(t, 0)
	sideBySide(t, modes, mode.String, func(t *testing.T, m mode) {
		t.Helper()
		s := server.withMode(t, m)
		var fixed sync.WaitGroup
		defer fixed.Wait()
		fixed.Go(func() {
			c := killsBeforeTheAnswer[m]
			t.Run(c.claim, func(t *testing.T) {
				_, err := s.try(t, c.steps, c.faultCase)
				require.NoError(t, err)
			})
		})
		if m == wholeTable { // Its round trips are those of exactlyOnce, so the kill is enough.
			return
		}
		cases := slices.DeleteFunc(s.discover(t, shortScenario, 1), func(c faultCase) bool { return c.phase == anyPhase })
		// Unlike a shuffle, a hash draws the same cases when other round trips come or go.
		rank := func(c faultCase) []byte { return new(sha256.Sum256(fmt.Append(nil, seed, m, c)))[:] }
		slices.SortFunc(cases, func(a, b faultCase) int { return bytes.Compare(rank(a), rank(b)) })
		sample := slices.Clone(cases[:drawn])
		for i := range sample {
			sample[i].isOccasional = true // One run does not tell.
		}
		if m == exactlyOnce {
			for _, wanted := range alwaysSampled {
				i := slices.IndexFunc(cases, func(c faultCase) bool {
					return c.phase == phaseStart && strings.Contains(c.name, wanted.name) && c.fault.name == wanted.fault
				})
				require.GreaterOrEqual(t, i, 0, "the scenario has no %s", wanted.name)
				sample = append(sample, cases[i])
			}
		}
		sideBySide(t, sample, faultCase.String, func(t *testing.T, c faultCase) {
			t.Helper()
			if _, err := s.try(t, shortScenario, c); !c.isOccasional || !errors.Is(err, errNotStruck) {
				require.NoError(t, err)
			}
		})
	})
}

func startEmbeddedBroker(t *testing.T) (address string) {
	t.Helper()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	return broker.ListenAddrs()[0]
}

// sideBySide runs a subtest for each value. Unlike t.Parallel, it leaves their number to the pacer.
func sideBySide[T any](t *testing.T, values []T, name func(T) string, test func(*testing.T, T)) {
	t.Helper()
	var running sync.WaitGroup
	for _, value := range values {
		running.Go(func() { t.Run(name(value), func(t *testing.T) { test(t, value) }) })
	}
	running.Wait()
}
