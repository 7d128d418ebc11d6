package ddl

import (
	"slices"
	"testing"
)

// SkipRepeatedIndexTries leaves one try with each lock timeout, which saves a test 24 s.
func SkipRepeatedIndexTries(t *testing.T) {
	t.Helper()
	all := indexTries
	indexTries = slices.Compact(slices.Clone(all))
	t.Cleanup(func() { indexTries = all })
}
