// Package effort sizes the tests that run small and seeded in `make test-all`, and in full in
// `make verify`.
package effort

import (
	"fmt"
	"math/rand/v2"
	"os"
)

// Full says whether RELAYFLEET_TEST_FULL=1 asks for the full size.
func Full() bool { return os.Getenv("RELAYFLEET_TEST_FULL") == "1" }

// Pick chooses between the two sizes of a test.
func Pick[T any](quick, full T) T {
	if Full() {
		return full
	}
	return quick
}

// Seed is the same in every quick run, and new in every full one.
func Seed() uint64 { return Pick(1, rand.Uint64()) }

// Only returns the cases with these names, and at full size all of them.
func Only[K comparable, V any](cases map[K]V, names ...K) map[K]V {
	sample := map[K]V{}
	for _, name := range names {
		chosen, exists := cases[name]
		if !exists {
			panic(fmt.Sprintf("there is no case %v", name))
		}
		sample[name] = chosen
	}
	return Pick(sample, cases)
}

// EveryNth returns the first case and every nth after it, and at full size all of them.
func EveryNth[T any](n int, cases []T) []T {
	var sample []T
	for i := 0; i < len(cases); i += n {
		sample = append(sample, cases[i])
	}
	return Pick(sample, cases)
}
