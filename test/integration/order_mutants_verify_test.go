//go:build verify

//verify:check order/by_key

package integration

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/mutations/overlay"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/relays"
)

// Without a part of either half of the order the load of the other tests finds it broken.
func TestMutantsOfTheOrderAreSeen(t *testing.T) {
	needServers(t)
	const claim, due = "relay/outbox/rows/sql/claim_ordered.sql", "relay/outbox/rows/sql/shared_claimable.sql"
	const publisher = "relay/publish/order.go"
	for name, mutant := range map[string]overlay.Change{
		"a claim that takes what is in flight":     {File: due, Old: "THEN o.{{.LeaseTime}} ELSE", New: "THEN o.{{.DueTime}} ELSE"},
		"a claim that leaves earlier rows of keys": {File: claim, Old: "<= (t.key, t.upto)", New: "= (t.key, t.upto)"},
		"a publisher that holds nothing back":      {File: publisher, Old: "if !d.config.Ordered {", New: "if true {"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newOrdered(t, settings.PresetRelayfleet, settings.Halt)
			o.Binary = buildMutant(t, mutant)
			o.begin()
			o.sends.set(faultRates{refused: 6, rejected: 10}) // What the halves are for.
			o.replay()
			var v load.Verdict
			for until := time.Now().Add(6 * soon); v.Disordered() == 0 && time.Now().Before(until); v = o.now() {
				o.kill(0)
			}
			t.Log(v)
			require.Positive(t, v.Disordered())
		})
	}
}

// now is the verdict so far: a broken order does not wait for the end.
func (o *ordered) now() load.Verdict {
	o.t.Helper()
	v, err := o.checker().Check(o.t.Context())
	require.NoError(o.t, err)
	return v
}

// buildMutant builds the binary with one file changed in one place.
func buildMutant(t *testing.T, change overlay.Change) (binary string) {
	t.Helper()
	dir := t.TempDir()
	file, err := overlay.Write(dir, filepath.Join("..", ".."), change)
	require.NoError(t, err)
	binary, err = relays.Build(t.Context(), dir, "-overlay", file)
	require.NoError(t, err)
	return binary
}
