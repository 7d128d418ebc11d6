package ui

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

func TestLikePattern(t *testing.T) {
	require.Equal(t, `disk 100_ full in C:\data_1`, likePattern(`disk 100% full in C:\data_1`))
	require.Equal(t, strings.Repeat("é", 200), likePattern(strings.Repeat("é", 200)))
	require.Equal(t, strings.Repeat("é", 199)+"%", likePattern(strings.Repeat("é", 201)))
}

func TestRecordsOfDifferentSizesShareAGroup(t *testing.T) {
	t.Parallel()
	all := groupByError([]fleet.FailedEvent{
		{ID: "1", Error: "too large (it has 4100 bytes, the limit is 3000)"},
		{ID: "2", Error: "too large (it has 52000 bytes, the limit is 3000)"},
	})
	require.Len(t, all.Groups, 1)
	require.Equal(t, "too large (it has … bytes, the limit is 3000)", all.Groups[0].Error)
	require.Equal(t, "too large (it has % bytes, the limit is 3000)", all.Groups[0].Pattern)
}
