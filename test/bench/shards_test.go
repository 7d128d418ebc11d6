package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBacklogsAreComparedAtEqualSize(t *testing.T) {
	const events = 12_345
	sizes := map[string]int{shardsName: events}
	for _, l := range backlogs(events) {
		require.Zero(t, l.events%max(l.tables, 1), l.name)
		if l.baseline != "" {
			require.Equal(t, sizes[l.baseline], l.events, l.name)
		}
		sizes[l.name] = l.events
	}
}

func TestRatioNeedsBothResults(t *testing.T) {
	var out strings.Builder
	b := &bench{out: &out}
	b.record(result{Name: "a", PerSecond: 90})
	b.compare("a", "b")
	b.record(result{Name: "b", PerSecond: 20})
	b.compare("a", "b")
	require.Equal(t, "a: 90 events/s\nb: 20 events/s\na: 4.50 times the rate of \"b\".\n", out.String())
}
