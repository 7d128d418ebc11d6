package remedies

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestEveryCauseOfFailureHasANameAndAStep(t *testing.T) {
	const maxEventNote = 1024
	all := FailedEvents("some events are FAILED", problem.FailureCauses())
	for _, cause := range problem.FailureCauses() {
		require.Contains(t, failures, cause)
		name, steps := CausesAndSteps(FailedEvents("some events are FAILED", []string{cause}))
		require.Equal(t, failures[cause].name, name)
		require.Equal(t, failures[cause].step+" Then replay or discard the events with an OutboxReplay", steps)
		require.Contains(t, all[:maxEventNote], name)
	}
}
