//go:build verify

//verify:check versions_1/postgres15
//verify:check versions_1/postgres16
//verify:check versions_1/postgres17
//verify:check versions_1/postgres19
//verify:check versions_2/kafka36

package chaos_test

import (
	"slices"
	"testing"

	"github.com/relayfleet/relayfleet/test/chaos"
)

// The areas of hack/verify for other versions of PostgreSQL and Kafka run this test.
func TestEveryCheapFault(t *testing.T) {
	inject(t, slices.DeleteFunc(chaos.Faults(), func(f chaos.Fault) bool { return f.Expensive != "" }))
}
