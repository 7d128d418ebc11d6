package outboxrelay

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/reconciling"
)

// Resources from the initial list have the lowest priority. If they kept it, a busy resource would
// starve them.
func TestEveryResultHasTheNormalPriority(t *testing.T) {
	t.Parallel()
	for _, problem := range []error{nil, errors.New("a conflict"), &reconciling.WaitingError{}, &reconciling.StalledError{}} {
		s := &relayScope{relay: &v1beta1.OutboxRelay{}, problem: problem}
		result, _ := s.result()
		require.Equal(t, new(0), result.Priority, "%v", problem)
	}
}
