package scaling

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCaps(t *testing.T) {
	t.Parallel()
	auto := func(desired, recommended int32, by Limit) Decision {
		return Decision{Desired: desired, Recommended: recommended, LimitedBy: by, Reason: BacklogOverTarget}
	}
	manual := func(desired int32) Decision { return Decision{Desired: desired, Recommended: 1, Reason: Manual} }
	for name, tc := range map[string]struct {
		caps                 Caps
		decided              Decision
		desired, recommended int32
		by                   Limit
		says                 string
	}{
		"no cap":                        {Caps{}, auto(50, 50, ""), 50, 50, "", ""},
		"below both caps":               {Caps{Operator: 3, Shards: 32}, auto(2, 2, ""), 2, 2, "", ""},
		"exactly the operator's limit":  {Caps{Operator: 3, MaxReplicas: 9}, auto(3, 3, ""), 3, 3, "", ""},
		"load above operator's limit":   {Caps{Operator: 3, MaxReplicas: 9}, auto(3, 8, LimitMax), 3, 8, LimitOperator, "limits each fleet to 3 relays"},
		"lowered by the operator":       {Caps{Operator: 3, MaxReplicas: 9, Current: 8}, auto(3, 3, ""), 3, 3, "", "limits each fleet to 3 relays"},
		"equally low maxReplicas":       {Caps{Operator: 3, MaxReplicas: 3}, auto(3, 8, LimitMax), 3, 8, LimitMax, ""},
		"minimum above operator":        {Caps{Operator: 3, MinReplicas: 5, MaxReplicas: 9}, auto(3, 3, ""), 3, 5, LimitOperator, "limits each fleet to 3 relays"},
		"manual above operator":         {Caps{Operator: 3, MinReplicas: 9, MaxReplicas: 1}, manual(6), 3, 6, LimitOperator, "limits each fleet to 3 relays"},
		"exactly the shards":            {Caps{Shards: 32}, auto(32, 32, ""), 32, 32, "", ""},
		"minimum above shards":          {Caps{Shards: 32, MinReplicas: 40}, auto(32, 32, ""), 32, 40, LimitShards, "32 shards"},
		"manual above shards":           {Caps{Shards: 32}, manual(40), 32, 40, LimitShards, "32 shards"},
		"operator below shards":         {Caps{Operator: 8, Shards: 32}, manual(40), 8, 40, LimitOperator, "8 relays"},
		"shards below operator":         {Caps{Operator: 35, Shards: 32}, manual(40), 32, 40, LimitShards, "32 shards"},
		"another owner":                 {Caps{Table: TableOfOtherFleet}, manual(4), 1, 1, LimitTableOwner, "standby"},
		"new fleet without reports":     {Caps{Table: TableUnchecked}, auto(3, 3, ""), 3, 3, "", ""},
		"standby without reports":       {Caps{Table: TableUnchecked, WasStandby: true}, auto(3, 3, ""), 1, 3, LimitTableOwner, "standby"},
		"the other owner has gone":      {Caps{WasStandby: true}, auto(3, 3, ""), 3, 3, "", ""},
		"previous relays, scale-up":     {Caps{Table: TableOfPreviousRelays, Current: 2}, auto(4, 4, ""), 2, 2, "", "the size stays 2"},
		"previous relays, scale-down":   {Caps{Table: TableOfPreviousRelays, Current: 2}, auto(1, 1, ""), 1, 1, "", ""},
		"previous relays, first size":   {Caps{Table: TableOfPreviousRelays}, auto(4, 4, ""), 4, 4, "", ""},
		"previous relays, manual":       {Caps{Table: TableOfPreviousRelays, Current: 2}, manual(4), 4, 1, "", ""},
		"suspended, with another owner": {Caps{Table: TableOfOtherFleet}, Suspend(), 0, 0, "", "spec.suspend"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := tc.caps.Apply(tc.decided)
			require.Equal(t, []any{tc.desired, tc.recommended, tc.by}, []any{got.Desired, got.Recommended, got.LimitedBy})
			require.Contains(t, got.Message, tc.says)
			require.Equal(t, tc.says == "", got.Message == "")
		})
	}
}

func TestOperatorLimitLowersTheBounds(t *testing.T) {
	t.Parallel()
	for limit, want := range map[int32][2]int32{0: {4, 8}, 2: {2, 2}, 6: {4, 6}, 9: {4, 8}} {
		p := Policy{MinReplicas: 4, MaxReplicas: 8}.WithOperatorLimit(limit)
		require.Equal(t, want, [2]int32{p.MinReplicas, p.MaxReplicas}, "limit %d", limit)
	}
}
