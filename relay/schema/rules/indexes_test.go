package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzPlan(f *testing.F) {
	f.Add(`[{"Plan": {"Node Type": "Seq Scan", "Relation Name": "outbox", "Schema": "public"}}]`)
	f.Add(`[{"Plan": {"Node Type": "Sort", "Plans": [{"Node Type": "Function Scan"}]}}]`)
	f.Add(`[]`)
	f.Add(`[{"Plan": ` + strings.Repeat(`{"Plans": [`, 9_999))
	f.Fuzz(func(t *testing.T, text string) {
		plan, err := parsePlan(text)
		if err != nil {
			require.NotEmpty(t, err.Error())
			return
		}
		unordered, ordered := plan.unboundedStep(false), plan.unboundedStep(true)
		require.True(t, unordered == "" || ordered != "", "ordering only adds requirements")
	})
}
