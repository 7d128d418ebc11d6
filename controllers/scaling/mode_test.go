package scaling

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManualDecision(t *testing.T) {
	t.Parallel()
	auto := Decision{Desired: 4, Recommended: 4, Reason: BacklogOverTarget}
	for name, tc := range map[string]struct {
		current  int32
		replicas *int32
		want     Decision
	}{
		"replicas overrides the maximum": {2, new(int32(50)), Decision{
			Desired: 50, Recommended: 4, Reason: Manual,
			Message: "scaling mode Manual: spec.replicas is 50; mode Auto would choose 4 (BacklogOverTarget)",
		}},
		"unset replicas keeps the size": {4, nil, Decision{
			Desired: 4, Recommended: 4, Reason: Manual, Message: "scaling mode Manual: spec.replicas is not set",
		}},
		"a fleet that was suspended has one relay": {0, nil, Decision{
			Desired: 1, Recommended: 4, Reason: Manual,
			Message: "scaling mode Manual: spec.replicas is not set; mode Auto would choose 4 (BacklogOverTarget)",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, tc.want, DecideManual(tc.current, tc.replicas, auto))
		})
	}
}
