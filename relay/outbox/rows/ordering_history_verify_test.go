//go:build verify

//verify:check order/by_key

package rows_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

func TestMutantsOfTheOrderedClaimBreakTheOrder(t *testing.T) {
	for kind, open := range orderedLayouts {
		if kind != "whole" && !effort.Full() {
			continue // The same defects take twice as long to show over partitions.
		}
		for name, mutate := range mutants {
			t.Run(name+" "+kind, func(t *testing.T) {
				// A violation usually shows within seconds, but a history on a busy machine can miss the race
				// for good.
				var violations []string
				for try := 0; try < 8 && len(violations) == 0; try++ {
					violations = orderedHistory(t, open, 15*time.Second, mutate)
				}
				require.NotEmpty(t, violations)
			})
		}
	}
}
