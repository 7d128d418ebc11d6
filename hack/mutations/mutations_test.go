package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/mutations/overlay"
)

// A change to a mutated line fails here, long before `make verify`.
func TestEveryMutationFindsItsPlace(t *testing.T) {
	for _, m := range mutations {
		_, err := overlay.Write(t.TempDir(), "../..", m.change)
		assert.NoError(t, err, m.name)
	}
}

// A failure counts only if it is the test's own.
func TestVerdict(t *testing.T) {
	failed, err := verdict("--- FAIL: TestStore (1s)\n    --- FAIL: TestStore/a_guard (1s)\n        some.go:1: not equal\n    --- PASS: TestStore/a_claim (1s)\n")
	require.NoError(t, err)
	require.Equal(t, "TestStore/a_guard", failed)
	_, err = verdict("--- FAIL: TestStore (1s)\n    x.go:1: ERROR: permission denied (SQLSTATE 42501)\n")
	require.NoError(t, err)
	const refused = "--- FAIL: TestStore (1s)\n    ERROR: cannot update table \"outbox\" (SQLSTATE 42P10) DETAIL: Column used in the publication\n"
	_, err = verdict(refused)
	require.NoError(t, err)
	for output, why := range map[string]string{
		"--- FAIL: TestStore (1s)\n    x.go:1: ERROR: syntax error (SQLSTATE 42601)\n":  "no SQL",
		"--- FAIL: TestStore (1s)\npanic: runtime error\n":                              "panic",
		"=== RUN TestStore\npanic: test timed out after 3m0s\n":                         "panic",
		refused + "ERROR: ORDER BY position 3 is not in select list (SQLSTATE 42P10)\n": "no SQL",
		"exit status 1\n": "no test has failed",
	} {
		_, err := verdict(output)
		require.ErrorContains(t, err, why)
	}
}
