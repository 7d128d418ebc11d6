//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func TestDrainEndsBesideAFasterWriter(t *testing.T) {
	t.Parallel()
	cases := [][2]string{{"Queue", "Key"}, {"Queue", "None"}, {"Relayfleet", "Key"}, {"Lab", "None"}, {"StatusCodes", "None"}, {"Token", "None"}, {"Debezium", "Key"}}
	for _, c := range effort.Pick(cases[:1], cases) {
		t.Run(c[0]+" "+c[1], func(t *testing.T) {
			o := newLimitedOutbox(t, c[0], c[1], "200")
			drain := o.drainBesideWriter("'new' || n")
			drain.requireExit(0, `"outbox drained"`)
			require.Equal(t, "0", o.unpublishedOf("old%"))
			require.NotEqual(t, "0", o.unpublishedOf("new%"))
		})
	}
}
